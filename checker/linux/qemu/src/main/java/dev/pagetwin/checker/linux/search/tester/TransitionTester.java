package dev.pagetwin.checker.linux.search.tester;

import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.search.MeteredKernel;
import dev.pagetwin.checker.linux.search.Reach;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.Transition.Result;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.tester.TransitionJudge.MadeCall;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Tests single calls in one state of memory, on a kernel in QEMU. A call is given as a {@link Move}, which names its
 * pages relative to the folio under test. The record of one tested call, with its state and verdict, is a {@link
 * Transition}.
 *
 * <ol>
 *   <li>{@link #enter} builds the state in the guest, and takes a snapshot.
 *   <li>Each {@link #test} restores the snapshot, and makes one call on the kernel under test.
 *   <li>The {@link TransitionJudge} then checks the effect of the call, and adds the transition to the job's result.
 * </ol>
 */
public final class TransitionTester {
    private final Worker worker;
    private final State state;

    /** The VMAs of the state, as the specification predicts them. They turn a move into a call with real addresses. */
    private final AddressSpace space;

    /** The calls that build the state. The snapshot is taken after them. */
    private final Program stateProgram;

    /** The position of the tested call in its program, counted from 1. The call follows those of the state. */
    private final int callNumber;

    private final TransitionJudge judge;

    /** Two moves may translate to the same call, which is then made only once. */
    private final Set<Call> callsMade = new HashSet<>();

    private TransitionTester(Worker worker, State state, AddressSpace space) {
        this.worker = worker;
        this.state = state;
        this.space = space;
        this.stateProgram = space.program();
        this.callNumber = stateProgram.calls().size() + 1;
        this.judge = new TransitionJudge(worker, stateProgram, callNumber);
    }

    /**
     * Builds a state on the kernel under test. Returns null if the state is impossible on this kernel, or if one of the
     * calls that build it fails or ends the program early. A failure is added to the job's result.
     */
    public static @Nullable TransitionTester enter(Worker worker, State state) {
        AddressSpace space = AddressSpace.of(worker.kernels().features(), state);
        if (space == null) {
            return null;
        }
        TransitionTester tester = new TransitionTester(worker, state, space);
        Outcome outcome = worker.tested().enter(tester.stateProgram);
        // The guest pauses once a program has run to its end without a failure.
        if (outcome.isPaused()) {
            return tester;
        }
        // Record the attempt to build the state as a transition that has no call of its own.
        Program program = space.programFollowedBy(List.of(Move.NO_CALL.call()));
        Transition withoutCall = tester.unjudgedTransition(Move.NO_CALL, program, Reach.NONE, /* steps= */ 0);
        tester.judge.addUnbuiltState(withoutCall, outcome);
        return null;
    }

    public AddressSpace space() {
        return space;
    }

    /**
     * Makes a call, checks it, and adds its transition to the job's result.
     *
     * @return the outcome on the kernel under test. Null if the call is impossible in this state, or if this tester has
     *     made the same call before. Also null if the call's n-th allocation was to fail, but it made fewer than n.
     */
    public @Nullable Outcome test(Move move, TransitionChecks checks) {
        MadeCall call = runCall(move);
        if (call == null) {
            return null;
        }
        Transition transition = call.transition();
        boolean callMissedPatch = transition.hasCall() && !transition.ranPatch();
        if (callMissedPatch && checks.appliesOnlyIfPatchRan()) {
            return judge.judgeOutcomeOnly(call);
        }

        // The base is the kernel without the patch. Injected failures and certain calls rule out a comparison with it.
        boolean kernelsAreComparable =
                Transition.canCompareKernelsAfter(state.moves()) && transition.hasNoInjectedFailure();
        MeteredKernel base = kernelsAreComparable ? worker.base() : null;
        if (base != null && checks.comparesKernels() && call.outcome().failure() == null) {
            return judge.compareKernels(call, base);
        }

        // If the patch deletes or replaces code, two calls may run the same new code but different old code. So the
        // base runs the call too, to tell such calls apart.
        boolean patchRemovesCode = !worker.kernels().patch().old().isEmpty();
        boolean needsPathOnBase = patchRemovesCode && transition.hasCall() && transition.ranPatch();
        boolean runsOnBase = needsPathOnBase || checks == TransitionChecks.READ_BACK_AND_COMPARE_PAGES;
        boolean needsDigest = checks.comparesKernels();
        if (base != null && runsOnBase) {
            return judge.readBackAndComparePages(call, base, needsDigest);
        }
        return judge.readBack(call, needsDigest);
    }

    /** Makes a call on the kernel under test. Returns null in the cases that {@link #test} lists. */
    private @Nullable MadeCall runCall(Move move) {
        Call call = space.place(move);
        boolean isRepeat = !callsMade.add(call);
        if (isRepeat) {
            return null;
        }
        AddressSpace after = space.then(List.of(call));
        if (after == null) {
            return null;
        }

        // Without a call, the test only builds the state, reports its pages, and swaps them out and in again.
        boolean hasNoCall = move.equals(Move.NO_CALL);
        Program program = hasNoCall ? after.programWithPageReport().followedBy(after.readBackCalls()) : after.program();
        Outcome outcome = worker.tested().run(stateProgram, program);
        if (hasMissedInjectedFailure(call, outcome)) {
            return null;
        }

        Trace trace = outcome.trace();
        Code code = hasNoCall ? trace.immutableCoverage() : trace.coverageOfCalls(callNumber, callNumber);
        Reach patchPartsRun = Reach.of(worker.kernels().patch(), code, trace.branchesSincePause());
        int costInSteps = (int) (trace.instructionCount() / SearchBudget.STEP_INSTRUCTIONS);
        Transition transition = unjudgedTransition(move, after.program(), patchPartsRun, costInSteps);
        return new MadeCall(transition, after, outcome, code);
    }

    /** Whether a call was to fail at its n-th allocation or I/O, but has returned before it had that many. */
    private boolean hasMissedInjectedFailure(Call call, Outcome outcome) {
        Trace.Completion completion = outcome.trace().completion(callNumber);
        boolean returnedWithoutInjection = completion != null && !completion.injected();
        return call.has(Arg.FAIL_NTH) && outcome.failure() == null && returnedWithoutInjection;
    }

    /** Creates a transition without observations. Its result is a placeholder, which the judge replaces. */
    private Transition unjudgedTransition(Move move, Program program, Reach reach, int steps) {
        return new Transition(
                state,
                move,
                program,
                reach,
                steps,
                Result.MISSED_PATCH,
                /* pages= */ List.of(),
                /* differences= */ List.of());
    }
}
