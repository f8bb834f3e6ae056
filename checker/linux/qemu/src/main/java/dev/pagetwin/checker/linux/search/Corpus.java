package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.search.Transition.Result;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.state.ValidStartStates;
import dev.pagetwin.checker.litmus.syscall.Call;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.stream.IntStream;

/**
 * What a search has learnt so far, like the corpus of a coverage-guided fuzzer. The {@link Scheduler} adds each job's
 * result, and each {@link Source} plans further jobs from the {@link #novelTransitions}. Not thread-safe.
 */
public final class Corpus {
    /** A transition without a call counts the code of all its auxiliary calls, so it looks new too easily. */
    private static final int RANK_PENALTY_WITHOUT_CALL = 2;

    /** How near a transition has come to the patch. The nearest comes first. */
    public enum Distance {
        /** The call ran a changed instruction or behaves differently, or there is no patch. */
        AT_PATCH,
        IN_CHANGED_FUNCTION,
        ELSEWHERE;

        public boolean isWithin(Distance limit) {
            return compareTo(limit) <= 0;
        }
    }

    /** {@code rank} is the position of the transition's best {@link Novelty}, with 0 as the best, plus any penalty. */
    public record NovelTransition(Transition transition, Distance distance, int rank) {}

    private final Kernels kernels;
    private final boolean buildsIndex;
    private final ValidStartStates validStartStates;

    private final TransitionLog log = new TransitionLog();
    private final PatchProgress patchProgress;
    private final PathOdds pathOdds = new PathOdds();
    private final NoveltyTracker noveltyTracker;
    private final List<NovelTransition> novelTransitions = new ArrayList<>();

    private final JobResult total = JobResult.empty();

    private final Set<State> statesWithPassedRace = new HashSet<>();
    private final DifferingStates differingStates = new DifferingStates();
    private boolean changesBehaviour;

    /** {@code buildsIndex} is true if the search looks for no bugs, and only builds the index. */
    public Corpus(Kernels kernels, boolean buildsIndex) {
        this.kernels = kernels;
        this.buildsIndex = buildsIndex;
        this.validStartStates = new ValidStartStates(kernels.features());
        this.patchProgress = new PatchProgress(kernels);
        this.noveltyTracker = new NoveltyTracker(kernels.patch(), differingStates);
    }

    public void add(JobResult result) {
        total.coverage().or(result.coverage());
        total.branches().addAll(result.branches());
        total.statistics().add(result.statistics());
        total.replayed().addAll(result.replayed());
        result.schedules().forEach(passedRace -> statesWithPassedRace.add(passedRace.from()));
        differingStates.countCallsInQueuedStates(result);
        for (JobResult.PageDifference difference : result.pageDifferences()) {
            differingStates.add(difference);
            changesBehaviour |= difference.ranPatch();
        }
        result.transitions().forEach(tested -> addTransition(tested.transition(), tested.code()));
    }

    private void addTransition(Transition transition, Code executed) {
        log.add(transition);
        if (transition.failed()) {
            return;
        }
        changesBehaviour |= transition.hasDifferences() && transition.ranPatch();
        Distance distance = patchProgress.add(transition, executed);

        // A call that has never entered a changed function says nothing about which states lead to the patch.
        if (transition.hasCall() && patchProgress.nearestDistanceOf(transition.move()) != Distance.ELSEWHERE) {
            pathOdds.add(transition, distance);
        }

        Set<Novelty> novelties = noveltyTracker.add(transition, distance, executed, total.steps());
        if (!novelties.isEmpty()) {
            int rank = Collections.min(novelties).ordinal() + (transition.hasNoCall() ? RANK_PENALTY_WITHOUT_CALL : 0);
            novelTransitions.add(new NovelTransition(transition, distance, rank));
        }
    }

    // What is searched.

    public Kernels kernels() {
        return kernels;
    }

    public boolean buildsIndex() {
        return buildsIndex;
    }

    public ValidStartStates validStartStates() {
        return validStartStates;
    }

    // Queries for planning further tests.

    /** In the order of their discovery. The list only grows. */
    public List<NovelTransition> novelTransitions() {
        return novelTransitions;
    }

    public DifferingStates differingStates() {
        return differingStates;
    }

    public boolean hasTested(State from, Move move) {
        return log.contains(from, move);
    }

    /** Leaves out failed transitions. */
    public BitSet codeRunByTransitions() {
        return noveltyTracker.codeRunByTransitions();
    }

    /** The greatest distance that is still worth further tests. It shrinks as the patch is covered. */
    public Distance maxUsefulDistance() {
        return patchProgress.maxUsefulDistance(total.coverage());
    }

    /** Over all states, processes and ranges. Transitions with differences do not count. */
    public Distance nearestDistanceOf(Move move) {
        return patchProgress.nearestDistanceOf(move);
    }

    /** Estimates the chance if one property of the start state is changed to {@code other}. */
    public double chanceToRunSamePatchCode(Transition transition, Dimension.Value other) {
        return pathOdds.chanceToRunSamePatchCode(transition, other);
    }

    public boolean hasRunPatchWithoutInjection() {
        return patchProgress.hasRunPatchWithoutInjection();
    }

    /** The difference may still prove to be noise. */
    public boolean changesBehaviour() {
        return changesBehaviour;
    }

    /**
     * Whether a call without an injected failure has taken a new path through the patch in the last third of the budget
     * spent so far.
     */
    public boolean hasRecentlyFoundNewPath() {
        long stepsSinceNewPath = total.steps() - noveltyTracker.stepsAtLastNewPath();
        return 3 * stepsSinceNewPath < total.steps();
    }

    // Queries for the report.

    /** Shortest first. Those that could disclose a security bug are marked as private. */
    public List<Transition> transitions() {
        return log.transitions();
    }

    /** Whether reports must keep a state secret, because a call that leads to it may have shown a security bug. */
    public boolean isPrivate(State state) {
        return log.isPrivate(state);
    }

    public long privateDifferenceCount() {
        return log.countPrivateDifferences();
    }

    /** Has the coverage, branches, statistics and replays of all jobs. Its other lists stay empty. */
    public JobResult total() {
        return total;
    }

    public int racedStateCount() {
        return statesWithPassedRace.size();
    }

    /** Learns which properties of a start state can change without losing a call's path through the patch. */
    private static final class PathOdds {
        /** Added to the counts of a rate, to avoid a division by zero. */
        private static final double RATE_SMOOTHING = 1.0;

        /** Added to the observed and the expected count, so that the chance for an untried value is 1. */
        private static final double CHANCE_SMOOTHING = 0.5;

        private final int[] callsByValue = new int[Dimension.VALUES.size()];

        private final Map<Integer, int[]> callsByPathAndValue = new HashMap<>();

        void add(Transition transition, Distance distance) {
            for (Dimension.Value value : transition.from().start().values()) {
                callsByValue[value.id()]++;
                if (distance != Distance.ELSEWHERE) {
                    callsOnPathOf(transition)[value.id()]++;
                }
            }
        }

        /** The rate of this path with {@code other}, divided by that with the value that it replaces. May exceed 1. */
        double chanceToRunSamePatchCode(Transition transition, Dimension.Value other) {
            int[] callsOnPath = callsOnPathOf(transition);
            Dimension.Value replaced = transition.from().start().values().get(other.dimensionIndex());
            double rateWithReplaced =
                    (callsOnPath[replaced.id()] + RATE_SMOOTHING) / (callsByValue[replaced.id()] + RATE_SMOOTHING);
            double expectedWithOther = callsByValue[other.id()] * rateWithReplaced;
            int observedWithOther = callsOnPath[other.id()];
            return (observedWithOther + CHANCE_SMOOTHING) / (expectedWithOther + CHANCE_SMOOTHING);
        }

        private int[] callsOnPathOf(Transition transition) {
            return callsByPathAndValue.computeIfAbsent(transition.reach().path(), _ -> new int[callsByValue.length]);
        }
    }

    /**
     * Stores transitions for the report. No report may name the calls that lead to a private failure, which is a
     * possible security bug.
     */
    private static final class TransitionLog {
        /** Beyond this, a transition is kept only if it fails or differs from the base. */
        private static final int MAX_KEPT_TRANSITIONS = 300_000;

        /** The key is the state before the call, with the call appended to its list of calls. */
        private final Map<State, Transition> transitions = new LinkedHashMap<>();

        private final Set<State> failedPrivately = new HashSet<>();

        /** If a transition is tested twice, the more significant {@link Result} is kept. */
        void add(Transition transition) {
            if (transition.result() == Result.FAILED_PRIVATELY) {
                failedPrivately.add(transition.after());
            }
            if (transitions.size() < MAX_KEPT_TRANSITIONS || transition.hasDifferences() || transition.failed()) {
                transitions.merge(
                        transition.from().then(transition.move()), transition, TransitionLog::moreSignificant);
            }
        }

        private static Transition moreSignificant(Transition earlier, Transition later) {
            return later.result().compareTo(earlier.result()) > 0 ? later : earlier;
        }

        boolean contains(State from, Move move) {
            return transitions.containsKey(from.then(move));
        }

        /** The shortest program first. A transition that follows a private failure is marked as one too. */
        List<Transition> transitions() {
            return transitions.values().stream()
                    .map(transition ->
                            isPrivate(transition.after()) ? transition.withResult(Result.FAILED_PRIVATELY) : transition)
                    .sorted(Comparator.comparingInt(
                            transition -> transition.program().calls().size()))
                    .toList();
        }

        long countPrivateDifferences() {
            return transitions.values().stream()
                    .filter(transition -> !transition.differences().isEmpty() && isPrivate(transition.after()))
                    .count();
        }

        /** Whether a private failure has occurred on the way to a state. */
        boolean isPrivate(State state) {
            return IntStream.rangeClosed(0, state.moveCount())
                    .mapToObj(state::afterFirstMoves)
                    .anyMatch(failedPrivately::contains);
        }
    }

    /**
     * Tracks how near the tested calls have come to the patch, so that the search can concentrate on those that matter.
     */
    private static final class PatchProgress {
        private final Kernels kernels;

        /** For each call, regardless of its process and pages, the nearest that it has come to the patch. */
        private final Map<Call, Distance> nearestDistanceByCall = new HashMap<>();

        private final BitSet changedCodeRunWithoutInjection = new BitSet();

        private boolean hasCallEnteredChangedFunction;
        private boolean hasRunPatchWithoutInjection;

        PatchProgress(Kernels kernels) {
            this.kernels = kernels;
        }

        Distance add(Transition transition, Code executed) {
            Distance distance = distanceOf(transition);
            // A transition that behaves differently is AT_PATCH even without changed code, which says nothing about its
            // call.
            if (!transition.hasDifferences()) {
                nearestDistanceByCall.merge(
                        transition.move().callByProcessZero(),
                        distance,
                        BinaryOperator.minBy(Comparator.naturalOrder()));
            }
            if (transition.hasCallWithoutInjectedFailure()) {
                Code changedCodeRun = executed.within(kernels.patch().changed());
                changedCodeRun.addToAndReportGrowth(changedCodeRunWithoutInjection);
            }
            hasRunPatchWithoutInjection |= transition.ranPatch() && transition.hasNoInjectedFailure();
            hasCallEnteredChangedFunction |= transition.hasCall() && distance != Distance.ELSEWHERE;
            return distance;
        }

        /** If no changed code is known, all transitions count as AT_PATCH. */
        private Distance distanceOf(Transition transition) {
            if (transition.ranPatch() || transition.hasDifferences() || !kernels.hasChangedCode()) {
                return Distance.AT_PATCH;
            }
            return transition.enteredChangedFunction() ? Distance.IN_CHANGED_FUNCTION : Distance.ELSEWHERE;
        }

        Distance nearestDistanceOf(Move move) {
            return nearestDistanceByCall.getOrDefault(move.callByProcessZero(), Distance.ELSEWHERE);
        }

        boolean hasRunPatchWithoutInjection() {
            return hasRunPatchWithoutInjection;
        }

        /**
         * {@code ELSEWHERE} until each changed function has run, since any call might lead there. Then
         * {@code IN_CHANGED_FUNCTION} until each changed instruction has run without an injected failure, since the
         * rest may handle an error or a race.
         */
        Distance maxUsefulDistance(BitSet coverage) {
            if (!hasCallEnteredChangedFunction || !coversEachChangedFunction(coverage)) {
                return Distance.ELSEWHERE;
            }
            boolean someChangedCodeHasNotRun =
                    kernels.patch().changed().countRunsNotCoveredBy(changedCodeRunWithoutInjection) > 0;
            return someChangedCodeHasNotRun ? Distance.IN_CHANGED_FUNCTION : Distance.AT_PATCH;
        }

        private boolean coversEachChangedFunction(BitSet coverage) {
            int[] bounds = kernels.patch().functions().bounds();
            for (int i = 0; i < bounds.length; i += 2) {
                BitSet coverageOfFunction = coverage.get(bounds[i], bounds[i + 1]);
                if (coverageOfFunction.isEmpty()) {
                    return false;
                }
            }
            return true;
        }
    }
}
