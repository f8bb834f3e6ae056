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
 * A call that the search for kernel bugs can try, such as "mprotect the head page". The name is meant like a move in a
 * game: most moves do not relocate any pages.
 *
 * <p>Each test is about one folio. A move gives its pages relative to that folio, so it can be made wherever the folio
 * is mapped. {@link AddressSpace#place} turns it into a call with real addresses. A move is written like
 * {@code mremap dontunmap=yes head far}: the call, the part of the folio, and the destination.
 *
 * @param part the pages of the folio that the call acts on
 * @param to where the pages go, for a call such as mremap. Other calls ignore it
 */
public record Move(Call call, Part part, Destination to) {
    /** Stands for making no call. A test of this move only prepares the pages, and checks their contents. */
    public static final Move NO_CALL = of(Call.of(CallType.SLEEP), Part.WHOLE);

    /** Where a call such as mremap puts the pages. */
    public enum Destination {
        /** The address range directly after the place where the folio was first mapped. */
        BESIDE,
        /** A range further away, which is not aligned to the folio's size. Like BESIDE if the test has none. */
        FAR,
        /** No other range: mremap grows the VMA in place, and userfaultfd puts a page at the other end of the folio. */
        WITHIN
    }

    /**
     * A regex for a space before a word without "=". Such a word is a part or a destination. The regex splits
     * {@code mremap dontunmap=yes head far} into {@code mremap dontunmap=yes}, {@code head} and {@code far}.
     */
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

    /** Whether this type of call has a flag, such as {@code SLOW}, in the table of calls. */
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

    /** Returns the call as process 0 would make it. Use it to group moves that differ only in process and pages. */
    public Call callByProcessZero() {
        return call.with(Arg.MM, 0);
    }

    @Override
    public String toString() {
        return call + " " + Output.lowerCaseName(part) + " " + Output.lowerCaseName(to);
    }
}
