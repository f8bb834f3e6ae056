package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.cex.shrink.ShrinkBudget;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.catalog.Ops;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Estimates what it costs to replay, shrink or show a counterexample, and refuses files that would cost too much. The
 * cost is the machine's size times the number of steps, and a short file can make either large. Costs are computed, not
 * timed, so every host accepts the same files. The unit of time is one comparison of a tag, about 2 ns.
 */
public final class ReplayCost {
    /** The replay limit, in tag comparisons: about a minute. */
    public static final long MAX_REPLAY = 30_000_000_000L;

    /** The limit on state elements recorded for a trace of all states: a few hundred megabytes. */
    public static final long MAX_RECORDED = 4_000_000;

    /** The shrinking limit, in tag comparisons: half an hour at worst, far more than search results need. */
    public static final long MAX_SHRINK = 1_000_000_000_000L;

    /** The limit on operations enumerated for an exhaustive search: a few megabytes. */
    public static final long MAX_OPERATIONS = 200_000;

    /** The fixed cost of a step, in tag comparisons (about 2 ns each). */
    private static final long COST_PER_STEP = 20_000;

    /** The cost of comparing one PTE. */
    private static final long COST_PER_PTE = 200;

    /** The cost of comparing one page frame, swap slot or shmem page, without its tags. */
    private static final long COST_PER_PAGE = 40;

    /** The most table rows in a report. A report shows as many states as fit, but at least {@link #MIN_STATES}. */
    private static final long REPORT_ROWS = 60_000;

    private static final int MIN_STATES = 16;

    /** Recording this many tags costs about as much as one more row. */
    private static final int TAGS_PER_ROW = 256;

    private ReplayCost() {}

    /** The number of state elements: PTEs, pages, swap slots, their tags and shmem pages. */
    static long stateElements(Bounds bounds) {
        long ptes = (long) bounds.mms() * bounds.vas();
        // Each page and slot counts once for itself, and once for each of its tags.
        long pagesAndSlots = (long) (bounds.pages() + bounds.slots()) * (bounds.granules() + 1);
        return ptes + pagesAndSlots + bounds.offsets();
    }

    /** The cost of one step and its comparison. */
    static long costOfStep(Bounds bounds) {
        int ptes = bounds.mms() * bounds.vas();
        long pages = bounds.pages() + bounds.slots() + bounds.offsets();
        // A slot has tags only while a swap entry refers to it.
        int slotsWithTags = Math.min(bounds.slots(), ptes + bounds.offsets());
        long pagesWithTags = bounds.pages() + bounds.offsets() + slotsWithTags;
        return COST_PER_STEP + COST_PER_PTE * ptes + pages * COST_PER_PAGE + pagesWithTags * bounds.granules();
    }

    /** The cost of a {@link Replay}, in tag comparisons: two full runs, plus one per removed step. */
    public static long costOfReplay(Counterexample cex) {
        long steps = cex.steps().size();
        return costOfStep(cex.bounds()) * steps * (steps + 1);
    }

    /** The number of state elements recorded to show every step. */
    public static long recordedElements(Counterexample cex) {
        return stateElements(cex.bounds()) * (cex.steps().size() + 1L);
    }

    /** The cost of one state in a report, which has a row for each PTE, page and slot. */
    private static long reportRowsPerState(Bounds bounds) {
        return (long) bounds.mms() * bounds.vas()
                + bounds.pages()
                + bounds.slots()
                + stateElements(bounds) / TAGS_PER_ROW;
    }

    /** The number of final steps whose states a report shows. */
    public static int stepsWithStates(Counterexample cex) {
        long statesThatFit = REPORT_ROWS / reportRowsPerState(cex.bounds());
        return (int) Math.min(cex.steps().size(), Math.max(MIN_STATES, statesThatFit));
    }

    /** The number of operation and argument combinations. */
    public static long operationCount(Bounds bounds) {
        return Ops.KINDS.stream().mapToLong(kind -> kind.count(bounds)).sum();
    }

    /** An error message if the replay would exceed {@link #MAX_REPLAY}, else null. */
    public static @Nullable String tooLongToReplay(Counterexample cex) {
        return messageIfOverLimit(costOfReplay(cex), "comparisons in its replay", MAX_REPLAY, cex);
    }

    /** Like {@link #tooLongToReplay}, for a single run on a design. */
    public static @Nullable String tooLongToRun(Counterexample cex) {
        return messageIfOverLimit(
                costOfStep(cex.bounds()) * cex.steps().size(), "comparisons in its replay", MAX_REPLAY, cex);
    }

    /** An error message if a trace of all states would exceed {@link #MAX_RECORDED}, else null. */
    public static @Nullable String tooLargeToExport(Counterexample cex) {
        return messageIfOverLimit(recordedElements(cex), "state elements to show", MAX_RECORDED, cex);
    }

    /** An error message if a search would exceed {@link #MAX_OPERATIONS}, else null. */
    public static @Nullable String tooManyOperations(Counterexample cex) {
        return messageIfOverLimit(operationCount(cex.bounds()), "operations to try", MAX_OPERATIONS, cex);
    }

    private static @Nullable String messageIfOverLimit(long found, String unit, long max, Counterexample cex) {
        return found <= max
                ? null
                : "found " + found + " " + unit + " (steps " + cex.steps().size() + ", state elements "
                        + stateElements(cex.bounds()) + "), expected at most " + max;
    }

    /** The shrinking budget: fewer trials for more expensive runs. */
    public static ShrinkBudget shrinkBudget(Bounds bounds, int steps) {
        long trials = MAX_SHRINK / (costOfStep(bounds) * Math.max(1, steps));
        return new ShrinkBudget(Math.max(1, Math.min(ShrinkBudget.DEFAULT.trials(), trials)));
    }
}
