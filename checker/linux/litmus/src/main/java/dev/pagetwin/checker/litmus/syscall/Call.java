package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One call with its arguments, such as {@code munmap mm=A va=2 len=4}. Immutable. {@code va} and {@code len} are in
 * pages of the test range.
 */
public final class Call {
    private static final int[] DEFAULTS =
            Stream.of(Arg.values()).mapToInt(Arg::min).toArray();

    /** The arguments that the text of a call shows even if they have their default. */
    private static final Set<Arg> ALWAYS_SHOWN =
            EnumSet.of(Arg.MM, Arg.CHILD, Arg.VA, Arg.TO, Arg.DATA, Arg.TAG, Arg.MODE, Arg.SWAP);

    private final CallType type;

    private final int[] values;

    private Call(CallType type, int[] values) {
        this.type = type;
        this.values = values;
    }

    public static Call of(CallType type) {
        return new Call(type, DEFAULTS);
    }

    /** @throws IllegalArgumentException with what was found and what was expected */
    public static Call parse(String text) {
        String[] words = text.strip().split("\\s+");
        CallType type = CallType.named(words[0]);
        List<String> names = type.args().stream().map(Arg::text).toList();
        Set<String> namesNotYetGiven = new LinkedHashSet<>(names);
        Call call = of(type);
        for (String word : List.of(words).subList(1, words.length)) {
            String[] nameAndValue = word.split("=", 2);
            boolean isExpected = nameAndValue.length == 2 && namesNotYetGiven.contains(nameAndValue[0]);
            if (!isExpected) {
                throw new IllegalArgumentException(
                        "found " + word + ", expected one of " + String.join("=, ", namesNotYetGiven) + "=");
            }
            namesNotYetGiven.remove(nameAndValue[0]);
            Arg arg = type.args().get(names.indexOf(nameAndValue[0]));
            call = call.with(arg, nameAndValue[1]);
        }
        return call;
    }

    public CallType type() {
        return type;
    }

    /** The value of an argument; its default if this type of call does not take it. */
    public int get(Arg arg) {
        return values[arg.ordinal()];
    }

    /** Whether an argument differs from its default. */
    public boolean has(Arg arg) {
        return get(arg) != arg.min();
    }

    public String valueText(Arg arg) {
        return arg.text(get(arg));
    }

    /** Whether an argument has the value with this name, as in {@code is(Arg.PROT, "ro")}. */
    public boolean is(Arg arg, String word) {
        return get(arg) == arg.parse(word);
    }

    /** This call with one argument changed; unchanged if it does not take that argument. */
    public Call with(Arg arg, int value) {
        if (!type.takes(arg) || get(arg) == value) {
            return this;
        }
        int[] changed = values.clone();
        changed[arg.ordinal()] = value;
        return new Call(type, changed);
    }

    public Call with(Arg arg, String word) {
        return with(arg, arg.parse(word));
    }

    public Call with(Arg arg, boolean value) {
        return with(arg, value ? 1 : 0);
    }

    public Call withType(CallType other) {
        Call call = of(other);
        for (Arg arg : other.args()) {
            call = call.with(arg, get(arg));
        }
        return call;
    }

    /** Whether the call puts a tag on one of its addresses, which the kernel may refuse. */
    public boolean tagsAddress() {
        return has(Arg.VA_TAG) || has(Arg.TO_TAG);
    }

    /** All calls with {@code error=} share one rule. */
    Rule rule() {
        return has(Arg.ERROR) ? Errors.RULE : type.rule();
    }

    public int mm() {
        return get(Arg.MM);
    }

    public int va() {
        return get(Arg.VA);
    }

    public int len() {
        return get(Arg.LEN);
    }

    /** {@code va=} or {@code off=}: a read or write takes only one of the two, and the other is 0. */
    public int firstPage() {
        return va() + get(Arg.OFF);
    }

    /**
     * With {@code vary=}, the value counts up by page, or also by granule. {@code pageIndex} counts from the call's
     * first page.
     */
    public int valueWritten(int pageIndex, int granule) {
        boolean writesTags = type.takes(Arg.TAG);
        int value = get(writesTags ? Arg.TAG : Arg.DATA);
        if (has(Arg.VARY)) {
            value += pageIndex;
        }
        if (is(Arg.VARY, "by-granule")) {
            // Without "granule / 16", granules 0, 16, 32 and so on would all get the same tag.
            value += granule + granule / Content.TAGS;
        }
        return value % (writesTags ? Content.TAGS : Content.WRITABLE_BYTES);
    }

    public Range range() {
        return new Range(mm(), va(), len());
    }

    /** For {@code reclaim}, {@code len=} is an amount of memory and not a range, so it does not count. */
    public int pagesNeeded() {
        if (type == CallType.RECLAIM) {
            return 1;
        }
        int rangeEnd = Math.max(va(), get(Arg.OFF)) + len();
        // For a call that moves nothing, the destination starts at page 0, and so does not raise the result.
        return Math.max(rangeEnd, destination().end());
    }

    /** The range to which a call such as mremap moves its pages, with the size after growing or shrinking. */
    public Range destination() {
        return new Range(mm(), get(Arg.TO), len() + get(Arg.GROW) - get(Arg.SHRINK));
    }

    /** Whether the call maps the shmem file, or acts on it by an offset alone. */
    public boolean usesFile() {
        boolean namesOffsetOnly = type().takes(Arg.OFF) && !type().takes(Arg.VA);
        return is(Arg.MAP, "shared") || namesOffsetOnly;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Call call && type == call.type && Arrays.equals(values, call.values);
    }

    @Override
    public int hashCode() {
        return type.ordinal() + Arrays.hashCode(values);
    }

    @Override
    public String toString() {
        return shownArgs().stream()
                .map(arg -> " " + arg.text() + "=" + arg.text(get(arg)))
                .collect(Collectors.joining("", type.text(), ""));
    }

    public List<Arg> shownArgs() {
        return type.args().stream()
                .filter(arg -> has(arg) || ALWAYS_SHOWN.contains(arg))
                .toList();
    }
}
