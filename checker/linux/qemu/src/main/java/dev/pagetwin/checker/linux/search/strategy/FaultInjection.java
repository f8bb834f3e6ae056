package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Creates the jobs that test the error paths of system calls. Each job, a {@link FailureSweep}, repeats one call with
 * each of its allocations failing in turn, or with SIGKILL at random moments.
 *
 * <p>The calls come from three places. The first always has priority. The other two share the remaining jobs.
 *
 * <ol>
 *   <li>Calls whose job reached its limit before it had failed every allocation. A further job may continue there.
 *   <li>Calls that are known to enter a function that the patch changes, if a failure is injected.
 *   <li>The {@link Corpus}, which holds the search's earlier tests. Such a test is a {@link Transition}: one call (a
 *       {@link Move}) in one state of memory. A novel one gets a job for each kind of {@link Injection}, if its call
 *       allows injection.
 * </ol>
 */
public final class FaultInjection implements Source {
    /** One job injects only a limited number of failures. Further jobs continue it until their total reaches this. */
    private static final int MAX_FAILURES_IF_CONTINUED = 160;

    /** The kinds of injected failure. The first job of a transition has the first kind, and so on. */
    enum Injection {
        /** Allocations and swap I/O fail. */
        ALLOCATION_OR_IO,
        /** The process gets SIGKILL. */
        KILL,
        /**
         * Only allocations fail. This allows stricter checks than the first kind: an I/O error may make the call fail
         * for good, but after a failed allocation a retry must succeed.
         */
        ALLOCATION
    }

    private final Corpus corpus;
    private final Dice dice;

    /** A call, and the state of memory in which it is made. */
    private record CallInState(State from, Move move) {}

    /** The jobs that continue where an earlier job reached its limit. */
    private final Deque<FailureSweep> continuations = new ArrayDeque<>();
    /** The calls that are known to enter a changed function, and have had no job yet. */
    private final Deque<CallInState> knownCalls;
    /** The calls of the corpus into which a failure can be injected. */
    private final CorpusQueue corpusCalls;

    /**
     * For each type of call, the state of memory of the first job that was continued. A job with that type of call in
     * any other state is not continued.
     */
    private final Map<CallType, State> continuedStateByCallType = new EnumMap<>(CallType.class);

    // Counts for the report.
    private long finishedJobs;
    private long injectedFailures;
    private long jobsNotContinued;

    /**
     * Creates the source.
     *
     * @param knownStates the calls that are known to enter a changed function. A {@link State} is a start state and a
     *     list of calls, and here its last call is meant. Only calls with an injected failure are used. Their jobs
     *     ignore which allocation had failed originally, or when the process was killed
     */
    public FaultInjection(Corpus corpus, List<State> knownStates, Dice dice) {
        this.corpus = corpus;
        this.dice = dice;
        this.knownCalls = knownStates.stream()
                .filter(state -> state.lastMove().hasInjectedFailure())
                .map(state -> new CallInState(state.beforeLastMove(), withoutChosenFailure(state.lastMove())))
                .distinct()
                .collect(Collectors.toCollection(ArrayDeque::new));
        this.corpusCalls =
                new CorpusQueue(corpus, /* maxTurns= */ Injection.values().length, FaultInjection::allowsInjection);
    }

    /** Returns a move that no longer says which allocation fails, or when the process is killed. */
    private static Move withoutChosenFailure(Move move) {
        return move.with(Arg.FAIL_NTH, 0).with(Arg.DELAY, 0);
    }

    /**
     * Whether a failure can be injected into a transition's call. A call is ruled out if it already has an injected
     * failure, if it is expected to return an error, or if its type is marked {@code NO_INJECTION}.
     */
    private static boolean allowsInjection(Transition transition) {
        // call() is the move as it really ran, with addresses and all arguments.
        return transition.hasCallWithoutInjectedFailure()
                && !transition.call().has(Arg.ERROR)
                && !transition.move().has(CallRow.Flag.NO_INJECTION);
    }

    @Override
    public @Nullable Job next() {
        if (!continuations.isEmpty()) {
            return continuations.remove();
        }
        // While known calls are left, the corpus gets only one job in three.
        boolean triesCorpus = knownCalls.isEmpty() || dice.oneIn(3);
        Job fromCorpus = triesCorpus ? nextFromCorpus() : null;
        if (fromCorpus != null) {
            return fromCorpus;
        }
        CallInState known = knownCalls.poll();
        return known == null ? null : newJob(known.from(), known.move());
    }

    private @Nullable Job nextFromCorpus() {
        CorpusQueue.Turn next = corpusCalls.nextTurn();
        if (next == null) {
            return null;
        }
        // The queue hands out each transition once for each kind of injection: first for ALLOCATION_OR_IO, and so on.
        int earlierJobsOfTransition = next.earlierTurns();
        Injection injection = Injection.values()[earlierJobsOfTransition];
        State from = next.transition().from();
        Move move = next.transition().move();
        return switch (injection) {
            case ALLOCATION_OR_IO -> newJob(withFallibleIo(from), move);
            // The fork leaves a process alive that can read the pages back.
            case KILL -> newJob(from.then(Move.parse("fork")), move.with(Arg.KILL, 1));
            case ALLOCATION -> newJob(from, move);
        };
    }

    /**
     * Returns a similar state in which I/O can fail. Its start state has the setting {@code io=fallible}, keeps the
     * setting {@code folio} (the folio size), and changes as little as possible otherwise. If there is no such state,
     * returns {@code state} itself.
     */
    private State withFallibleIo(State state) {
        List<Dimension.Value> wanted =
                List.of(Dimension.value("io=fallible"), state.start().get("folio"));
        StartState fallible = corpus.validStartStates().nearestWith(state.start(), wanted);
        return fallible == null ? state : new State(fallible, state.moves());
    }

    private Job newJob(State from, Move move) {
        // Normally the pages are swapped out and read back after each call, to check their contents. A search that only
        // builds an index (of which calls reach which functions) skips that for each call that runs no changed code.
        TransitionChecks checks =
                corpus.buildsIndex() ? TransitionChecks.READ_BACK_IF_PATCH_RAN : TransitionChecks.READ_BACK;
        return new FailureSweep(from, move, dice.nextSeed(), checks);
    }

    /** Counts the failures that a job has injected. If the job reached its limit, may queue one that continues it. */
    @Override
    public void learn(Job job, JobResult result) {
        int injectedNow = (int) result.statistics().get(Counter.INJECTED);
        finishedJobs++;
        injectedFailures += injectedNow;
        boolean reachedLimit = result.statistics().get(Counter.CAPPED) != 0;
        if (reachedLimit) {
            continueIfWorthwhile((FailureSweep) job, injectedNow);
        }
    }

    /** Continues a job only while some changed code has not run, and in only one state for each type of call. */
    private void continueIfWorthwhile(FailureSweep job, int injectedNow) {
        // In a single call, FAIL_NTH says which allocation fails. In a job, it is the last allocation that earlier jobs
        // have failed: a job with FAIL_NTH 24 starts at the 25th.
        int injectedEarlier = job.move().call().get(Arg.FAIL_NTH);
        int injectedInTotal = injectedEarlier + injectedNow;
        if (injectedNow > 0
                && injectedInTotal < MAX_FAILURES_IF_CONTINUED
                && someChangedCodeHasNotRun()
                && mayContinueInState(job)) {
            continuedStateByCallType.putIfAbsent(job.move().type(), job.from());
            Move resumed = job.move().with(Arg.FAIL_NTH, injectedInTotal);
            continuations.add(new FailureSweep(job.from(), resumed, job.randomSeed(), job.checks()));
        } else {
            jobsNotContinued++;
        }
    }

    private boolean someChangedCodeHasNotRun() {
        Code changedCode = corpus.kernels().patch().changed();
        // A "run" of Code is a piece of consecutive instructions. total() adds up the results of all jobs so far.
        int piecesNotCovered = changedCode.countRunsNotCoveredBy(corpus.total().coverage());
        return piecesNotCovered != 0;
    }

    /** Whether no job with the same type of call has been continued in another state. */
    private boolean mayContinueInState(FailureSweep job) {
        State continuedState = continuedStateByCallType.get(job.move().type());
        return continuedState == null || continuedState.equals(job.from());
    }

    /**
     * Estimates the total number of failures that could be injected, assuming that each waiting call has as many as the
     * average so far.
     */
    @Override
    public long possibleTests() {
        long waitingCalls = corpusCalls.waitingCount() + knownCalls.size();
        return injectedFailures + waitingCalls * injectedFailures / Math.max(1, finishedJobs);
    }

    @Override
    public Map<String, Long> testsLeftOut() {
        return Map.of(
                "calls with further failures to inject",
                jobsNotContinued + continuations.size() + corpusCalls.waitingCount() + knownCalls.size());
    }
}
