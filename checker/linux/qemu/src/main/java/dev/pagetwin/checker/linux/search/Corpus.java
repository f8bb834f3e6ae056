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
 * Collects what a search for kernel bugs has learnt so far, like the corpus of a coverage-guided fuzzer. The
 * {@link Scheduler} adds the result of each job (a batch of tests). The test generators ({@link Source}) read the
 * corpus to plan further jobs. Not thread-safe.
 *
 * <p>The basic test is a {@link Transition}. It builds a state of memory, makes one system call (a {@link Move}), and
 * checks the result. A state is a <em>start state</em>, such as a swapped-out shared folio, followed by any earlier
 * calls. Each transition goes through four stages here:
 *
 * <ol>
 *   <li>The {@link TransitionLog} stores it for the report. A failed transition goes no further.
 *   <li>{@link PatchProgress} notes how near its call came to the code that the patch changes.
 *   <li>{@link PathOdds} learns from which start states the call reaches that code.
 *   <li>The {@link NoveltyTracker} tells whether it did something new, such as running new kernel code. If so, it joins
 *       the {@link #novelTransitions}, from which the generators derive new tests.
 * </ol>
 */
public final class Corpus {
    /**
     * Added to the {@link NovelTransition#rank} of a transition that only builds its state and reads the pages back,
     * with no call to test. The code of all those auxiliary calls counts as its coverage, so it looks new too easily.
     */
    private static final int RANK_PENALTY_WITHOUT_CALL = 2;

    /** How near a transition has come to the patch. The nearest comes first. */
    public enum Distance {
        /**
         * The call ran a changed instruction, or behaves differently without the patch. Also used if there is no patch.
         */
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
     * @param rank how valuable the transition is, with 0 as the best: the position of its best {@link Novelty} in that
     *     enum, which lists the most valuable first, plus a penalty if it tests no call
     */
    public record NovelTransition(Transition transition, Distance distance, int rank) {}

    private final Kernels kernels;
    private final boolean buildsIndex;
    private final ValidStartStates validStartStates;

    private final TransitionLog log = new TransitionLog();
    private final PatchProgress patchProgress;
    private final PathOdds pathOdds = new PathOdds();
    private final NoveltyTracker noveltyTracker;
    private final List<NovelTransition> novelTransitions = new ArrayList<>();

    /** The sum of all jobs' results; see {@link #total()}. */
    private final JobResult total = JobResult.empty();

    private final Set<State> statesWithPassedRace = new HashSet<>();
    private final DifferingStates differingStates = new DifferingStates();
    private boolean changesBehaviour;

    /**
     * Creates an empty corpus.
     *
     * @param buildsIndex true if the search looks for no bugs, and only builds the <em>index</em>: a record of which
     *     calls reach each function of the unpatched kernel. The generators read this to plan their tests accordingly
     */
    public Corpus(Kernels kernels, boolean buildsIndex) {
        this.kernels = kernels;
        this.buildsIndex = buildsIndex;
        this.validStartStates = new ValidStartStates(kernels.features());
        this.patchProgress = new PatchProgress(kernels);
        this.noveltyTracker = new NoveltyTracker(kernels.patch(), differingStates);
    }

    /** Learns from the result of a job. */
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

    /** Learns from one transition, whose call ran the instructions {@code executed}. */
    private void addTransition(Transition transition, Code executed) {
        log.add(transition);
        if (transition.failed()) {
            return;
        }
        changesBehaviour |= transition.hasDifferences() && transition.ranPatch();
        Distance distance = patchProgress.add(transition, executed);

        // PathOdds learns only from calls that have entered a changed function at least once, in any state. Other calls
        // say nothing about which states lead to the patch.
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

    /** Whether the {@link TransitionLog} has a test of this call in this state. */
    public boolean hasTested(State from, Move move) {
        return log.contains(from, move);
    }

    /** The instructions that the calls of transitions have run, leaving out failed transitions. */
    public BitSet codeRunByTransitions() {
        return noveltyTracker.codeRunByTransitions();
    }

    /** The greatest distance at which transitions are still worth further tests. It shrinks as the patch is covered. */
    public Distance maxUsefulDistance() {
        return patchProgress.maxUsefulDistance(total.coverage());
    }

    /**
     * Returns how near this call has ever come to the patch, whatever the state, the process and the range of pages.
     * Transitions that {@link Transition#hasDifferences have differences} do not count.
     */
    public Distance nearestDistanceOf(Move move) {
        return patchProgress.nearestDistanceOf(move);
    }

    /**
     * Estimates the chance that a transition's call still runs the same part of the patch if one property of its start
     * state, such as the folio size, is changed to {@code other}.
     */
    public double chanceToRunSamePatchCode(Transition transition, Dimension.Value other) {
        return pathOdds.chanceToRunSamePatchCode(transition, other);
    }

    /** Whether a transition has run changed code without the help of fault injection. */
    public boolean hasRunPatchWithoutInjection() {
        return patchProgress.hasRunPatchWithoutInjection();
    }

    /**
     * Whether a test has run changed code, and has behaved differently from the unpatched kernel. The difference may
     * still prove to be noise.
     */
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

    /** The tested transitions, shortest first. Those that could disclose a security bug are marked as private. */
    public List<Transition> transitions() {
        return log.transitions();
    }

    /** Whether reports must keep a state secret, because a call that leads to it may have shown a security bug. */
    public boolean isPrivate(State state) {
        return log.isPrivate(state);
    }

    /** Counts the transitions that behave differently on the unpatched kernel, and whose state must be kept secret. */
    public long privateDifferenceCount() {
        return log.countPrivateDifferences();
    }

    /**
     * The coverage, branch outcomes, statistics and replayed counterexamples of all jobs, added up in one
     * {@link JobResult}. The other lists of that result stay empty.
     */
    public JobResult total() {
        return total;
    }

    /** The number of states in which a race has run to its end and passed. */
    public int racedStateCount() {
        return statesWithPassedRace.size();
    }
}
