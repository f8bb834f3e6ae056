package dev.pagetwin.checker.model.cex.shrink;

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
 * The first stage of shrinking, for a run at a real size: drops whole rounds, pages, calls and kinds of step, and
 * lowers each bound as far as the failure stays. What remains shows the size that the bug needs. The {@link Minimiser}
 * is too slow for this.
 */
public final class SizeShrinker {
    /** Beyond so many steps, changing single steps and arguments takes minutes, and makes the run no easier to read. */
    public static final int LONG_RUN = 150;

    /** The work that shrinking may do without getting clearly smaller, in entries compared: some seconds. */
    private static final long WORK = 80_000_000;

    /**
     * A run is clearly smaller once its steps times its entries have fallen by one in so many. So the whole work grows
     * only with their logarithm.
     */
    private static final int PROGRESS_ONE_IN = 5;

    /** The cost of a step itself, in entries compared. */
    private static final int STEP_WORK = 100;

    private static final int FRAME_WORK = 2;

    /** A brief step looks at about one entry in so many. */
    private static final int BRIEF_ONE_IN = 16;

    /** The last steps of a trial get every check. */
    private static final int THOROUGH_STEPS = 4;

    /** Runs up to these sizes are readable as they are. */
    private static final int TINY_ENTRIES = 32;

    private static final int TINY_GRANULES = 4;

    /** One bound. A spare page and slot let the search for the user-visible effect go on. */
    private record Bound(ToIntFunction<Bounds> value, int least, BiFunction<Bounds, Integer, Bounds> with) {}

    private static final List<Bound> BOUNDS = List.of(
            new Bound(Bounds::granules, 1, Bounds::withGranules),
            new Bound(Bounds::mms, 1, (b, mms) -> b.withSizes(mms, b.vas(), b.slots())),
            new Bound(Bounds::devices, 1, Bounds::withDevices),
            new Bound(
                    Bounds::order,
                    0,
                    (b, order) -> b.withOrder(order)
                            .withCont(b.cont() == 0 ? 0 : Math.min(b.cont(), Math.max(2, 1 << order)))),
            new Bound(Bounds::slots, 2, (b, slots) -> b.withSizes(b.mms(), b.vas(), slots)),
            new Bound(
                    b -> b.vas() / b.contPtes(),
                    1,
                    (b, blocks) -> b.withSizes(b.mms(), blocks * b.contPtes(), b.slots())),
            new Bound(Bounds::offsets, 0, Bounds::withOffsets),
            new Bound(SizeShrinker::tagBlocks, 1, SizeShrinker::withTagBlocks),
            new Bound(Bounds::pages, 2, Bounds::withPages));

    private final Design design;
    private final Compare compare;
    private final FailureIdentity keep;
    private final Predicate<Op> allowed;
    private final Stop stop;
    private SizedRun best;
    private long workLeft = WORK;
    private long sizeAtLastProgress;

    /** @param allowed the operations that the result may use */
    public SizeShrinker(
            SizedRun failing, Design design, Compare compare, FailureIdentity keep, Predicate<Op> allowed, Stop stop) {
        this.best = failing;
        this.sizeAtLastProgress = sizeOf(failing);
        this.design = design;
        this.compare = compare;
        this.keep = keep;
        this.allowed = allowed;
        this.stop = stop;
    }

    /** Whether a run is large or long enough for this stage. */
    public static boolean appliesTo(Bounds bounds, int steps) {
        return steps > LONG_RUN || ModelSize.entries(bounds) > TINY_ENTRIES || bounds.granules() > TINY_GRANULES;
    }

    /**
     * Runs the {@link Minimiser} as the second stage, with as much work.
     *
     * @throws Unsupported if the failure does not repeat
     */
    public MinimisedRun minimise() {
        Bounds bounds = best.bounds();
        workLeft = best.ops().size() > LONG_RUN ? 0 : WORK;
        Trial trial = ops -> {
            charge(bounds, ops.size(), 0);
            Run run =
                    Run.of(bounds, design, compare, ops.stream().filter(allowed).toList());
            return isWanted(bounds, run) ? run : new Run(run.ops(), run.results(), null);
        };
        try {
            return Minimiser.minimise(
                    bounds, best.ops(), keep, trial, ShrinkBudget.DEFAULT.or(() -> workLeft <= 0 || stop.requested()));
        } catch (NoFailureToShrink e) {
            throw design.notRepeated();
        }
    }

    /** The code without a patch may have another bug of the same identity. */
    private boolean isWanted(Bounds bounds, Run run) {
        return keep.keeps(run.divergence()) && !design.failsWithoutPatch(bounds, compare, run);
    }

    /** Returns a run with the same failure at its last step. A replay with every check may find the failure earlier. */
    public SizedRun shrink() {
        offer(best.withOnlyTheLastRace());
        offer(new SizedRun(
                best.bounds(), best.ops().stream().map(Raced::without).toList()));
        // The profile of a preset is a part of what its name says, but that of a stress run is drawn.
        if (ModelSize.isLarge(best.bounds())) {
            offer(best.onSynchronousDevice());
        }
        SizedRun before = null;
        boolean isFirstTurn = true;
        while (best != before) {
            before = best;
            // Where single pages cannot go, trying each takes the whole budget. So the cheap passes come first.
            dropGroups(this::groupByRound, 16);
            dropGroups(this::groupByTags, 8);
            dropGroups(this::groupByAddress, 8);
            dropGroups(this::groupByKind, Integer.MAX_VALUE);
            dropGroups(this::groupByPage, 16);
            dropRaces();
            if (best.bounds().order() > 0 && best.bounds().cont() == 0) {
                offer(best.withFoliosAsPages());
            }
            if (isFirstTurn) {
                // On a huge machine the passes above have had only a few trials, and a smaller one makes theirs cheap.
                workLeft = WORK;
                isFirstTurn = false;
            }
            renumber();
            BOUNDS.forEach(this::lower);
            while (best.bounds().cont() > 2 && best.bounds().regions().isEmpty() && offer(best.withHalvedBlocks())) {
                renumber();
            }
            if (best == before) {
                dropGroups(this::groupByAddress, Integer.MAX_VALUE);
                dropGroups(this::groupByPage, Integer.MAX_VALUE);
                dropGroups(this::groupByCall, Integer.MAX_VALUE);
                dropGroups(() -> IntStream.range(0, best.ops().size()).toArray(), Integer.MAX_VALUE);
            }
        }
        return best;
    }

    // ---- steps

    /** Numbers the addresses by first use. A step without an address goes with the one before it. */
    private int[] groupByAddress() {
        Map<Va, Integer> groups = new HashMap<>();
        int[] groupOfStep = new int[best.ops().size()];
        int group = 0;
        for (int i = 0; i < groupOfStep.length; i++) {
            Op op = Raced.without(best.ops().get(i));
            for (OpKind.Arg arg : Ops.kindOf(op).args()) {
                if (arg.of(op) instanceof Va va) {
                    group = groups.computeIfAbsent(va, key -> 1 + groups.size());
                }
            }
            // Every page needs the VMA and the process.
            if (op instanceof Mmap || op instanceof Shmem.Mmap || op instanceof Fork) {
                group = 0;
            }
            groupOfStep[i] = group;
        }
        return groupOfStep;
    }

    /**
     * Numbers the pages by first use. An address holds a new page after each fault that allocates one, so a long run
     * has many.
     */
    private int[] groupByPage() {
        int[] addressOfStep = groupByAddress();
        int[] pageAtAddress = new int[count(addressOfStep)];
        int[] groupOfStep = new int[addressOfStep.length];
        int pages = 0;
        for (int i = 0; i < groupOfStep.length; i++) {
            Op op = Raced.without(best.ops().get(i));
            boolean allocates = op instanceof Fault || op instanceof Large.Fault || op instanceof Shmem.Add;
            if (addressOfStep[i] > 0 && (allocates || pageAtAddress[addressOfStep[i]] == 0)) {
                pageAtAddress[addressOfStep[i]] = ++pages;
            }
            groupOfStep[i] = pageAtAddress[addressOfStep[i]];
        }
        return groupOfStep;
    }

    /** A round of a stress run, or a case of an exhaustive run, ends when it has freed all its pages. */
    private int[] groupByRound() {
        return groupUntil((before, after) -> holdsPages(before) && !holdsPages(after));
    }

    private static boolean holdsPages(Machine m) {
        return !m.folios().isEmpty() || m.slots().any(slot -> slot.state() != SlotState.FREE);
    }

    /** A call ends when nothing is in progress. A part of one would leave a lock held. */
    private int[] groupByCall() {
        return groupUntil((before, after) ->
                !after.mms().any(mm -> mm.call() != null) && !after.folios().any(Finishing::isBusy));
    }

    /** Numbers stretches of steps. Each ends with a step whose states before and after match. */
    private int[] groupUntil(BiPredicate<Machine, Machine> ends) {
        int[] groupOfStep = new int[best.ops().size()];
        Machine m = Machine.boot(best.bounds());
        int group = 0;
        for (int i = 0; i < groupOfStep.length; i++) {
            groupOfStep[i] = group;
            Machine before = m;
            m = best.ops().get(i).apply(m).machine();
            if (ends.test(before, m)) {
                group++;
            }
        }
        return groupOfStep;
    }

    /** Joins the addresses that get the same tags. Those whose tags no other address gets form the last group. */
    private int[] groupByTags() {
        int[] addressOfStep = groupByAddress();
        List<List<Op>> stores = Stream.<List<Op>>generate(ArrayList::new)
                .limit(count(addressOfStep))
                .toList();
        for (int i = 0; i < addressOfStep.length; i++) {
            Op op = Raced.without(best.ops().get(i));
            if (op instanceof Stg || op instanceof TagRange || op instanceof TagHeap) {
                stores.get(addressOfStep[i]).add(Edit.map(op, (arg, old) -> old instanceof Va ? Va.of(0) : old));
            }
        }
        Bag<List<Op>> addresses = Bags.mutable.withAll(stores);
        List<List<Op>> commonestFirst = stores.stream()
                .distinct()
                .filter(tags -> tags.isEmpty() || addresses.occurrencesOf(tags) > 1)
                .sorted(Comparator.comparingInt(
                        tags -> tags.isEmpty() ? Integer.MIN_VALUE : -addresses.occurrencesOf(tags)))
                .toList();
        return Arrays.stream(addressOfStep)
                .map(address -> commonestFirst.indexOf(stores.get(address)))
                .map(group -> group < 0 ? commonestFirst.size() : group)
                .toArray();
    }

    private int[] groupByKind() {
        List<OpKind> kinds =
                best.ops().stream().map(op -> Ops.kindOf(op)).distinct().toList();
        return best.ops().stream().mapToInt(op -> kinds.indexOf(Ops.kindOf(op))).toArray();
    }

    /** Removes halves, quarters and so on of the groups, starting at the end, down to so many parts. */
    private void dropGroups(Supplier<int[]> grouping, int mostParts) {
        int[] groups = grouping.get();
        for (int chunk = (count(groups) + 1) / 2; chunk >= 1 && count(groups) / chunk <= mostParts; chunk /= 2) {
            for (int end = count(groups); end > 0 && workLeft > 0; end = Math.min(end - chunk, count(groups))) {
                List<Op> rest = new ArrayList<>();
                for (int i = 0; i < groups.length; i++) {
                    if (groups[i] < end - chunk || groups[i] >= end) {
                        rest.add(best.ops().get(i));
                    }
                }
                if (offer(new SizedRun(best.bounds(), rest))) {
                    groups = grouping.get();
                }
            }
        }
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

    private static int count(int[] groups) {
        return Arrays.stream(groups).max().orElse(0) + 1;
    }

    // ---- sizes

    private void renumber() {
        int folio = 1 << best.bounds().order();
        for (Class<? extends Id> type : List.of(MmId.class, Va.class, Pfn.class, SlotId.class)) {
            int group = type == MmId.class ? 1 : folio;
            if (!offer(best.compacted(type, group))) {
                offer(best.shifted(type, group));
            }
        }
    }

    /** Tries the least value, which most bugs allow, and then bisects. */
    private void lower(Bound bound) {
        int tooLow = bound.least() - 1;
        int tried = bound.least();
        while (tried > tooLow && tried < bound.value().applyAsInt(best.bounds()) && workLeft > 0) {
            Bounds lower = with(bound, tried);
            if (lower == null || design.skipReason(lower) != null || !offer(best.within(lower))) {
                tooLow = tried;
            }
            tried = (tooLow + bound.value().applyAsInt(best.bounds())) / 2;
        }
    }

    /** Null if the value contradicts another bound. */
    private @Nullable Bounds with(Bound bound, int value) {
        try {
            return bound.with().apply(best.bounds(), value);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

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
            workLeft = WORK;
        }
        return true;
    }

    private static long sizeOf(SizedRun run) {
        return (long) run.ops().size() * ModelSize.entries(run.bounds());
    }

    private void charge(Bounds bounds, int steps, int briefSteps) {
        long state = ModelSize.entries(bounds) + bounds.granules() / BRIEF_ONE_IN;
        if (ModelSize.isLarge(bounds)) {
            // Frames cost several times as much as empty PTEs and slots, the more so in large folios.
            state += (long) bounds.pages() * (FRAME_WORK + bounds.order());
        }
        long work = (long) steps * STEP_WORK + briefSteps * state / BRIEF_ONE_IN + (steps - briefSteps) * state;
        workLeft -= ModelSize.isLarge(bounds) || bounds.granules() > TINY_GRANULES ? work * design.stepCost() : work;
    }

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
