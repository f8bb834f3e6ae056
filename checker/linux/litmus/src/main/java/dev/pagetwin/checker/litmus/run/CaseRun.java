package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.plan.PlanMove;
import dev.pagetwin.checker.litmus.plan.Remark;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Executes one case once. Wherever several moves are possible, as in a race, {@link Decisions} picks one. */
final class CaseRun {
    /** A thread that must still make the program's calls from {@code callIndex} up to, but not including, the end. */
    private static final class CallingThread {
        int callIndex;
        final int endIndex;

        /** The call at {@code callIndex}; null until it has run an operation. */
        @Nullable
        CallInProgress startedCall;

        CallingThread(int firstIndex, int endIndex) {
            this.callIndex = firstIndex;
            this.endIndex = endIndex;
        }

        boolean isDone() {
            return callIndex == endIndex;
        }
    }

    private final Litmus.Case testCase;
    private final List<Call> calls;
    private final LiveRun models;

    private final Decisions decisions;
    private final CaseKernelChoices kernelChoices;
    private final GuestSettings settings;
    private final ReachedLimits limits = new ReachedLimits();

    private final CaseRunRecorder recorder;
    private boolean hadChoiceOfReadahead;

    CaseRun(Litmus.Case testCase, LiveRun models, Decisions decisions, SetupEffects effects, DataValues data) {
        this.testCase = testCase;
        this.calls = testCase.program().calls();
        this.models = models;
        this.decisions = decisions;
        this.kernelChoices = new CaseKernelChoices(decisions, testCase.program().setup(), limits);
        this.settings = new GuestSettings(testCase.program());
        this.recorder = new CaseRunRecorder(testCase, models, effects, data, kernelChoices, settings, limits);
    }

    /** Ignore the result if the implementation has failed. */
    RunOutcome makeCalls() throws UnsupportedByModel {
        int next = 0;
        while (next < calls.size()) {
            // A call with race=N runs in one thread, while the next N calls run in a second thread.
            int end = Math.min(calls.size(), next + 1 + calls.get(next).get(Arg.RACE));
            interleave(new CallingThread(next, next + 1), new CallingThread(next + 1, end));
            next = end;
            stopBranchingIfStateIsKnown(next);
        }
        return recorder.outcome();
    }

    private void interleave(CallingThread first, CallingThread second) throws UnsupportedByModel {
        CallingThread running = first;
        boolean isFirstMove = true;
        while (!(first.isDone() && second.isDone()) && !models.isOver()) {
            CallingThread other = running == first ? second : first;
            List<PlanMove> ownMoves = possibleMoves(running);
            List<PlanMove> otherMoves = mustKeepRunning(running, ownMoves) ? List.of() : possibleMoves(other);
            if (ownMoves.isEmpty() && otherMoves.isEmpty()) {
                CallingThread blocked = running.isDone() ? other : running;
                throw new UnsupportedByModel("a way to go on with " + calls.get(blocked.callIndex));
            }
            int chosen = chooseMove(ownMoves, otherMoves, isFirstMove);
            if (chosen < ownMoves.size()) {
                makeMove(running, ownMoves.get(chosen));
            } else {
                makeMove(other, otherMoves.get(chosen - ownMoves.size()));
                running = other;
            }
            isFirstMove = false;
        }
    }

    private List<PlanMove> possibleMoves(CallingThread thread) {
        if (thread.isDone()) {
            return List.of();
        }
        // At most one allocation of the call with fail-nth=* fails in each run.
        int callWithFailNthStar = testCase.sweptFailureCall();
        kernelChoices.setInjectsFailure(thread.callIndex == callWithFailNthStar && !recorder.hasInjectedFailure());
        return callOf(thread).possibleMoves(models.machine());
    }

    private CallInProgress callOf(CallingThread thread) {
        CallInProgress started = thread.startedCall;
        return started != null
                ? started
                : new CallInProgress(settings.plans().of(calls.get(thread.callIndex)), kernelChoices);
    }

    private static boolean mustKeepRunning(CallingThread thread, List<PlanMove> moves) {
        if (thread.startedCall == null || moves.size() != 1) {
            return false;
        }
        PlanMove move = moves.get(0);
        Op op = move.op();
        if (op == null) {
            // The moment at which a call returns makes no difference, unless it gets a signal.
            return move.remarks().stream().noneMatch(CaseRun::reportsSignal);
        }
        // Linux holds mmap_lock across mmap's unmap and map, and across the VMAs of an mprotect.
        return op instanceof Mmap || op instanceof Shmem.Mmap || op instanceof Mprotect;
    }

    private static boolean reportsSignal(Remark remark) {
        return remark.kind() == Remark.Kind.SIGNAL && !remark.value().equals("none");
    }

    /** The running thread's own moves are numbered first, from 0. */
    private int chooseMove(List<PlanMove> ownMoves, List<PlanMove> otherMoves, boolean isFirstMove) {
        List<PlanMove> moves = new ArrayList<>(ownMoves);
        moves.addAll(otherMoves);
        hadChoiceOfReadahead |= moves.size() > 1 && moves.stream().anyMatch(move -> move.op() instanceof Readahead);
        // A switch is no preemption at the start, or if the running thread cannot go on.
        if (isFirstMove || ownMoves.isEmpty()) {
            return decisions.chooseWithoutPreemption(moves.size());
        }
        return decisions.choose(moves.size(), /* firstPreempting= */ ownMoves.size());
    }

    private void makeMove(CallingThread thread, PlanMove move) throws UnsupportedByModel {
        recorder.noteRemarks(thread.callIndex, move);
        if (thread.startedCall == null) {
            recorder.beforeCall(thread.callIndex);
        }
        CallInProgress call = callOf(thread);
        Op op = move.op();
        if (op != null) {
            Machine before = models.machine();
            recorder.beforeOperation(op);
            call.makeMove(move, models);
            recorder.afterOperation(thread.callIndex, op, before);
            thread.startedCall = call;
        } else {
            call.makeMove(move, models);
            recorder.afterCall(thread.callIndex);
            thread.callIndex++;
            thread.startedCall = null;
        }
    }

    /**
     * An earlier run that reached this state has covered all that can follow. Without this check, the runs would
     * multiply by the readahead choices of all swap-ins, most of which make no lasting difference.
     */
    private void stopBranchingIfStateIsKnown(int nextCall) {
        if (hadChoiceOfReadahead && !models.isOver()) {
            List<Object> state = List.of(
                    nextCall,
                    models.machine(),
                    recorder.outcome(),
                    release(),
                    kernelChoices.mlocks().key(),
                    recorder.hasInjectedFailure(),
                    Set.copyOf(limits.met()));
            if (decisions.recordAndCheckIfSeen(state)) {
                decisions.stopBranching();
            }
        }
    }

    /** For example {@code 6.12}. Empty if the run never had to choose. */
    String release() {
        return kernelChoices.chosenReleaseNumber();
    }

    Map<ModelLimit, Set<String>> limits() {
        return limits.unknownFactsByLimit();
    }
}
