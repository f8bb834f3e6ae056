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
 * Tests single calls in one state, each from a snapshot, and passes them to the {@link TransitionJudge}.
 * {@link Move#NO_CALL} tests the state itself, by a read-back.
 */
public final class TransitionTester {
    private static final Result NOT_YET_JUDGED = Result.MISSED_PATCH;

    private final Worker worker;
    private final State state;

    private final AddressSpace space;

    private final Program stateProgram;

    /** Counted from 1. */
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

    /** Returns null if the state is impossible or its building ends early. A failure is added to the job's result. */
    public static @Nullable TransitionTester enter(Worker worker, State state) {
        AddressSpace space = AddressSpace.of(worker.kernels().features(), state);
        if (space == null) {
            return null;
        }
        TransitionTester tester = new TransitionTester(worker, state, space);
        Outcome outcome = worker.tested().enter(tester.stateProgram);
        if (outcome.isPaused()) {
            return tester;
        }
        Program program = space.programFollowedBy(List.of(Move.NO_CALL.call()));
        Transition withoutCall = tester.unjudgedTransition(Move.NO_CALL, program, Reach.NONE, /* steps= */ 0);
        tester.judge.addUnbuiltState(withoutCall, outcome);
        return null;
    }

    public AddressSpace space() {
        return space;
    }

    /** Returns null if the call is impossible or was made before, or if its injected failure did not happen. */
    public @Nullable Outcome test(Move move, TransitionChecks checks) {
        MadeCall call = runCall(move);
        return call == null ? null : check(call, checks);
    }

    private Outcome check(MadeCall call, TransitionChecks wanted) {
        Transition transition = call.transition();
        boolean callMissedPatch = transition.hasCall() && !transition.ranPatch();
        if (callMissedPatch && wanted.appliesOnlyIfPatchRan()) {
            return judge.judgeOutcomeOnly(call);
        }

        // A comparison of the kernels always records a digest of the new state. So must a check that replaces it.
        boolean needsDigest = wanted.comparesKernels();
        MeteredKernel base = comparableBase(transition);
        if (base == null) {
            return judge.readBack(call, needsDigest);
        }
        if (wanted.comparesKernels() && call.outcome().failure() == null) {
            return judge.compareKernels(call, base);
        }
        if (needsPathOnBase(transition) || wanted == TransitionChecks.READ_BACK_AND_COMPARE_PAGES) {
            return judge.readBackAndComparePages(call, base, needsDigest);
        }
        return judge.readBack(call, needsDigest);
    }

    private @Nullable MeteredKernel comparableBase(Transition transition) {
        boolean isComparable = Transition.canCompareKernelsAfter(state.moves()) && transition.hasNoInjectedFailure();
        return isComparable ? worker.base() : null;
    }

    /**
     * If the patch deletes an {@code if}, two calls run the same new code, and only the base shows that they are
     * different cases.
     */
    private boolean needsPathOnBase(Transition transition) {
        boolean patchRemovesCode = !worker.kernels().patch().old().isEmpty();
        return patchRemovesCode && transition.hasCall() && transition.ranPatch();
    }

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

        // A test of the state itself reports the pages and reads them back at once, in place of a call.
        boolean hasNoCall = move.equals(Move.NO_CALL);
        Program program = hasNoCall ? after.programWithPageReport().followedBy(after.readBackCalls()) : after.program();
        Outcome outcome = worker.tested().run(stateProgram, program);
        if (endedBeforeInjectedFailure(call, outcome)) {
            return null;
        }

        Trace trace = outcome.trace();
        // A test of the state itself is credited with the code of the whole program.
        Code code = hasNoCall ? trace.immutableCoverage() : trace.coverageOfCalls(callNumber, callNumber);
        Reach patchPartsRun = Reach.of(worker.kernels().patch(), code, trace.branchesSincePause());
        int costInSteps = (int) (trace.instructionCount() / SearchBudget.STEP_INSTRUCTIONS);
        Transition transition = unjudgedTransition(move, after.program(), patchPartsRun, costInSteps);
        return new MadeCall(transition, after, outcome, code);
    }

    /** For example, {@code fail-nth=5} on a call that makes only three allocations. */
    private boolean endedBeforeInjectedFailure(Call call, Outcome outcome) {
        Trace.Completion completion = outcome.trace().completion(callNumber);
        boolean returnedWithoutInjection = completion != null && !completion.injected();
        return call.has(Arg.FAIL_NTH) && outcome.failure() == null && returnedWithoutInjection;
    }

    private Transition unjudgedTransition(Move move, Program program, Reach reach, int steps) {
        return new Transition(
                state,
                move,
                program,
                reach,
                steps,
                NOT_YET_JUDGED,
                /* pages= */ List.of(),
                /* differences= */ List.of());
    }
}
