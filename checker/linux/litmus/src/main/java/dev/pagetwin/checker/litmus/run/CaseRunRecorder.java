package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.plan.PlanMove;
import dev.pagetwin.checker.litmus.plan.Remark;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.MmId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Watches one run of a litmus test (a short program of system calls), and records what its calls show. These named
 * values, such as the result of a call or a tag that it reads, are called <em>facts</em>.
 *
 * <p>{@link CaseRun} executes the calls. Each call consists of several operations of the specification, and {@code
 * CaseRun} notifies this class before and after each call and each operation.
 */
final class CaseRunRecorder {
    private final Litmus.Case testCase;
    private final List<Call> calls;

    /** The implementation and the specification, which take each operation together. */
    private final LiveRun models;

    /** Lets us warn of a setting that had no effect, such as an unused swap device. Shared by all runs of a program. */
    private final SetupEffects setupEffects;

    private final CaseKernelChoices kernelChoices;
    private final GuestSettings settings;

    /** The known differences between the model and Linux that have come up. They make some facts unknown. */
    private final ReachedLimits limits;

    /** Notices such differences, and adds them to {@link #limits}. */
    private final LimitDetector limitDetector;

    /** What each call has shown so far, by its index. */
    private final List<CallFacts> factsByCall = new ArrayList<>();

    /** Tracks the PTEs that only the hardware has made dirty. */
    private final HardwareDirtyBits dirtyBits = new HardwareDirtyBits();

    private boolean hasInjectedFailure;

    CaseRunRecorder(
            Litmus.Case testCase,
            LiveRun models,
            SetupEffects setupEffects,
            DataValues data,
            CaseKernelChoices kernelChoices,
            GuestSettings settings,
            ReachedLimits limits) {
        this.testCase = testCase;
        this.calls = testCase.program().calls();
        this.models = models;
        this.setupEffects = setupEffects;
        this.kernelChoices = kernelChoices;
        this.settings = settings;
        this.limits = limits;
        this.limitDetector = new LimitDetector(settings, limits, kernelChoices.mlocks());
        for (int call = 0; call < calls.size(); call++) {
            Set<String> askedFacts = testCase.facts().factNamesOfCall(call, calls.get(call));
            factsByCall.add(
                    new CallFacts(calls.get(call), askedFacts, settings.plans().shownGranules(), data, limits));
        }
    }

    void beforeCall(int callIndex) {
        countersOf(callIndex).begin(models.machine());
    }

    /** Records the values and events that a call reports as it goes on, such as its result or a page fault. */
    void noteRemarks(int callIndex, PlanMove move) throws UnsupportedByModel {
        for (Remark remark : move.remarks()) {
            noteEffectOnWholeRun(remark);
            factsByCall.get(callIndex).add(remark);
        }
    }

    private void noteEffectOnWholeRun(Remark remark) throws UnsupportedByModel {
        if (remark.kind() == Remark.Kind.LACKS) {
            // The model lacks a feature that the call needs.
            throw new UnsupportedByModel(remark.value());
        }
        if (remark.kind() == Remark.Kind.INJECTED && !hasInjectedFailure) {
            hasInjectedFailure = true;
            setupEffects.countRunWithInjectedFailure();
        }
        PlanLimit limit = remark.limit();
        if (limit != null) {
            limits.add(limit);
        }
    }

    /** Throws if a kernel setting that the model lacks, such as {@code MADV_HUGEPAGE}, matters for the operation. */
    void beforeOperation(Op op) throws UnsupportedByModel {
        settings.requireSettingsIrrelevant(op, models.machine());
        limitDetector.beforeOperation(op, models.machine());
    }

    void afterOperation(int callIndex, Op op, Machine before) throws UnsupportedByModel {
        Machine after = models.machine();
        kernelChoices.afterStep(after);
        kernelChoices.mlocks().afterStep(calls.get(callIndex), op, before, after);
        dirtyBits.afterStep(op, before, after);
        boolean hasSucceeded = models.twin().result().equals(Result.OK);
        if (hasSucceeded) {
            countersOf(callIndex).count(op, before, after);
            limitDetector.afterSuccessfulOperation(op, before);
        }
    }

    /** Completes the facts of a call that has returned. */
    void afterCall(int callIndex) {
        Call call = calls.get(callIndex);
        Machine m = models.machine();
        limitDetector.afterCall(call, m);
        // The call "observe" reports the state of its pages, such as their PTE bits and flags.
        if (call.type() == CallType.OBSERVE && !models.isOver()) {
            factsByCall.get(callIndex).observe(new PageFacts(models, MmId.of(call.mm()), dirtyBits, kernelChoices));
        }
        CallCounters counters = countersOf(callIndex);
        counters.end(m);
        boolean vmasMatchLinux = limitDetector.vmasMatchLinux(m);
        kernelChoices.afterCall(vmasMatchLinux);
        settings.update(call);
        setupEffects.add(counters, m);
    }

    /** The facts that the calls have shown so far, and the counters that the test asks for, such as {@code faults}. */
    RunOutcome outcome() {
        RunOutcome shown =
                new RunOutcome(factsByCall.stream().map(CallFacts::shown).toList());
        return testCase.facts().outcomeOf(shown, (_, counter) -> counterValue(counter.call(), counter.name()));
    }

    private String counterValue(int callIndex, String counterName) {
        return countersOf(callIndex).valueOf(counterName);
    }

    private CallCounters countersOf(int callIndex) {
        return factsByCall.get(callIndex).counters();
    }

    /** Whether an allocation has been made to fail in this run. */
    boolean hasInjectedFailure() {
        return hasInjectedFailure;
    }
}
