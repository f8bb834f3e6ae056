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

/** Runs the program again while the plugin reads the swap slots. A value that cannot be read is left as it is. */
record SlotReader(ProbeRuns runs, Function<ObservedPage, Map<String, String>> factsByPage) {
    /** The plugin reads nothing while a kernel thread such as kswapd is runnable. */
    private static final Call AWAIT_DAEMONS = Call.parse("sleep wait=200000");

    /** Does nothing if this kernel has no VM whose plugin can read its state. */
    void read(List<ObservedPage> pages) {
        Runner usualRunner = runs.worker().tested().forgetPrefixAndGetRunner();
        // If the layout of the kernel's structures is not known yet, it comes from the BTF.
        Vm.Image image = usualRunner.image().withStateReports(() -> readLayoutFromBtf(usualRunner));
        if (!image.reportsStatePart(Layout.Part.SWAP_SLOTS)) {
            return;
        }
        if (image == usualRunner.image()) {
            readInVm(pages, usualRunner);
        } else {
            try (Runner secondRunner = new Runner(image)) {
                readInVm(pages, secondRunner);
            }
        }
    }

    /** Returns {@link Layout#NONE} if that fails. */
    private static Layout readLayoutFromBtf(Runner runner) {
        try {
            return runner.image().cachedPerKernel(Layout.class, () -> StockLayout.read(runner));
        } catch (Unsupported _) {
            // The values then stay unknown, and the report says so.
            return Layout.NONE;
        }
    }

    private void readInVm(List<ObservedPage> pages, Runner runner) {
        List<Call> calls =
                new ArrayList<>(pages.stream().map(ProbeRuns::observe).toList());
        Outcome outcome = runs.run(runner, calls);
        int firstObserveNumber = runs.observeNumber();
        if (!outcome.trace().states().containsKey(firstObserveNumber)) {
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
