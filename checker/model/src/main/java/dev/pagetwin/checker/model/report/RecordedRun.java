package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.code.CallTracer;
import dev.pagetwin.checker.model.code.TracedStep;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.twin.state.Abstraction;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The states and calls of a run, for its report. A search records none of this, so a failing run is replayed.
 *
 * @param snapshots the states at boot and after each step; for a large run, only after the last steps
 * @param calls by step number from 1, for the steps in the focus or between the snapshots that made any
 * @param progressCheckSteps empty unless a user's design fails the progress check
 */
public record RecordedRun(
        List<StepSnapshot> snapshots,
        @Nullable Divergence divergence,
        ReportFocus focus,
        Map<Integer, TracedStep> calls,
        List<ProgressCheckStep> progressCheckSteps) {
    public record ProgressCheckStep(Op op, TracedStep calls) {}

    /**
     * The states after one step, where 0 is boot. If reading has thrown, {@code impl} is null and {@code implOnly} is
     * empty.
     */
    public record StepSnapshot(
            int step, Side spec, @Nullable Side impl, ImplOnlyState implOnly, List<HardwareEvent> events) {
        Side implOrSpec() {
            return impl == null ? spec : impl;
        }
    }

    public record Side(Machine machine, Accounting accounting) {}

    public static RecordedRun of(Counterexample cex, Design design) {
        List<Op> ops = cex.ops();
        ReportFocus focus = ReportFocus.ofFailure(cex.bounds(), design, ops, cex.divergence());
        // The states of a large machine are big, so a report may have room only for those of the last steps.
        int firstRecordedStep = ops.size() - ReplayCost.countStatesThatFitInReport(cex);
        return replay(new TracedTwin(cex.bounds(), design, cex.compare()), ops, focus, firstRecordedStep);
    }

    public static RecordedRun of(Bounds bounds, Design design, Compare compare, List<Op> ops) {
        return replay(
                new TracedTwin(bounds, design, compare),
                ops,
                ReportFocus.ofAllSteps(ops.size()),
                /* firstRecordedStep= */ 0);
    }

    /** The first step whose state is recorded; 0 is boot. */
    public int firstRecordedStep() {
        return snapshots.get(0).step();
    }

    public int lastStep() {
        return firstRecordedStep() + snapshots.size() - 1;
    }

    public StepSnapshot snapshotAfter(int step) {
        return snapshots.get(step - firstRecordedStep());
    }

    public RecordedRun withDivergence(Divergence other) {
        return new RecordedRun(snapshots, other, focus, calls, progressCheckSteps);
    }

    private static RecordedRun replay(TracedTwin tracedTwin, List<Op> ops, ReportFocus focus, int firstRecordedStep) {
        List<StepSnapshot> snapshots = new ArrayList<>();
        Map<Integer, TracedStep> calls = new HashMap<>();
        int step = 0;
        if (firstRecordedStep == 0) {
            snapshots.add(captureSnapshot(tracedTwin, step));
        }
        for (Op op : ops) {
            if (tracedTwin.divergence() != null) {
                break;
            }
            step++;
            boolean isShown = step > firstRecordedStep || focus.steps().contains(step);
            CallTracer.Level detail = detailToRecord(isShown, /* isLastStep= */ step == ops.size());
            TracedStep stepCalls = tracedTwin.stepAndCheck(op, /* stepsInRun= */ ops.size(), detail);
            if (!stepCalls.equals(TracedStep.EMPTY)) {
                calls.put(step, stepCalls);
            }
            if (step >= firstRecordedStep) {
                snapshots.add(captureSnapshot(tracedTwin, step));
            }
        }
        if (snapshots.isEmpty()) {
            // The replay has failed before the first step to record. Keep the state in which it has failed.
            snapshots.add(captureSnapshot(tracedTwin, step));
        }
        return new RecordedRun(
                List.copyOf(snapshots), tracedTwin.divergence(), focus, calls, tracedTwin.repeatProgressCheck());
    }

    private static CallTracer.Level detailToRecord(boolean isShown, boolean isLastStep) {
        if (isLastStep) {
            return CallTracer.Level.DETAILS_AND_QUERIES;
        }
        return isShown ? CallTracer.Level.DETAILS : CallTracer.Level.NOTHING;
    }

    /** A failed implementation may throw when it is read. That part then stays empty. */
    private static StepSnapshot captureSnapshot(TracedTwin tracedTwin, int step) {
        Twin twin = tracedTwin.twin();
        Machine specMachine = twin.machine();
        Side spec = new Side(specMachine, Accounting.of(specMachine));
        Side impl = tracedTwin.getOrNullIfThrown(
                () -> new Side(twin.implMachine(), twin.implementation().readAccounting(specMachine)));
        if (impl != null && spec.equals(impl)) {
            // This saves much memory, because successive states of the specification share their unchanged parts.
            impl = spec;
        }
        ImplOnlyState implOnly = ImplOnlyState.read(tracedTwin, impl == null ? specMachine : impl.machine());
        return new StepSnapshot(
                step, spec, impl, implOnly, twin.implementation().events());
    }

    /**
     * What the implementation really holds where the comparison ignores it, or puts the specification's value in its
     * place. A part is empty if reading it has thrown.
     *
     * @param savedTags the tags that the implementation would restore from each slot, as text
     * @param slotData the data on the swap device, for the slots in use
     * @param pages the frames, whose tags may have been restored earlier or later than the specification's
     * @param rawPtes the bits of each non-empty PTE, by process and virtual page, such as "A v0"
     */
    public record ImplOnlyState(
            Map<SlotId, String> savedTags,
            Map<SlotId, Integer> slotData,
            IdMap<Pfn, Page> pages,
            Map<String, Long> rawPtes) {

        /** Reads the implementation, whose abstract state is {@code m}. */
        static ImplOnlyState read(TracedTwin twin, Machine m) {
            Abstraction actual = twin.abstraction();
            Map<SlotId, String> savedTags = twin.getOrNullIfThrown(() -> actual.savedTagsAsText(m));
            Map<SlotId, Integer> slotData = twin.getOrNullIfThrown(() -> actual.slotData(m));
            Machine withActualTags = twin.getOrNullIfThrown(() -> actual.specWithActualTags(m));
            Map<String, Long> rawPtes =
                    twin.getOrNullIfThrown(() -> twin.twin().implementation().rawPtesByAddress(m));
            return new ImplOnlyState(
                    savedTags == null ? Map.of() : savedTags,
                    slotData == null ? Map.of() : slotData,
                    withActualTags == null ? m.pages() : withActualTags.pages(),
                    rawPtes == null ? Map.of() : rawPtes);
        }

        boolean hasPteCont(MmId mm, Va va) {
            return PteCodec.isCont(rawPtes.getOrDefault(mm + " " + va, PteCodec.NONE));
        }
    }
}
