package dev.pagetwin.checker.litmus.syscall;

import java.util.List;

/**
 * Decides whether a race's results are always those of some serial order, so that the specification can predict them. A
 * store that races with {@code process_vm_readv} of its granule is not: the read may see half of it. This class lists
 * the ways in which Linux can give a result that no order explains.
 */
final class RaceLinearizability {
    private RaceLinearizability() {}

    static boolean isLinearizable(Step race) {
        if (mayShowAnotherOrderOnEachPage(race)
                || !race.calls().stream().allMatch(RaceLinearizability::isAtomicPerPage)
                || maySeeHalfOfMunmap(race)) {
            return false;
        }
        Call first = race.first();
        for (Call other : race.racingCalls()) {
            if (mayInterleave(first, other) || mayInterleave(other, first)) {
                return false;
            }
        }
        return true;
    }

    /**
     * For example, during {@code MADV_DONTNEED} one load may find its page discarded, and a later one its page intact.
     * {@link SyscallOracle} would reject that, since it tries the same order on all pages.
     */
    private static boolean mayShowAnotherOrderOnEachPage(Step race) {
        return changesRange(race.first())
                && race.calls().stream().anyMatch(RaceLinearizability::revealsStateOfPage)
                && !secondThreadOnlyAccessesOnePage(race);
    }

    private static boolean changesRange(Call call) {
        return !call.type().isMemoryAccess() && !call.type().isInvisibleToProcess();
    }

    private static boolean revealsStateOfPage(Call call) {
        // The result of a call that fills pages, such as UFFDIO_COPY, tells which pages were empty.
        return call.type().isMemoryAccess() || call.type().has(CallFlag.FILLS_EMPTY_PAGES);
    }

    private static boolean secondThreadOnlyAccessesOnePage(Step race) {
        List<Call> visibleCalls = race.racingCalls().stream()
                .filter(call -> !call.type().isInvisibleToProcess())
                .toList();
        return visibleCalls.stream()
                .allMatch(call -> call.type().isMemoryAccess() && nameSamePage(call, visibleCalls.get(0)));
    }

    private static boolean nameSamePage(Call first, Call other) {
        boolean bothByAddressOrNeither =
                first.type().takes(Arg.VA) == other.type().takes(Arg.VA);
        return bothByAddressOrNeither && first.va() == other.va() && first.get(Arg.OFF) == other.get(Arg.OFF);
    }

    private static boolean isAtomicPerPage(Call call) {
        if (call.type().isMemoryAccess()) {
            return accessesOneGranule(call);
        }
        // vmlck is the exception: it reads the count of locked pages of the whole process.
        return call.type() != CallType.VMLCK;
    }

    private static boolean accessesOneGranule(Call access) {
        boolean coversSeveralGranules = access.has(Arg.GRANULES);
        boolean coversWholePage = access.type() == CallType.READ;
        return access.len() == 1 && !coversSeveralGranules && !coversWholePage;
    }

    /**
     * The kernel removes the VMA before the PTEs. In between, an access that needs the kernel fails, while a later one
     * through a PTE succeeds. It takes two accesses to notice that.
     */
    private static boolean maySeeHalfOfMunmap(Step race) {
        Call first = race.first();
        if (first.type() != CallType.MUNMAP && !first.has(Arg.SHRINK)) {
            return false;
        }
        long accessesOfProcess = race.calls().stream()
                .filter(call -> call.type().isMemoryAccess() && call.mm() == first.mm())
                .count();
        return accessesOfProcess >= 2;
    }

    /** Whether {@code observer} could run in the middle of {@code call}, with a result that neither order gives. */
    private static boolean mayInterleave(Call call, Call observer) {
        // open(2) promises no coherence between O_DIRECT and a mapping that is used at the same time.
        if (call.type() == CallType.FILE_WRITE && call.is(Arg.IO, "direct")) {
            return true;
        }
        if (observer.type().isInvisibleToProcess()) {
            return false;
        }
        boolean isSameProcess = call.mm() == observer.mm();
        // MREMAP_FAR moves pages far away and back, so they are missing from their address for a moment.
        if (call.type() == CallType.MREMAP_FAR) {
            return isSameProcess;
        }
        // A pipe, a dma-buf or a bio keeps a reference to the page, and uses it when it may no longer be mapped.
        if (call.type().has(CallFlag.USES_PAGE_LATER)) {
            return true;
        }
        if (mayTearGranule(call, observer)) {
            return true;
        }
        // A page is zapped before it gets its guard marker. In between, an access finds a fresh page.
        if (call.type() == CallType.GUARD_INSTALL
                && isSameProcess
                && observer.type().isMemoryAccess()) {
            return call.range().overlaps(observer.range());
        }
        return mayBeRepeatedAfterPartialEffect(call) || (isSameProcess && maySeePartialMremap(call, observer));
    }

    private static boolean mayTearGranule(Call call, Call other) {
        boolean accessSameGranule = other.type().isMemoryAccess() && call.get(Arg.GRANULE) == other.get(Arg.GRANULE);
        boolean eitherWrites = writesData(call) || writesData(other);
        return call.type().has(CallFlag.COPIES_IN_PIECES) && accessSameGranule && eitherWrites;
    }

    private static boolean writesData(Call call) {
        return call.type().takes(Arg.DATA);
    }

    /**
     * A call that {@code FAIL_NTH} fails is repeated, but a first mmap, say, may already have unmapped its destination.
     */
    private static boolean mayBeRepeatedAfterPartialEffect(Call call) {
        return call.has(Arg.FAIL_NTH) && changesRange(call);
    }

    /** An mremap moves its pages one after the other, so another call may find only some of them moved. */
    private static boolean maySeePartialMremap(Call call, Call other) {
        boolean movesSeveralPages = call.type() == CallType.MREMAP && call.len() > 1;
        boolean mayNoticeMove = !other.type().isMemoryAccess() || other.range().overlaps(call.destination());
        return movesSeveralPages && mayNoticeMove;
    }
}
