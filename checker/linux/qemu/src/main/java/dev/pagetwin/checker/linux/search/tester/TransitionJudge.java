package dev.pagetwin.checker.linux.search.tester;

import dev.pagetwin.checker.linux.guest.observe.Behaviour;
import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.MeteredKernel;
import dev.pagetwin.checker.linux.search.Reach;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.Transition.Result;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks the effect of a call that the {@link TransitionTester} has made in a guest. It records the call, its state and
 * the verdict as a {@link Transition} in the result of the current job. The tester chooses one of three checks:
 *
 * <ul>
 *   <li>{@link #judgeOutcomeOnly} is the cheapest, for a call that ran no code that the patch changes.
 *   <li>{@link #readBack} swaps the pages out and reads them again. {@link #readBackAndComparePages} adds a run on the
 *       <em>base</em>, the kernel without the patch.
 *   <li>{@link #compareKernels} compares everything observable with the base.
 * </ul>
 *
 * <p>An outcome named {@code ours} is from the kernel under test, and one named {@code theirs} is from the base. An
 * outcome is <em>paused</em> if its program has run to its end without a failure, and the guest waits for more calls. A
 * transition may have no call: it then tests only the calls that build its state.
 */
final class TransitionJudge {
    /**
     * A call that has run on the kernel under test, and has yet to be judged.
     *
     * @param after the address space after the call, as the specification predicts it
     * @param code the kernel code that the call ran
     */
    record MadeCall(Transition transition, AddressSpace after, Outcome outcome, Code code) {}

    /** Replaces the digest of the state after a call, where nothing needs that digest. */
    private static final String NO_DIGEST = "";

    private final Worker worker;

    /** The calls that build the state in which the tested call is made. */
    private final Program stateProgram;

    /** The position of the tested call in its program, counted from 1. The call follows those of the state. */
    private final int callNumber;

    private final PageComparison pageComparison;

    TransitionJudge(Worker worker, Program stateProgram, int callNumber) {
        this.worker = worker;
        this.stateProgram = stateProgram;
        this.callNumber = callNumber;
        this.pageComparison = new PageComparison(worker, callNumber);
    }

    /** Handles a state whose building has failed or ended early. It is recorded as a transition without a call. */
    void addUnbuiltState(Transition withoutCall, Outcome ours) {
        MeteredKernel base = worker.base();
        Result result = judge(ours, base == null ? null : base.enter(stateProgram));
        addToResult(withoutCall.withResult(result), Code.NONE, NO_DIGEST);
    }

    /**
     * Records a call that ran no changed code, without examining its effect on the pages. Still, a call that built the
     * state may have run changed code, and so have broken this call. If that is possible, the base runs the program
     * too, to look for a regression.
     */
    Outcome judgeOutcomeOnly(MadeCall call) {
        Outcome outcome = call.outcome;
        boolean mayRegress = Regression.needsRunOnBase(outcome, callNumber)
                && worker.kernels().patch().isRunBy(outcome.trace().immutableCoverage());
        Result result = judgeWithBaseIf(mayRegress, outcome);
        Result recorded = result == Result.PASSED ? Result.MISSED_PATCH : result;
        addToResult(call.transition.withResult(recorded), call.code, NO_DIGEST);
        return outcome;
    }

    /**
     * Swaps the pages out after a call and reads them again, which shows lost data, dirty bits and tags.
     *
     * @param needsDigest whether to compute a digest of the state after the call, by which the search recognises that
     *     state
     */
    Outcome readBack(MadeCall call, boolean needsDigest) {
        // A page report consists of further calls, which tell the state of each page, such as its flags.
        boolean reportsPages = needsDigest || call.transition.hasNoCall();
        Program program = reportsPages ? call.after.programWithPageReport() : call.after.program();
        Outcome ours = runReadBackAfter(program, call);
        List<PageState> pages = reportsPages ? behaviourOf(program, ours).pages() : List.of();

        Result result = judgeWithBaseIf(mayShowRegression(call, ours), ours);
        Transition transition = call.transition.withObservations(
                result, call.transition.reach(), pages, /* foundDifferences= */ List.of());
        addToResult(transition, call.code, needsDigest ? call.after.stateDigest(pages) : NO_DIGEST);
        return ours;
    }

    /**
     * As {@link #readBack}, and the base makes the call too. Its run shows whether the pages differ between the
     * kernels. It also shows the call's path through the code that the patch removes.
     */
    Outcome readBackAndComparePages(MadeCall call, MeteredKernel base, boolean needsDigest) {
        Program program = call.after.programWithPageReport();
        Outcome ours = runReadBackAfter(program, call);
        Behaviour ourView = behaviourOf(program, ours);
        List<PageState> pages = ourView.pages();
        Outcome theirs = base.run(stateProgram, program);
        Behaviour baseView = behaviourOf(program, theirs);

        // The reach says which parts of the patch the call has run.
        Reach reach = call.transition.reach();
        if (call.transition.ranPatch()) {
            boolean differs = !ourView.differencesFrom(baseView).isEmpty();
            reach = withPathOnBase(reach, theirs.trace(), differs);
        }

        Result result = judgeWithBaseIf(mayShowRegression(call, ours) || theirs.failure() != null, ours);
        Transition transition =
                call.transition.withObservations(result, reach, pages, /* foundDifferences= */ List.of());
        addToResult(transition, call.code, needsDigest ? call.after.stateDigest(pages) : NO_DIGEST);
        if (result == Result.PASSED && theirs.isPaused()) {
            pageComparison.recordIfDifferent(transition, call.after, ours, theirs);
        }
        return ours;
    }

    /** Lets the guest go on after a call: it runs the rest of {@code program}, and then reads the pages back. */
    private Outcome runReadBackAfter(Program program, MadeCall call) {
        // For a transition without a call, the tester has read the pages back already.
        if (call.transition.hasNoCall() || !call.outcome.isPaused()) {
            return call.outcome;
        }
        return worker.tested().resume(stateProgram, program.followedBy(call.after.readBackCalls()));
    }

    /** Whether an outcome has something, such as an early end, that is a bug only if the base does better. */
    private boolean mayShowRegression(MadeCall call, Outcome ours) {
        int firstCallToJudge = call.transition.hasNoCall() ? 1 : callNumber;
        return Regression.needsRunOnBase(ours, firstCallToJudge);
    }

    private Behaviour behaviourOf(Program program, Outcome outcome) {
        return Behaviour.of(program, outcome.trace(), callNumber, /* startCounters= */ Map.of());
    }

    /** Makes a call on both kernels, and compares all that a process can observe after it. */
    Outcome compareKernels(MadeCall call, MeteredKernel base) {
        Transition unjudged = call.transition;
        Program program = call.after.comparisonProgram();
        MeteredKernel.Observed ours = worker.tested().observe(/* earlier= */ null, stateProgram, program);
        MeteredKernel.Observed theirs = base.observe(/* earlier= */ null, stateProgram, program);
        Transition transition = unjudged.withResult(judge(ours.outcome(), theirs.outcome()));
        // A run that has ended early lacks some observations, so only complete runs are compared.
        if (ours.outcome().isCompleted() && theirs.outcome().isCompleted()) {
            List<Behaviour.Difference> differences = ours.behaviour().differencesFrom(theirs.behaviour());
            Reach reach = unjudged.reach();
            if (unjudged.ranPatch() && unjudged.hasCall()) {
                reach = withPathOnBase(reach, theirs.outcome().trace(), /* differs= */ false);
            }
            transition = unjudged.withObservations(
                    Result.COMPARED, reach, ours.behaviour().pages(), differences);
            pageComparison.recordIfDifferent(transition, call.after, ours.outcome(), theirs.outcome());
        }
        addToResult(
                transition, call.code, call.after.stateDigest(ours.behaviour().pages()));
        return ours.outcome();
    }

    /**
     * Judges an outcome. If {@code wantsBase} is set or the program has failed, the base first runs the same program.
     */
    private Result judgeWithBaseIf(boolean wantsBase, Outcome ours) {
        MeteredKernel base = wantsBase || ours.failure() != null ? worker.base() : null;
        return judge(ours, base == null ? null : base.run(stateProgram, ours.program()));
    }

    /**
     * Returns the result of a program, and adds the failures of both kernels to the job's result. Also reports any
     * <em>regression</em>, which is a call that works only on the base. A regression does not make the result FAILED,
     * since it is confirmed only later.
     */
    private Result judge(Outcome ours, @Nullable Outcome theirs) {
        worker.reportFailures(/* earlier= */ List.of(), ours, theirs);
        if (mayShowSecurityBug(ours) || (theirs != null && mayShowSecurityBug(theirs))) {
            // This result keeps the call out of all reports.
            return Result.FAILED_PRIVATELY;
        }
        if (ours.failure() == null && theirs != null) {
            worker.checkForRegression(ours, theirs);
        }
        if (ours.failure() != null) {
            return Result.FAILED;
        }
        return ours.isPaused() ? Result.PASSED : Result.ABANDONED;
    }

    private static boolean mayShowSecurityBug(Outcome outcome) {
        return outcome.failures().stream().anyMatch(Failure::mayBeSecurityBug);
    }

    /**
     * Extends a call's reach by its path on the base, through the old code that the patch deletes or replaces.
     *
     * @param differs whether the call had another result or left other page states on the base
     */
    private Reach withPathOnBase(Reach reach, Trace baseTrace, boolean differs) {
        Code oldCodeRun = baseTrace
                .coverageOfCalls(callNumber, callNumber)
                .within(worker.kernels().patch().old());
        return reach.withBase(oldCodeRun, baseTrace.branchesOfCalls(callNumber, callNumber), differs);
    }

    /**
     * Adds a transition to the job's result.
     *
     * @param code the kernel code that its call ran
     * @param stateDigest the digest of the state after the call, or {@link #NO_DIGEST}
     */
    private void addToResult(Transition transition, Code code, String stateDigest) {
        worker.result().transitions().add(new JobResult.TestedTransition(transition, code, stateDigest));
        if (transition.hasNoInjectedFailure()) {
            worker.count(Counter.TRANSITIONS, 1);
        }
    }
}
