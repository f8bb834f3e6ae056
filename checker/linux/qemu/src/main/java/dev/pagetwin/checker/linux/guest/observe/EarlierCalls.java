package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.EnumSet;
import java.util.Set;

/**
 * Estimates from a test program's text what its calls may have done by the time that a page is observed. In doubt, the
 * answer is yes. The program that each method takes ends with the {@code observe} call.
 */
final class EarlierCalls {
    /** The calls that never start a read from swap. */
    private static final Set<CallType> NEVER_SWAP_IN = EnumSet.of(
            CallType.PAGEOUT,
            CallType.RECLAIM,
            CallType.SLEEP,
            CallType.OBSERVE,
            CallType.FORK,
            CallType.EXIT,
            CallType.MREMAP,
            CallType.MUNMAP,
            CallType.DONTNEED);

    private EarlierCalls() {}

    /** Whether the program may have mapped its file at this page. */
    static boolean mayHaveMappedFileAt(Program program, int page) {
        // After an mremap, a mapping of the file may be anywhere.
        boolean mayHaveMoved = program.calls().stream().anyMatch(call -> call.type() == CallType.MREMAP);
        return program.calls().stream()
                .filter(EarlierCalls::mapsFile)
                .anyMatch(mmap -> mayHaveMoved || covers(mmap, page));
    }

    /** Whether a call is an mmap of the file. An anonymous mapping has {@code map=anon} instead. */
    private static boolean mapsFile(Call call) {
        return call.is(Arg.MAP, "shared") || call.is(Arg.MAP, "private");
    }

    private static boolean covers(Call call, int page) {
        return call.va() <= page && page < call.range().end();
    }

    /**
     * Whether a read from swap may still be in progress. For that, a page must first have been swapped out, and a call
     * must then have started to read it back.
     */
    static boolean mayBeReadingSwap(Program program) {
        if (program.setup().is(Arg.SWAP, "zram")) {
            return false; // zram reads synchronously
        }
        // With a cgroup limit or a special RAM size, assume that pages may be swapped out at any time. Otherwise
        // only calls such as pageout swap pages out. They are among the calls that are "invisible to the process",
        // which means that they leave its data, tags and VMAs unchanged.
        boolean maybeSwappedOut = program.uses(Arg.LIMIT) || program.uses(Arg.RAM);
        for (Call call : program.calls()) {
            CallType type = call.type();
            maybeSwappedOut |= type.isInvisibleToProcess() && type != CallType.OBSERVE;
            if (maybeSwappedOut && !NEVER_SWAP_IN.contains(type)) {
                return true;
            }
        }
        return false;
    }
}
