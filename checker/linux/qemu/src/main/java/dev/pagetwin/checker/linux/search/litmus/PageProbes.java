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
import dev.pagetwin.checker.litmus.Answer;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.model.script.page.AbstractPage;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds out facts about pages that an {@code observe} call of a litmus test cannot read from procfs. A litmus test is a
 * short program, and its {@code observe} calls report the states of pages. A <em>fact</em> is a name with a value, such
 * as a page flag.
 *
 * <p>Two kinds of fact need extra work. {@link #readFrames} finds the flags of a page frame that is in the page cache
 * or the swap cache, but is not mapped. {@link #readSlots} finds the swap count and the saved MTE tags of a swap slot.
 * Our QEMU <em>plugin</em> reads these two from the kernel's memory.
 *
 * <p>The guest is deterministic. So the program can run again up to the {@code observe} call, and then make other calls
 * in its place, the <em>probes</em>. Each of these runs checks that it finds the pages as the test's own run did. The
 * runs are made only for facts that the test names.
 *
 * <p>In the state of a page, {@code present} means that a PTE maps it, and {@code resident} that mincore(2) reports it
 * as being in memory. The other flags have their names from pagemap and kpageflags.
 */
final class PageProbes {

    /** The pages that one run probes, with at most two calls each. */
    private static final int PAGES_PER_RUN = 512;

    /**
     * A sleep that lets kernel threads such as kswapd finish. The plugin reads nothing while any of them is runnable.
     */
    private static final Call AWAIT_DAEMONS = Call.parse("sleep wait=200000");

    private final Worker worker;
    /** The program of the test's own run. */
    private final Program program;
    /** How many calls the test's own run had made at the snapshot that it started from; 0 if it used no snapshot. */
    private final int callsAtSnapshot;
    /** The number of the {@code observe} call in the program, counted from 1. The first probe takes this number. */
    private final int observeNumber;
    /** What is known so far about each observed page: the value of each fact, by the fact's name. */
    private final Map<ObservedPage, Map<String, String>> facts = new IdentityHashMap<>();

    /**
     * Prepares to probe the pages of one {@code observe} call.
     *
     * @param callsAtSnapshot how many calls the run had made at the snapshot that it started from, or 0
     * @param observeNumber the number of that call, counted from 1
     */
    PageProbes(Worker worker, Program program, int callsAtSnapshot, int observeNumber) {
        this.worker = worker;
        this.program = program;
        this.callsAtSnapshot = callsAtSnapshot;
        this.observeNumber = observeNumber;
    }

    /**
     * Returns the facts of each page that the call has observed in a trace.
     *
     * @param named the facts that the test names. If the trace lacks one of them, the page is probed for it.
     */
    List<Map<String, String>> read(Trace trace, Set<String> named) {
        List<ObservedPage> pages = ObservedPage.of(program, trace, observeNumber);
        boolean wantsSlotFacts = named.contains(Answer.SAVED_TAGS) || named.contains(Answer.SWAP_COUNT);
        for (int firstIndex = 0; firstIndex < pages.size(); firstIndex += PAGES_PER_RUN) {
            List<ObservedPage> batch = pages.subList(firstIndex, Math.min(pages.size(), firstIndex + PAGES_PER_RUN));
            // Probe for an unmapped frame if the test names one of its unknown facts. The slot facts of a page of the
            // program's file also need the frame, which tells whether the page is in the page cache.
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

    /** Returns the mutable facts of a page. At first these are the facts that the test's own run has observed. */
    private Map<String, String> factsOf(ObservedPage page) {
        return facts.computeIfAbsent(page, ObservedPage::facts);
    }

    private boolean hasUnknownFact(ObservedPage page, Set<String> names) {
        return names.stream()
                .anyMatch(name -> Answer.UNKNOWN.equals(factsOf(page).get(name)));
    }

    /**
     * Reads the flags of unmapped page frames, in two runs. The first run loads from each page, which maps its frame
     * and so reveals the PFN. The load changes the flags, so the second run reads the flags of that PFN without
     * loading.
     */
    private void readFrames(List<ObservedPage> pages) {
        // The flags of a hugetlb page do not tell whether it is in the file or in the pool.
        if (pages.isEmpty() || program.setup().has(Arg.HUGETLB)) {
            return;
        }
        Runner runner = worker.tested().runner();
        // First run: load from each page, and observe it.
        List<Call> loads = new ArrayList<>();
        pages.forEach(page -> loads.addAll(List.of(page.call(CallType.LOAD), observe(page))));
        List<ObservedPage> loaded = pagesOf(run(runner, loads));
        // Second run: observe each page without a load. Arg.PFN names the frame to report if the page maps none; 0
        // names no frame.
        List<Call> lookups = new ArrayList<>();
        for (ObservedPage page : loaded) {
            int pfn = page.state().has("present") ? (int) page.frameOrSwapEntry() : 0;
            lookups.add(observe(page).with(Arg.PFN, pfn));
        }
        List<ObservedPage> frames = pagesOf(run(runner, lookups));
        for (int i = 0; i < frames.size(); i++) {
            if (loaded.get(i).state().has("present") && isUnchangedInRerun(pages.get(i), frames.get(i))) {
                addFrame(pages.get(i), loaded.get(i), frames.get(i));
            }
        }
    }

    /**
     * Records the facts of a page's frame, or that it had none.
     *
     * @param page the page as the test's own run observed it
     * @param loaded the page after a load has mapped it
     * @param frame the frame that the load mapped, as it is without the load
     */
    private void addFrame(ObservedPage page, ObservedPage loaded, ObservedPage frame) {
        if (wasCached(page, loaded.state(), frame.state())) {
            factsOf(page).putAll(frame.frameFacts(/* hasFrame= */ true));
            factsOf(page).put("node", loaded.node());
        } else if (!page.state().has("resident")) {
            // The load has allocated the frame, so the page had none. For a resident page the facts stay unknown.
            factsOf(page).putAll(page.frameFacts(/* hasFrame= */ false));
        }
    }

    /**
     * Whether the probe's load found its frame in a cache, and did not allocate it. The parameters are explained at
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

    /**
     * Sets the facts about swap slots. A page that cannot have a slot gets no saved tags and a swap count of 0. For a
     * page with a slot the plugin is asked, if it can read this kernel's slots. Other pages stay unknown.
     */
    private void readSlots(List<ObservedPage> pages) {
        List<ObservedPage> withSlot = new ArrayList<>();
        for (ObservedPage page : pages) {
            boolean hasSlot = page.hasSwapEntry() || page.state().has("swapcache");
            // A negative order means that the kernel has no pagemap and kpageflags, so nothing is known of the page.
            boolean isUnknown = page.order() < 0;
            boolean mayHaveSlot = hasSlot || isUnknown || mayBeSwappedShmem(page);
            factsOf(page).put(Answer.SAVED_TAGS, mayHaveSlot ? Answer.UNKNOWN : Answer.NO);
            factsOf(page).put(Answer.SWAP_COUNT, mayHaveSlot ? Answer.UNKNOWN : "0");
            if (hasSlot) {
                withSlot.add(page);
            }
        }
        // Arg.CPUS asks for a second CPU. The plugin then reads nothing, since that CPU could change the memory.
        if (withSlot.isEmpty() || program.setup().has(Arg.CPUS)) {
            return;
        }
        Runner usualRunner = worker.tested().runner();
        // Get an image of the same kernel for VMs in which the plugin reads the kernel's state. The plugin must know
        // the layout of the kernel's structures; if the image has no layout, it is taken from the kernel's BTF.
        Vm.Image image = usualRunner.image().readingState(() -> readLayoutFromBtf(usualRunner));
        if (!image.reads(Layout.Part.SWAP_SLOTS)) {
            return;
        }
        // If the usual VM already reads the kernel's state, it is used. Otherwise a second VM is booted.
        if (image == usualRunner.image()) {
            readSlotsWithPlugin(withSlot, usualRunner);
        } else {
            try (Runner reading = new Runner(image)) {
                readSlotsWithPlugin(withSlot, reading);
            }
        }
    }

    /**
     * Observes each page again on a VM whose plugin reads the swap slots. If the plugin has read nothing, the run is
     * repeated with a sleep first.
     */
    private void readSlotsWithPlugin(List<ObservedPage> pages, Runner runner) {
        List<Call> probes =
                new ArrayList<>(pages.stream().map(PageProbes::observe).toList());
        Outcome outcome = run(runner, probes);
        // The trace has the plugin's readings by the number of the call.
        int firstProbeNumber = observeNumber;
        if (!outcome.trace().states().containsKey(firstProbeNumber)) {
            probes.add(0, AWAIT_DAEMONS.with(Arg.MM, pages.get(0).state().mm()));
            outcome = run(runner, probes);
            firstProbeNumber++;
        }
        List<ObservedPage> reobserved = pagesOf(outcome);
        for (int i = 0; i < reobserved.size(); i++) {
            ObservedPage page = reobserved.get(i);
            GuestState state = outcome.trace().states().get(firstProbeNumber + i);
            if (state == null) {
                continue;
            }
            // Find the page in the plugin's reading. The descriptor is the raw value of the page's PTE.
            AbstractPage found = GuestPages.find(
                    state, page.state(), page.descriptor(), runner.vm().pageSize());
            if (found != null && isUnchangedInRerun(pages.get(i), page)) {
                Map<String, String> pageFacts = factsOf(pages.get(i));
                pageFacts.put(Answer.SWAP_COUNT, Integer.toString(found.swapCount()));
                if (runner.image().reads(Layout.Part.SAVED_TAGS)) {
                    pageFacts.put(Answer.SAVED_TAGS, found.has(AbstractPage.Flag.SAVED_TAGS) ? Answer.YES : Answer.NO);
                }
            }
        }
    }

    /**
     * Whether a page may be a swapped-out page of shmem. Its swap entry is then in the page cache, where the plugin
     * does not look.
     */
    private boolean mayBeSwappedShmem(ObservedPage page) {
        // The program's file is shmem unless the setup asks for a file on a disk or for hugetlb.
        boolean fileIsShmem = !program.setup().has(Arg.FILE) && !program.setup().has(Arg.HUGETLB);
        boolean inPageCache =
                page.state().has("resident") && Answer.NO.equals(factsOf(page).get("swapcache"));
        return fileIsShmem && page.mayBeOnlyInFile() && !inPageCache && mayHaveReclaimedFile();
    }

    /**
     * Whether the file's pages may have been reclaimed before the observation. That is possible if:
     *
     * <ul>
     *   <li>the program has a memory limit; or
     *   <li>it asks for a larger guest, as it does for hibernation; or
     *   <li>after its first use of the file, it makes a call such as reclaim, whose effect a process cannot see.
     * </ul>
     */
    private boolean mayHaveReclaimedFile() {
        // An "invisible" call leaves all data and VMAs as they are. That includes the calls that reclaim pages.
        return program.uses(Arg.LIMIT)
                || program.uses(Arg.RAM)
                || program.first(observeNumber).calls().stream()
                        .dropWhile(call -> !IdleSettings.usesFile(call))
                        .anyMatch(call -> call.type().invisible() && call.type() != CallType.OBSERVE);
    }

    /**
     * Returns the layout of the kernel's structures, as found in its BTF and symbols, or {@link Layout#NONE} if that
     * fails. The image caches the result.
     */
    private static Layout readLayoutFromBtf(Runner runner) {
        try {
            return runner.image().remembered(Layout.class, () -> StockLayout.read(runner));
        } catch (Unsupported e) {
            // The facts then stay unknown, and the report says so.
            return Layout.NONE;
        }
    }

    /** Returns the call that reports the state of one page. */
    private static Call observe(ObservedPage page) {
        return page.call(CallType.OBSERVE).with(Arg.VIEW, "each");
    }

    /** Whether a further run has found a page as the test's own run did. */
    private static boolean isUnchangedInRerun(ObservedPage page, ObservedPage reobserved) {
        return page.state().pagemap() == reobserved.state().pagemap()
                && page.state().resident() == reobserved.state().resident();
    }

    /**
     * Runs the program again up to the {@code observe} call, and then the probes in its place. The probes are not the
     * user's calls, so only a crash is reported as a failure.
     */
    private Outcome run(Runner runner, List<Call> probes) {
        Program probing = program.first(observeNumber - 1).then(probes);
        // If the test's own run started from a snapshot, this run must too, since a snapshot can change how a race
        // ends.
        boolean startedFromSnapshot = callsAtSnapshot != 0 && observeNumber > callsAtSnapshot;
        // pauseAfter() runs the calls up to the snapshot, or restores the snapshot if it exists already.
        boolean isAtSnapshot = startedFromSnapshot
                && runner.pauseAfter(/* earlier= */ null, program.first(callsAtSnapshot))
                        .paused();
        if (!isAtSnapshot) {
            runner.reset(program.setup());
        }
        Outcome outcome = runner.resume(probing, /* unchecked= */ true);
        if (outcome.crashed()) {
            worker.report(/* earlier= */ List.of(), outcome, /* theirs= */ null);
        }
        return outcome;
    }

    /** The pages that the probes of a run have observed. The last ones are missing if the run has ended early. */
    private List<ObservedPage> pagesOf(Outcome run) {
        List<ObservedPage> pages = new ArrayList<>();
        for (int probe = observeNumber; probe <= run.program().calls().size(); probe++) {
            pages.addAll(ObservedPage.of(run.program(), run.trace(), probe));
        }
        return pages;
    }
}
