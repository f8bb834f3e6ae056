package dev.pagetwin.checker.linux.search.tester;

import dev.pagetwin.checker.linux.guest.observe.Behaviour;
import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.guest.vm.Trace;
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

/**
 * Checks the effect of a call that the {@link TransitionTester} has made on the kernel under test, and adds the call's
 * {@link Transition} to the result of the current job. The <em>base</em> is the kernel without the patch. The tester
 * chooses one of four checks, listed from the cheapest:
 *
 * <ol>
 *   <li>{@link #judgeOutcomeOnly} does not look at the pages.
 *   <li>{@link #readBack} swaps the pages out and reads them again.
 *   <li>{@link #readBackAndComparePages} also compares the states of the pages with those on the base.
 *   <li>{@link #compareKernels} compares everything observable with the base.
 * </ol>
 *
 * <p>Each check gets its verdict from {@link Verdicts}, and returns the outcome on the kernel under test.
 */
final class TransitionJudge {
    /**
     * A call that has run on the kernel under test, and has yet to be judged.
     *
     * @param transition its record, still without a verdict. If that {@link Transition#hasNoCall has no call}, the test
     *     is of the state itself
     * @param after the address space after the call, as the specification predicts it
     * @param code the kernel code that the call ran
     */
    record MadeCall(Transition transition, AddressSpace after, Outcome outcome, Code code) {}

    /**
     * A digest lets the search recognise a state that it has reached before. This stands for one that is not needed.
     */
    private static final String NO_DIGEST = "";

    private final Worker worker;

    /** The calls that build the state in which the tested call is made. */
    private final Program stateProgram;

    /** The position of the tested call in its program, counted from 1. The call follows those of the state. */
    private final int callNumber;

    private final Verdicts verdicts;
    private final PageComparison pageComparison;

    TransitionJudge(Worker worker, Program stateProgram, int callNumber) {
        this.worker = worker;
        this.stateProgram = stateProgram;
        this.callNumber = callNumber;
        this.verdicts = new Verdicts(worker, stateProgram);
        this.pageComparison = new PageComparison(worker, callNumber);
    }

    /** Handles a state whose building has failed or ended early. It is recorded as a transition without a call. */
    void addUnbuiltState(Transition withoutCall, Outcome tested) {
        MeteredKernel base = worker.base();
        Result result = verdicts.judge(tested, base == null ? null : base.enter(stateProgram));
        addToResult(withoutCall.withResult(result), Code.NONE, NO_DIGEST);
    }

    /** Records a call that ran no changed code, without examining its effect on the pages. */
    Outcome judgeOutcomeOnly(MadeCall call) {
        Outcome tested = call.outcome;
        // A call that built the state may still have run changed code, and so have broken this call.
        boolean mayRegress = Regression.needsRunOnBase(tested, callNumber) && hasAnyCallRunPatch(tested);
        Result result = verdicts.judgeAndConsultBase(tested, mayRegress);
        // PASSED would claim that the pages were checked.
        Result recorded = result == Result.PASSED ? Result.MISSED_PATCH : result;
        addToResult(call.transition.withResult(recorded), call.code, NO_DIGEST);
        return tested;
    }

    private boolean hasAnyCallRunPatch(Outcome outcome) {
        return worker.kernels().patch().isRunBy(outcome.trace().immutableCoverage());
    }

    /**
     * Swaps the pages out after a call and reads them again, which shows lost data, dirty bits and tags.
     *
     * @param needsDigest whether to record a digest of the state after the call
     */
    Outcome readBack(MadeCall call, boolean needsDigest) {
        // A page report consists of further calls, which tell the state of each page, such as its flags.
        boolean reportsPages = needsDigest || call.transition.hasNoCall();
        Program program = reportsPages ? call.after.programWithPageReport() : call.after.program();
        Outcome tested = runReadBackAfter(program, call);
        List<PageState> pages = reportsPages ? behaviourOf(program, tested).pages() : List.of();

        Result result = verdicts.judgeAndConsultBase(tested, mayShowRegression(call, tested));
        addReadBackToResult(call, result, call.transition.reach(), pages, needsDigest);
        return tested;
    }

    /**
     * As {@link #readBack}, and the base makes the call too. Its run shows whether the pages differ between the
     * kernels. It also shows the call's path through the code that the patch removes.
     */
    Outcome readBackAndComparePages(MadeCall call, MeteredKernel base, boolean needsDigest) {
        Program program = call.after.programWithPageReport();
        Outcome tested = runReadBackAfter(program, call);
        Behaviour testedBehaviour = behaviourOf(program, tested);
        Outcome onBase = base.run(stateProgram, program);
        Behaviour baseBehaviour = behaviourOf(program, onBase);

        Reach patchPartsRun = call.transition.reach();
        if (call.transition.ranPatch()) {
            boolean differs = !testedBehaviour.differencesFrom(baseBehaviour).isEmpty();
            patchPartsRun = plusOldCodeRun(patchPartsRun, onBase.trace(), differs);
        }

        // The base has not read the pages back. So if anything looks wrong, it runs again, with the whole program.
        boolean looksWrong = mayShowRegression(call, tested) || onBase.failure() != null;
        Result result = verdicts.judgeAndConsultBase(tested, looksWrong);
        Transition transition = addReadBackToResult(call, result, patchPartsRun, testedBehaviour.pages(), needsDigest);
        // A guest pauses once its program has run to the end without a failure.
        if (result == Result.PASSED && onBase.isPaused()) {
            pageComparison.recordIfDifferent(transition, call.after, tested, onBase);
        }
        return tested;
    }

    /** Makes a call on both kernels, and compares all that a process can observe after it. */
    Outcome compareKernels(MadeCall call, MeteredKernel base) {
        Program program = call.after.comparisonProgram();
        MeteredKernel.Observed tested = observe(worker.tested(), program);
        MeteredKernel.Observed onBase = observe(base, program);
        List<PageState> pages = tested.behaviour().pages();
        Transition transition = call.transition.withResult(verdicts.judge(tested.outcome(), onBase.outcome()));
        // A run that has failed or ended early lacks some observations, so only complete runs are compared.
        if (tested.outcome().isCompleted() && onBase.outcome().isCompleted()) {
            List<Behaviour.Difference> differences = tested.behaviour().differencesFrom(onBase.behaviour());
            Reach patchPartsRun = call.transition.reach();
            if (call.transition.ranPatch() && call.transition.hasCall()) {
                patchPartsRun = plusOldCodeRun(patchPartsRun, onBase.outcome().trace(), /* differs= */ false);
            }
            transition = call.transition.withObservations(Result.COMPARED, patchPartsRun, pages, differences);
            pageComparison.recordIfDifferent(transition, call.after, tested.outcome(), onBase.outcome());
        }
        addToResult(transition, call.code, call.after.stateDigest(pages));
        return tested.outcome();
    }

    /** Runs a program that begins with the state's calls, with no other program before it. */
    private MeteredKernel.Observed observe(MeteredKernel kernel, Program program) {
        return kernel.observe(/* earlier= */ null, stateProgram, program);
    }

    /** Lets the guest go on after a call: it runs the rest of {@code program}, and then reads the pages back. */
    private Outcome runReadBackAfter(Program program, MadeCall call) {
        // In a test of the state itself, the tester has read the pages back already.
        boolean hasReadBack = call.transition.hasNoCall();
        boolean guestCanGoOn = call.outcome.isPaused();
        if (hasReadBack || !guestCanGoOn) {
            return call.outcome;
        }
        return worker.tested().resume(stateProgram, program.followedBy(call.after.readBackCalls()));
    }

    /** Whether an outcome has something, such as an early end, that is a bug only if the base does better. */
    private boolean mayShowRegression(MadeCall call, Outcome tested) {
        int firstCallToJudge = call.transition.hasNoCall() ? 1 : callNumber;
        return Regression.needsRunOnBase(tested, firstCallToJudge);
    }

    private Behaviour behaviourOf(Program program, Outcome outcome) {
        return Behaviour.of(program, outcome.trace(), callNumber, /* startCounters= */ Map.of());
    }

    /**
     * Extends the parts of the patch that a call has run by the old code that it ran on the base. That is the code
     * which the patch deletes or replaces.
     *
     * @param differs whether the call had another result or left other page states on the base
     */
    private Reach plusOldCodeRun(Reach patchPartsRun, Trace baseTrace, boolean differs) {
        Code oldCodeRun = baseTrace
                .coverageOfCalls(callNumber, callNumber)
                .within(worker.kernels().patch().old());
        return patchPartsRun.withBase(oldCodeRun, baseTrace.branchesOfCalls(callNumber, callNumber), differs);
    }

    /** Completes a call's transition with what a read-back has found, adds it to the job's result, and returns it. */
    private Transition addReadBackToResult(
            MadeCall call, Result result, Reach patchPartsRun, List<PageState> pages, boolean needsDigest) {
        Transition transition =
                call.transition.withObservations(result, patchPartsRun, pages, /* foundDifferences= */ List.of());
        addToResult(transition, call.code, needsDigest ? call.after.stateDigest(pages) : NO_DIGEST);
        return transition;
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
