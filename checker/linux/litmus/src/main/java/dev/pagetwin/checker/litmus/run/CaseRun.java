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

/**
 * Executes one program of a litmus test once, and decides how its racing calls interleave. The program is a short list
 * of system calls and memory accesses. {@link CaseRunRecorder} collects the values that they show, such as results and
 * tags.
 *
 * <p>Each call advances by <em>moves</em>. A move either runs the call's next operation of the specification, or has no
 * operation and ends the call. Wherever several moves are possible, {@link Decisions} picks one. {@link CaseRunner}
 * repeats the program until all of these choices have been tried, or its budget is used up.
 */
final class CaseRun {
    /** A thread that must still make the program's calls from {@code callIndex} up to, but not including, the end. */
    private static final class CallingThread {
        int callIndex;
        final int endIndex;

        /** The call at {@code callIndex}, once it has run an operation. Null until then. */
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
    /** The implementation and the specification, which take each operation together and are compared. */
    private final LiveRun models;

    private final Decisions decisions;
    /** Answers the calls' questions about Linux's release and policy. */
    private final CaseKernelChoices kernelChoices;
    /** The kernel settings that calls can change, such as the folio sizes. */
    private final GuestSettings settings;
    /** The known differences between the model and Linux that this run has met. */
    private final ReachedLimits limits = new ReachedLimits();

    private final CaseRunRecorder recorder;
    /** Whether swap readahead was ever one of several possible moves. See {@link #stopBranchingIfStateIsKnown}. */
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

    /** Makes all calls, and returns what they have shown. Ignore the result if the implementation has failed. */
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

    /** Runs two threads until both are done. Outside a race, the second thread has no calls. */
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
        // A test marks one call with fail-nth=* to have its allocations fail. At most one fails in each run.
        int callWithFailNthStar = testCase.sweptFailureCall();
        kernelChoices.setInjectsFailure(thread.callIndex == callWithFailNthStar && !recorder.hasInjectedFailure());
        return callOf(thread).possibleMoves(models.machine());
    }

    /** The call that the thread is in, or else a new {@link CallInProgress} for its next call. */
    private CallInProgress callOf(CallingThread thread) {
        CallInProgress started = thread.startedCall;
        return started != null
                ? started
                : new CallInProgress(settings.plans().of(calls.get(thread.callIndex)), kernelChoices);
    }

    /** Whether the thread is in the middle of a call, at a point where the other thread gets no turn. */
    private static boolean mustKeepRunning(CallingThread thread, List<PlanMove> moves) {
        if (thread.startedCall == null || moves.size() != 1) {
            return false;
        }
        PlanMove move = moves.get(0);
        Op op = move.op();
        if (op == null) {
            // The call is about to return. The moment of that makes no difference, unless the call gets a signal.
            return move.remarks().stream().noneMatch(CaseRun::reportsSignal);
        }
        // Linux holds mmap_lock while mmap unmaps the old range and maps the new one, and while mprotect goes from one
        // VMA to the next. The model has separate operations for these parts, so we keep them together here.
        return op instanceof Mmap || op instanceof Shmem.Mmap || op instanceof Mprotect;
    }

    private static boolean reportsSignal(Remark remark) {
        return remark.kind() == Remark.Kind.SIGNAL && !remark.value().equals("none");
    }

    /** Returns the number of the move to make. The running thread's own moves are numbered first, from 0. */
    private int chooseMove(List<PlanMove> ownMoves, List<PlanMove> otherMoves, boolean isFirstMove) {
        List<PlanMove> moves = new ArrayList<>(ownMoves);
        moves.addAll(otherMoves);
        hadChoiceOfReadahead |= moves.size() > 1 && moves.stream().anyMatch(move -> move.op() instanceof Readahead);
        // Decisions counts preemptions, so that runs with few of them come first. A switch to the other thread is no
        // preemption at the start, or if the running thread cannot go on.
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
            // A move without an operation ends the call.
            call.makeMove(move, models);
            recorder.afterCall(thread.callIndex);
            thread.callIndex++;
            thread.startedCall = null;
        }
    }

    /**
     * Stops queuing further runs from this run if an earlier run has reached the same state, since that run has covered
     * all that can follow. This matters for swap readahead: most of its choices make no difference once the pages are
     * back in memory. Without this check, the number of runs would be the product of the choices of all swap-ins.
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

    /** The release whose policy the run has followed, such as {@code 6.12}. Empty if the run never had to choose. */
    String release() {
        return kernelChoices.chosenReleaseNumber();
    }

    /**
     * The known differences from Linux that have made values unknown in this run, each with the names of those values.
     */
    Map<ModelLimit, Set<String>> limits() {
        return limits.unknownFactsByLimit();
    }
}
