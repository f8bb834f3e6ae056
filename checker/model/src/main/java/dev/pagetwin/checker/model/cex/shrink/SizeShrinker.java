package dev.pagetwin.checker.model.cex.shrink;

import java.util.function.Function;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.TagHeap;
import dev.pagetwin.spec.op.access.TagRange;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.api.bag.Bag;
import org.eclipse.collections.api.factory.Bags;

/**
 * The first stage of shrinking, for a failing run that is long or has a large machine. The {@link Minimiser}, which
 * edits single steps, is too slow for those. What remains shows the size that the bug needs.
 *
 * <p>{@link #shrink} repeats three things until none helps:
 *
 * <ol>
 *   <li>It drops whole groups of steps, such as all steps on one address: see {@link StepGroupings}.
 *   <li>It renumbers processes, addresses, frames and slots, so that they fit a smaller machine.
 *   <li>It lowers each bound of the machine, such as the number of slots, by bisection.
 * </ol>
 *
 * <p>Each edit is kept only if the run still has the same failure. The effort is limited by a budget of <em>work</em>.
 * Its unit is the comparison of one <em>entry</em> of the machine's state, such as a PTE or a slot. The budget is
 * renewed whenever the run has become clearly smaller.
 */
public final class SizeShrinker {
    /** Beyond so many steps, changing single steps and arguments takes minutes, and makes the run no easier to read. */
    public static final int LONG_RUN = 150;

    /** The work that shrinking may do without making the run clearly smaller. It takes some seconds. */
    private static final long WORK_BUDGET = 80_000_000;

    /**
     * A run is clearly smaller once its size, steps times entries, has fallen by one part in so many. So the total work
     * grows only with the logarithm of the size.
     */
    private static final int PROGRESS_ONE_IN = 5;

    /** The work of taking a step, apart from comparing the states. */
    private static final int STEP_WORK = 100;

    /** The additional work of comparing a page frame on a large machine. */
    private static final int FRAME_WORK = 2;

    /** A brief step is one after which only quick checks run. They look at about one entry in so many. */
    private static final int BRIEF_ONE_IN = 16;

    /** So many steps at the end of a candidate get every check. The steps before them are brief. */
    private static final int THOROUGH_STEPS = 4;

    /** Runs up to these sizes are readable as they are. */
    private static final int TINY_ENTRIES = 32;

    private static final int TINY_GRANULES = 4;

    // How finely dropGroups may divide the groups. Finer chunks take more trials.
    private static final int FEW_CHUNKS = 8;
    private static final int MORE_CHUNKS = 16;
    private static final int DOWN_TO_SINGLE_GROUPS = Integer.MAX_VALUE;

    /**
     * One bound of the machine that can be lowered.
     *
     * @param value reads the bound
     * @param least its lowest useful value. Frames and slots keep a spare one, which the later search for the failure's
     *     user-visible effect needs
     * @param resize returns a copy of the bounds with another value
     */
    private record Dimension(ToIntFunction<Bounds> value, int least, BiFunction<Bounds, Integer, Bounds> resize) {}

    private static final List<Dimension> DIMENSIONS = List.of(
            new Dimension(Bounds::granules, 1, Bounds::withGranules),
            new Dimension(Bounds::mms, 1, (b, mms) -> b.withSizes(mms, b.vas(), b.slots())),
            new Dimension(Bounds::devices, 1, Bounds::withDevices),
            new Dimension(
                    Bounds::order,
                    0,
                    SizeShrinker::withFolioOrder),
            new Dimension(Bounds::slots, 2, (b, slots) -> b.withSizes(b.mms(), b.vas(), slots)),
            new Dimension(
                    b -> b.vas() / b.contPtes(),
                    1,
                    (b, blocks) -> b.withSizes(b.mms(), blocks * b.contPtes(), b.slots())),
            new Dimension(Bounds::offsets, 0, Bounds::withOffsets),
            new Dimension(SizeShrinker::tagBlocks, 1, SizeShrinker::withTagBlocks),
            new Dimension(Bounds::pages, 2, Bounds::withPages));

    private final Design design;
    private final Compare compare;
    private final FailureIdentity wantedFailure;
    private final Predicate<Op> allowed;
    private final Stop stop;
    private SizedRun best;
    private long workLeft = WORK_BUDGET;
    private long sizeAtLastProgress;

    /** @param allowed the operations that the result may use */
    public SizeShrinker(
            SizedRun failing, Design design, Compare compare, FailureIdentity wantedFailure, Predicate<Op> allowed, Stop stop) {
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
        return steps > LONG_RUN || ModelSize.entries(bounds) > TINY_ENTRIES || bounds.granules() > TINY_GRANULES;
    }

    /**
     * Runs the {@link Minimiser} as the second stage, with a fresh budget of work. A run that is still longer than
     * {@link #LONG_RUN} gets none.
     *
     * @throws Unsupported if the failure does not repeat
     */
    public MinimisedRun minimise() {
        Bounds bounds = best.bounds();
        workLeft = best.ops().size() > LONG_RUN ? 0 : WORK_BUDGET;
        Trial trial = ops -> {
            charge(bounds, ops.size(), 0);
            Run run =
                    Run.of(bounds, design, compare, ops.stream().filter(allowed).toList());
            return isWanted(bounds, run) ? run : new Run(run.ops(), run.results(), null);
        };
        try {
            return Minimiser.minimise(
                    bounds, best.ops(), wantedFailure, trial, ShrinkBudget.DEFAULT.or(() -> workLeft <= 0 || stop.requested()));
        } catch (NoFailureToShrink e) {
            throw design.notRepeated();
        }
    }

    /**
     * Whether the run has the wanted failure. If the design is a patch, a failure that also occurs without the patch is
     * another bug, and does not count.
     */
    private boolean isWanted(Bounds bounds, Run run) {
        return wantedFailure.keeps(run.divergence()) && !design.failsWithoutPatch(bounds, compare, run);
    }

    /** Returns a run with the same failure at its last step. A replay with every check may find the failure earlier. */
    public SizedRun shrink() {
        offer(best.withOnlyTheLastRace());
        offer(new SizedRun(
                best.bounds(), best.ops().stream().map(Raced::without).toList()));
        // A small preset keeps the swap device that its name implies. A stress run drew its device at random.
        if (ModelSize.isLarge(best.bounds())) {
            offer(best.onSynchronousDevice());
        }
        SizedRun before = null;
        boolean isFirstPass = true;
        while (best != before) {
            before = best;
            // Coarse passes come first: trying each page alone can use up the budget without any gain.
            dropGroups(StepGroupings::byRound, MORE_CHUNKS);
            dropGroups(StepGroupings::byTags, FEW_CHUNKS);
            dropGroups(StepGroupings::byAddress, FEW_CHUNKS);
            dropGroups(StepGroupings::byKind, DOWN_TO_SINGLE_GROUPS);
            dropGroups(StepGroupings::byPage, MORE_CHUNKS);
            dropRaces();
            if (best.bounds().order() > 0 && best.bounds().cont() == 0) {
                offer(best.withFoliosAsPages());
            }
            if (isFirstPass) {
                // On a huge machine, the passes above may have spent the budget on a few trials. Renew it, so that the
                // machine can shrink and make all later trials cheap.
                workLeft = WORK_BUDGET;
                isFirstPass = false;
            }
            renumber();
            DIMENSIONS.forEach(this::lowerBound);
            while (best.bounds().cont() > 2 && best.bounds().regions().isEmpty() && offer(best.withHalvedBlocks())) {
                renumber();
            }
            if (best == before) {
                dropGroups(StepGroupings::byAddress, DOWN_TO_SINGLE_GROUPS);
                dropGroups(StepGroupings::byPage, DOWN_TO_SINGLE_GROUPS);
                dropGroups(StepGroupings::byCall, DOWN_TO_SINGLE_GROUPS);
                dropGroups(StepGroupings::byStep, DOWN_TO_SINGLE_GROUPS);
            }
        }
        return best;
    }

    // ---- steps

    /**
     * Tries to remove each half of the groups, then each quarter, and so on, always starting at the end.
     *
     * @param grouping gives the group of each step of a run
     * @param maxChunks stops the halving once the groups would be divided into more chunks than this
     */
    private void dropGroups(Function<SizedRun, int[]> grouping, int maxChunks) {
        int[] groupOfStep = grouping.apply(best);
        int groups = StepGroupings.count(groupOfStep);
        for (int chunk = (groups + 1) / 2; chunk >= 1 && groups / chunk <= maxChunks; chunk /= 2) {
            int end = groups;
            while (end > 0 && workLeft > 0) {
                int start = end - chunk;
                if (offer(withoutGroups(groupOfStep, start, end))) {
                    groupOfStep = grouping.apply(best);
                    groups = StepGroupings.count(groupOfStep);
                }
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

    /**
     * Closes the gaps between the ids of each type. If that loses the failure, tries to shift them all down instead.
     */
    private void renumber() {
        int folio = 1 << best.bounds().order();
        for (Class<? extends Id> type : List.of(MmId.class, Va.class, Pfn.class, SlotId.class)) {
            int group = type == MmId.class ? 1 : folio;
            if (!offer(best.compacted(type, group))) {
                offer(best.shifted(type, group));
            }
        }
    }

    /**
     * Lowers one bound as far as the failure remains. Tries the least value, which most bugs allow, and then bisects.
     */
    private void lowerBound(Dimension dimension) {
        int tooLow = dimension.least() - 1;
        int tried = dimension.least();
        while (tried > tooLow && tried < dimension.value().applyAsInt(best.bounds()) && workLeft > 0) {
            Bounds lower = boundsWith(dimension, tried);
            if (lower == null || design.skipReason(lower) != null || !offer(best.within(lower))) {
                tooLow = tried;
            }
            tried = (tooLow + dimension.value().applyAsInt(best.bounds())) / 2;
        }
    }

    /** The best run's bounds with one of them changed. Null if the new value contradicts another bound. */
    private @Nullable Bounds boundsWith(Dimension dimension, int value) {
        try {
            return dimension.resize().apply(best.bounds(), value);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    /** Sets the largest folio order, and shrinks a contpte block to fit into such a folio, though not below 2 PTEs. */
    private static Bounds withFolioOrder(Bounds bounds, int order) {
        int contPtes = bounds.cont() == 0 ? 0 : Math.min(bounds.cont(), Math.max(2, 1 << order));
        return bounds.withOrder(order).withCont(contPtes);
    }

    /** The number of blocks of dynamic tag storage, or 0 unless the machine has exactly one region of it. */
    private static int tagBlocks(Bounds bounds) {
        return bounds.regions().size() == 1
                ? bounds.regions().get(0).tagPages() / bounds.regions().get(0).blockPages()
                : 0;
    }

    private static Bounds withTagBlocks(Bounds bounds, int blocks) {
        Region old = bounds.regions().get(0);
        int tagPages = blocks * old.blockPages();
        int dataPages = tagPages * old.ratio();
        return bounds.withRegions(List.of(new Region(
                old.memStart(), dataPages, old.memStart() + dataPages, tagPages, old.blockPages(), old.ratio())));
    }

    /** Accepts the candidate, without its rejected steps, if it has the same failure. */
    private boolean offer(SizedRun candidate) {
        Run run = candidate.equals(best) ? null : attempt(candidate);
        if (run == null) {
            return false;
        }
        List<Op> effective = ShortestRun.withoutRejected(run);
        Run stripped =
                effective.size() < run.ops().size() ? attempt(new SizedRun(candidate.bounds(), effective)) : null;
        best = new SizedRun(candidate.bounds(), stripped == null ? run.ops() : stripped.ops());
        if (sizeOf(best) < sizeAtLastProgress - sizeAtLastProgress / PROGRESS_ONE_IN) {
            sizeAtLastProgress = sizeOf(best);
            workLeft = WORK_BUDGET;
        }
        return true;
    }

    private static long sizeOf(SizedRun run) {
        return (long) run.ops().size() * ModelSize.entries(run.bounds());
    }

    /**
     * Deducts the estimated work of one run from the budget. Of its steps, {@code briefSteps} get only quick checks.
     */
    private void charge(Bounds bounds, int steps, int briefSteps) {
        long comparisonWork = ModelSize.entries(bounds) + bounds.granules() / BRIEF_ONE_IN;
        if (ModelSize.isLarge(bounds)) {
            // Frames cost several times as much as empty PTEs and slots, the more so in large folios.
            comparisonWork += (long) bounds.pages() * (FRAME_WORK + bounds.order());
        }
        long work = (long) steps * STEP_WORK + briefSteps * comparisonWork / BRIEF_ONE_IN + (steps - briefSteps) * comparisonWork;
        boolean countsDesignSpeed = ModelSize.isLarge(bounds) || bounds.granules() > TINY_GRANULES;
        workLeft -= countsDesignSpeed ? work * design.stepCost() : work;
    }

    /** Runs a candidate if the budget allows. Returns null unless it has the wanted failure. */
    private @Nullable Run attempt(SizedRun candidate) {
        if (stop.requested()) {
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
