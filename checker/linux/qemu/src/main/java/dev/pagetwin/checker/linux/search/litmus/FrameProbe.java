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
 * Finds the flags of a page frame that is in the page cache or the swap cache, but is not mapped, so that pagemap does
 * not show it. A test has observed the page already, and {@link PageProbes} uses this class to fill in what is missing.
 *
 * <p>In the state of a page, {@code present} means that a PTE maps it, and {@code resident} that mincore(2) reports it
 * as being in memory. The other flags have their names from pagemap and kpageflags.
 *
 * @param runs repeats the test up to the point at which it observed the pages, and then makes other calls
 * @param factsByPage returns the <em>facts</em> of a page: a mutable map from the name of each property, such as a
 *     flag, to its value. This class adds its findings to that map
 */
record FrameProbe(ProbeRuns runs, Function<ObservedPage, Map<String, String>> factsByPage) {
    /**
     * Reads the flags of unmapped page frames, by running the test twice more. The first run loads from each page,
     * which maps its frame and so reveals the PFN. But the load also changes the flags. So the second run reads the
     * flags of that PFN without loading. The guest is deterministic, so the page has the same PFN in both runs.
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
        // Second run: observe each page without a load. Arg.PFN names the frame to report if the page maps none; 0
        // names no frame.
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

    /**
     * Records the facts of a page's frame, or that it had none.
     *
     * @param page the page as the test itself observed it
     * @param loaded the page as the first run observed it, after the load
     * @param frame the page's frame as the second run observed it, without a load
     */
    private void addFrame(ObservedPage page, ObservedPage loaded, ObservedPage frame) {
        if (wasCached(page, loaded.state(), frame.state())) {
            factsOf(page).putAll(frame.frameFacts(/* hasFrame= */ true));
            factsOf(page).put("node", loaded.node());
        } else if (!page.state().has("resident")) {
            // The page was not in memory, so it had no frame until the load allocated one. If mincore() reported it as
            // resident nonetheless, its facts stay unknown.
            factsOf(page).putAll(page.frameFacts(/* hasFrame= */ false));
        }
    }

    /**
     * Whether the first run's load found the frame in a cache, and so did not allocate it. The parameters are those of
     * {@link #addFrame}.
     */
    private static boolean wasCached(ObservedPage page, PageState loaded, PageState frame) {
        // mincore() reports a cached page as resident only once its contents are there. While the contents are still
        // being read from disk, the frame is locked instead.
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
