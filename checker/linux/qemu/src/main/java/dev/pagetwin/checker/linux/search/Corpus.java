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
 * The shared knowledge of one search, like the corpus of a coverage-guided fuzzer. The {@link Scheduler} adds the
 * result of each job, and the {@link Source}s read the corpus to plan further jobs. Not thread-safe.
 *
 * <p>The unit of knowledge is a {@link Transition}: one system call, made in one state of memory. Each transition goes
 * through four stages:
 *
 * <ol>
 *   <li>The {@link TransitionLog} stores it for the report. A failed transition goes no further.
 *   <li>{@link PatchProgress} notes how near its call came to the patch.
 *   <li>{@link PathOdds} learns which start states lead the call to the patch.
 *   <li>The {@link NoveltyTracker} tells whether it did something new, such as running new kernel code. If so, it joins
 *       the {@link #novelTransitions}, from which the sources derive new tests.
 * </ol>
 */
public final class Corpus {
    /**
     * Worsens the {@link NovelTransition#rank} of a transition that has no call of its own. Such a transition is
     * credited with the code of all calls that build its state and read it back, so it finds a new path too easily.
     */
    private static final int RANK_PENALTY_WITHOUT_CALL = 2;

    /** How near a transition has come to the patch. The nearest comes first. */
    public enum Distance {
        /** The call ran a changed instruction, or behaves otherwise without the patch, or there is no patch. */
        AT_PATCH,
        /** The call entered a changed function. */
        IN_CHANGED_FUNCTION,
        /** The call entered no changed function. */
        ELSEWHERE;

        /** Whether this distance is at least as near to the patch as {@code limit}. */
        public boolean isWithin(Distance limit) {
            return compareTo(limit) <= 0;
        }
    }

    /**
     * A transition that brought something new, such as kernel code that had not run before.
     *
     * @param rank how valuable the transition is, with 0 as the best: the ordinal of its best {@link Novelty}
     */
    public record NovelTransition(Transition transition, Distance distance, int rank) {}

    private final Kernels kernels;
    private final boolean buildsIndex;
    private final ValidStartStates validStartStates;

    private final TransitionLog log = new TransitionLog();
    private final PatchProgress progress;
    private final PathOdds pathOdds = new PathOdds();
    private final NoveltyTracker noveltyTracker;
    private final List<NovelTransition> novelTransitions = new ArrayList<>();

    private final JobResult total = JobResult.empty();
    private final Set<State> statesWithPassedRace = new HashSet<>();
    private final DifferingStates differingStates = new DifferingStates();
    private boolean changesBehaviour;

    /**
     * Creates an empty corpus.
     *
     * @param buildsIndex whether the search builds the index of a base kernel's functions, and so needs only the code
     *     that each call runs
     */
    public Corpus(Kernels kernels, boolean buildsIndex) {
        this.kernels = kernels;
        this.buildsIndex = buildsIndex;
        this.validStartStates = new ValidStartStates(kernels.features());
        this.progress = new PatchProgress(kernels);
        this.noveltyTracker = new NoveltyTracker(kernels.patch(), differingStates);
    }

    /** Learns from the result of a job. */
    public void add(JobResult result) {
        total.coverage().or(result.coverage());
        total.branches().addAll(result.branches());
        total.statistics().add(result.statistics());
        total.replayed().addAll(result.replayed());
        result.schedules().forEach(passedRace -> statesWithPassedRace.add(passedRace.from()));
        differingStates.countFollowingCalls(result);
        for (JobResult.PageDifference difference : result.pageDifferences()) {
            differingStates.add(difference);
            changesBehaviour |= difference.ranPatch();
        }
        result.transitions().forEach(tested -> addTransition(tested.transition(), tested.code()));
    }

    /** Learns from one transition, whose call ran the instructions {@code executed}. */
    private void addTransition(Transition transition, Code executed) {
        log.add(transition);
        if (transition.failed()) {
            return;
        }
        changesBehaviour |= transition.hasDifferences() && transition.ranPatch();
        Distance distance = progress.add(transition, executed);

        // A call that has never entered a changed function says nothing about which states lead there.
        if (transition.hasCall() && progress.nearestDistanceOf(transition.move()) != Distance.ELSEWHERE) {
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

    /** The valid start states of the kernel under test. */
    public ValidStartStates validStartStates() {
        return validStartStates;
    }

    // Queries for planning further tests.

    /** The transitions that were new in some way, in the order of their discovery. The list only grows. */
    public List<NovelTransition> novelTransitions() {
        return novelTransitions;
    }

    /** The states in which the patched and the unpatched kernel differ. */
    public DifferingStates differingStates() {
        return differingStates;
    }

    /** Whether this call has already been tested in this state. */
    public boolean hasTested(State from, Move move) {
        return log.contains(from, move);
    }

    /** The instructions that the calls of transitions have run. */
    public BitSet codeRunByTransitions() {
        return noveltyTracker.codeRunByTransitions();
    }

    /** The greatest distance at which transitions are still worth further tests. It shrinks as the patch is covered. */
    public Distance maxUsefulDistance() {
        return progress.maxUsefulDistance(total.coverage());
    }

    /** Returns how near this call has ever come to the patch, in any state, process and pages. */
    public Distance nearestDistanceOf(Move move) {
        return progress.nearestDistanceOf(move);
    }

    /** Estimates the chance that a call runs the same part of the patch if its start state gets another value. */
    public double chanceToKeepPath(Transition transition, Dimension.Value other) {
        return pathOdds.chanceToKeepPath(transition, other);
    }

    /** Whether a transition has run the patch without an injected failure. */
    public boolean hasRunPatchWithoutInjection() {
        return progress.hasRunPatchWithoutInjection();
    }

    /** Whether the patch has run and made a difference. The difference may still prove to be noise. */
    public boolean changesBehaviour() {
        return changesBehaviour;
    }

    /** Whether a call has taken a new path through the patch in the last third of the budget spent so far. */
    public boolean hasRecentlyFoundNewPath() {
        return 3 * noveltyTracker.stepsAtLastNewPath() > 2 * total.steps();
    }

    // Queries for the report.

    /** The tested transitions, shortest first. Those that could disclose a security bug are marked as private. */
    public List<Transition> transitions() {
        return log.transitions();
    }

    /** Whether no report may name a state, because a call that leads to it may have shown a security bug. */
    public boolean isPrivate(State state) {
        return log.isPrivate(state);
    }

    /** Counts the transitions that differ from the unpatched kernel, but whose state {@link #isPrivate}. */
    public long privateDifferenceCount() {
        return log.countPrivateDifferences();
    }

    /**
     * The coverage, branch outcomes, statistics and replayed counterexamples of all jobs. Its other lists are empty.
     */
    public JobResult total() {
        return total;
    }

    /** The number of states in which a race has run to its end and passed. */
    public int racedStateCount() {
        return statesWithPassedRace.size();
    }
}
