package dev.pagetwin.checker.litmus.syscall;

import static dev.pagetwin.checker.litmus.syscall.CallType.*;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * Which calls may race, and which may be killed by SIGKILL. These restrictions come from the executor and from what the
 * specification can predict, not from Linux.
 */
final class RaceLimits {
    /** Calls that never take part in a race and are never killed. */
    static final Set<CallType> NEVER_RACED_OR_KILLED = EnumSet.of(
            COREDUMP,
            PTRACE_PEEK_RANGE,
            PTRACE_POKE_RANGE,
            GUEST_PEEK_RANGE,
            GUEST_POKE_RANGE,
            MUNMAP_ALL,
            MTE_STATE,
            MTE_ACCESS,
            MTE_POINTER,
            GUEST_REFUSAL,
            MTE_REFUSAL,
            HIBERNATE);

    private static final Set<CallType> NEVER_RACED = EnumSet.of(GUEST_POKE, UFFD_PROTECTED);

    /**
     * Further calls that are never killed: they would leave a helper process or a setting behind, or lose their
     * result.
     */
    private static final Set<CallType> NEVER_KILLED = EnumSet.of(
            PTRACE_PEEK,
            PTRACE_POKE,
            FORK,
            KSM,
            KSWAPD,
            DIRECT_RECLAIM,
            MEMORY_HOG,
            THP,
            ZSWAP,
            TUNE,
            FORK_IDLE,
            NUMA_SCAN);

    /**
     * No other process can notice how far these got. Invisible calls may be killed too, unless a set above forbids it.
     */
    private static final Set<CallType> KILLABLE =
            EnumSet.of(READ, PIN, MMAP, MUNMAP, MPROTECT, MREMAP, MLOCK, DONTNEED, FREE, GUARD_INSTALL, UFFD_MOVE);

    /** Calls that change a global setting, and so cannot race with themselves. */
    private static final Set<CallType> NOT_REENTRANT = EnumSet.of(SWAPOFF, THP, ZSWAP, NUMA_SCAN);

    /** Groups of calls that share a resource, so that no two of a group can race. */
    private static final List<Set<CallType>> SHARING_A_RESOURCE = List.of(
            // The io_uring.
            EnumSet.of(PIN, DMA, UNPIN),
            // The pipe.
            EnumSet.of(VMSPLICE, VMSPLICE_CLOSE),
            // ksmd.
            EnumSet.of(KSM, TUNE),
            // The watermarks.
            EnumSet.of(KSWAPD, DIRECT_RECLAIM, MEMORY_HOG),
            // The end of the file, which both calls change.
            EnumSet.of(TRUNCATE, FILE_WRITE),
            // The size of the file, which a pin relies on.
            EnumSet.of(PIN, TRUNCATE));

    private RaceLimits() {}

    static boolean canRun(Memory memory, Step step) {
        if (!ExecutorLimits.isConsistentSetup(memory.setup())) {
            return false;
        }
        Call first = step.first();
        if (first.has(Arg.KILL)) {
            return !step.isRace() && mayBeKilled(memory, first.type()) && !needsToRunAlone(first);
        }
        if (step.isRace() && step.calls().stream().anyMatch(RaceLimits::needsToRunAlone)) {
            return false;
        }
        List<Call> secondThread = step.racingCalls();
        for (Call call : secondThread) {
            // All calls of the second thread must be in one live process.
            boolean isInSameLiveProcess = call.mm() == secondThread.get(0).mm() && memory.isAlive(call.mm());
            boolean startsRaceOrIsKilled = call.has(Arg.RACE) || call.has(Arg.KILL);
            if (!isInSameLiveProcess || startsRaceOrIsKilled || !mayRaceWithEachOther(first.type(), call.type())) {
                return false;
            }
        }
        return true;
    }

    /** The executor has one address tag for all threads, and a racing call could remove the cause of an error. */
    private static boolean needsToRunAlone(Call call) {
        return call.tagsAddress() || call.has(Arg.ERROR);
    }

    /**
     * A killed call reports nothing, so other processes must not notice how far it got, unless {@code unchecked=yes}.
     */
    private static boolean mayBeKilled(Memory memory, CallType type) {
        return !NEVER_RACED_OR_KILLED.contains(type)
                && !NEVER_KILLED.contains(type)
                && (KILLABLE.contains(type) || type.isInvisibleToProcess() || memory.isUnchecked());
    }

    private static boolean mayRaceWithEachOther(CallType first, CallType second) {
        if (second == EXIT || !mayRace(first) || !mayRace(second)) {
            return false;
        }
        boolean changeSameSetting = first == second && NOT_REENTRANT.contains(first);
        boolean bothNeedTheVcpu = first.isByKvmGuest() && second.isByKvmGuest();
        boolean shareResource =
                SHARING_A_RESOURCE.stream().anyMatch(group -> group.contains(first) && group.contains(second));
        return !changeSameSetting && !bothNeedTheVcpu && !shareResource;
    }

    private static boolean mayRace(CallType type) {
        return !NEVER_RACED_OR_KILLED.contains(type) && !NEVER_RACED.contains(type);
    }
}
