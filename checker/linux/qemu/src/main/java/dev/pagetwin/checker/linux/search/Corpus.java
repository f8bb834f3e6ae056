package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.state.ValidStartStates;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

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
}
