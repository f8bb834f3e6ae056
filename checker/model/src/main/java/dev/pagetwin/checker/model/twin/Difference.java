package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.twin.text.ObjectSymbols;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apiguardian.api.API;

/**
 * One field in which specification and implementation differ.
 *
 * <p>The two values are text, as in a counterexample file, since a difference may have been read from such a file.
 *
 * @param place the field, such as {@code page p0 / tags}; {@link #path} gives it as text
 * @param spec the specification's value
 * @param impl the implementation's value
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Difference(StatePath place, String spec, String impl) {
    private static final String EARLIER_LOCK_ORDER = "earlier lock order";

    private static final String HEX_NUMBER = "[0-9a-f]+";
    private static final String NON_ZERO_HEX_NUMBER = "[1-9a-f][0-9a-f]*";

    /** A tag or a small value that a program has read. */
    private static final String HEX_DIGIT = "[0-9a-f]";

    /** The class name with which the text of an exception begins, as in {@code IllegalStateException: no slot}. */
    private static final Pattern EXCEPTION_TYPE = Pattern.compile("([\\w.$]+)(:|$)");

    /** A difference as a counterexample file has it; see {@link #path}. */
    public Difference(String path, String spec, String impl) {
        this(StatePath.read(path), spec, impl);
    }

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
        symbols.addAll(ObjectSymbols.in(impl));
        return symbols;
    }

    /**
     * For a crash, the simple name of the exception's class. Empty if the implementation's value does not begin with a
     * class name.
     */
    public String exceptionType() {
        Matcher type = EXCEPTION_TYPE.matcher(impl);
        return type.lookingAt() ? String.valueOf(type.group(1)) : "";
    }

    /** Whether the step has returned a wrong tag or value to the program. A wrong 0 does not count. */
    boolean returnsForeignValue() {
        return isResult() && spec.matches(HEX_NUMBER) && impl.matches(NON_ZERO_HEX_NUMBER);
    }

    /**
     * Whether a page holds data or tags that the program did not store, whether or not a step has read them. A wrong 0
     * does not count.
     */
    public boolean showsForeignValue() {
        // brief() may have added a remark such as "in granule 7", which is not part of the value.
        String stored = LongTags.withoutRemark(spec);
        String found = LongTags.withoutRemark(impl);
        boolean isContent = place.endsAt("tags") || place.endsAt("data");
        if (!isContent || !found.matches(HEX_NUMBER) || found.length() != stored.length()) {
            return false;
        }
        // Look for a digit that is wrong and not 0.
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
        // The last part of the path is the field. The parts before it name its owner, such as "page p0".
        String owner = parts.subList(0, parts.size() - 1).stream()
                .map(StatePath.Part::toString)
                .collect(Collectors.joining(", "));
        String field = place.last().toString();
        return switch (field) {
            case "tags" -> owner + " should read tag " + spec + ", reads " + impl;
            case "data" -> owner + " should read value " + spec + ", reads " + impl;
            case "result" ->
                spec.matches(HEX_DIGIT)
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
        return new Difference(new StatePath(List.of(part)), "none", order);
    }

    /**
     * Whether this is not a real difference, but an {@link #earlierLockOrder} line that explains another difference.
     */
    public boolean isContext() {
        return place.first().label().equals(EARLIER_LOCK_ORDER);
    }

    @Override
    public String toString() {
        return "Difference[path=" + place + ", spec=" + spec + ", impl=" + impl + "]";
    }
}
