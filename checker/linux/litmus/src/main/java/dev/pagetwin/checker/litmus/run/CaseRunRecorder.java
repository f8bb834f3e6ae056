package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.plan.PlanMove;
import dev.pagetwin.checker.litmus.plan.Remark;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Records the facts of one run, as {@link CaseRun} notifies it of each call and operation. */
final class CaseRunRecorder {
    private final Litmus.Case testCase;
    private final List<Call> calls;

    private final LiveRun models;

    /** Shared by all runs of a program. */
    private final SetupEffects setupEffects;

    private final CaseKernelChoices kernelChoices;
    private final GuestSettings settings;

    private final ReachedLimits limits;

    private final LimitDetector limitDetector;

    private final List<CallFacts> factsByCall = new ArrayList<>();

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

    void noteRemarks(int callIndex, PlanMove move) throws UnsupportedByModel {
        for (Remark remark : move.remarks()) {
            noteEffectOnWholeRun(remark);
            factsByCall.get(callIndex).add(remark);
        }
    }

    private void noteEffectOnWholeRun(Remark remark) throws UnsupportedByModel {
        if (remark.kind() == Remark.Kind.LACKS) {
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

    void afterCall(int callIndex) {
        Call call = calls.get(callIndex);
        Machine m = models.machine();
        limitDetector.afterCall(call, m);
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

    boolean hasInjectedFailure() {
        return hasInjectedFailure;
    }

    /** Collects the facts of one call in one run on the model. Those that a limit affects become unknown. */
    private static final class CallFacts {
        private final Call call;

        private final List<Integer> granules;

        private final Set<String> askedFacts;

        private final ReachedLimits limits;
        private final DataValues data;

        private final RunOutcome.Facts facts = new RunOutcome.Facts();

        private final CallCounters counters;
        private String result = "0";

        private int granulesRead;

        CallFacts(
                Call call, Set<String> askedFacts, List<Integer> shownGranules, DataValues data, ReachedLimits limits) {
            this.call = call;
            this.askedFacts = askedFacts;
            this.limits = limits;
            this.granules = call.type().takes(Arg.GRANULE) ? List.of(call.get(Arg.GRANULE)) : shownGranules;
            this.data = data;
            this.counters = new CallCounters(call.mm(), askedFacts, limits);
        }

        CallCounters counters() {
            return counters;
        }

        void add(Remark remark) {
            switch (remark.kind()) {
                case RESULT -> result = remark.value();
                case SIGNAL -> addFact(RunOutcome.SIGNAL, remark.value(), /* isInSwap= */ false);
                case TAG -> addFact("tag", remark.value(), /* isInSwap= */ false);
                case DATA -> {
                    // The values arrive page by page, and within a page granule by granule.
                    int va = call.va() + granulesRead / granules.size();
                    int granule = granules.get(granulesRead % granules.size());
                    granulesRead++;
                    addFact("data", data.byteRead(remark.value(), va, granule), /* isInSwap= */ false);
                }
                case FAULT -> counters.countFault();
                // After a failed allocation or a lacking feature, the faults in Linux are unknown.
                case INJECTED, LACKS -> counters.markFaultsUnknown();
                case LIMIT -> {} // CaseRunRecorder adds the limit to the run's limits
            }
        }

        private void addFact(String name, String value, boolean isInSwap) {
            facts.add(name, askedFacts.contains(name) ? limits.valueOrUnknown(name, value, isInSwap) : value);
        }

        void observe(PageFacts pages) {
            List<String> names = RunOutcome.factNamesShownBy(call).stream()
                    .filter(name -> !name.equals(RunOutcome.RESULT))
                    .toList();
            for (int i = 0; i < call.len(); i++) {
                Va va = Va.of(call.va() + i);
                Map<String, String> page = pages.of(va);
                names.forEach(name -> addFact(name, page.getOrDefault(name, RunOutcome.UNKNOWN), pages.isInSwap(va)));
            }
        }

        /** The facts that this type of call always shows, without counters. */
        Map<String, List<String>> shown() {
            Map<String, List<String>> shown = new LinkedHashMap<>();
            shown.put(RunOutcome.RESULT, List.of(result));
            shown.putAll(facts.collapsed());
            shown.keySet().retainAll(Set.copyOf(RunOutcome.factNamesShownBy(call)));
            return shown;
        }
    }
}
