package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.guard.BusyLock;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.guard.StepGuard;
import dev.pagetwin.checker.model.guard.StepListener;
import dev.pagetwin.checker.model.twin.state.Abstraction;
import dev.pagetwin.checker.model.twin.state.EventLog;
import dev.pagetwin.checker.model.twin.state.HiddenState;
import dev.pagetwin.checker.model.twin.state.PteAbstraction;
import dev.pagetwin.checker.model.twin.state.RaceWindows;
import dev.pagetwin.checker.model.twin.state.ReferenceCounts;
import dev.pagetwin.checker.model.twin.state.ReportedMachine;
import dev.pagetwin.checker.model.twin.state.ResultDecoder;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.bulk.FastLoop;
import dev.pagetwin.impl.mm.OtherCpu;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.compound.LockRace;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.refinement.Refinement;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The implementation's side of a {@link Twin}: runs steps on a kernel, and reads its state as a {@link Machine}. It
 * only observes. The readers copy from {@code spec} the record of what user space has stored, which a kernel lacks, and
 * the tolerated differences that {@link Abstraction} lists.
 */
public final class Implementation {
    private final Kernel kernel;
    private final Bounds bounds;

    private final Abstraction abstraction;

    private final PteAbstraction rawPtes;

    private final ReferenceCounts expectedCounts;

    private @Nullable Machine stateOfExpectedCounts;

    private final OwnProperties ownProperties;

    private final EventLog log;

    private final BulkCalls bulkCalls;
    private boolean raceOverlapped;

    private @Nullable Result lastResult;

    private List<HardwareEvent> events = List.of();

    private @Nullable LivenessCheck<Snapshot> liveness;

    record ObservedState(Machine machine, Accounting accounting) {}

    /**
     * The kernel must not have taken a step yet: the log needs every write since boot to know the dirty cache lines.
     */
    public Implementation(Kernel kernel, Bounds bounds) {
        this.kernel = kernel;
        this.bounds = bounds;
        this.abstraction = new Abstraction(kernel.view(), bounds);
        this.rawPtes = new PteAbstraction(kernel.view(), bounds);
        this.expectedCounts = new ReferenceCounts(bounds);
        this.ownProperties = kernel.designState() instanceof OwnProperties properties ? properties : OwnProperties.NONE;
        this.log = new EventLog(bounds, kernel.geometry(), rawPtes);
        this.bulkCalls = new BulkCalls(kernel);
        kernel.setListener(log);
    }

    // ---- running

    /** Whatever the design throws is passed on. */
    public Result run(Op op) {
        events = List.of();
        log.stepListener.stepBegins();
        long resultCode = op instanceof Bulk bulk ? runBulk(bulk) : runWithoutDecoding(Binding.forOperation(op), op);
        log.stepListener.stepEnds();
        Result result = decode(resultCode);
        lastResult = result;
        return result;
    }

    /** What {@link #run} has returned since the last call of this method. Null if it has thrown. */
    public @Nullable Result takeLastResult() {
        Result result = lastResult;
        lastResult = null;
        return result;
    }

    /**
     * Runs any step but a bulk call, and returns the {@code ResultCode}. Cheaper than {@link #run}, because the
     * hardware events are not decoded.
     */
    long runWithoutDecoding(Binding binding, Op op) {
        StepGuard lockGuard = ownProperties.lockGuard();
        return lockGuard == null ? runWithRace(binding, op) : lockGuard.runGuarded(() -> runWithRace(binding, op));
    }

    private long runWithRace(Binding binding, Op op) {
        log.clear();
        if (!(op instanceof Raced raced)) {
            return binding.callWithHangDetection(kernel, op);
        }
        if (raced.race() instanceof LockRace busy) {
            return BusyLock.runStepWithRace(busy, log.stepListener, () -> binding.callWithHangDetection(kernel, op));
        }
        PteRace race = (PteRace) raced.race();
        OtherCpu otherCpu =
                kernel.otherCpu(race.access(), race.mm().index(), race.va().index(), race.beforeWrite(), race.number());
        HangDetector.resetBudget(kernel.geometry());
        long resultCode = otherCpu.raceWith(() -> binding.callWithHangDetection(kernel, op));
        raceOverlapped = otherCpu.overlapped();
        return resultCode;
    }

    /**
     * The kernel uses its fast loops only if nobody listens to its events, so the log is detached. No check is lost,
     * because the monitors apply only to single operations.
     */
    private long runBulk(Bulk call) {
        // With dynamic tag storage there are no fast loops, and the log needs the events to track dirty cache lines.
        boolean hasDynamicTagStorage = !bounds.regions().isEmpty();
        kernel.setListener(hasDynamicTagStorage ? log : null);
        try {
            return bulkCalls.run(call);
        } finally {
            kernel.setListener(log);
            log.clear();
        }
    }

    Result decode(long resultCode) {
        events = log.decodeWithRaceEvents();
        return ResultDecoder.decode(resultCode);
    }

    /** The steps that a search or {@link #findStall} tries do not go through {@link #run}, and so are not reported. */
    public void setStepListener(StepListener listener) {
        log.stepListener = listener;
    }

    /** How many hardware events the running step has caused so far, without those of another CPU. */
    public int eventCount() {
        return log.size();
    }

    public List<HardwareEvent> events() {
        return events;
    }

    /** The kernel cannot notice a lost dirty bit, so the caller adds it to the {@link #events}, for the monitors. */
    void reportLostDirtyBit() {
        events.add(0, new HardwareEvent.EndedClean());
    }

    /** Null if all calls can finish and all memory can be freed. The kernel's state is restored afterwards. */
    public @Nullable Stall findStall() {
        LivenessCheck<Snapshot> check = liveness;
        if (check == null) {
            check = new LivenessCheck<>(Stepper.ofImplementation(kernel, abstraction, bounds), bounds);
            liveness = check;
        }
        Snapshot state = kernel.snapshot();
        Stall stall = check.findStall(state);
        kernel.restore(state);
        return stall;
    }

    // ---- reading the state

    public Machine readState(Machine spec) {
        return abstraction.machine(spec);
    }

    public Accounting readAccounting(Machine spec) {
        return abstraction.accounting(spec);
    }

    /** Faster if the kernel is exactly in the state {@code spec}. An equal state is returned as that very object. */
    ObservedState readStateAndAccounting(Machine spec) {
        if (matchesExactly(spec)) {
            return new ObservedState(spec, expectedCounts.accounting());
        }
        Machine machine = abstraction.machine(spec);
        return new ObservedState(machine.equals(spec) ? spec : machine, abstraction.accounting(spec));
    }

    /** Does not hide that a page from swap has got its tags early or late. Leaves out the tags of free frames. */
    ObservedState readStateWithActualTags(Machine spec) {
        if (matchesExactly(spec)) {
            return new ObservedState(spec, expectedCounts.accounting());
        }
        return new ObservedState(
                Refinement.withoutFreeTags(abstraction.machineWithActualTags(spec)), abstraction.accounting(spec));
    }

    // ---- comparing the state with the specification's

    /** A fast comparison. True proves that the states agree, but false may be a tolerated difference. */
    boolean matchesExactly(Machine spec) {
        updateExpectedCounts(spec);
        return abstraction.matchesExactly(spec, expectedCounts);
    }

    /** Compares only dynamic tag storage. Also false if saved tags or a block have leaked. */
    boolean matchesTagStorage(Machine spec) {
        updateExpectedCounts(spec);
        return abstraction.matchesTagStorage(spec, expectedCounts);
    }

    Accounting expectedAccounting(Machine state) {
        updateExpectedCounts(state);
        return expectedCounts.accounting();
    }

    private void updateExpectedCounts(Machine state) {
        if (state != stateOfExpectedCounts) {
            expectedCounts.recomputeFor(state);
            stateOfExpectedCounts = state;
        }
    }

    List<Difference> differences(Machine spec, ObservedState observed) {
        Accounting expected = expectedAccounting(spec);
        if (observed.machine().equals(spec) && observed.accounting().equals(expected)) {
            return List.of();
        }
        List<Difference> differences =
                new ArrayList<>(TreeDiff.between(ReportedMachine.of(spec), ReportedMachine.of(observed.machine())));
        differences.addAll(TreeDiff.between(expected, observed.accounting()));
        return differences;
    }

    // ---- details for searches and reports

    /**
     * A write to one page of a contpte block may make its other PTEs dirty too. This copies those bits to {@code spec}.
     */
    public Machine withSpreadDirtyBits(Machine spec) {
        return abstraction.withSpreadDirtyBits(spec);
    }

    /**
     * The state that the specification does not model, such as the stale tags of free frames, and dirty cache lines.
     */
    public HiddenState hiddenState() {
        HiddenState hidden = abstraction.hiddenState();
        hidden.setDirtyLines(log.dirtyLines());
        return hidden;
    }

    public Map<String, Long> rawPtesByAddress(Machine spec) {
        return rawPtes.rawPtesByAddress(spec);
    }

    public boolean hasPteCont(MmId mm, Va va) {
        return rawPtes.isFolded(mm, va);
    }

    public OwnProperties ownProperties() {
        return ownProperties;
    }

    public long batchedPtes(FastLoop loop) {
        return kernel.bulk().batchedPtes(loop);
    }

    /** Meaningful only after a step that saves tags: other steps need not reset the count. */
    public int allocationsOfLastStep() {
        return kernel.tagAccess().buffers().allocations();
    }

    public RaceWindows raceWindows() {
        return new RaceWindows(bounds, rawPtes, log.pteWrites());
    }

    Kernel kernel() {
        return kernel;
    }

    Abstraction abstraction() {
        return abstraction;
    }

    EventLog eventLog() {
        return log;
    }

    /** False if the last race's moment never came, such as the second write to a PTE that was written once. */
    public boolean raceOverlapped() {
        return raceOverlapped;
    }
}
