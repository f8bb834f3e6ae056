package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.guard.ExceptionText;
import dev.pagetwin.checker.model.guard.ThrowSite;
import dev.pagetwin.checker.model.guard.ThrowSites;
import dev.pagetwin.checker.model.twin.text.ObjectSymbols;
import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.Result;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One field in which specification and implementation differ.
 *
 * <p>The two values are text, as in a counterexample file. Two differences are equal if their places and values are
 * equal, because a file records nothing else.
 *
 * @param place the field, such as {@code page p0 / tags}; {@link #path} gives it as text
 * @param spec the specification's value
 * @param impl the implementation's value
 * @param discrepancy what the two values mean, as data
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Difference(StatePath place, String spec, String impl, Discrepancy discrepancy) {
    private static final String EARLIER_LOCK_ORDER = "earlier lock order";

    private static final String HEX_NUMBER = "[0-9a-f]+";

    private static final Pattern EXCEPTION_TYPE = Pattern.compile("([\\w.$]+)(:|$)");

    /** The remark that a file may have after a tag: {@code in granule 7} or {@code (1 of 256 granules differs)}. */
    private static final Pattern GRANULE_REMARK = Pattern.compile(" in granule .*| \\(.* granules .*");

    // ---- reading the columns of a counterexample file

    /** A difference as a counterexample file has it; see {@link #path}. */
    public Difference(String path, String spec, String impl) {
        this(StatePath.read(path), spec, impl);
    }

    /** A difference with values as a counterexample file has them. The {@link #discrepancy} is read from the values. */
    public Difference(StatePath place, String spec, String impl) {
        this(place, spec, impl, readDiscrepancy(place, spec, impl));
    }

    private static Discrepancy readDiscrepancy(StatePath place, String spec, String impl) {
        if (place.equals(StatePath.EXCEPTION)) {
            return new Discrepancy.Thrown(ObjectSymbols.in(impl), readExceptionType(impl), /* site= */ null);
        }
        if (place.equals(StatePath.RESULT)) {
            Result expected = ValueText.parseResult(spec);
            Result found = ValueText.parseResult(impl);
            if (expected != null && found != null) {
                return new Discrepancy.WrongResult(expected, found);
            }
        }
        boolean isForeign = isForeignValue(place, withoutRemark(spec), withoutRemark(impl));
        return new Discrepancy.WrongState(ObjectSymbols.in(impl), isForeign);
    }

    private static String readExceptionType(String value) {
        Matcher type = EXCEPTION_TYPE.matcher(value);
        return type.lookingAt() ? String.valueOf(type.group(1)) : "";
    }

    private static String withoutRemark(String value) {
        return GRANULE_REMARK.matcher(value).replaceFirst("");
    }

    // ---- building a difference in a running comparison

    static Difference of(StatePath place, String spec, String impl, Set<String> implSymbols) {
        Discrepancy discrepancy = new Discrepancy.WrongState(implSymbols, isForeignValue(place, spec, impl));
        return new Difference(place, spec, impl, discrepancy);
    }

    static Difference ofMessage(StatePath place, String spec, String impl) {
        return of(place, spec, impl, ObjectSymbols.in(impl));
    }

    static Difference ofResult(Result expected, Result found) {
        return new Difference(
                StatePath.RESULT, expected.text(), found.text(), new Discrepancy.WrongResult(expected, found));
    }

    static Difference ofException(Throwable e) {
        String text = ExceptionText.stableText(e);
        Discrepancy thrown =
                new Discrepancy.Thrown(ObjectSymbols.in(text), ExceptionText.stableType(e), ThrowSites.find(e));
        return new Difference(StatePath.EXCEPTION, /* spec= */ "none", text, thrown);
    }

    static Difference ofAbortedCheck(StatePath place, Throwable e) {
        String text = "aborted by " + ExceptionText.stableText(e);
        Discrepancy thrown = new Discrepancy.Thrown(ObjectSymbols.in(text), /* type= */ "", ThrowSites.find(e));
        return new Difference(place, /* spec= */ "completed", text, thrown);
    }

    Difference prefixedWith(String label) {
        return new Difference(place.prefixedWith(label), spec, impl, discrepancy);
    }

    // ---- queries

    /** The field as text, outermost component first, such as {@code page p0 / tags}. */
    public String path() {
        return place.toString();
    }

    /** Whether it is the result of the step that differs. */
    public boolean isResult() {
        return place.equals(StatePath.RESULT);
    }

    /** The {@link ObjectSymbols} of the pages, addresses and slots in the place and in the implementation's value. */
    public Set<String> symbols() {
        Set<String> symbols = new LinkedHashSet<>(place.symbols());
        symbols.addAll(discrepancy.symbols());
        return symbols;
    }

    /** Whether the step has returned a wrong tag or value to the program. A wrong 0 does not count. */
    boolean returnsForeignValue() {
        return discrepancy instanceof Discrepancy.WrongResult result && result.isForeignValue();
    }

    /** Whether a page holds data or tags that the program did not store. A wrong 0 does not count. */
    public boolean showsForeignValue() {
        return discrepancy instanceof Discrepancy.WrongState state && state.isForeignValue();
    }

    /** For an exception, the simple name of its class. Empty for any other difference, or if the name is not shown. */
    public String exceptionType() {
        return discrepancy instanceof Discrepancy.Thrown thrown ? thrown.type() : "";
    }

    /** For an exception, the line that has thrown it. Null for any other difference, or if the line is not known. */
    public @Nullable ThrowSite throwSite() {
        return discrepancy instanceof Discrepancy.Thrown thrown ? thrown.site() : null;
    }

    private static boolean isForeignValue(StatePath place, String stored, String found) {
        boolean isContent = place.endsAt("tags") || place.endsAt("data");
        if (!isContent || !found.matches(HEX_NUMBER) || found.length() != stored.length()) {
            return false;
        }
        return IntStream.range(0, found.length())
                .anyMatch(i -> found.charAt(i) != '0' && found.charAt(i) != stored.charAt(i));
    }

    /**
     * Shortens two long strings of tags, which have a digit for each 16-byte granule, to values such as {@code 3 in
     * granule 7} and {@code 0 (1 of 256 granules differs)}. Other values are unchanged.
     */
    public Difference brief() {
        return LongTags.brief(this);
    }

    /**
     * Whether the values are long strings of tags that differ only in some granules. A reader could overlook that, so
     * a report should show the {@link #brief} form.
     */
    public boolean hidesAmongEqualTags() {
        return LongTags.partlyEqual(this);
    }

    /** The difference as a sentence: {@code page p0 should read tag 1, reads 0}. */
    public String words() {
        return brief().wordsWithFullValues();
    }

    private String wordsWithFullValues() {
        List<StatePath.Part> parts = place.parts();
        String owner = parts.subList(0, parts.size() - 1).stream()
                .map(StatePath.Part::toString)
                .collect(Collectors.joining(", "));
        String field = place.last().toString();
        return switch (field) {
            case "tags" -> owner + " should read tag " + spec + ", reads " + impl;
            case "data" -> owner + " should read value " + spec + ", reads " + impl;
            case "result" ->
                discrepancy instanceof Discrepancy.WrongResult result && result.expected() instanceof Result.Value
                        ? "the program should read " + spec + ", reads " + impl
                        : "the call should return " + spec + ", returns " + impl;
            case "exception" -> "it should not throw, throws " + impl;
            default -> (owner.isEmpty() ? "" : owner + ", ") + field + " should be " + spec + ", is " + impl;
        };
    }

    /**
     * An extra line for the report of a lock order violation: an order in which the locks were taken earlier, and with
     * which the new order conflicts.
     */
    static Difference earlierLockOrder(int number, String order) {
        StatePath.Part part = new StatePath.Part(EARLIER_LOCK_ORDER, String.valueOf(number));
        StatePath place = StatePath.of(List.of(part), /* objects= */ List.of(), /* isLeak= */ false);
        return ofMessage(place, "none", order);
    }

    /**
     * Whether this is not a real difference, but an {@link #earlierLockOrder} line that explains another difference.
     */
    public boolean isContext() {
        return place.first().label().equals(EARLIER_LOCK_ORDER);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Difference difference
                && place.equals(difference.place)
                && spec.equals(difference.spec)
                && impl.equals(difference.impl);
    }

    @Override
    public int hashCode() {
        return Objects.hash(place, spec, impl);
    }

    @Override
    public String toString() {
        return "Difference[path=" + place + ", spec=" + spec + ", impl=" + impl + "]";
    }
}
