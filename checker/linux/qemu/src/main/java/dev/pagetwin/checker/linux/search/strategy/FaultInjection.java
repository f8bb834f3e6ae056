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
 * Creates the {@link FailureSweep}s. Continuations of sweeps that reached their limit come first. The other jobs are
 * shared between the calls known to enter a changed function under an injected failure, and the novel transitions.
 */
public final class FaultInjection implements Source {
    /** The limit for a job and all its continuations together. */
    private static final int MAX_FAILURES_IF_CONTINUED = 160;

    /** The first job of a transition has the first kind, and so on. */
    enum Injection {
        ALLOCATION_OR_IO,
        KILL,
        /**
         * Allows stricter checks: an I/O error may fail the call for good, but after a failed allocation a retry must
         * succeed.
         */
        ALLOCATION
    }

    private final Corpus corpus;
    private final Dice dice;

    private record CallInState(State from, Move move) {}

    private final Deque<FailureSweep> continuations = new ArrayDeque<>();
    private final Deque<CallInState> knownCalls;
    private final CorpusQueue corpusCalls;

    /** Each type of call is continued in one state only. */
    private final Map<CallType, State> continuedStateByCallType = new EnumMap<>(CallType.class);

    private long finishedJobs;
    private long injectedFailures;
    private long jobsNotContinued;

    /** The last call of each of the {@code knownStates} is known to enter a changed function. */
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

    private static Move withoutChosenFailure(Move move) {
        return move.with(Arg.FAIL_NTH, 0).with(Arg.DELAY, 0);
    }

    private static boolean allowsInjection(Transition transition) {
        return transition.hasCallWithoutInjectedFailure()
                && !transition.call().has(Arg.ERROR)
                && !transition.move().has(CallRow.Flag.NO_INJECTION);
    }

    @Override
    public @Nullable Job next() {
        if (!continuations.isEmpty()) {
            return continuations.remove();
        }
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

    private State withFallibleIo(State state) {
        List<Dimension.Value> wanted =
                List.of(Dimension.value("io=fallible"), state.start().get("folio"));
        StartState fallible = corpus.validStartStates().nearestWith(state.start(), wanted);
        return fallible == null ? state : new State(fallible, state.moves());
    }

    private Job newJob(State from, Move move) {
        // A search that only builds an index needs no read-back after a call that runs no changed code.
        TransitionChecks checks =
                corpus.buildsIndex() ? TransitionChecks.READ_BACK_IF_PATCH_RAN : TransitionChecks.READ_BACK;
        return new FailureSweep(from, move, dice.nextSeed(), checks);
    }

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

    private void continueIfWorthwhile(FailureSweep job, int injectedNow) {
        // In a job, FAIL_NTH is the last allocation that earlier jobs have failed.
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
        // A "run" of Code is a piece of consecutive instructions.
        int piecesNotCovered = changedCode.countRunsNotCoveredBy(corpus.total().coverage());
        return piecesNotCovered != 0;
    }

    private boolean mayContinueInState(FailureSweep job) {
        State continuedState = continuedStateByCallType.get(job.move().type());
        return continuedState == null || continuedState.equals(job.from());
    }

    /** An estimate: assumes that each waiting call has as many failures to inject as the average so far. */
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
