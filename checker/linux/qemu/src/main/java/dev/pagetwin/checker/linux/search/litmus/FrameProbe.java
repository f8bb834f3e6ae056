package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.guest.observe.ObservedPage;
import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Finds the flags of a frame that is cached but not mapped, so that pagemap does not show it.
 *
 * @param factsByPage gives the mutable map to which the findings go
 */
record FrameProbe(ProbeRuns runs, Function<ObservedPage, Map<String, String>> factsByPage) {
    /**
     * A load reveals the PFN, but changes the flags. So a second run reads that PFN's flags without it. The guest is
     * deterministic, so the PFN is the same.
     */
    void readFrames(List<ObservedPage> pages) {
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

    private Map<String, String> factsOf(ObservedPage page) {
        return factsByPage.apply(page);
    }
}
