package dev.pagetwin.checker.model.cex.shrink;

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
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Shrinks a failing run that is too long or too large for the {@link Minimiser}. Call {@link #shrinkMachine}, which
 * makes large cuts, and then {@link #minimiseSteps}.
 */
public final class SizeShrinker {
    /** In a longer run, editing single steps takes minutes and makes it no easier to read. */
    public static final int LONG_RUN = 150;

    // A machine needs no shrinking if it is within both of these limits.

    /** The limit on the sum of PTEs, frames, swap slots and shmem pages. */
    private static final int TINY_ENTRIES = 32;

    static final int TINY_GRANULES = 4;

    // How far dropGroups() goes in halving its chunks. Smaller chunks take more runs to try.
    private static final int DOWN_TO_EIGHTHS = 8;
    private static final int DOWN_TO_SIXTEENTHS = 16;
    private static final int DOWN_TO_SINGLE_GROUPS = Integer.MAX_VALUE;

    private final Design design;

    private final Compare compare;

    private final FailureIdentity wantedFailure;
    private final Predicate<Op> allowed;

    private final Stop stop;

    private final ShrinkWorkBudget budget;

    private final BestSizedRun best;

    public SizeShrinker(
            SizedRun failing,
            Design design,
            Compare compare,
            FailureIdentity wantedFailure,
            Predicate<Op> allowed,
            Stop stop) {
        this.budget = new ShrinkWorkBudget(design);
        this.best = new BestSizedRun(failing, design, compare, wantedFailure, allowed, stop, budget);
        this.design = design;
        this.compare = compare;
        this.wantedFailure = wantedFailure;
        this.allowed = allowed;
        this.stop = stop;
    }

    public static boolean appliesTo(Bounds bounds, int steps) {
        return steps > LONG_RUN || ModelSize.stateEntries(bounds) > TINY_ENTRIES || bounds.granules() > TINY_GRANULES;
    }

    /** To save time, states are compared only in the last few steps. So a full replay may fail at an earlier step. */
    public SizedRun shrinkMachine() {
        tryWithoutRaces();
        trySynchronousSwapDevice();
        // While the machine is still huge, trying to drop steps can spend the whole budget. So the first round gets a
        // new budget for shrinking the machine, which makes all later runs cheap.
        boolean hasShrunk = shrinkStepsThenMachine(/* renewsBudgetInBetween= */ true);
        while (hasShrunk) {
            hasShrunk = shrinkStepsThenMachine(/* renewsBudgetInBetween= */ false);
        }
        return best.run();
    }

    /** With a synchronous swap device, a swap-out takes two steps fewer. */
    private void trySynchronousSwapDevice() {
        // Up to a certain size, a machine is a named configuration, such as "tiny-swap", and must keep its device.
        // Larger machines got their device at random.
        boolean mayChangeDevice = ModelSize.isLarge(best.bounds());
        if (mayChangeDevice) {
            best.offer(best.run().onSynchronousDevice());
        }
    }

    private void tryWithoutRaces() {
        best.offer(best.run().withRaceOnlyInLastStep());
        List<Op> withoutRaces = best.ops().stream().map(Raced::withoutRace).toList();
        best.offer(new SizedRun(best.bounds(), withoutRaces));
    }

    private boolean shrinkStepsThenMachine(boolean renewsBudgetInBetween) {
        long adoptionsBefore = best.adoptions();
        tryCoarseEdits();
        if (renewsBudgetInBetween) {
            budget.renew();
        }
        lowerBounds();
        if (best.adoptions() == adoptionsBefore) {
            // These small cuts can use up the budget without any gain, so they are the last resort.
            dropSingleGroups();
        }
        return best.adoptions() > adoptionsBefore;
    }

    /**
     * A run still longer than {@link #LONG_RUN} gets no budget, so the minimiser only checks that it fails.
     *
     * @throws Unsupported if the failure of a user's class does not repeat. Other designs throw {@code NotRepeated}
     */
    public MinimisedRun minimiseSteps() {
        Bounds bounds = best.bounds();
        if (best.ops().size() > LONG_RUN) {
            budget.useUp();
        } else {
            budget.renew();
        }
        ShrinkBudget minimiserBudget = ShrinkBudget.DEFAULT.withStop(() -> !budget.hasWorkLeft() || stop.shouldStop());
        try {
            return Minimiser.minimise(
                    bounds, best.ops(), wantedFailure, ops -> runForMinimiser(bounds, ops), minimiserBudget);
        } catch (NoFailureToShrink _) {
            // These steps have failed before, and now they do not.
            throw design.exceptionForUnrepeatedFailure();
        }
    }

    private Run runForMinimiser(Bounds bounds, List<Op> ops) {
        int uncomparedSteps = 0;
        budget.charge(bounds, ops.size(), uncomparedSteps);
        Run run = Run.of(bounds, design, compare, ops.stream().filter(allowed).toList());
        // This test is stricter than the minimiser's own: it also rules out a failure that occurs without the patch
        // under test. So hide any other failure from the minimiser.
        return best.hasWantedFailure(bounds, run) ? run : asPassed(run);
    }

    private static Run asPassed(Run run) {
        return new Run(run.ops(), run.results(), /* divergence= */ null);
    }

    // ---- removing chunks of steps: ranges of consecutive groups

    private void tryCoarseEdits() {
        dropGroups(StepGroupings::byRound, DOWN_TO_SIXTEENTHS);
        dropGroups(StepGroupings::byTags, DOWN_TO_EIGHTHS);
        dropGroups(StepGroupings::byAddress, DOWN_TO_EIGHTHS);
        dropGroups(StepGroupings::byKind, DOWN_TO_SINGLE_GROUPS);
        dropGroups(StepGroupings::byPage, DOWN_TO_SIXTEENTHS);
        dropRaces();
        boolean hasLargeFoliosWithoutContpte =
                best.bounds().order() > 0 && best.bounds().cont() == 0;
        if (hasLargeFoliosWithoutContpte) {
            best.offer(best.run().withFoliosAsPages());
        }
    }

    /** Takes many runs. */
    private void dropSingleGroups() {
        dropGroups(StepGroupings::byAddress, DOWN_TO_SINGLE_GROUPS);
        dropGroups(StepGroupings::byPage, DOWN_TO_SINGLE_GROUPS);
        dropGroups(StepGroupings::byCall, DOWN_TO_SINGLE_GROUPS);
        dropGroups(StepGroupings::byStep, DOWN_TO_SINGLE_GROUPS);
    }

    /** Tries to remove each half of the groups, then each quarter, and so on up to {@code maxChunks}. */
    private void dropGroups(Function<SizedRun, int[]> grouping, int maxChunks) {
        int[] groupOfStep = grouping.apply(best.run());
        int groups = StepGroupings.countGroups(groupOfStep);
        int groupsPerChunk = (groups + 1) / 2;
        while (groupsPerChunk >= 1 && groups / groupsPerChunk <= maxChunks) {
            int end = groups;
            while (end > 0 && budget.hasWorkLeft()) {
                int start = Math.max(0, end - groupsPerChunk);
                boolean isRemoved = best.offer(withoutGroups(groupOfStep, start, end));
                if (isRemoved) {
                    groupOfStep = grouping.apply(best.run());
                    groups = StepGroupings.countGroups(groupOfStep);
                }
                // The next chunk ends where this chunk starts, unless a removal has left fewer groups than that.
                end = Math.min(start, groups);
            }
            groupsPerChunk /= 2;
        }
    }

    private SizedRun withoutGroups(int[] groupOfStep, int start, int end) {
        List<Op> rest = new ArrayList<>();
        for (int i = 0; i < groupOfStep.length; i++) {
            if (groupOfStep[i] < start || groupOfStep[i] >= end) {
                rest.add(best.ops().get(i));
            }
        }
        return new SizedRun(best.bounds(), rest);
    }

    private void dropRaces() {
        for (int parts = 2; parts <= DOWN_TO_EIGHTHS; parts *= 2) {
            for (int part = 0; part < parts; part++) {
                List<Op> ops = new ArrayList<>(best.ops());
                int start = part * ops.size() / parts;
                int end = (part + 1) * ops.size() / parts;
                ops.subList(start, end).replaceAll(Raced::withoutRace);
                best.offer(new SizedRun(best.bounds(), ops));
            }
        }
    }

    // ---- lowering the bounds

    /** Renumbers the run's ids and lowers its bounds, for as long as the failure remains. */
    private void lowerBounds() {
        renumber();
        MachineDimension.ALL.forEach(this::lowerBound);
        while (canHalveContpteBlocks(best.bounds())) {
            boolean isAccepted = best.offer(BlockHalver.halve(best.run()));
            if (!isAccepted) {
                break;
            }
            renumber();
        }
    }

    /** A halved block must keep at least 2 PTEs. Blocks are not halved on a machine with tag storage regions. */
    private static boolean canHalveContpteBlocks(Bounds bounds) {
        return bounds.cont() > 2 && bounds.regions().isEmpty();
    }

    /** Closes the gaps between ids: 3, 7, 9 become 0, 1, 2. If the run then passes, tries 0, 4, 6. */
    private void renumber() {
        int pagesPerFolio = 1 << best.bounds().order();
        for (Class<? extends Id> type : List.of(MmId.class, Va.class, Pfn.class, SlotId.class)) {
            // Ids move in aligned groups, which keeps large folios whole.
            int groupSize = type == MmId.class ? 1 : pagesPerFolio;
            boolean isCompacted = best.offer(best.run().withIdsCompacted(type, groupSize));
            if (!isCompacted) {
                best.offer(best.run().withIdsShiftedDown(type, groupSize));
            }
        }
    }

    /** Most bugs show at the least value, so that is tried first. Then this bisects. */
    private void lowerBound(MachineDimension dimension) {
        int tooLow = dimension.least() - 1;
        int tried = dimension.least();
        while (tried > tooLow && tried < valueInBestRun(dimension) && budget.hasWorkLeft()) {
            Bounds lower = boundsWith(dimension, tried);
            boolean isAccepted =
                    lower != null && design.skipReason(lower) == null && best.offer(StepFitter.fit(best.run(), lower));
            if (!isAccepted) {
                tooLow = tried;
            }
            tried = (tooLow + valueInBestRun(dimension)) / 2;
        }
    }

    private int valueInBestRun(MachineDimension dimension) {
        return dimension.value().applyAsInt(best.bounds());
    }

    /** Null if the new value contradicts another bound. */
    private @Nullable Bounds boundsWith(MachineDimension dimension, int value) {
        try {
            return dimension.resize().apply(best.bounds(), value);
        } catch (IllegalArgumentException _) {
            return null;
        }
    }

    /**
     * One size of the machine.
     *
     * @param least the lowest value to try. Frames and slots keep a spare, for the steps that show the harm
     */
    private record MachineDimension(
            ToIntFunction<Bounds> value, int least, BiFunction<Bounds, Integer, Bounds> resize) {
        /** In the order in which they are lowered. */
        static final List<MachineDimension> ALL = List.of(
                new MachineDimension(Bounds::granules, /* least= */ 1, Bounds::withGranules),
                new MachineDimension(Bounds::mms, 1, MachineDimension::withProcesses),
                new MachineDimension(Bounds::thresholds, 0, Bounds::withThresholds),
                new MachineDimension(Bounds::devices, 1, Bounds::withDevices),
                new MachineDimension(Bounds::order, 0, MachineDimension::withFolioOrder),
                new MachineDimension(Bounds::slots, 2, MachineDimension::withSlots),
                new MachineDimension(MachineDimension::addressBlocks, 1, MachineDimension::withAddressBlocks),
                new MachineDimension(Bounds::offsets, 0, Bounds::withOffsets),
                new MachineDimension(MachineDimension::tagBlocks, 1, MachineDimension::withTagBlocks),
                new MachineDimension(Bounds::pages, 2, Bounds::withPages));

        private static Bounds withProcesses(Bounds bounds, int processes) {
            return bounds.withSizes(processes, bounds.vas(), bounds.slots());
        }

        private static Bounds withSlots(Bounds bounds, int slots) {
            return bounds.withSizes(bounds.mms(), bounds.vas(), slots);
        }

        /** The size of an address space in contpte blocks or, without contpte, in folios of the largest order. */
        private static int addressBlocks(Bounds bounds) {
            return bounds.vas() / bounds.contPtes();
        }

        private static Bounds withAddressBlocks(Bounds bounds, int blocks) {
            return bounds.withSizes(bounds.mms(), blocks * bounds.contPtes(), bounds.slots());
        }

        /**
         * Sets the largest folio order, and shrinks a contpte block to fit into such a folio, though not below 2 PTEs.
         */
        private static Bounds withFolioOrder(Bounds bounds, int order) {
            int contPtes = bounds.cont() == 0 ? 0 : Math.min(bounds.cont(), Math.max(2, 1 << order));
            return bounds.withOrder(order).withCont(contPtes);
        }

        /** The blocks of tag storage, or 0 unless the machine has exactly one {@link Region}. */
        private static int tagBlocks(Bounds bounds) {
            if (bounds.regions().size() != 1) {
                return 0;
            }
            Region region = bounds.regions().get(0);
            return region.tagPages() / region.blockPages();
        }

        /**
         * Resizes the region to this many blocks of tag pages, placed directly after the data pages that they serve.
         */
        private static Bounds withTagBlocks(Bounds bounds, int blocks) {
            Region old = bounds.regions().get(0);
            int tagPages = blocks * old.blockPages();
            int dataPages = tagPages * old.ratio();
            int tagStart = old.memStart() + dataPages;
            return bounds.withRegions(
                    List.of(new Region(old.memStart(), dataPages, tagStart, tagPages, old.blockPages(), old.ratio())));
        }
    }
}
