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
 * Checks the effect of a call that the {@link TransitionTester} has made in a guest. It records the call, its state and
 * the verdict as a {@link Transition} in the result of the current job. The tester chooses one of three checks:
 *
 * <ul>
 *   <li>{@link #addMiss} is the cheapest, for a call that ran no code that the patch changes.
 *   <li>{@link #readBack} swaps the pages out and reads them again.
 *   <li>{@link #compareKernels} compares everything observable with the <em>base</em>, the kernel without the patch.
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

    TransitionJudge(Worker worker, Program stateProgram, int callNumber) {
        this.worker = worker;
        this.stateProgram = stateProgram;
        this.callNumber = callNumber;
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
    Outcome addMiss(MadeCall call) {
        Outcome outcome = call.outcome;
        boolean mayRegress = Regression.needsRunOnBase(outcome, callNumber)
                && worker.kernels().patch().isRunBy(outcome.trace().code());
        Result result = judgeWithBaseIf(mayRegress, outcome);
        Result recorded = result == Result.PASSED ? Result.MISSED_PATCH : result;
        addToResult(call.transition.withResult(recorded), call.code, NO_DIGEST);
        return outcome;
    }

    /**
     * Swaps the pages out after a call and reads them again, which shows lost data, dirty bits and tags.
     *
     * @param base the base, if it should make the call too, otherwise null. Its run shows whether the pages differ
     *     between the kernels. It also shows the call's path through the code that the patch removes.
     * @param needsKey whether to compute a digest of the state after the call, by which the search recognises that
     *     state
     */
    Outcome readBack(MadeCall call, @Nullable MeteredKernel base, boolean needsKey) {
        Transition unjudged = call.transition;
        // Observing the pages means that the program ends with calls that report each page's state, such as its flags.
        boolean observesPages = unjudged.hasNoCall() || base != null || needsKey;
        Program program = observesPages ? call.after.programWithPageReport() : call.after.program();
        Outcome ours = call.outcome;
        // Continue the program with the read-back. For a transition without a call, the tester has done that already.
        if (unjudged.hasCall() && ours.isPaused()) {
            ours = worker.tested().resume(stateProgram, program.followedBy(call.after.readBack()));
        }
        // Some outcomes, such as an early end, are a bug only if the base does better.
        int firstCallToJudge = unjudged.hasNoCall() ? 1 : callNumber;
        boolean needsVerdictOfBase = Regression.needsRunOnBase(ours, firstCallToJudge);

        List<PageState> pages = List.of();
        Outcome theirs = null;
        // The reach says which parts of the patch the call has run.
        Reach reach = unjudged.reach();
        if (observesPages) {
            Behaviour ourView = behaviourOf(program, ours);
            pages = ourView.pages();
            if (base != null) {
                theirs = base.run(stateProgram, program);
                Behaviour baseView = behaviourOf(program, theirs);
                if (unjudged.ranPatch()) {
                    boolean differs = !ourView.differencesFrom(baseView).isEmpty();
                    reach = withPathOnBase(reach, theirs.trace(), differs);
                }
                needsVerdictOfBase |= theirs.failure() != null;
            }
        }

        Result result = judgeWithBaseIf(needsVerdictOfBase, ours);
        Transition transition = unjudged.withObservations(result, reach, pages, /* foundDifferences= */ List.of());
        addToResult(transition, call.code, needsKey ? call.after.stateDigest(pages) : NO_DIGEST);
        if (theirs != null && result == Result.PASSED && theirs.isPaused()) {
            addPageDifference(transition, call.after, ours, theirs);
        }
        return ours;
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
            addPageDifference(transition, call.after, ours.outcome(), theirs.outcome());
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
                .code(callNumber, callNumber)
                .within(worker.kernels().patch().old());
        return reach.withBase(oldCodeRun, baseTrace.branches(callNumber, callNumber), differs);
    }

    /** Adds the state after a call to the job's result if its pages differ from those of the base. */
    private void addPageDifference(Transition transition, AddressSpace after, Outcome ours, Outcome theirs) {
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

    /**
     * Returns the properties of the pages after the call, such as their flags. Some properties are invisible to a
     * process, and our QEMU plugin reads them from kernel structures. These are included only if the plugin can read
     * the same structures in both kernels.
     */
    private ComparablePages pageProperties(Outcome outcome) {
        ComparablePages properties = ComparablePages.of(outcome.program(), outcome.trace(), callNumber);
        return worker.kernels().canReadSameStructures() ? properties : properties.visibleOnly();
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
