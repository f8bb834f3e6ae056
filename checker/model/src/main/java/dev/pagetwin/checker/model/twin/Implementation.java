package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.guard.StepGuard;
import dev.pagetwin.checker.model.twin.state.Abstraction;
import dev.pagetwin.checker.model.guard.BusyLock;
import dev.pagetwin.checker.model.twin.state.EventLog;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.twin.state.HiddenState;
import dev.pagetwin.checker.model.twin.state.RaceWindows;
import dev.pagetwin.checker.model.twin.state.ReferenceCounts;
import dev.pagetwin.checker.model.twin.state.ReportedMachine;
import dev.pagetwin.checker.model.guard.StepListener;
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
 * A model kernel as the checker sees it: runs steps, and reads the state in the specification's types. Judges nothing.
 */
public final class Implementation {
    private final Kernel kernel;
    private final Bounds bounds;
    private final Abstraction abstraction;
    private final ReferenceCounts counted;
    private final OwnProperties ownProperties;
    private final EventLog log;
    private final BulkCalls bulkCalls;
    private List<HardwareEvent> events = List.of();
    private @Nullable Machine countedState;
    private @Nullable LivenessCheck<Snapshot> liveness;

    /** Whether the last step's race came to its moment. */
    private boolean overlapped;

    /** A state with its reference counts and leaked saved tags. */
    record Observed(Machine machine, Accounting accounting) {}

    /**
     * Registers as the kernel's hardware event listener. To know its dirty cache lines, this must precede its first
     * step.
     */
    public Implementation(Kernel kernel, Bounds bounds) {
        this.kernel = kernel;
        this.bounds = bounds;
        this.abstraction = new Abstraction(kernel.view(), bounds);
        this.counted = new ReferenceCounts(bounds);
        this.ownProperties = kernel.designState() instanceof OwnProperties properties ? properties : OwnProperties.NONE;
        this.log = new EventLog(bounds, kernel.geometry(), abstraction);
        this.bulkCalls = new BulkCalls(kernel);
        kernel.setListener(log);
    }

    // ---- running

    /** Runs a step, and returns its result. Whatever the design throws is passed on. */
    public Result run(Op op) {
        events = List.of();
        log.stepListener.stepBegins();
        long resultCode = op instanceof Bulk bulk ? callBulk(bulk) : call(Binding.of(op), op);
        log.stepListener.stepEnds();
        return decode(resultCode);
    }

    /** Runs a step, and returns its {@code ResultCode}. The events stay in the log as numbers. */
    long call(Binding binding, Op op) {
        StepGuard locks = ownProperties.locks();
        return locks == null ? callWithRace(binding, op) : locks.inStep(() -> callWithRace(binding, op));
    }

    private long callWithRace(Binding binding, Op op) {
        log.clear();
        if (!(op instanceof Raced raced)) {
            return binding.ask(kernel, op);
        }
        if (raced.race() instanceof LockRace busy) {
            return BusyLock.during(busy, log.stepListener, () -> binding.ask(kernel, op));
        }
        PteRace race = (PteRace) raced.race();
        OtherCpu other =
                kernel.otherCpu(race.access(), race.mm().index(), race.va().index(), race.beforeWrite(), race.number());
        HangDetector.begin(kernel.geometry());
        long resultCode = other.raceWith(() -> binding.ask(kernel, op));
        overlapped = other.overlapped();
        return resultCode;
    }

    /**
     * A listener would switch the fast loops off, and the monitors judge single steps. So a bulk call has no events.
     */
    private long callBulk(Bulk call) {
        // Dynamic tag storage has no fast loops, and its dirty cache lines follow from the events.
        kernel.setListener(bounds.regions().isEmpty() ? null : log);
        try {
            return bulkCalls.run(call);
        } finally {
            kernel.setListener(log);
            log.clear();
        }
    }

    /** Decodes the result of the last {@link #call}, and its {@link #events}. */
    Result decode(long resultCode) {
        events = log.all();
        return Abstraction.result(resultCode);
    }

    /**
     * Sets the listener for {@link #run}. The trials of the exhaustive search and of the progress check do not reach
     * it.
     */
    public void setStepListener(StepListener listener) {
        log.stepListener = listener;
    }

    /** How many hardware events the running step has caused so far, without those of another CPU. */
    public int loggedEvents() {
        return log.size();
    }

    /** The last step's hardware events (PTE writes, TLB flushes, tag writes). */
    public List<HardwareEvent> events() {
        return events;
    }

    /**
     * Adds to the events that the step has dropped the dirty bit of a racing store. Only a comparison of states shows
     * that.
     */
    void addLostDirtyBit() {
        events.add(0, new HardwareEvent.EndedClean());
    }

    /** The {@link LivenessCheck} of the current state, which stays unchanged; null if it passes. */
    public @Nullable Stall stall() {
        LivenessCheck<Snapshot> check =
                liveness == null ? new LivenessCheck<>(Stepper.of(kernel, abstraction, bounds), bounds) : liveness;
        liveness = check;
        Snapshot state = kernel.snapshot();
        Stall stall = check.check(state);
        kernel.restore(state);
        return stall;
    }

    // ---- observing

    /** The current state, with the record of user-space stores copied from {@code spec}. */
    public Machine machine(Machine spec) {
        return abstraction.machine(spec);
    }

    /** The current reference counts and leaked saved tags. */
    public Accounting accounting(Machine spec) {
        return abstraction.accounting(spec);
    }

    /**
     * The current state, with the tolerances that {@link Abstraction} lists. Its machine is {@code spec} itself if the
     * two are equal.
     */
    Observed observe(Machine spec) {
        if (matchesExactly(spec)) {
            return new Observed(spec, counted.accounting());
        }
        Machine machine = abstraction.machine(spec);
        return new Observed(machine.equals(spec) ? spec : machine, abstraction.accounting(spec));
    }

    /** The current state, with the tags that each allocated page really has. */
    Observed observeActualTags(Machine spec) {
        if (matchesExactly(spec)) {
            return new Observed(spec, counted.accounting());
        }
        return new Observed(
                Refinement.withoutFreeTags(abstraction.machineWithActualTags(spec)), abstraction.accounting(spec));
    }

    /** Compares without building the implementation's state. False does not prove a difference. */
    boolean matchesExactly(Machine spec) {
        count(spec);
        return abstraction.matchesExactly(spec, counted);
    }

    /** Compares only which pages have dynamic tag storage, and which blocks hold it. */
    boolean matchesTagStorage(Machine spec) {
        count(spec);
        return abstraction.matchesTagStorage(spec, counted);
    }

    /** The reference counts that follow from the mappings of a state. */
    Accounting expectedAccounting(Machine state) {
        count(state);
        return counted.accounting();
    }

    private void count(Machine state) {
        if (state != countedState) {
            counted.count(state);
            countedState = state;
        }
    }

    /** The fields in which an observed state differs from the specification's. */
    List<Difference> differences(Machine spec, Observed observed) {
        Accounting expected = expectedAccounting(spec);
        if (observed.machine().equals(spec) && observed.accounting().equals(expected)) {
            return List.of();
        }
        List<Difference> differences =
                new ArrayList<>(TreeDiff.between(ReportedMachine.of(spec), ReportedMachine.of(observed.machine())));
        differences.addAll(TreeDiff.between(expected, observed.accounting()));
        return differences;
    }

    /** The specification's state, updated with choices left to the implementation (contpte dirty bits). */
    public Machine adopted(Machine spec) {
        return abstraction.adopted(spec);
    }

    /** The state that the specification does not model. */
    public HiddenState hiddenState() {
        HiddenState hidden = abstraction.hiddenState();
        hidden.setDirtyLines(log.dirtyLines());
        return hidden;
    }

    /** The raw PTEs, keyed by mm and virtual page. */
    public Map<String, Long> words(Machine spec) {
        return abstraction.words(spec);
    }

    /** Whether the PTE has {@code PTE_CONT}. */
    public boolean isFolded(MmId mm, Va va) {
        return abstraction.isFolded(mm, va);
    }

    /** The properties that the design's author has added. */
    public OwnProperties ownProperties() {
        return ownProperties;
    }

    /** The number of PTEs that a fast loop has processed since boot. */
    public long batchedPtes(FastLoop loop) {
        return kernel.bulk().batchedPtes(loop);
    }

    /** The number of allocations that the last step has tried, if it is one that saves tags. */
    public int allocations() {
        return kernel.tagAccess().allocations();
    }

    /** The races that could matter to the last step. */
    public RaceWindows raceWindows() {
        return new RaceWindows(bounds, abstraction, log.pteWrites());
    }

    Kernel kernel() {
        return kernel;
    }

    Abstraction abstraction() {
        return abstraction;
    }

    EventLog log() {
        return log;
    }

    /** Whether the race of the last step came to its moment, so that there may be a later one. */
    public boolean raceOverlapped() {
        return overlapped;
    }
}
