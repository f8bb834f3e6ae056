package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.cex.shrink.ShrinkBudget;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.catalog.Ops;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Estimates the cost of using a counterexample, which grows with the machine's size times the steps, so that costly
 * files can be refused. Costs are computed, not timed, so every host accepts the same files.
 */
public final class ReplayCost {
    // ---- Time. Most of it goes into comparing the two models after each step. So the unit of time is the comparison
    // of one tag, which takes about 2 ns.

    /** About a minute. */
    public static final long MAX_REPLAY_COST = 30_000_000_000L;

    /** About half an hour. Failures that our searches find need far less. */
    public static final long MAX_SHRINK_COST = 1_000_000_000_000L;

    private static final long COST_PER_STEP = 20_000;

    private static final long COST_PER_PTE = 200;

    /** The cost of comparing one page frame, swap slot or shmem page, without its tags. */
    private static final long COST_PER_PAGE = 40;

    // ---- Memory. A state is measured in elements: its PTEs, page frames, swap slots, shmem pages and tags.

    /** For an export of the state after every step: a few hundred megabytes. */
    public static final long MAX_EXPORTED_ELEMENTS = 4_000_000;

    /** An exhaustive search lists every operation with every combination of arguments: a few megabytes. */
    public static final long MAX_OPERATIONS = 200_000;

    /** A report shows as many states as fit, but at least {@link #MIN_STATES}. */
    private static final long REPORT_ROWS = 60_000;

    private static final int MIN_STATES = 16;

    /** Tags have no rows of their own in a report, but this many tags cost about as much as one row. */
    private static final int TAGS_PER_ROW = 256;

    private ReplayCost() {}

    // ---- time

    public static @Nullable String errorIfTooLongToRun(Counterexample cex) {
        return messageIfMoreSteps(cex, MAX_REPLAY_COST / costOfStep(cex.bounds()), "on a machine of this size");
    }

    public static ShrinkBudget shrinkBudget(Bounds bounds, int steps) {
        long costOfTrial = costOfStep(bounds) * Math.max(1, steps);
        long trials = Math.min(ShrinkBudget.DEFAULT.trials(), MAX_SHRINK_COST / costOfTrial);
        return new ShrinkBudget(Math.max(1, trials));
    }

    /** In tag comparisons: two full runs, and n that each leave out one step. The harm's check is not counted. */
    public static long costOfReplay(Counterexample cex) {
        long steps = cex.steps().size();
        return costOfStep(cex.bounds()) * steps * (steps + 1);
    }

    /** The cost of taking one step and then comparing the two models, in tag comparisons. */
    static long costOfStep(Bounds bounds) {
        int ptes = bounds.mms() * bounds.vas();
        int shmemPages = shmemPages(bounds);
        long pages = bounds.pages() + bounds.slots() + shmemPages;
        // A slot has tags only while a swap entry refers to it, and each PTE or shmem page holds at most one entry.
        int slotsWithTags = Math.min(bounds.slots(), ptes + shmemPages);
        long pagesWithTags = bounds.pages() + shmemPages + slotsWithTags;
        return COST_PER_STEP + COST_PER_PTE * ptes + pages * COST_PER_PAGE + pagesWithTags * bounds.granules();
    }

    // ---- memory

    public static @Nullable String errorIfTooLargeToExport(Counterexample cex) {
        long maxSteps = Math.max(0, MAX_EXPORTED_ELEMENTS / stateElements(cex.bounds()) - 1);
        return messageIfMoreSteps(cex, maxSteps, "in a trace of a machine of this size");
    }

    public static long elementsInAllStates(Counterexample cex) {
        return stateElements(cex.bounds()) * (cex.steps().size() + 1L);
    }

    static long stateElements(Bounds bounds) {
        long ptes = (long) bounds.mms() * bounds.vas();
        int tagsPerPage = bounds.granules();
        long pagesAndSlots = bounds.pages() + bounds.slots();
        long tags = pagesAndSlots * tagsPerPage;
        return ptes + pagesAndSlots + tags + shmemPages(bounds);
    }

    /** The machine has one shmem file, with a page at each offset. */
    private static int shmemPages(Bounds bounds) {
        return bounds.offsets();
    }

    public static @Nullable String errorIfTooManyOperations(Counterexample cex) {
        return messageIfOverLimit(operationCount(cex.bounds()), "operations to try", MAX_OPERATIONS, cex);
    }

    public static long operationCount(Bounds bounds) {
        return Ops.KINDS.stream().mapToLong(kind -> kind.count(bounds)).sum();
    }

    /** A report shows the states of the last steps. */
    public static int countStatesThatFitInReport(Bounds bounds) {
        return (int) Math.max(MIN_STATES, REPORT_ROWS / reportRowsPerState(bounds));
    }

    private static long reportRowsPerState(Bounds bounds) {
        long ptes = (long) bounds.mms() * bounds.vas();
        long rowsForTags = stateElements(bounds) / TAGS_PER_ROW;
        return ptes + bounds.pages() + bounds.slots() + rowsForTags;
    }

    private static @Nullable String messageIfMoreSteps(Counterexample cex, long maxSteps, String where) {
        int steps = cex.steps().size();
        return steps <= maxSteps ? null : "found " + steps + " steps, expected at most " + maxSteps + " " + where;
    }

    private static @Nullable String messageIfOverLimit(long cost, String unit, long limit, Counterexample cex) {
        if (cost <= limit) {
            return null;
        }
        return "found " + cost + " " + unit + " (steps " + cex.steps().size() + ", state elements "
                + stateElements(cex.bounds()) + "), expected at most " + limit;
    }
}
