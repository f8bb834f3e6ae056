package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The first stage of shrinking, for a failing run that is long or has a large machine. The {@link Minimiser}, which
 * edits single steps, is too slow for such runs. The shrunk run also shows how large a machine the bug needs. The
 * <em>machine</em> is the simulated computer, and its <em>bounds</em> are its sizes. A step has a <em>race</em> if
 * another CPU acts during that step.
 *
 * <p>{@link #shrink} repeats three things until none helps:
 *
 * <ol>
 *   <li>It drops whole groups of steps, such as all steps on one address: see {@link StepGroupings}.
 *   <li>It renumbers processes, addresses, frames and slots, so that they fit a smaller machine.
 *   <li>It lowers each bound of the machine, such as the number of slots, by bisection.
 * </ol>
 *
 * <p>Each edit yields a <em>candidate</em> run, which {@link #offer} keeps only if it still has the same failure. The
 * effort is limited by a budget of <em>work</em>. Its unit is the comparison of one <em>entry</em> of the machine's
 * state, such as a PTE or a slot. The budget is renewed whenever the run has become clearly smaller.
 */
public final class SizeShrinker {
    /**
     * In a run with more steps than this, changing single steps and arguments takes minutes and makes the run no easier
     * to read.
     */
    public static final int LONG_RUN = 150;

    /** The work that shrinking may do without making the run clearly smaller. It takes some seconds. */
    private static final long WORK_BUDGET = 80_000_000;

    /**
     * A run counts as clearly smaller once its size (steps times entries) has fallen by a fifth. The budget is renewed
     * only then, so the number of renewals grows only with the logarithm of the size.
     */
    private static final int PROGRESS_ONE_IN = 5;

    /** The work of taking a step, apart from comparing the states. */
    private static final int STEP_WORK = 100;

    /** The additional work of comparing a page frame on a large machine. */
    private static final int FRAME_WORK = 2;

    /** A step is <em>brief</em> if only quick checks follow it. Those checks look at about 1/16 of the entries. */
    private static final int BRIEF_ONE_IN = 16;

    /** The number of final steps of a candidate that get every check. The steps before them are brief. */
    private static final int THOROUGH_STEPS = 4;

    /**
     * A machine needs no shrinking if it has at most {@code TINY_ENTRIES} entries, and at most {@code TINY_GRANULES}
     * tags per page.
     */
    private static final int TINY_ENTRIES = 32;

    /** A granule is the part of a page that has one tag. */
    private static final int TINY_GRANULES = 4;

    // How finely dropGroups may divide the groups. Finer chunks take more trials.
    private static final int FEW_CHUNKS = 8;
    private static final int MORE_CHUNKS = 16;
    private static final int DOWN_TO_SINGLE_GROUPS = Integer.MAX_VALUE;

    /** The implementation under test. */
    private final Design design;

    /** What is compared with the specification after each step. */
    private final Compare compare;

    private final FailureIdentity wantedFailure;
    private final Predicate<Op> allowed;
    private final Stop stop;

    /** The smallest run so far that has the wanted failure. */
    private SizedRun best;

    private long workLeft = WORK_BUDGET;

    /** The {@link #sizeOf size} of the best run when it last became clearly smaller. */
    private long sizeAtLastProgress;

    /** @param allowed the operations that the result may use */
    public SizeShrinker(
            SizedRun failing,
            Design design,
            Compare compare,
            FailureIdentity wantedFailure,
            Predicate<Op> allowed,
            Stop stop) {
        this.best = failing;
        this.sizeAtLastProgress = sizeOf(failing);
        this.design = design;
        this.compare = compare;
        this.wantedFailure = wantedFailure;
        this.allowed = allowed;
        this.stop = stop;
    }

    /** Whether a run is large or long enough for this stage. */
    public static boolean appliesTo(Bounds bounds, int steps) {
        return steps > LONG_RUN || ModelSize.stateEntries(bounds) > TINY_ENTRIES || bounds.granules() > TINY_GRANULES;
    }

    /**
     * Runs the {@link Minimiser} as the second stage, with a fresh budget of work. A run that is still longer than
     * {@link #LONG_RUN} gets a budget of zero.
     *
     * @throws Unsupported if the failure does not repeat
     */
    public MinimisedRun minimise() {
        Bounds bounds = best.bounds();
        workLeft = best.ops().size() > LONG_RUN ? 0 : WORK_BUDGET;
        Trial trial = ops -> {
            charge(bounds, ops.size(), /* briefSteps= */ 0);
            Run run =
                    Run.of(bounds, design, compare, ops.stream().filter(allowed).toList());
            // The minimiser must not drift to another failure. So such a run is returned without its failure (its
            // "divergence" from the specification), as if it had passed.
            return isWanted(bounds, run) ? run : new Run(run.ops(), run.results(), /* divergence= */ null);
        };
        try {
            return Minimiser.minimise(
                    bounds,
                    best.ops(),
                    wantedFailure,
                    trial,
                    // The minimiser stops at its own limit, or when the work is used up, or at an interrupt.
                    ShrinkBudget.DEFAULT.withStop(() -> workLeft <= 0 || stop.shouldStop()));
        } catch (NoFailureToShrink e) {
            throw design.exceptionForUnrepeatedFailure();
        }
    }

    /**
     * Whether the run has the wanted failure. If the design is a patch, a failure that also occurs without the patch is
     * another bug, and does not count.
     */
    private boolean isWanted(Bounds bounds, Run run) {
        return wantedFailure.matches(run.divergence()) && !design.failsWithoutPatch(bounds, compare, run);
    }

    /**
     * Returns the smallest run that was found, which has the same failure at its last step. Most steps of a candidate
     * get only quick checks, so a replay with every check may find the failure at an earlier step.
     */
    public SizedRun shrink() {
        offer(best.withOnlyTheLastRace());
        List<Op> withoutRaces = best.ops().stream().map(Raced::without).toList();
        offer(new SizedRun(best.bounds(), withoutRaces));
        // A synchronous swap device makes a run simpler. Try it only for a large machine, whose device was drawn at
        // random. A small machine has a name, such as "tiny-swap", and must keep the device that goes with the name.
        if (ModelSize.isLarge(best.bounds())) {
            offer(best.onSynchronousDevice());
        }
        SizedRun bestBeforePass = null;
        boolean isFirstPass = true;
        // Each accepted edit replaces best by a new object, so the loop ends after a pass without any.
        while (best != bestBeforePass) {
            bestBeforePass = best;
            // Coarse edits come first. The fine edits of dropSingleGroups() can use up the budget without any gain, so
            // they run only if nothing else has helped in this pass.
            tryCoarseEdits();
            if (isFirstPass) {
                // On a huge machine, the edits above may have spent the budget on a few trials. Renew it, so that the
                // machine can shrink and make all later trials cheap.
                workLeft = WORK_BUDGET;
                isFirstPass = false;
            }
            shrinkMachine();
            if (best == bestBeforePass) {
                dropSingleGroups();
            }
        }
        return best;
    }

    // ---- steps

    /** Tries the edits that remove much at once: large chunks of steps, many races, or all large folios. */
    private void tryCoarseEdits() {
        // A round of a stress run lasts until all pages are free again.
        dropGroups(StepGroupings::byRound, MORE_CHUNKS);
        // The steps on all addresses that get the same tags form one group.
        dropGroups(StepGroupings::byTags, FEW_CHUNKS);
        dropGroups(StepGroupings::byAddress, FEW_CHUNKS);
        // All steps with the same kind of operation form one group.
        dropGroups(StepGroupings::byKind, DOWN_TO_SINGLE_GROUPS);
        // Like byAddress, but each new page at an address begins a new group.
        dropGroups(StepGroupings::byPage, MORE_CHUNKS);
        dropRaces();
        // order() is the order of large folios, and cont() is the number of PTEs in a contpte block, or 0.
        boolean hasLargeFoliosWithoutContpte =
                best.bounds().order() > 0 && best.bounds().cont() == 0;
        if (hasLargeFoliosWithoutContpte) {
            offer(best.withFoliosAsPages());
        }
    }

    /** Tries to drop as little as one address, page, call or step. That takes many trials. */
    private void dropSingleGroups() {
        dropGroups(StepGroupings::byAddress, DOWN_TO_SINGLE_GROUPS);
        dropGroups(StepGroupings::byPage, DOWN_TO_SINGLE_GROUPS);
        dropGroups(StepGroupings::byCall, DOWN_TO_SINGLE_GROUPS);
        dropGroups(StepGroupings::byStep, DOWN_TO_SINGLE_GROUPS);
    }

    /**
     * Divides the steps into numbered groups, and tries to remove <em>chunks</em> of consecutive groups: each half of
     * the groups, then each quarter, and so on. The chunks of each size are tried from the last to the first.
     *
     * @param grouping gives the group of each step of a run
     * @param maxChunks stops the halving once the groups would be divided into more chunks than this
     */
    private void dropGroups(Function<SizedRun, int[]> grouping, int maxChunks) {
        int[] groupOfStep = grouping.apply(best);
        int groups = StepGroupings.countGroups(groupOfStep);
        for (int groupsPerChunk = (groups + 1) / 2;
                groupsPerChunk >= 1 && groups / groupsPerChunk <= maxChunks;
                groupsPerChunk /= 2) {
            int end = groups;
            while (end > 0 && workLeft > 0) {
                int start = end - groupsPerChunk;
                if (offer(withoutGroups(groupOfStep, start, end))) {
                    groupOfStep = grouping.apply(best);
                    groups = StepGroupings.countGroups(groupOfStep);
                }
                // Go on below this chunk. After a removal there may be fewer groups than "start".
                end = Math.min(start, groups);
            }
        }
    }

    /** The best run without the steps of the groups from {@code start} up to, but not including, {@code end}. */
    private SizedRun withoutGroups(int[] groupOfStep, int start, int end) {
        List<Op> rest = new ArrayList<>();
        for (int i = 0; i < groupOfStep.length; i++) {
            if (groupOfStep[i] < start || groupOfStep[i] >= end) {
                rest.add(best.ops().get(i));
            }
        }
        return new SizedRun(best.bounds(), rest);
    }

    /** Takes the races out of each half of the run, then of each quarter, and of each eighth. */
    private void dropRaces() {
        for (int parts = 2; parts <= 8; parts *= 2) {
            for (int part = 0; part < parts; part++) {
                List<Op> ops = new ArrayList<>(best.ops());
                ops.subList(part * ops.size() / parts, (part + 1) * ops.size() / parts)
                        .replaceAll(Raced::without);
                offer(new SizedRun(best.bounds(), ops));
            }
        }
    }

    // ---- sizes

    /** Renumbers the ids, lowers each bound, and then halves the contpte blocks for as long as the failure remains. */
    private void shrinkMachine() {
        renumber();
        MachineDimension.ALL.forEach(this::lowerBound);
        while (canHalveContpteBlocks(best.bounds()) && offer(best.withHalvedBlocks())) {
            renumber();
        }
    }

    /**
     * A halved block must keep at least 2 PTEs. Blocks are not halved on a machine that has regions of dynamic tag
     * storage.
     */
    private static boolean canHalveContpteBlocks(Bounds bounds) {
        return bounds.cont() > 2 && bounds.regions().isEmpty();
    }

    /**
     * Renumbers the processes, addresses, frames and slots so that no number is skipped: 3, 7, 9 become 0, 1, 2. If the
     * run then passes, this tries to shift the numbers down and keep their distances: 0, 4, 6.
     */
    private void renumber() {
        int pagesPerFolio = 1 << best.bounds().order();
        for (Class<? extends Id> type : List.of(MmId.class, Va.class, Pfn.class, SlotId.class)) {
            // Ids move in aligned groups, which keeps large folios whole.
            int group = type == MmId.class ? 1 : pagesPerFolio;
            if (!offer(best.withIdsCompacted(type, group))) {
                offer(best.withIdsShiftedDown(type, group));
            }
        }
    }

    /**
     * Lowers one bound as far as the failure remains. Most bugs allow the least value, so that value is tried first.
     * After that this bisects between {@code tooLow}, the highest value that has lost the failure, and the value in the
     * best run. An accepted value becomes the value in the best run.
     */
    private void lowerBound(MachineDimension dimension) {
        int tooLow = dimension.least() - 1;
        int tried = dimension.least();
        while (tried > tooLow && tried < valueInBestRun(dimension) && workLeft > 0) {
            Bounds lower = boundsWith(dimension, tried);
            // skipReason() is null if the design supports a machine with these bounds.
            boolean isAccepted = lower != null && design.skipReason(lower) == null && offer(best.fittedTo(lower));
            if (!isAccepted) {
                tooLow = tried;
            }
            tried = (tooLow + valueInBestRun(dimension)) / 2;
        }
    }

    private int valueInBestRun(MachineDimension dimension) {
        return dimension.value().applyAsInt(best.bounds());
    }

    /** The best run's bounds with one dimension changed. Null if the new value contradicts another bound. */
    private @Nullable Bounds boundsWith(MachineDimension dimension, int value) {
        try {
            return dimension.resize().apply(best.bounds(), value);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    /**
     * Makes a candidate the best run if it has the wanted failure, and returns whether it did. An edit can make later
     * steps impossible, so that the specification <em>rejects</em> them. These steps are dropped too.
     */
    private boolean offer(SizedRun candidate) {
        Run run = candidate.equals(best) ? null : attempt(candidate);
        if (run == null) {
            return false;
        }
        best = new SizedRun(candidate.bounds(), withoutRejectedSteps(candidate.bounds(), run));
        boolean isClearlySmaller = sizeOf(best) < sizeAtLastProgress - sizeAtLastProgress / PROGRESS_ONE_IN;
        if (isClearlySmaller) {
            sizeAtLastProgress = sizeOf(best);
            workLeft = WORK_BUDGET;
        }
        return true;
    }

    /** The steps of a failing run without the rejected steps, if they still fail; otherwise all its steps. */
    private List<Op> withoutRejectedSteps(Bounds bounds, Run run) {
        List<Op> effective = BestRun.withoutRejected(run);
        Run stripped = effective.size() < run.ops().size() ? attempt(new SizedRun(bounds, effective)) : null;
        return stripped == null ? run.ops() : stripped.ops();
    }

    private static long sizeOf(SizedRun run) {
        return (long) run.ops().size() * ModelSize.stateEntries(run.bounds());
    }

    /**
     * Deducts the estimated work of one run from the budget. Of its steps, {@code briefSteps} get only quick checks.
     */
    private void charge(Bounds bounds, int steps, int briefSteps) {
        // The work of one full comparison. The granules of a page add a small share to the entries.
        long comparisonWork = ModelSize.stateEntries(bounds) + bounds.granules() / BRIEF_ONE_IN;
        if (ModelSize.isLarge(bounds)) {
            // Frames cost several times as much as empty PTEs and slots, the more so in large folios.
            comparisonWork += (long) bounds.pages() * (FRAME_WORK + bounds.order());
        }
        long briefWork = briefSteps * comparisonWork / BRIEF_ONE_IN;
        long thoroughWork = (steps - briefSteps) * comparisonWork;
        long work = (long) steps * STEP_WORK + briefWork + thoroughWork;
        // stepCost() is the factor by which the design is slower than usual, for example because it is written in C.
        // The factor is applied only on a large machine or with many granules.
        boolean countsDesignSpeed = ModelSize.isLarge(bounds) || bounds.granules() > TINY_GRANULES;
        workLeft -= countsDesignSpeed ? work * design.stepCost() : work;
    }

    /** Runs a candidate if the budget allows. Returns null unless it has the wanted failure. */
    private @Nullable Run attempt(SizedRun candidate) {
        if (stop.shouldStop()) {
            workLeft = 0;
        }
        List<Op> ops = candidate.ops();
        if (workLeft <= 0 || !ops.stream().allMatch(allowed)) {
            return null;
        }

        int briefSteps = Math.max(0, ops.size() - THOROUGH_STEPS);
        charge(candidate.bounds(), ops.size(), briefSteps);
        try {
            Run run = Run.of(candidate.bounds(), design, compare, ops, briefSteps);
            return isWanted(candidate.bounds(), run) ? run : null;
        } catch (BadInput e) {
            // The design does not boot at this size, so the failure cannot be shown there.
            return null;
        }
    }
}
