package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.guest.observe.ObservedPage;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Collects the facts of the pages of one {@code observe} call. Those that procfs lacks need further runs, so
 * {@link FrameProbe} and {@link SlotProbe} run only if the test asks for such a fact.
 */
final class PageProbes {

    /** Each page adds up to two calls to the program. */
    private static final int PAGES_PER_RUN = 512;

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
            new FrameProbe(runs, this::factsOf).readFrames(needingFrame);
            if (wantsSlotFacts) {
                new SlotProbe(runs, this::factsOf).readSlots(batch);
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
}
