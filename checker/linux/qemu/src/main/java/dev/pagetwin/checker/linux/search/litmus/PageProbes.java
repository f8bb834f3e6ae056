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
 * Reads the facts of an {@code observe} that procfs does not show: those of a frame that the page does not map, and
 * those of its swap slot. Runs repeat exactly, so each reading gets a run of its own. Only a test that names such a
 * fact pays for it.
 */
final class PageProbes {

    /** The pages that one run probes, with at most two calls each. */
    private static final int PAGES_PER_RUN = 512;

    /** The plugin reads nothing while a thread such as kswapd can run. */
    private static final Call AWAIT_DAEMONS = Call.parse("sleep wait=200000");

    private final Worker worker;
    private final Program program;
    private final int savedAfter;
    private final int number;
    private final Map<ObservedPage, Map<String, String>> facts = new IdentityHashMap<>();

    /**
     * @param savedAfter how many calls the run had made at the snapshot that it started from, or 0
     * @param number the call whose pages are read, counted from 1
     */
    PageProbes(Worker worker, Program program, int savedAfter, int number) {
        this.worker = worker;
        this.program = program;
        this.savedAfter = savedAfter;
        this.number = number;
    }

    /**
     * The facts of each page that the call has observed in a trace. Those that are {@code named} are read if possible.
     */
    List<Map<String, String>> read(Trace trace, Set<String> named) {
        List<ObservedPage> pages = ObservedPage.of(program, trace, number);
        boolean namesSlot = named.contains(Answer.SAVED_TAGS) || named.contains(Answer.SWAP_COUNT);
        for (int first = 0; first < pages.size(); first += PAGES_PER_RUN) {
            List<ObservedPage> batch = pages.subList(first, Math.min(pages.size(), first + PAGES_PER_RUN));
            readFrames(batch.stream()
                    .filter(ObservedPage::mayHaveUnmappedFrame)
                    .filter(page -> lacksAny(page, named) || namesSlot && page.mayBeOnlyInFile())
                    .toList());
            if (namesSlot) {
                readSlots(batch);
            }
        }
        return pages.stream().map(this::factsOf).toList();
    }

    private Map<String, String> factsOf(ObservedPage page) {
        return facts.computeIfAbsent(page, ObservedPage::facts);
    }

    private boolean lacksAny(ObservedPage page, Set<String> names) {
        return names.stream()
                .anyMatch(name -> Answer.UNKNOWN.equals(factsOf(page).get(name)));
    }

    /**
     * One run loads from each page, which maps its frame. A second run reads the flags that the frame has without the
     * load.
     */
    private void readFrames(List<ObservedPage> pages) {
        // The flags of a hugetlb page do not tell whether it is in the file or in the pool.
        if (pages.isEmpty() || program.setup().has(Arg.HUGETLB)) {
            return;
        }
        Runner runner = worker.tested().runner();
        List<Call> loads = new ArrayList<>();
        pages.forEach(page -> loads.addAll(List.of(page.call(CallType.LOAD), observe(page))));
        List<ObservedPage> loaded = pagesOf(run(runner, loads));
        List<Call> lookups = new ArrayList<>();
        for (ObservedPage page : loaded) {
            int pfn = page.state().has("present") ? (int) page.frameOrSwapEntry() : 0;
            lookups.add(observe(page).with(Arg.PFN, pfn));
        }
        List<ObservedPage> frames = pagesOf(run(runner, lookups));
        for (int i = 0; i < frames.size(); i++) {
            if (loaded.get(i).state().has("present") && repeats(pages.get(i), frames.get(i))) {
                addFrame(pages.get(i), loaded.get(i), frames.get(i));
            }
        }
    }

    private void addFrame(ObservedPage page, ObservedPage loaded, ObservedPage frame) {
        if (wasCached(page, loaded.state(), frame.state())) {
            factsOf(page).putAll(frame.frameFacts(/* hasFrame= */ true));
            factsOf(page).put("node", loaded.node());
        } else if (!page.state().has("resident")) {
            factsOf(page).putAll(page.frameFacts(/* hasFrame= */ false));
        }
    }

    /** Whether the load has found its frame in a cache, and has not allocated it. */
    private static boolean wasCached(ObservedPage page, PageState loaded, PageState frame) {
        boolean filledOrUnderRead = page.state().has("resident") || frame.has("locked");
        if (page.hasSwapEntry()) {
            return frame.has("swapcache") && filledOrUnderRead;
        }
        boolean preallocated = frame.has("swapbacked") && !frame.has("uptodate");
        return loaded.has("file") && (filledOrUnderRead || preallocated);
    }

    private void readSlots(List<ObservedPage> pages) {
        List<ObservedPage> withSlot = new ArrayList<>();
        for (ObservedPage page : pages) {
            boolean hasSlot = page.hasSwapEntry() || page.state().has("swapcache");
            boolean mayHaveSlot = hasSlot || page.order() < 0 || mayBeSwappedShmem(page);
            factsOf(page).put(Answer.SAVED_TAGS, mayHaveSlot ? Answer.UNKNOWN : Answer.NO);
            factsOf(page).put(Answer.SWAP_COUNT, mayHaveSlot ? Answer.UNKNOWN : "0");
            if (hasSlot) {
                withSlot.add(page);
            }
        }
        // The plugin reads nothing while a second CPU could change it.
        if (withSlot.isEmpty() || program.setup().has(Arg.CPUS)) {
            return;
        }
        Runner plain = worker.tested().runner();
        Vm.Image image = plain.image().readingState(() -> stockLayout(plain));
        if (!image.reads(Layout.Part.SWAP_SLOTS)) {
            return;
        }
        if (image == plain.image()) {
            readSlots(withSlot, plain);
        } else {
            try (Runner reading = new Runner(image)) {
                readSlots(withSlot, reading);
            }
        }
    }

    private void readSlots(List<ObservedPage> pages, Runner runner) {
        List<Call> probes =
                new ArrayList<>(pages.stream().map(PageProbes::observe).toList());
        Outcome outcome = run(runner, probes);
        int first = number;
        if (!outcome.trace().states().containsKey(first)) {
            probes.add(0, AWAIT_DAEMONS.with(Arg.MM, pages.get(0).state().mm()));
            outcome = run(runner, probes);
            first++;
        }
        List<ObservedPage> again = pagesOf(outcome);
        for (int i = 0; i < again.size(); i++) {
            ObservedPage page = again.get(i);
            GuestState state = outcome.trace().states().get(first + i);
            AbstractPage found = state == null
                    ? null
                    : GuestPages.find(
                            state, page.state(), page.descriptor(), runner.vm().pageSize());
            if (found != null && repeats(pages.get(i), page)) {
                Map<String, String> pageFacts = factsOf(pages.get(i));
                pageFacts.put(Answer.SWAP_COUNT, Integer.toString(found.swapCount()));
                if (runner.image().reads(Layout.Part.SAVED_TAGS)) {
                    pageFacts.put(Answer.SAVED_TAGS, found.has(AbstractPage.Flag.SAVED_TAGS) ? Answer.YES : Answer.NO);
                }
            }
        }
    }

    /** Shmem keeps its swap entries in the page cache, where the plugin does not look. */
    private boolean mayBeSwappedShmem(ObservedPage page) {
        boolean fileIsShmem = !program.setup().has(Arg.FILE) && !program.setup().has(Arg.HUGETLB);
        boolean inPageCache =
                page.state().has("resident") && Answer.NO.equals(factsOf(page).get("swapcache"));
        return fileIsShmem && page.mayBeOnlyInFile() && !inPageCache && mayHaveReclaimedFile();
    }

    /**
     * Apart from a limit and hibernation, each call that reclaims is one that the process cannot see, and must follow a
     * call that uses the file.
     */
    private boolean mayHaveReclaimedFile() {
        return program.uses(Arg.LIMIT)
                || program.uses(Arg.RAM)
                || program.first(number).calls().stream()
                        .dropWhile(call -> !IdleSettings.usesFile(call))
                        .anyMatch(call -> call.type().invisible() && call.type() != CallType.OBSERVE);
    }

    private static Layout stockLayout(Runner runner) {
        try {
            return runner.image().remembered(Layout.class, () -> StockLayout.read(runner));
        } catch (Unsupported reportedAsUnknownFacts) {
            return Layout.NONE;
        }
    }

    private static Call observe(ObservedPage page) {
        return page.call(CallType.OBSERVE).with(Arg.VIEW, "each");
    }

    /** Whether a further run has found a page as the test's own run did. */
    private static boolean repeats(ObservedPage page, ObservedPage again) {
        return page.state().pagemap() == again.state().pagemap()
                && page.state().resident() == again.state().resident();
    }

    /** Repeats the run, with probes in place of the call. They are not the user's calls, so only a crash counts. */
    private Outcome run(Runner runner, List<Call> probes) {
        Program probing = program.first(number - 1).then(probes);
        // With the same delay, a race can end differently in a run that starts from a snapshot.
        if (savedAfter == 0
                || number <= savedAfter
                || !runner.pauseAfter(null, program.first(savedAfter)).paused()) {
            runner.reset(program.setup());
        }
        Outcome outcome = runner.resume(probing, /* unchecked= */ true);
        if (outcome.crashed()) {
            worker.report(List.of(), outcome, null);
        }
        return outcome;
    }

    /** The pages that the probes of a run have observed. The last ones are missing if the run has ended early. */
    private List<ObservedPage> pagesOf(Outcome run) {
        List<ObservedPage> pages = new ArrayList<>();
        for (int probe = number; probe <= run.program().calls().size(); probe++) {
            pages.addAll(ObservedPage.of(run.program(), run.trace(), probe));
        }
        return pages;
    }
}
