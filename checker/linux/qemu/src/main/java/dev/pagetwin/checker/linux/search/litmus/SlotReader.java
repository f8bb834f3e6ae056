package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.observe.ObservedPage;
import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.Layout;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.conform.GuestPages;
import dev.pagetwin.checker.linux.oracle.conform.StockLayout;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.model.script.page.PageSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Reads the swap slots of some pages from the kernel's memory, for {@link SlotProbe}: each slot's swap count, and
 * whether MTE tags are saved for it. The litmus test's program runs again, and pagetwin's QEMU plugin reads the
 * kernel's structures while the program observes the pages. A value that cannot be read is left as it is.
 *
 * @param runs runs the program again up to its {@code observe} call, and makes other calls in place of that call
 * @param factsByPage gives the map into which a page's results go. It maps the name of a value to the value
 */
record SlotReader(ProbeRuns runs, Function<ObservedPage, Map<String, String>> factsByPage) {
    /**
     * A sleep that lets kernel threads such as kswapd finish. The plugin reads nothing while any of them is runnable.
     */
    private static final Call AWAIT_DAEMONS = Call.parse("sleep wait=200000");

    /** Reads the slots in a VM whose plugin can read the kernel's state. Does nothing if this kernel has no such VM. */
    void read(List<ObservedPage> pages) {
        Runner usualRunner = runs.worker().tested().forgetPrefixAndGetRunner();
        // An image describes how to boot a VM. Get one for the same kernel, with the plugin set to read kernel memory.
        // The plugin needs the layout of the kernel's structures. If that is not known yet, it comes from the BTF.
        Vm.Image image = usualRunner.image().withStateReports(() -> readLayoutFromBtf(usualRunner));
        if (!image.reportsStatePart(Layout.Part.SWAP_SLOTS)) {
            return;
        }
        // If the usual VM already reads the kernel's state, it is used. Otherwise a second VM is booted.
        if (image == usualRunner.image()) {
            readInVm(pages, usualRunner);
        } else {
            try (Runner secondRunner = new Runner(image)) {
                readInVm(pages, secondRunner);
            }
        }
    }

    /**
     * Returns the layout of the kernel's structures, as found in its BTF and symbols, or {@link Layout#NONE} if that
     * fails. The image caches the result.
     */
    private static Layout readLayoutFromBtf(Runner runner) {
        try {
            return runner.image().cachedPerKernel(Layout.class, () -> StockLayout.read(runner));
        } catch (Unsupported _) {
            // The values then stay unknown, and the report says so.
            return Layout.NONE;
        }
    }

    /**
     * Observes each page again on a VM whose plugin reads the swap slots. If the plugin has read nothing, the run is
     * repeated with a sleep first.
     */
    private void readInVm(List<ObservedPage> pages, Runner runner) {
        // One observe call for each page. These calls replace the test's own observe call.
        List<Call> calls =
                new ArrayList<>(pages.stream().map(ProbeRuns::observe).toList());
        Outcome outcome = runs.run(runner, calls);
        // states() maps the number of a call to the kernel state that the plugin has read at that call.
        int firstObserveNumber = runs.observeNumber();
        if (!outcome.trace().states().containsKey(firstObserveNumber)) {
            // The process that sleeps (MM) is the one that observes the first page.
            calls.add(0, AWAIT_DAEMONS.with(Arg.MM, pages.get(0).state().mm()));
            outcome = runs.run(runner, calls);
            firstObserveNumber++;
        }
        List<ObservedPage> reobserved = runs.pagesOf(outcome);
        for (int i = 0; i < reobserved.size(); i++) {
            ObservedPage page = reobserved.get(i);
            GuestState state = outcome.trace().states().get(firstObserveNumber + i);
            if (state == null) {
                continue;
            }
            // Find the page in that kernel state. The descriptor is the raw value of the page's PTE.
            PageSummary found = GuestPages.find(
                    state, page.state(), page.descriptor(), runner.vm().pageSize());
            if (found != null && ProbeRuns.isUnchangedInRerun(pages.get(i), page)) {
                storeValues(pages.get(i), found, runner.image());
            }
        }
    }

    private void storeValues(ObservedPage page, PageSummary found, Vm.Image image) {
        Map<String, String> values = factsByPage.apply(page);
        values.put(RunOutcome.SWAP_COUNT, Integer.toString(found.swapCount()));
        if (image.reportsStatePart(Layout.Part.SAVED_TAGS)) {
            values.put(RunOutcome.SAVED_TAGS, found.has(PageSummary.Flag.SAVED_TAGS) ? RunOutcome.YES : RunOutcome.NO);
        }
    }
}
