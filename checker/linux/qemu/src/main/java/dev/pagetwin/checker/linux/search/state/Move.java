package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.CallTable.Part;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.Locale;

/**
 * A call whose pages are relative to the folio, so that it can be made wherever that is mapped. It is written like
 * {@code mremap dontunmap=yes head far}: the call, the part, and the destination, which most calls ignore.
 */
public record Move(Call call, Part part, Destination to) {
    /** Stands for making no call. Its test only prepares the pages, and checks their contents. */
    public static final Move NO_CALL = of(Call.of(CallType.SLEEP), Part.WHOLE);

    public enum Destination {
        /** The address range directly after the place where the folio was first mapped. */
        BESIDE,
        /** A range further away, not aligned to the folio's size. Like BESIDE if the test has none. */
        FAR,
        /** No other range: mremap grows the VMA in place, and userfaultfd puts a page at the other end of the folio. */
        WITHIN
    }

    /** Splits {@code mremap dontunmap=yes head far} into {@code mremap dontunmap=yes}, {@code head} and {@code far}. */
    private static final String SPACE_BEFORE_BARE_WORD = " (?=[a-z]+( |$))";

    public static Move of(Call call, Part part) {
        return new Move(call, part, Destination.BESIDE);
    }

    /**
     * The part and the destination may be left out.
     *
     * @throws IllegalArgumentException if the call, the part or the destination does not exist
     */
    public static Move parse(String text) {
        String[] words = text.split(SPACE_BEFORE_BARE_WORD);
        return new Move(
                Call.parse(words[0]),
                words.length > 1 ? Part.valueOf(words[1].toUpperCase(Locale.ROOT)) : Part.WHOLE,
                words.length > 2 ? Destination.valueOf(words[2].toUpperCase(Locale.ROOT)) : Destination.BESIDE);
    }

    public CallType type() {
        return call.type();
    }

    public boolean has(CallRow.Flag flag) {
        return CallTable.row(type()).has(flag);
    }

    public Move with(Arg arg, int value) {
        return new Move(call.with(arg, value), part, to);
    }

    /** Whether an allocation fails in the call, or its process is killed. */
    public boolean hasInjectedFailure() {
        return call.has(Arg.FAIL_NTH) || call.has(Arg.KILL);
    }

    /** For grouping moves that differ only in process and pages. */
    public Call callByProcessZero() {
        return call.with(Arg.MM, 0);
    }

    @Override
    public String toString() {
        return call + " " + Output.lowerCaseName(part) + " " + Output.lowerCaseName(to);
    }
}
