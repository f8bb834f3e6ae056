package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.EnumSet;
import java.util.Set;

/** Estimates what a program may have done before its last call, an {@code observe}. In doubt, the answer is yes. */
final class EarlierCalls {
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

    static boolean mayHaveMappedFileAt(Program program, int page) {
        // After an mremap, a mapping of the file may be anywhere.
        boolean mayHaveMoved = program.calls().stream().anyMatch(call -> call.type() == CallType.MREMAP);
        return program.calls().stream()
                .filter(EarlierCalls::mapsFile)
                .anyMatch(mmap -> mayHaveMoved || covers(mmap, page));
    }

    private static boolean mapsFile(Call call) {
        return call.is(Arg.MAP, "shared") || call.is(Arg.MAP, "private");
    }

    private static boolean covers(Call call, int page) {
        return call.va() <= page && page < call.range().end();
    }

    static boolean mayBeReadingSwap(Program program) {
        if (program.setup().is(Arg.SWAP, "zram")) {
            return false; // zram reads synchronously
        }
        // With a cgroup limit or a special RAM size, pages may be swapped out at any time. Otherwise only calls that
        // are invisible to the process, such as pageout, do that.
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
