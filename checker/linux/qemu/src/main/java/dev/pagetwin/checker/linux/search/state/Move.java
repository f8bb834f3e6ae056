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
 * A call whose pages are given relative to the folio under test, so that it can be made in any state.
 * {@link AddressSpace#place} turns it into a call with real addresses. A move is written like
 * {@code mremap dontunmap=yes head far}: the call, the part and the destination.
 *
 * @param part the pages of the folio that the call acts on
 * @param to where the call moves them, if it moves pages
 */
public record Move(Call call, Part part, Destination to) {
    /** Stands for making no call. A test of this move only builds its state and reads the pages back. */
    public static final Move NO_CALL = of(Call.of(CallType.SLEEP), Part.WHOLE);

    /** Where a call moves pages. */
    public enum Destination {
        /** The adjacent window. */
        BESIDE,
        /** A window of another alignment. */
        FAR,
        /** mremap grows the VMA, and userfaultfd moves a page to the other end of the folio. */
        WITHIN
    }

    /** A space before a word without "=". Such a word is a part or a destination, and not an argument. */
    private static final String SPACE_BEFORE_BARE_WORD = " (?=[a-z]+( |$))";

    public static Move of(Call call, Part part) {
        return new Move(call, part, Destination.BESIDE);
    }

    /**
     * The inverse of {@link #toString}. The part and the destination may be left out.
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

    /** The call as process 0 would make it. Moves that differ only in their process and pages give the same call. */
    public Call callByProcessZero() {
        return call.with(Arg.MM, 0);
    }

    @Override
    public String toString() {
        return call + " " + Output.lowerCaseName(part) + " " + Output.lowerCaseName(to);
    }
}
