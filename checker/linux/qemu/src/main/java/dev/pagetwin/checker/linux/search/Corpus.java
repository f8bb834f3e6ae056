package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.observe.Behaviour;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.search.Transition.Result;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.StartStates;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Call;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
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

/** All that the sources of one search have learnt together. Not thread-safe. */
public final class Corpus {
    /** Later transitions are only counted, unless they are of interest. */
    private static final int MAX_KEPT = 300_000;

    /** Added to the rank of an idle transition: any difference in its many calls gives it a new path. */
    private static final int IDLE_RANK_PENALTY = 2;

    /** How near a transition has come to the patch. */
    public enum Distance {
        /** The call ran a changed instruction, differs from the base, or there is no patch. */
        HIT,
        /** The call entered a changed function. */
        NEAR,
        FAR
    }

    /** A transition that was the first to do something. The lower its rank, the more that matters. */
    public record Entry(Transition transition, Distance distance, int rank) {}

    /** A path through the patch, with the circumstances that make it count as another. */
    private record PathKey(int path, boolean differs, boolean idle, boolean injected) {}

    private final Kernels kernels;
    private final boolean indexing;
    private final StartStates valid;
    private final JobResult total = JobResult.empty();
    private final Map<State, Transition> transitions = new LinkedHashMap<>();
    private final Set<State> failedPrivately = new HashSet<>();
    private final List<Entry> entries = new ArrayList<>();
    private final Map<PathKey, PathHistory> paths = new HashMap<>();
    private final Set<String> differingObservables = new HashSet<>();
    private final Map<Distance, BitSet> codeByDistance = new EnumMap<>(Distance.class);
    private final Map<Call, Distance> distances = new HashMap<>();

    /**
     * Indexed by the id of a dimension's value: how many calls that can reach the patch were made with it, and how many
     * took each path.
     */
    private final int[] tries = new int[Dimension.VALUES.size()];

    private final Map<Integer, int[]> takenByPath = new HashMap<>();
    private final BitSet inChangedFunctions = new BitSet();
    private final BitSet ranPlainly = new BitSet();

    private final Set<State> racedStates = new HashSet<>();
    private final DifferingStates differingStates = new DifferingStates();
    private long stepsAtNewPath;
    private boolean enteredChangedFunction;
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

    /** The valid start states of the kernel under test. */
    public StartStates valid() {
        return valid;
    }

    /** The instructions that the calls of transitions have run. */
    public BitSet ranByCalls() {
        BitSet executed = new BitSet();
        codeByDistance.values().forEach(executed::or);
        return executed;
    }

    public Kernels kernels() {
        return kernels;
    }

    /** Learns from the result of a job. */
    public void add(JobResult result) {
        total.coverage().or(result.coverage());
        total.branches().addAll(result.branches());
        total.statistics().add(result.statistics());
        total.replayed().addAll(result.replayed());
        result.schedules().forEach(schedule -> racedStates.add(schedule.from()));
        differingStates.count(result);
        for (JobResult.PageDifference difference : result.pageDifferences()) {
            differingStates.add(difference);
            changesBehaviour |= difference.ranPatch();
        }
        result.transitions().forEach(tested -> add(tested.transition(), tested.code()));
    }

    private void add(Transition transition, Code executed) {
        keepForReport(transition);
        if (transition.failed()) {
            return;
        }
        Distance distance = distanceOf(transition);
        recordReach(transition, distance, executed);
        countValues(transition, distance);
        boolean newCode = executed.addTo(codeByDistance.computeIfAbsent(distance, absent -> new BitSet()));
        Set<Novelty> novelties = recordNovelties(transition, executed, newCode);
        if (!novelties.isEmpty()) {
            int rank = Collections.min(novelties).ordinal() + (transition.idle() ? IDLE_RANK_PENALTY : 0);
            entries.add(new Entry(transition, distance, rank));
        }
    }

    private void keepForReport(Transition transition) {
        if (transition.result() == Result.FAILED_PRIVATELY) {
            failedPrivately.add(transition.after());
        }
        if (transitions.size() < MAX_KEPT || transition.hasDifferences() || transition.failed()) {
            transitions.merge(
                    transition.from().then(transition.move()),
                    transition,
                    (earlier, later) -> later.result().compareTo(earlier.result()) > 0 ? later : earlier);
        }
    }

    private Distance distanceOf(Transition transition) {
        if (transition.ranPatch() || transition.hasDifferences() || !kernels.directed()) {
            return Distance.HIT;
        }
        return transition.reach().context() != 0 ? Distance.NEAR : Distance.FAR;
    }

    private void recordReach(Transition transition, Distance distance, Code executed) {
        if (!transition.hasDifferences()) {
            distances.merge(transition.move().kind(), distance, BinaryOperator.minBy(Comparator.naturalOrder()));
        }
        if (!transition.idle() && transition.plain()) {
            executed.within(kernels.patch().changed()).addTo(ranPlainly);
        }
        hit |= transition.ranPatch() && transition.plain();
        enteredChangedFunction |= !transition.idle() && distance != Distance.FAR;
        changesBehaviour |= transition.hasDifferences() && transition.ranPatch();
    }

    /** Collects the counts for {@link #keepsPath}. */
    private void countValues(Transition transition, Distance distance) {
        if (transition.idle() || distance(transition.move()) == Distance.FAR) {
            return;
        }
        for (Dimension.Value value : transition.from().start().values()) {
            tries[value.id()]++;
            if (distance != Distance.FAR) {
                takenWith(transition)[value.id()]++;
            }
        }
    }

    /** Returns all that is new about a transition. Away from the patch, only new code counts. */
    private Set<Novelty> recordNovelties(Transition transition, Code executed, boolean newCode) {
        Reach reach = transition.reach();
        if (reach.context() == 0 && !transition.ranPatch() && !transition.hasDifferences()) {
            return newCode ? Set.of(Novelty.NEW_PATH) : Set.of();
        }
        PathKey key = new PathKey(
                reach.path(),
                reach.differs(),
                transition.idle(),
                transition.move().injected());
        Set<Novelty> found =
                paths.computeIfAbsent(key, absent -> new PathHistory()).add(transition);
        if (found.contains(Novelty.NEW_PATH) && transition.ranPatch() && !transition.idle() && transition.plain()) {
            stepsAtNewPath = total.steps();
        }
        for (Behaviour.Difference difference : transition.differences()) {
            if (differingObservables.add(difference.observable().name())) {
                found.add(Novelty.NEW_PATH);
                differingStates.addFirstOfObservable(transition.after());
            }
        }
        if (newCode) {
            boolean nearPatch = executed.within(kernels.patch().functions()).addTo(inChangedFunctions);
            found.add(nearPatch ? Novelty.NEW_PATH : Novelty.NEW_DETAIL);
        }
        return found;
    }

    /** The states in which the kernels differ. */
    public DifferingStates differingStates() {
        return differingStates;
    }

    /** The transitions that were new in some way, in the order of their discovery. The list only grows. */
    public List<Entry> entries() {
        return entries;
    }

    /**
     * The greatest distance that is worth work. Code for errors and races does not run by itself, so a call that
     * enters its function counts until plain calls have run each changed instruction. Any call counts while a changed
     * function has not run.
     */
    public Distance maxUsefulDistance() {
        if (!enteredChangedFunction || !eachChangedFunctionRan()) {
            return Distance.FAR;
        }
        return kernels.patch().changed().missingIn(ranPlainly) > 0 ? Distance.NEAR : Distance.HIT;
    }

    private boolean eachChangedFunctionRan() {
        int[] bounds = kernels.patch().functions().bounds();
        for (int i = 0; i < bounds.length; i += 2) {
            if (total.coverage().get(bounds[i], bounds[i + 1]).isEmpty()) {
                return false;
            }
        }
        return true;
    }

    /** The nearest that such a move has come to the patch, in any state. */
    public Distance distance(Move move) {
        return distances.getOrDefault(move.kind(), Distance.FAR);
    }

    /**
     * An estimate of the chance that a transition keeps its path if its start state gets another value. It may exceed
     * 1.
     */
    public double keepsPath(Transition transition, Dimension.Value other) {
        int[] taken = takenWith(transition);
        int own = transition.from().start().values().get(other.dimension()).id();
        // The added constants make the estimate 1 for a value that has not been tried.
        double rateWithOwnValue = (taken[own] + 1.0) / (tries[own] + 1);
        double expected = tries[other.id()] * rateWithOwnValue;
        return (taken[other.id()] + 0.5) / (expected + 0.5);
    }

    private int[] takenWith(Transition transition) {
        return takenByPath.computeIfAbsent(transition.reach().path(), absent -> new int[tries.length]);
    }

    /** Whether a move has been made in a state. */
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
        return 3 * stepsAtNewPath > 2 * total.steps();
    }

    /** Whether the calls that lead to a state may show a security bug. */
    public boolean isPrivate(State state) {
        return IntStream.rangeClosed(0, state.depth()).mapToObj(state::at).anyMatch(failedPrivately::contains);
    }

    /** How many transitions differ from the base, and cannot be shown. */
    public long privateDifferences() {
        return transitions.values().stream()
                .filter(transition -> !transition.differences().isEmpty() && isPrivate(transition.after()))
                .count();
    }

    /** All kept transitions, shortest first. A transition after a private failure counts as such a failure too. */
    public List<Transition> transitions() {
        return transitions.values().stream()
                .map(transition ->
                        isPrivate(transition.after()) ? transition.with(Result.FAILED_PRIVATELY) : transition)
                .sorted(Comparator.comparingInt(
                        transition -> transition.program().calls().size()))
                .toList();
    }

    /** The sum of all results, without their transitions, random calls, schedules and failures. */
    public JobResult total() {
        return total;
    }

    /** The number of states in which a race has run to its end and passed. */
    public int racedStates() {
        return racedStates.size();
    }
}
