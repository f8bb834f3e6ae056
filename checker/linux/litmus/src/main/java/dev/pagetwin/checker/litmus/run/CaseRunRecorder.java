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
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.state.MmId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Executes the calls of a litmus test (a short program of system calls) for one {@link CaseRun}, and records what they
 * show. The result is the run's <em>outcome</em>: named values, called <em>facts</em>, such as the result of each call.
 * {@code CaseRun} hands over one <em>move</em> at a time. A move either runs one operation of the specification, or
 * ends a call.
 *
 * <p>Linux has state that the model lacks. Small trackers, such as {@link VmaOrigins}, follow each operation to notice
 * where that state could matter. The run has then met a <em>limit</em> of the model, and the affected facts are
 * reported as unknown.
 */
final class CaseRunRecorder {
    private final Litmus.Case testCase;
    private final List<Call> calls;

    /** The implementation and the specification, which take each operation together. */
    private final LiveRun run;

    /** Notes which settings of the test have had an effect. Shared by all runs of the same program. */
    private final SetupEffects effects;

    private final CaseKernelChoices kernelChoices;
    private final GuestSettings settings;
    private final ReachedLimits limits;

    /** What each call has shown so far, by its index. */
    private final List<CallFacts> factsByCall = new ArrayList<>();

    /** Tracks the PTEs that only the hardware has made dirty. */
    private final HardwareDirtyBits dirtyBits = new HardwareDirtyBits();

    /** Tracks the adjacent VMAs that Linux may not have merged. */
    private final VmaOrigins vmaOrigins = new VmaOrigins();

    /** Tracks the size of the folio for which each swap slot was allocated. */
    private final SlotOrigins slotOrigins = new SlotOrigins();

    private boolean hasInjectedFailure;

    CaseRunRecorder(
            Litmus.Case testCase,
            LiveRun run,
            SetupEffects effects,
            DataValues data,
            CaseKernelChoices kernelChoices,
            GuestSettings settings,
            ReachedLimits limits) {
        this.testCase = testCase;
        this.calls = testCase.program().calls();
        this.run = run;
        this.effects = effects;
        this.kernelChoices = kernelChoices;
        this.settings = settings;
        this.limits = limits;
        for (int call = 0; call < calls.size(); call++) {
            Set<String> askedFacts = testCase.facts().shownBy(call, calls.get(call));
            factsByCall.add(
                    new CallFacts(calls.get(call), askedFacts, settings.plans().shownGranules(), data, limits));
        }
    }

    /** Records the <em>remarks</em> of a move: the values and events that it reports, such as the call's result. */
    void noteRemarks(int callIndex, PlanMove move) throws UnsupportedByModel {
        for (Remark remark : move.remarks()) {
            noteRemark(remark);
            factsByCall.get(callIndex).add(remark);
        }
    }

    /** Acts on a remark about the whole run: the model lacks a feature, an allocation was made to fail, or a limit. */
    private void noteRemark(Remark remark) throws UnsupportedByModel {
        if (remark.kind() == Remark.Kind.LACKS) {
            throw new UnsupportedByModel(remark.value());
        }
        if (remark.kind() == Remark.Kind.INJECTED && !hasInjectedFailure) {
            hasInjectedFailure = true;
            effects.addInjectedRun();
        }
        PlanLimit limit = remark.limit();
        if (limit != null) {
            limits.add(limit);
        }
    }

    /** Notes the state before the first move of a call. */
    void beginCall(int callIndex) {
        factsByCall.get(callIndex).counters().begin(run.machine());
    }

    /** Runs {@code op}, which is the operation of {@code move}, and tells the trackers about it. */
    void takeOperation(int callIndex, CallInProgress current, PlanMove move, Op op) throws UnsupportedByModel {
        Machine before = run.machine();
        // Throws if a kernel setting that the model lacks, such as MADV_HUGEPAGE, would matter for this operation.
        settings.requireSettingsIrrelevant(op, before);
        // Linux may read pages of different folios back as one large folio, depending on their swap slots.
        if (op instanceof SwapIn.Lookup fault
                && slotOrigins.mayJoinFolios(fault, before, settings.plans().sizes())) {
            limits.add(PlanLimit.ORDER_OF_SLOTS);
        }
        current.makeMove(move, run);
        kernelChoices.afterStep(run.machine());
        dirtyBits.afterStep(op, before, run.machine());
        boolean hasSucceeded = run.twin().result().equals(Result.OK);
        if (hasSucceeded) {
            factsByCall.get(callIndex).counters().count(op, before, run.machine());
            vmaOrigins.afterStep(op, before);
            slotOrigins.afterStep(op, before);
        }
    }

    /** Checks the state after a call for limits, and completes the call's facts. */
    void endCall(int callIndex) {
        Call call = calls.get(callIndex);
        CallFacts callFacts = factsByCall.get(callIndex);
        // Linux may have a VMA boundary inside a large folio where the model has none.
        boolean allowsLargeFolios = run.machine().bounds().order() > 0;
        if (allowsLargeFolios && vmaOrigins.hasBoundaryInFolio(run.machine())) {
            limits.add(PlanLimit.UNMERGED_VMAS);
        }
        // Linux frees slots more eagerly once swap is half full, and the model does not follow that.
        if (settings.isSwapHalfFull(run.machine())) {
            limits.add(PlanLimit.HALF_FULL_SWAP);
        }
        if (call.type() == CallType.FREE) {
            limits.afterMadvFree();
        }
        // The call "observe" reports the state of its pages, such as their PTE bits and flags.
        if (call.type() == CallType.OBSERVE && !run.isOver()) {
            callFacts.observe(new PageFacts(run, MmId.of(call.mm()), dirtyBits, kernelChoices));
        }
        callFacts.counters().end(run.machine());
        kernelChoices.afterCall(/* vmasMatchLinux= */ !vmaOrigins.hasHiddenBoundary(run.machine()));
        settings.update(call);
        effects.add(callFacts.counters(), run.machine());
    }

    /** The outcome so far: the facts that the calls have shown, and the counters that the test asks for. */
    RunOutcome outcome() {
        RunOutcome shown =
                new RunOutcome(factsByCall.stream().map(CallFacts::shown).toList());
        // For each counter that the test names, such as "faults", the lambda fetches the value from the counter's call.
        return testCase.facts()
                .outcomeOf(
                        shown,
                        (measure, fact) ->
                                factsByCall.get(fact.call()).counters().valueOf(fact.name()));
    }

    /** Whether an allocation has been made to fail in this run. */
    boolean hasInjectedFailure() {
        return hasInjectedFailure;
    }
}
