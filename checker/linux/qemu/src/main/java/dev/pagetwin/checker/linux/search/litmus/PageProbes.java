package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.observe.ObservedPage;
import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.Layout;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.conform.GuestPages;
import dev.pagetwin.checker.linux.oracle.conform.StockLayout;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.model.script.page.PageSummary;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Collects the facts of the pages of one {@code observe} call. Those that procfs lacks need further runs, so
 * those are made only if the test asks for such a fact.
 */
final class PageProbes {

    /** Each page adds up to two calls to the program. */
    private static final int PAGES_PER_RUN = 512;

    /** The plugin reads nothing while a kernel thread such as kswapd is runnable. */
    private static final Call AWAIT_DAEMONS = Call.parse("sleep wait=200000");

    private final ProbeRuns runs;
    private final Map<ObservedPage, Map<String, String>> facts = new IdentityHashMap<>();

    PageProbes(Worker worker, Program program, int callsAtSnapshot, int observeNumber) {
        this.runs = new ProbeRuns(worker, program, callsAtSnapshot, observeNumber);
    }

    List<Map<String, String>> read(Trace trace, Set<String> named) {
        List<ObservedPage> pages = ObservedPage.of(runs.program(), trace, runs.observeNumber());
        boolean wantsSlotFacts = named.contains(RunOutcome.SAVED_TAGS) || named.contains(RunOutcome.SWAP_COUNT);
        for (int firstIndex = 0; firstIndex < pages.size(); firstIndex += PAGES_PER_RUN) {
            List<ObservedPage> batch = pages.subList(firstIndex, Math.min(pages.size(), firstIndex + PAGES_PER_RUN));
            // Slot facts need the frame too if the page may be a file's: one in the page cache is not swapped out.
            List<ObservedPage> needingFrame = batch.stream()
                    .filter(ObservedPage::mayHaveUnmappedFrame)
                    .filter(page -> hasUnknownFact(page, named) || (wantsSlotFacts && page.mayBeOnlyInFile()))
                    .toList();
            readFrames(needingFrame);
            if (wantsSlotFacts) {
                readSlots(batch);
            }
        }
        return pages.stream().map(this::factsOf).toList();
    }

    /** The map is mutable, and starts with what the test's own run has observed. */
    private Map<String, String> factsOf(ObservedPage page) {
        return facts.computeIfAbsent(page, ObservedPage::facts);
    }

    private boolean hasUnknownFact(ObservedPage page, Set<String> names) {
        return names.stream()
                .anyMatch(name -> RunOutcome.UNKNOWN.equals(factsOf(page).get(name)));
    }

    /**
     * Finds the flags of a frame that is cached but not mapped, so that pagemap does not show it. A load reveals the
     * PFN, but changes the flags. So a second run reads that PFN's flags without it. The guest is deterministic, so the
     * PFN is the same.
     */
    private void readFrames(List<ObservedPage> pages) {
        // hugetlb is not supported: the flags of such a frame do not tell whether it is in use by the file or is free.
        if (pages.isEmpty() || runs.program().setup().has(Arg.HUGETLB)) {
            return;
        }
        Runner runner = runs.worker().tested().forgetPrefixAndGetRunner();
        // First run: load from each page, and observe it.
        List<Call> loads = new ArrayList<>();
        pages.forEach(page -> loads.addAll(List.of(page.call(CallType.LOAD), ProbeRuns.observe(page))));
        List<ObservedPage> loaded = runs.pagesOf(runs.run(runner, loads));
        // Second run, without a load. Arg.PFN names the frame to report if the page maps none; 0 names none.
        List<Call> lookups = new ArrayList<>();
        for (ObservedPage page : loaded) {
            int pfn = page.state().has("present") ? (int) page.frameOrSwapEntry() : 0;
            lookups.add(ProbeRuns.observe(page).with(Arg.PFN, pfn));
        }
        List<ObservedPage> frames = runs.pagesOf(runs.run(runner, lookups));
        for (int i = 0; i < frames.size(); i++) {
            if (loaded.get(i).state().has("present") && ProbeRuns.isUnchangedInRerun(pages.get(i), frames.get(i))) {
                addFrame(pages.get(i), loaded.get(i), frames.get(i));
            }
        }
    }

    /** {@code page} is from the test itself, {@code loaded} from the first run, and {@code frame} from the second. */
    private void addFrame(ObservedPage page, ObservedPage loaded, ObservedPage frame) {
        if (wasCached(page, loaded.state(), frame.state())) {
            factsOf(page).putAll(frame.frameFacts(/* hasFrame= */ true));
            factsOf(page).put("node", loaded.node());
        } else if (!page.state().has("resident")) {
            // The load has allocated the frame. If mincore() reported the page as resident nonetheless, its facts stay
            // unknown.
            factsOf(page).putAll(page.frameFacts(/* hasFrame= */ false));
        }
    }

    /** Whether the first run's load found the frame in a cache, and so did not allocate it. */
    private static boolean wasCached(ObservedPage page, PageState loaded, PageState frame) {
        // mincore() reports a cached page as resident only once its contents are there. Until then, it is locked.
        boolean residentOrBeingRead = page.state().has("resident") || frame.has("locked");
        if (page.hasSwapEntry()) {
            return frame.has("swapcache") && residentOrBeingRead;
        }
        // A shmem page that fallocate() has allocated is in the page cache, but not yet up to date.
        boolean preallocated = frame.has("swapbacked") && !frame.has("uptodate");
        return loaded.has("file") && (residentOrBeingRead || preallocated);
    }

    /**
     * Finds the swap count and the saved tags of each observed page's slot, which user space cannot see. They are
     * unknown if the page only may have a slot.
     */
    private void readSlots(List<ObservedPage> pages) {
        List<ObservedPage> withSlot = new ArrayList<>();
        for (ObservedPage page : pages) {
            boolean hasSlot = page.hasSwapEntry() || page.state().has("swapcache");
            // The order is negative if the kernel lacks pagemap and kpageflags.
            boolean isUnknown = page.order() < 0;
            boolean mayHaveSlot = hasSlot || isUnknown || mayBeSwappedShmem(page);
            factsOf(page).put(RunOutcome.SAVED_TAGS, mayHaveSlot ? RunOutcome.UNKNOWN : RunOutcome.NO);
            factsOf(page).put(RunOutcome.SWAP_COUNT, mayHaveSlot ? RunOutcome.UNKNOWN : "0");
            if (hasSlot) {
                withSlot.add(page);
            }
        }
        // With a second CPU the plugin reads nothing, since that CPU could change the memory.
        if (withSlot.isEmpty() || runs.program().setup().has(Arg.CPUS)) {
            return;
        }
        readSlotsWithPlugin(withSlot);
    }

    /** The swap entry of a shmem page is in the page cache, where the plugin does not look. */
    private boolean mayBeSwappedShmem(ObservedPage page) {
        // The program's file is shmem unless the setup asks for a file on a disk or for hugetlb.
        boolean fileIsShmem =
                !runs.program().setup().has(Arg.FILE) && !runs.program().setup().has(Arg.HUGETLB);
        // mincore() calls a page resident also if it is in the swap cache, so exclude that case.
        boolean inPageCache = page.state().has("resident")
                && RunOutcome.NO.equals(factsOf(page).get("swapcache"));
        return fileIsShmem && page.mayBeOnlyInFile() && !inPageCache && mayHaveReclaimedFile();
    }

    /** Possible with a memory limit, a larger guest, or an invisible call after the first use of the file. */
    private boolean mayHaveReclaimedFile() {
        Program program = runs.program();
        if (program.uses(Arg.LIMIT) || program.uses(Arg.RAM)) {
            return true;
        }
        return program.firstCalls(runs.observeNumber()).calls().stream()
                .dropWhile(call -> !SettingEffects.usesFile(call))
                .anyMatch(call -> call.type().isInvisibleToProcess() && call.type() != CallType.OBSERVE);
    }

    /**
     * Runs the program again while the plugin reads the swap slots. A value that cannot be read is left as it is. Does
     * nothing if this kernel has no VM whose plugin can read its state.
     */
    private void readSlotsWithPlugin(List<ObservedPage> pages) {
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
        Map<String, String> values = factsOf(page);
        values.put(RunOutcome.SWAP_COUNT, Integer.toString(found.swapCount()));
        if (image.reportsStatePart(Layout.Part.SAVED_TAGS)) {
            values.put(RunOutcome.SAVED_TAGS, found.has(PageSummary.Flag.SAVED_TAGS) ? RunOutcome.YES : RunOutcome.NO);
        }
    }

    /**
     * Runs a program again up to an {@code observe} call, and makes other calls, the probes, instead. The guest is
     * deterministic, so they find the pages in the same state.
     *
     * @param callsAtSnapshot 0 unless the original run started from a snapshot
     * @param observeNumber counted from 1. The first probe takes this number
     */
    private record ProbeRuns(Worker worker, Program program, int callsAtSnapshot, int observeNumber) {
        /** The user did not write the probes, so their results are not checked, and only a crash is reported. */
        Outcome run(Runner runner, List<Call> probes) {
            Program probing = program.firstCalls(observeNumber - 1).followedBy(probes);
            // Saving a snapshot can change how a race ends, so this run needs the same snapshot as the original.
            boolean needsSnapshot = callsAtSnapshot != 0 && observeNumber > callsAtSnapshot;
            boolean isAtSnapshot = false;
            if (needsSnapshot) {
                // Run the calls up to the snapshot, or restore the snapshot if it exists already.
                Outcome upToSnapshot = runner.pauseAfter(program.firstCalls(callsAtSnapshot));
                isAtSnapshot = upToSnapshot.isPaused();
            }
            if (!isAtSnapshot) {
                runner.reset(program.setup());
            }
            Outcome outcome = runner.resume(probing, /* unchecked= */ true);
            if (outcome.hasCrashed()) {
                worker.reportFailures(/* earlier= */ List.of(), outcome, /* theirs= */ null);
            }
            return outcome;
        }

        /** The last ones are missing if the run has ended early. */
        List<ObservedPage> pagesOf(Outcome run) {
            List<ObservedPage> pages = new ArrayList<>();
            for (int probe = observeNumber; probe <= run.program().calls().size(); probe++) {
                pages.addAll(ObservedPage.of(run.program(), run.trace(), probe));
            }
            return pages;
        }

        static Call observe(ObservedPage page) {
            return page.call(CallType.OBSERVE).with(Arg.VIEW, "each");
        }

        static boolean isUnchangedInRerun(ObservedPage page, ObservedPage reobserved) {
            return page.state().pagemap() == reobserved.state().pagemap()
                    && page.state().resident() == reobserved.state().resident();
        }
    }
}
