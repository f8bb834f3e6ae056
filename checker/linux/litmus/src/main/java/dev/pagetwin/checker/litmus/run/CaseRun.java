package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.plan.PlanMove;
import dev.pagetwin.checker.litmus.plan.Remark;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.model.twin.LiveRun;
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
 * Executes a <em>case</em> once. A case is one concrete program of a litmus test: a short list of system calls and
 * memory accesses. The calls run on a design (the implementation under test), in lockstep with the specification.
 * {@link CaseRunRecorder} collects the <em>outcome</em>: the values that the calls show, such as results and tags.
 *
 * <p>Each call advances by <em>moves</em>. A move either runs the call's next operation of the specification, or ends
 * the call ({@link CallInProgress}). Calls can race: one call then runs in a first thread, while the calls that follow
 * it run in a second thread.
 *
 * <p>Wherever several moves are possible, {@link Decisions} picks one. {@link CaseRunner} repeats the case until all of
 * these choices have been tried.
 */
final class CaseRun {
    /** A thread that must still make the program's calls from {@code callIndex} up to, but not including, the end. */
    private static final class CallingThread {
        int callIndex;
        final int endIndex;

        /** The current call; null before its first operation. */
        @Nullable
        CallInProgress current;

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
    /** The design and the specification, which take each operation together. The run is over if the design fails. */
    private final LiveRun run;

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

    CaseRun(Litmus.Case testCase, LiveRun run, Decisions decisions, SetupEffects effects, DataValues data) {
        this.testCase = testCase;
        this.calls = testCase.program().calls();
        this.run = run;
        this.decisions = decisions;
        this.kernelChoices = new CaseKernelChoices(decisions, testCase.program().setup(), limits);
        this.settings = new GuestSettings(testCase.program());
        this.recorder = new CaseRunRecorder(testCase, run, effects, data, kernelChoices, settings, limits);
    }

    /** Makes all calls, and returns the outcome. The outcome means nothing if the design has failed on the way. */
    RunOutcome makeCalls() throws UnsupportedByModel {
        int first = 0;
        while (first < calls.size()) {
            // A call with race=N races with the next N calls.
            int end = Math.min(calls.size(), first + 1 + calls.get(first).get(Arg.RACE));
            interleave(new CallingThread(first, first + 1), new CallingThread(first + 1, end));
            first = end;
            stopBranchingIfStateIsKnown(first);
        }
        return recorder.outcome();
    }

    /** Runs two threads until both are done. Outside a race, the second thread has no calls. */
    private void interleave(CallingThread first, CallingThread second) throws UnsupportedByModel {
        CallingThread running = first;
        boolean hasStarted = false;
        while (!(first.isDone() && second.isDone()) && !run.isOver()) {
            CallingThread other = running == first ? second : first;
            // The running thread's moves come first in this list, and then the other thread's.
            List<PlanMove> moves = moves(running);
            int ownMoveCount = moves.size();
            // The other thread gets no turn in the middle of a call whose only move is not preemptible.
            boolean mustContinue = ownMoveCount == 1 && running.current != null && !isPreemptible(moves.get(0));
            if (!mustContinue) {
                moves.addAll(moves(other));
            }
            if (moves.isEmpty()) {
                CallingThread blocked = running.isDone() ? other : running;
                throw new UnsupportedByModel("a way to go on with " + calls.get(blocked.callIndex));
            }
            hadChoiceOfReadahead |= moves.size() > 1 && moves.stream().anyMatch(move -> move.op() instanceof Readahead);
            // Decisions counts preemptions, so that runs with few of them come first. A switch is no preemption at the
            // start, or if the running thread has no move.
            boolean switchWouldPreempt = hasStarted && ownMoveCount > 0;
            int chosen = switchWouldPreempt
                    ? decisions.choose(moves.size(), /* firstPreempting= */ ownMoveCount)
                    : decisions.chooseWithoutPreemption(moves.size());
            if (chosen >= ownMoveCount) {
                running = other;
            }
            hasStarted = true;
            makeMove(running, moves.get(chosen));
        }
    }

    /**
     * Whether the other thread may run before this move, in the middle of a call. It may, with two exceptions:
     *
     * <ul>
     *   <li>Before an mmap or mprotect operation. The call still holds {@code mmap_lock} there, from unmapping
     *       the range or from changing the previous VMA.
     *   <li>Before the move that ends a call, unless the call gets a signal. Without a signal, the moment at which the
     *       call returns makes no difference.
     * </ul>
     */
    private static boolean isPreemptible(PlanMove move) {
        Op op = move.op();
        // A move without an operation ends the call. Its remarks are the values that it reports.
        if (op == null) {
            return move.remarks().stream()
                    .anyMatch(remark -> remark.kind() == Remark.Kind.SIGNAL
                            && !remark.value().equals("none"));
        }
        return !(op instanceof Mmap || op instanceof Shmem.Mmap || op instanceof Mprotect);
    }

    /** The moves that a thread can make now, in a new list. */
    private List<PlanMove> moves(CallingThread thread) {
        List<PlanMove> moves = new ArrayList<>();
        if (!thread.isDone()) {
            // A test marks one call with fail-nth=* to have its allocations fail. At most one fails in each run.
            kernelChoices.allowFailure(
                    thread.callIndex == testCase.sweptFailureCall() && !recorder.hasInjectedFailure());
            moves.addAll(callOf(thread).possibleMoves(run.machine()));
        }
        return moves;
    }

    /** The thread's current call, or a new {@link CallInProgress} if that call has taken no operation yet. */
    private CallInProgress callOf(CallingThread thread) {
        CallInProgress current = thread.current;
        return current != null
                ? current
                : new CallInProgress(settings.plans().of(calls.get(thread.callIndex)), kernelChoices);
    }

    private void makeMove(CallingThread thread, PlanMove move) throws UnsupportedByModel {
        recorder.noteRemarks(thread.callIndex, move);
        if (thread.current == null) {
            recorder.beginCall(thread.callIndex);
        }
        CallInProgress current = callOf(thread);
        Op op = move.op();
        if (op != null) {
            recorder.takeOperation(thread.callIndex, current, move, op);
            thread.current = current;
        } else {
            // A move without an operation ends the call.
            current.makeMove(move, run);
            recorder.endCall(thread.callIndex);
            thread.callIndex++;
            thread.current = null;
        }
    }

    /**
     * Stops queuing further runs from this run if an earlier run has reached the same state, since that run has covered
     * all that can follow. This matters for swap readahead: most of its choices make no difference once the pages are
     * back in memory. Without this check, the number of runs would be the product of the choices of all swap-ins.
     */
    private void stopBranchingIfStateIsKnown(int nextCall) {
        if (hadChoiceOfReadahead && !run.isOver()) {
            List<Object> state = List.of(
                    nextCall,
                    run.machine(),
                    recorder.outcome(),
                    release(),
                    recorder.hasInjectedFailure(),
                    Set.copyOf(limits.met()));
            if (decisions.revisits(state)) {
                decisions.stopBranching();
            }
        }
    }

    /** The release whose policy the run has followed, such as {@code 6.12}. Empty if the run never had to choose. */
    String release() {
        return kernelChoices.chosenReleaseNumber();
    }

    /**
     * The known differences from Linux that the run has met, each with the names of the values that it made unknown.
     */
    Map<ModelLimit, Set<String>> limits() {
        return limits.unknownFactsByLimit();
    }
}
