package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Range;
import java.util.ArrayList;
import java.util.List;

/** Builds the calls around the tested one, to be appended to {@code space}: they observe, drain, evict and wait. */
record HelperCalls(AddressSpace space, Capabilities kernel) {
    /** The I/O of one folio takes a fraction of this time. */
    private static final int IO_WAIT_MICROSECONDS = 3000;

    List<Call> observation(boolean withCounters) {
        CallType last = space.lastCall().type();
        // During direct I/O, swap I/O advances by an amount that depends on the scheduler, so wait for its end first.
        boolean afterDirectIo = last == CallType.DIRECT_READ || last == CallType.DIRECT_WRITE;
        List<Call> observing = new ArrayList<>(afterDirectIo ? awaitIo() : List.of());
        for (Range window : space.windows().usedWindows()) {
            observing.add(AddressSpace.callOnRange(Call.of(CallType.OBSERVE), window));
        }
        if (withCounters) {
            observing.addAll(awaitIo());
            space.processes().forEach(mm -> observing.add(observe("process").with(Arg.MM, mm)));
            observing.add(observe("system"));
        }
        return observing;
    }

    Call observe(String view) {
        return byFirstProcess(CallType.OBSERVE).with(Arg.VIEW, view);
    }

    /**
     * move_pages() drains the LRU batches even for an unmapped page, such as the one after the second window. The
     * fallback, a read of the system's counters, is slower and can hide a leaked page.
     */
    Call drainLruBatches() {
        // The first two windows are adjacent, and start at page 0.
        int pageAfterSecondWindow = 2 * space.windows().mapping().size();
        Call migrate = byFirstProcess(CallType.MIGRATE).with(Arg.VA, pageAfterSecondWindow);
        boolean canMigrate = space.memory().defines(migrate)
                && kernel.missingFeatureFor(space.memory().setup(), migrate) == null;
        return canMigrate ? migrate : observe("system");
    }

    /** Reclaims pages and waits for their I/O. Empty for hugetlb pages, which cannot be reclaimed. */
    List<Call> eviction(List<Range> ranges) {
        List<Call> evicting = new ArrayList<>();
        if (space.memory().usesHugetlb()) {
            return evicting;
        }
        ranges.forEach(range -> evicting.add(AddressSpace.callOnRange(Call.of(CallType.PAGEOUT), range)));
        evicting.addAll(awaitIo());
        // MADV_PAGEOUT leaves a page in the swap cache with asynchronous I/O, and mapped if KSM has shared it. A
        // reclaim of the whole cgroup then removes it.
        boolean mayStayInMemory = space.memory().setup().has(Arg.SLOW_IO) || space.hasCalled(CallType.KSM);
        if (mayStayInMemory && kernel.has(Feature.MEMCG)) {
            if (space.hasCalled(CallType.KSM)) {
                // Clear the accessed bits, so that reclaim regards the pages as unused.
                evicting.add(byFirstProcess(CallType.INSPECT).with(Arg.WALK, "clear_refs"));
            }
            int largestRangeLength = ranges.stream().mapToInt(Range::len).max().orElse(1);
            evicting.add(byFirstProcess(CallType.RECLAIM).with(Arg.LEN, largestRangeLength));
        }
        return evicting;
    }

    List<Call> awaitIo() {
        if (!space.memory().setup().has(Arg.SLOW_IO)) {
            return List.of();
        }
        return List.of(byFirstProcess(CallType.SLEEP).with(Arg.WAIT, IO_WAIT_MICROSECONDS));
    }

    Call byFirstProcess(CallType type) {
        return Call.of(type).with(Arg.MM, space.processes().get(0));
    }
}
