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
 * Collects the facts about the pages that a test program has examined with one {@code observe} call. A <em>fact</em> is
 * a named property with a value, such as a page flag. The call reads most facts from procfs. Two kinds of fact need
 * <em>probing</em>: the program runs again, with other calls in place of {@code observe}. That is done only if the test
 * asks for such a fact.
 *
 * <ul>
 *   <li>{@link FrameProbe} finds the flags of a page frame that is cached, but not mapped.
 *   <li>{@link SlotProbe} finds the swap count and the saved MTE tags of a swap slot.
 * </ul>
 */
final class PageProbes {

    /** The most pages that one further run probes. Each page adds up to two calls to the program. */
    private static final int PAGES_PER_RUN = 512;

    private final ProbeRuns runs;
    /** What is known so far about each observed page: the value of each fact, by the fact's name. */
    private final Map<ObservedPage, Map<String, String>> facts = new IdentityHashMap<>();

    /**
     * Prepares to probe the pages of one {@code observe} call.
     *
     * @param callsAtSnapshot if the test's run started from a snapshot of the VM, how many of the program's calls had
     *     been made before that snapshot; else 0
     * @param observeNumber the number of the {@code observe} call, counted from 1
     */
    PageProbes(Worker worker, Program program, int callsAtSnapshot, int observeNumber) {
        this.runs = new ProbeRuns(worker, program, callsAtSnapshot, observeNumber);
    }

    /**
     * Returns the facts of each page that the call has observed in a trace.
     *
     * @param named the names of the facts that the test asks for. If the trace lacks one of them, the page is probed.
     */
    List<Map<String, String>> read(Trace trace, Set<String> named) {
        List<ObservedPage> pages = ObservedPage.of(runs.program(), trace, runs.observeNumber());
        boolean wantsSlotFacts = named.contains(RunOutcome.SAVED_TAGS) || named.contains(RunOutcome.SWAP_COUNT);
        for (int firstIndex = 0; firstIndex < pages.size(); firstIndex += PAGES_PER_RUN) {
            List<ObservedPage> batch = pages.subList(firstIndex, Math.min(pages.size(), firstIndex + PAGES_PER_RUN));
            // Look for a page's unmapped frame if a fact that the test asks for is unknown. The slot facts need the
            // frame too if the page may belong to a file: a page that is in the page cache has not been swapped out.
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

    /** Returns the mutable facts of a page. At first these are the facts that the test's own run has observed. */
    private Map<String, String> factsOf(ObservedPage page) {
        return facts.computeIfAbsent(page, ObservedPage::facts);
    }

    private boolean hasUnknownFact(ObservedPage page, Set<String> names) {
        return names.stream()
                .anyMatch(name -> RunOutcome.UNKNOWN.equals(factsOf(page).get(name)));
    }
}
