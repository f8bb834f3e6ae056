package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Range;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds the calls that a kernel test makes before and after the call under test. They report the states of pages,
 * drain the LRU batches, swap pages out and wait for I/O. An <em>observe</em> call is one that reports state.
 *
 * <p>The test is about one folio. Its program has a few address ranges of the folio's size, the <em>windows</em>,
 * between which calls such as mremap can move the folio.
 *
 * @param space the test's program so far. The returned calls are meant to be appended to it
 */
record HelperCalls(AddressSpace space, Capabilities kernel) {
    /** How long a program sleeps to let swap I/O finish. The I/O of one folio takes a fraction of this time. */
    private static final int IO_WAIT_MICROSECONDS = 3000;

    /**
     * Returns the calls that report the states of the pages in each window, beginning with the folio. With {@code
     * withCounters}, further calls report the VMAs of each process and the counters of the system.
     */
    List<Call> observation(boolean withCounters) {
        CallType last = space.lastCall().type();
        // During direct I/O, pending swap I/O advances by an amount that depends on the scheduler. To get a repeatable
        // observation, first wait until the swap I/O has ended.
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

    /** Returns an observe call for a value of {@link Arg#VIEW}, such as {@code process} or {@code system}. */
    Call observe(String view) {
        return byFirstProcess(CallType.OBSERVE).with(Arg.VIEW, view);
    }

    /**
     * Returns a call that drains the per-CPU LRU batches.
     *
     * <p>move_pages() drains them, even if the page that it should move is unmapped. So it is called on a page where it
     * has no other effect: the unmapped page after the second window. If move_pages() is not available, or that page is
     * outside the test range, the call reads the system's counters instead. That also drains the batches, but it is
     * slower and can hide a leaked page.
     */
    Call drainLruBatches() {
        // The first two windows are adjacent, and start at page 0.
        int pageAfterSecondWindow = 2 * space.windows().mapping().size();
        Call migrate = byFirstProcess(CallType.MIGRATE).with(Arg.VA, pageAfterSecondWindow);
        boolean canMigrate = space.memory().defines(migrate)
                && kernel.missingFeatureFor(space.memory().setup(), migrate) == null;
        return canMigrate ? migrate : observe("system");
    }

    /** The calls that reclaim some pages and wait for their I/O. Empty for hugetlb pages, which cannot be reclaimed. */
    List<Call> eviction(List<Range> ranges) {
        List<Call> evicting = new ArrayList<>();
        if (space.memory().usesHugetlb()) {
            return evicting;
        }
        ranges.forEach(range -> evicting.add(AddressSpace.callOnRange(Call.of(CallType.PAGEOUT), range)));
        evicting.addAll(awaitIo());
        // MADV_PAGEOUT leaves a page in the swap cache if the I/O is asynchronous (SLOW_IO), and leaves it mapped if
        // KSM has shared it. A reclaim of the whole memory cgroup then removes the page.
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

    /** The call that waits for swap I/O, or none if all I/O is synchronous. */
    List<Call> awaitIo() {
        if (!space.memory().setup().has(Arg.SLOW_IO)) {
            return List.of();
        }
        return List.of(byFirstProcess(CallType.SLEEP).with(Arg.WAIT, IO_WAIT_MICROSECONDS));
    }

    /** Returns a call by the first live process, for calls whose process does not matter. */
    Call byFirstProcess(CallType type) {
        return Call.of(type).with(Arg.MM, space.processes().get(0));
    }
}
