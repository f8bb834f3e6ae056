package dev.pagetwin.checker.litmus.syscall.compat;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.checker.litmus.syscall.Violation.Mismatch;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks that a patch does not break user space. A call that works on the base must not raise a signal, return an
 * error, or read other data or tags. Nor may a call accept a tagged address that the base refuses.
 * {@link AcceptableDifferences} and {@link MemoryFailure} have the exceptions.
 */
public final class Compatibility {
    /**
     * The calls that the kernel may always decline, for example because a page has an extra reference, a lock is held,
     * or memory is short.
     */
    private static final Set<CallType> BEST_EFFORT = Set.of(
            CallType.COLLAPSE,
            CallType.SPLIT,
            CallType.SOFT_OFFLINE,
            CallType.KSWAPD,
            CallType.DIRECT_RECLAIM,
            CallType.MEMORY_HOG,
            CallType.ZRAM_WRITEBACK);

    private Compatibility() {}

    /**
     * From the first race, SIGKILL or injected failure on, two kernels may rightly differ. Under a memory cgroup limit,
     * reclaim can strike at any time, so no call can be compared.
     */
    public static int comparableCalls(Program program) {
        if (program.setup().has(Arg.LIMIT)) {
            return 0;
        }
        return (int) program.calls().stream()
                .takeWhile(call -> !call.has(Arg.RACE) && !call.has(Arg.KILL) && !call.has(Arg.FAIL_NTH))
                .count();
    }

    /**
     * Returns the regression, or null. Only the first difference counts, apart from page counts: after an acceptable
     * one, the kernels' states differ. But a silent read of a poisoned page that the base reports is always a
     * regression.
     *
     * @param base an observation of each completed call; whatever a call does not read is 0
     */
    public static @Nullable Violation regression(Program program, List<Observation> base, List<Observation> patched) {
        int callCount = Math.min(comparableCalls(program), Math.min(base.size(), patched.size()));
        Violation first = judgeFirstDifference(program, base, patched, callCount);
        return first != null ? first : MemoryFailure.silentRead(program, base, patched, callCount);
    }

    private static @Nullable Violation judgeFirstDifference(
            Program program, List<Observation> base, List<Observation> patched, int callCount) {
        for (int i = 0; i < callCount; i++) {
            Call call = program.calls().get(i);
            Mismatch mismatch =
                    mayReturnAnything(call) ? null : Observation.firstDifference(base.get(i), patched.get(i));
            if (mismatch == null) {
                continue;
            }
            CallDifference difference = new CallDifference(call, mismatch);
            if (difference.newlyAcceptsTaggedAddress()) {
                return new Violation(mismatch, difference.describeRegression()).inCall(i);
            }
            // Unlike other acceptable differences, a different count of pages does not end the comparison.
            if (difference.isOnlyInPageCount()) {
                continue;
            }
            Program upToCall = program.firstCalls(i + 1);
            if (AcceptableDifferences.isAcceptable(difference, upToCall, base.get(i), patched)
                    || MemoryFailure.isReportedLoss(upToCall, call, mismatch)) {
                return null;
            }
            return new Violation(mismatch, difference.describeRegression()).inCall(i);
        }
        return null;
    }

    /** The answers of lseek and numa_maps depend on which pages happen to be present. */
    private static boolean mayReturnAnything(Call call) {
        return BEST_EFFORT.contains(call.type()) || call.is(Arg.WALK, "lseek") || call.is(Arg.WALK, "numa_maps");
    }

    /** pagemap has an entry for every page, mapped or not, and the call returns their number. */
    public static boolean readsPagemap(Call call) {
        return call.type() == CallType.INSPECT && call.is(Arg.WALK, "pagemap");
    }

    public static boolean isShortRead(Call call, Mismatch difference) {
        return new CallDifference(call, difference).isShortRead();
    }

    public static boolean newlyAcceptsTaggedAddress(Call call, Mismatch difference) {
        return new CallDifference(call, difference).newlyAcceptsTaggedAddress();
    }
}
