package dev.pagetwin.checker.linux.search.tester;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.linux.guest.observe.Behaviour;
import dev.pagetwin.checker.linux.guest.observe.ComparablePages;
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
 * Checks the effect of a call that the {@link TransitionTester} has made, and adds its {@link Transition} to the job's
 * result. Each check returns the outcome on the kernel under test.
 */
final class TransitionJudge {
    /** A call that has yet to be judged. {@code after} is what the specification predicts. */
    record MadeCall(Transition transition, AddressSpace after, Outcome outcome, Code code) {}

    private static final String NO_DIGEST = "";

    private final Worker worker;

    private final Program stateProgram;

    /** Counted from 1. */
    private final int callNumber;

    TransitionJudge(Worker worker, Program stateProgram, int callNumber) {
        this.worker = worker;
        this.stateProgram = stateProgram;
        this.callNumber = callNumber;
    }

    void addUnbuiltState(Transition withoutCall, Outcome tested) {
        MeteredKernel base = worker.base();
        Result result = judge(tested, base == null ? null : base.enter(stateProgram));
        addToResult(withoutCall.withResult(result), Code.NONE, NO_DIGEST);
    }

    Outcome judgeOutcomeOnly(MadeCall call) {
        Outcome tested = call.outcome;
        // A call that built the state may still have run changed code, and so have broken this call.
        boolean mayRegress = Regression.needsRunOnBase(tested, callNumber) && hasAnyCallRunPatch(tested);
        Result result = judgeAndConsultBase(tested, mayRegress);
        // PASSED would claim that the pages were checked.
        Result recorded = result == Result.PASSED ? Result.MISSED_PATCH : result;
        addToResult(call.transition.withResult(recorded), call.code, NO_DIGEST);
        return tested;
    }

    private boolean hasAnyCallRunPatch(Outcome outcome) {
        return worker.kernels().patch().isRunBy(outcome.trace().immutableCoverage());
    }

    /** Swaps the pages out and reads them again, which shows lost data, dirty bits and tags. */
    Outcome readBack(MadeCall call, boolean needsDigest) {
        boolean reportsPages = needsDigest || call.transition.hasNoCall();
        Program program = reportsPages ? call.after.programWithPageReport() : call.after.program();
        Outcome tested = runReadBackAfter(program, call);
        List<PageState> pages = reportsPages ? behaviourOf(program, tested).pages() : List.of();

        Result result = judgeAndConsultBase(tested, mayShowRegression(call, tested));
        addReadBackToResult(call, result, call.transition.reach(), pages, needsDigest);
        return tested;
    }

    /** The base's run also shows the call's path through the code that the patch removes. */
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

        // The base has not read the pages back, so if anything looks wrong, it runs the whole program.
        boolean looksWrong = mayShowRegression(call, tested) || onBase.failure() != null;
        Result result = judgeAndConsultBase(tested, looksWrong);
        Transition transition = addReadBackToResult(call, result, patchPartsRun, testedBehaviour.pages(), needsDigest);
        if (result == Result.PASSED && onBase.isPaused()) {
            recordPagesIfDifferent(transition, call.after, tested, onBase);
        }
        return tested;
    }

    Outcome compareKernels(MadeCall call, MeteredKernel base) {
        Program program = call.after.comparisonProgram();
        MeteredKernel.Observed tested = observe(worker.tested(), program);
        MeteredKernel.Observed onBase = observe(base, program);
        List<PageState> pages = tested.behaviour().pages();
        Transition transition = call.transition.withResult(judge(tested.outcome(), onBase.outcome()));
        // A run that has failed or ended early lacks some observations, so only complete runs are compared.
        if (tested.outcome().isCompleted() && onBase.outcome().isCompleted()) {
            List<Behaviour.Difference> differences = tested.behaviour().differencesFrom(onBase.behaviour());
            Reach patchPartsRun = call.transition.reach();
            if (call.transition.ranPatch() && call.transition.hasCall()) {
                patchPartsRun = plusOldCodeRun(patchPartsRun, onBase.outcome().trace(), /* differs= */ false);
            }
            transition = call.transition.withObservations(Result.COMPARED, patchPartsRun, pages, differences);
            recordPagesIfDifferent(transition, call.after, tested.outcome(), onBase.outcome());
        }
        addToResult(transition, call.code, call.after.stateDigest(pages));
        return tested.outcome();
    }

    private MeteredKernel.Observed observe(MeteredKernel kernel, Program program) {
        return kernel.observe(/* earlier= */ null, stateProgram, program);
    }

    private Outcome runReadBackAfter(Program program, MadeCall call) {
        // In a test of the state itself, the tester has read the pages back already.
        boolean hasReadBack = call.transition.hasNoCall();
        boolean guestCanGoOn = call.outcome.isPaused();
        if (hasReadBack || !guestCanGoOn) {
            return call.outcome;
        }
        return worker.tested().resume(stateProgram, program.followedBy(call.after.readBackCalls()));
    }

    private boolean mayShowRegression(MadeCall call, Outcome tested) {
        int firstCallToJudge = call.transition.hasNoCall() ? 1 : callNumber;
        return Regression.needsRunOnBase(tested, firstCallToJudge);
    }

    private Behaviour behaviourOf(Program program, Outcome outcome) {
        return Behaviour.of(program, outcome.trace(), callNumber, /* startCounters= */ Map.of());
    }

    /**
     * Old code is what the patch deletes or replaces.
     *
     * @param differs whether the call had another result or left other page states on the base
     */
    private Reach plusOldCodeRun(Reach patchPartsRun, Trace baseTrace, boolean differs) {
        Code oldCodeRun = baseTrace
                .coverageOfCalls(callNumber, callNumber)
                .within(worker.kernels().patch().old());
        return patchPartsRun.withBase(oldCodeRun, baseTrace.branchesOfCalls(callNumber, callNumber), differs);
    }

    private Transition addReadBackToResult(
            MadeCall call, Result result, Reach patchPartsRun, List<PageState> pages, boolean needsDigest) {
        Transition transition =
                call.transition.withObservations(result, patchPartsRun, pages, /* foundDifferences= */ List.of());
        addToResult(transition, call.code, needsDigest ? call.after.stateDigest(pages) : NO_DIGEST);
        return transition;
    }

    private void addToResult(Transition transition, Code code, String stateDigest) {
        worker.result().transitions().add(new JobResult.TestedTransition(transition, code, stateDigest));
        if (transition.hasNoInjectedFailure()) {
            worker.count(Counter.TRANSITIONS, 1);
        }
    }

    /**
     * Compares the pages that a call leaves with those on the base. A difference need not be a bug: it is recorded so
     * that later tests can start from it.
     */
    private void recordPagesIfDifferent(Transition transition, AddressSpace after, Outcome ours, Outcome theirs) {
        ComparablePages ourView = pageProperties(ours);
        ComparablePages baseView = pageProperties(theirs);
        List<String> differing = List.copyOf(ourView.differencesFrom(baseView));
        if (differing.isEmpty() || !Transition.canCompareKernelsAfter(List.of(transition.move()))) {
            return;
        }
        // This digest covers both kernels: the state on the kernel under test, and the pages that a process sees on the
        // base.
        String digestOfBothStates = Digest.of(
                after.stateDigest(transition.pages()), baseView.visible().toString());
        worker.result()
                .pageDifferences()
                .add(new JobResult.PageDifference(
                        transition.after(),
                        differing,
                        List.copyOf(baseView.ofAnyPage()),
                        digestOfBothStates,
                        transition.steps(),
                        transition.ranPatch()));
    }

    /** Includes what the QEMU plugin reads from kernel structures only if it can read the same ones in both kernels. */
    private ComparablePages pageProperties(Outcome outcome) {
        ComparablePages properties = ComparablePages.of(outcome.program(), outcome.trace(), callNumber);
        return worker.kernels().canReadSameStructures() ? properties : properties.visibleOnly();
    }

    // These decide whether a program has passed, and add its failures and regressions to the job's result.

    private Result judgeAndConsultBase(Outcome tested, boolean looksWrong) {
        MeteredKernel base = looksWrong || tested.failure() != null ? worker.base() : null;
        return judge(tested, base == null ? null : base.run(stateProgram, tested.program()));
    }

    /** A regression is reported, but does not make the result FAILED, since it is confirmed only later. */
    private Result judge(Outcome tested, @Nullable Outcome onBase) {
        worker.reportFailures(/* earlier= */ List.of(), tested, onBase);
        if (mayShowSecurityBug(tested) || (onBase != null && mayShowSecurityBug(onBase))) {
            // This result keeps the call out of all reports.
            return Result.FAILED_PRIVATELY;
        }
        if (tested.failure() != null) {
            return Result.FAILED;
        }
        if (onBase != null) {
            worker.checkForRegression(tested, onBase);
        }
        return tested.isPaused() ? Result.PASSED : Result.ABANDONED;
    }

    private static boolean mayShowSecurityBug(Outcome outcome) {
        return outcome.failures().stream().anyMatch(Failure::mayBeSecurityBug);
    }
}
