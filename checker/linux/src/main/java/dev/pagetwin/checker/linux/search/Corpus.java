package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.observe.Behaviour;
import dev.pagetwin.checker.linux.search.Transition.Result;
import dev.pagetwin.checker.linux.state.Dimension;
import dev.pagetwin.checker.linux.state.Move;
import dev.pagetwin.checker.linux.state.StartStates;
import dev.pagetwin.checker.linux.state.State;
import dev.pagetwin.checker.linux.vm.Code;
import dev.pagetwin.spec.syscall.Call;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.stream.IntStream;

/** All that the strategies of one search have learnt together. Not thread-safe. */
public final class Corpus {
    /** Later transitions are only counted, unless they are of interest. */
    private static final int MAX_KEPT = 300_000;

    /** How near a transition has come to the patch. */
    public enum Distance {
        /** It ran a changed instruction, differs from the base, or there is no patch. */
        HIT,
        /** It entered a changed function. */
        NEAR,
        FAR
    }

    /** A transition that was the first to do something. The lower its rank, the more that matters. */
    public record Entry(Transition transition, Distance distance, int rank) {}

    private final Kernels kernels;
    private final boolean indexing;
    private final StartStates valid;
    private final JobResult total = JobResult.empty();
    private final Map<State, Transition> transitions = new LinkedHashMap<>();
    private final Set<State> failedPrivately = new HashSet<>();
    private final List<Entry> entries = new ArrayList<>();
    private final Set<List<Object>> seen = new HashSet<>();
    private final Map<Distance, BitSet> code = new EnumMap<>(Distance.class);
    private final Map<Call, Distance> distances = new HashMap<>();

    /** By the id of a value: how many calls that can reach the patch were made with it, and how many took each path. */
    private final int[] tries = new int[Dimension.VALUES.size()];

    private final Map<Integer, int[]> takenByPath = new HashMap<>();
    private final BitSet inChangedFunctions = new BitSet();
    private final BitSet ranPlainly = new BitSet();
    private final Map<List<Object>, Integer> smallest = new HashMap<>();
    private final Set<State> racedStates = new HashSet<>();
    private long stepsAtNewPath;
    private boolean entered;
    private boolean hit;
    private boolean changesBehaviour;

    /** A search that is {@code indexing} wants only the code that calls run. */
    public Corpus(Kernels kernels, boolean indexing) {
        this.kernels = kernels;
        this.indexing = indexing;
        this.valid = new StartStates(kernels.features());
    }

    public boolean indexing() {
        return indexing;
    }

    public StartStates valid() {
        return valid;
    }

    /** The instructions that the calls of transitions have run. */
    public BitSet ranByCalls() {
        BitSet all = new BitSet();
        code.values().forEach(all::or);
        return all;
    }

    public Kernels kernels() {
        return kernels;
    }

    public void add(JobResult result) {
        total.coverage().or(result.coverage());
        total.branches().addAll(result.branches());
        total.statistics().add(result.statistics());
        total.changedRaces().addAll(result.changedRaces());
        total.replayed().addAll(result.replayed());
        result.schedules().forEach(schedule -> racedStates.add(schedule.from()));
        result.transitions().forEach(made -> add(made.transition(), made.code()));
    }

    private void add(Transition one, Code ran) {
        if (one.result() == Result.FAILED_PRIVATELY) {
            failedPrivately.add(one.after());
        }
        boolean differs = !one.differences().isEmpty();
        if (transitions.size() < MAX_KEPT || differs || one.failed()) {
            transitions.merge(
                    one.from().then(one.move()),
                    one,
                    (old, now) -> now.result().compareTo(old.result()) > 0 ? now : old);
        }
        if (one.failed()) {
            return;
        }
        Distance distance = one.ranPatch() || differs || !kernels.directed()
                ? Distance.HIT
                : one.reach().context() != 0 ? Distance.NEAR : Distance.FAR;
        if (!differs) {
            distances.merge(one.move().kind(), distance, BinaryOperator.minBy(Comparator.naturalOrder()));
        }
        if (!one.idle() && distance(one.move()) != Distance.FAR) {
            int[] taken = distance == Distance.FAR ? new int[tries.length] : takenWith(one);
            for (Dimension.Value value : one.from().start().values()) {
                tries[value.id()]++;
                taken[value.id()]++;
            }
        }
        hit |= one.ranPatch() && !one.move().injected();
        if (!one.idle() && !one.move().injected()) {
            ran.within(kernels.patch().changed()).addTo(ranPlainly);
        }
        entered |= !one.idle() && distance != Distance.FAR;
        changesBehaviour |= differs && one.ranPatch();
        boolean newCode = ran.addTo(code.computeIfAbsent(distance, any -> new BitSet()));
        int rank =
                one.reach().context() == 0 && !one.ranPatch() && !differs ? newCode ? 0 : -1 : rank(one, ran, newCode);
        if (rank >= 0) {
            // Any difference in the many calls that an idle transition stands for gives it a new path.
            entries.add(new Entry(one, distance, rank + (one.idle() ? 2 : 0)));
        }
    }

    /** The position of the first thing that is new about a transition, or -1. */
    private int rank(Transition one, Code ran, boolean newCode) {
        Reach reach = one.reach();
        List<Object> path =
                List.of(reach.path(), reach.differs(), one.idle(), one.move().injected());
        Call kind =
                one.move().injected() ? Call.of(one.move().type()) : one.move().kind();
        boolean simpler = one.size() < smallest.getOrDefault(path, Integer.MAX_VALUE);
        if (one.ranPatch() && !one.idle() && !one.move().injected() && !smallest.containsKey(path)) {
            stepsAtNewPath = total.statistics().get(Counter.STEPS);
        }
        smallest.merge(path, one.size(), Math::min);
        boolean newDifference = false;
        for (Behaviour.Difference difference : one.differences()) {
            newDifference |= isNew(difference.observable().name());
        }
        boolean newValue = isNew(path, "after", one.from().last().type());
        boolean newValueForType = false;
        for (Dimension.Value value : one.from().start().values()) {
            newValue |= isNew(path, value);
            newValueForType |= isNew(path, value, kind.type());
        }
        boolean newNearby = newCode && ran.within(kernels.patch().functions()).addTo(inChangedFunctions);
        return List.of(
                        isNew(path) | newDifference | newNearby,
                        isNew(path, kind.type()) | simpler,
                        isNew(path, reach.context()),
                        newCode | isNew(path, kind) | newValue,
                        isNew(path, reach.context(), kind.type()) | newValueForType)
                .indexOf(true);
    }

    private boolean isNew(Object... feature) {
        return seen.add(List.of(feature));
    }

    /** It only grows. */
    public List<Entry> entries() {
        return entries;
    }

    /**
     * The greatest distance that is worth work. Code for errors and races does not run by itself, so a call that
     * enters its function counts until plain calls have run each changed instruction. Any call counts while a changed
     * function has not run.
     */
    public Distance maxUsefulDistance() {
        BitSet ran = total.coverage();
        int[] functions = kernels.patch().functions().bounds();

        if (!entered
                || IntStream.range(0, functions.length / 2)
                        .anyMatch(i ->
                                ran.get(functions[2 * i], functions[2 * i + 1]).isEmpty())) {
            return Distance.FAR;
        }
        return kernels.patch().changed().missingIn(ranPlainly) > 0 ? Distance.NEAR : Distance.HIT;
    }

    /** The nearest that such a move has come to the patch, in any state. */
    public Distance distance(Move move) {
        return distances.getOrDefault(move.kind(), Distance.FAR);
    }

    /** An estimate of the chance that a transition keeps its path if its start state gets another value. It may exceed 1. */
    public double keepsPath(Transition one, Dimension.Value other) {
        int[] taken = takenWith(one);
        int own = one.from().start().values().get(other.dimension()).id();
        return (taken[other.id()] + 0.5) / (tries[other.id()] * (taken[own] + 1.0) / (tries[own] + 1) + 0.5);
    }

    private int[] takenWith(Transition one) {
        return takenByPath.computeIfAbsent(one.reach().path(), any -> new int[tries.length]);
    }

    public boolean made(State from, Move move) {
        return transitions.containsKey(from.then(move));
    }

    /** Whether a transition has run the patch without an injected failure. */
    public boolean hit() {
        return hit;
    }

    /** Whether a transition that ran the patch differs from the base. That is not confirmed yet. */
    public boolean changesBehaviour() {
        return changesBehaviour;
    }

    /** Whether a plain call has taken a new path through the patch in the last third of the search. */
    public boolean findsNewPaths() {
        return 3 * stepsAtNewPath > 2 * total.statistics().get(Counter.STEPS);
    }

    /** Whether the calls that lead to a state may show a security bug. */
    public boolean isPrivate(State state) {
        return IntStream.rangeClosed(0, state.depth()).mapToObj(state::at).anyMatch(failedPrivately::contains);
    }

    /** How many transitions differ from the base, and cannot be shown. */
    public long privateDifferences() {
        return transitions.values().stream()
                .filter(one -> !one.differences().isEmpty() && isPrivate(one.after()))
                .count();
    }

    /** Shortest first. One that goes on from a private failure counts as one too, even if it was made before. */
    public List<Transition> transitions() {
        return transitions.values().stream()
                .map(one -> isPrivate(one.after()) ? one.with(Result.FAILED_PRIVATELY) : one)
                .sorted(Comparator.comparingInt(one -> one.program().calls().size()))
                .toList();
    }

    /** The sum of all results, without their transitions, leads, schedules and failures. */
    public JobResult total() {
        return total;
    }

    /** The number of states in which a race has run to its end and passed. */
    public int racedStates() {
        return racedStates.size();
    }
}
