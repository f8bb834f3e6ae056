package dev.pagetwin.checker.litmus.syscall;

import java.util.List;

/**
 * Decides whether Linux makes a race linearizable for each page. In a race, one thread makes the <em>first call</em>,
 * and meanwhile a second thread makes one or more calls. On each page, the first call must seem to take effect before,
 * between or after the calls of the second thread. The specification predicts nothing about any other race.
 *
 * <p>For example, a store that races with {@code MADV_DONTNEED} comes either before or after it, so that race is
 * linearizable. A store that races with {@code process_vm_readv} is not, since the read may see half of the
 * store.
 *
 * <p>An <em>invisible</em> call, such as {@code MADV_PAGEOUT}, changes no data, tag or VMA, and may return anything.
 */
final class RaceLinearizability {
    private RaceLinearizability() {}

    static boolean isLinearizable(Step race) {
        Call first = race.first();
        boolean firstChangesRange = !first.type().isMemoryAccess() && !first.type().isInvisibleToProcess();
        if (firstChangesRange && !oneOrderExplainsAllPages(race)) {
            return false;
        }
        if (!race.calls().stream().allMatch(RaceLinearizability::isAtomicPerPage) || maySeeHalfOfMunmap(race)) {
            return false;
        }
        for (Call other : race.racingCalls()) {
            if (exposesIntermediateState(first, other) || exposesIntermediateState(other, first)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Whether a race can be judged although its first call changes a range of pages. That call may reach its pages in
     * any order. So the second thread may be ahead of it on one page, and behind it on another. But
     * {@link SyscallOracle}, which judges the race, assumes one order of the calls for all pages. That is safe only if
     * no call observes anything, or if the second thread uses a single page.
     */
    private static boolean oneOrderExplainsAllPages(Step race) {
        // A call with FILLS, such as UFFDIO_COPY, observes too: its result tells which pages were empty.
        boolean observesNothing = race.calls().stream()
                .noneMatch(call -> call.type().isMemoryAccess() || call.type().has(CallFlag.FILLS));
        List<Call> visibleCalls = race.racingCalls().stream()
                .filter(call -> !call.type().isInvisibleToProcess())
                .toList();
        boolean accessesOnePage = visibleCalls.stream()
                .allMatch(call -> call.type().isMemoryAccess() && nameSamePage(call, visibleCalls.get(0)));
        return observesNothing || accessesOnePage;
    }

    /** Whether two calls give the same address, or the same file offset. */
    private static boolean nameSamePage(Call first, Call other) {
        return first.type().takes(Arg.VA) == other.type().takes(Arg.VA)
                && first.va() == other.va()
                && first.get(Arg.OFF) == other.get(Arg.OFF);
    }

    /**
     * A memory access is atomic if it is one instruction. All other calls are atomic for each page, except
     * {@code vmlck}, which reads the process's count of locked pages.
     */
    private static boolean isAtomicPerPage(Call call) {
        boolean oneInstruction = call.len() == 1 && !call.has(Arg.GRANULES) && call.type() != CallType.READ;
        return call.type().isMemoryAccess() ? oneInstruction : call.type() != CallType.VMLCK;
    }

    /**
     * Whether two accesses could see an munmap, or an mremap that shrinks, half done. The kernel removes the VMA before
     * the PTEs. In between, an access that needs the kernel's help fails, while a later access through a PTE still
     * succeeds.
     */
    private static boolean maySeeHalfOfMunmap(Step race) {
        Call first = race.first();
        if (first.type() != CallType.MUNMAP && !first.has(Arg.SHRINK)) {
            return false;
        }
        long accessesOfProcess = race.calls().stream()
                .filter(call -> call.type().isMemoryAccess() && call.mm() == first.mm())
                .count();
        return accessesOfProcess > 1;
    }

    /** Whether {@code other} could see {@code call} half done, with a result that neither order of the two gives. */
    private static boolean exposesIntermediateState(Call call, Call other) {
        // open(2) promises no coherence between O_DIRECT and a mapping that is used at the same time.
        if (call.type() == CallType.FILE_WRITE && call.is(Arg.IO, "direct")) {
            return true;
        }
        if (other.type().isInvisibleToProcess()) {
            return false;
        }
        if (call.type() == CallType.MREMAP_FAR) {
            // This call moves pages far away and back, so they are missing from their address for a moment.
            return call.mm() == other.mm();
        }
        // The call keeps a reference to a page. It uses the page later, when the page may no longer be mapped.
        if (call.type().has(CallFlag.HOLDS_PAGE)) {
            return true;
        }
        if (mayTearGranule(call, other)) {
            return true;
        }
        // A page is zapped before it gets its guard marker. In between, an access finds a fresh page.
        boolean isSameProcess = call.mm() == other.mm();
        if (call.type() == CallType.GUARD_INSTALL
                && isSameProcess
                && other.type().isMemoryAccess()) {
            return call.range().overlaps(other.range());
        }
        return mayBeRepeatedAfterPartialEffect(call) || (isSameProcess && maySeePartialMremap(call, other));
    }

    /** Whether {@code call} copies a granule in pieces, and one of the two calls writes that granule. */
    private static boolean mayTearGranule(Call call, Call other) {
        boolean accessSameGranule = other.type().isMemoryAccess() && call.get(Arg.GRANULE) == other.get(Arg.GRANULE);
        boolean eitherWrites = call.type().takes(Arg.DATA) || other.type().takes(Arg.DATA);
        return call.type().has(CallFlag.TEARS) && accessSameGranule && eitherWrites;
    }

    /**
     * Whether the call may take effect in two attempts. {@code FAIL_NTH} injects an allocation failure, and a call that
     * then fails is repeated. Its first attempt may have had an effect: an mmap, for example, may already have unmapped
     * its destination.
     */
    private static boolean mayBeRepeatedAfterPartialEffect(Call call) {
        return call.has(Arg.FAIL_NTH)
                && !call.type().isMemoryAccess()
                && !call.type().isInvisibleToProcess();
    }

    /** An mremap moves its pages one after the other, so another call may find only some of them moved. */
    private static boolean maySeePartialMremap(Call call, Call other) {
        boolean movesSeveralPages = call.type() == CallType.MREMAP && call.len() > 1;
        boolean mayNoticeMove = !other.type().isMemoryAccess() || other.range().overlaps(call.destination());
        return movesSeveralPages && mayNoticeMove;
    }
}
