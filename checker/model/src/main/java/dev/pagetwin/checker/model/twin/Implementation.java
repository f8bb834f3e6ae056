package dev.pagetwin.checker.model.twin;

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
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.refinement.Refinement;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The implementation's side of a {@link Twin}: wraps a model kernel, runs steps on it, and reads its state in the
 * specification's types. This class only observes. The {@link StepChecker} decides what passes.
 *
 * <p>The <i>design</i> is the part of the kernel that manages memory tags, and may be a user's code.
 *
 * <p>The methods that read the kernel's state return a {@link Machine}, the specification's type for a state. They
 * take the specification's own state, {@code spec}, and copy two things from it into the result:
 *
 * <ul>
 *   <li>The record of what user space has stored at each address, because a kernel keeps no such record.
 *   <li>Each value in which the kernel differs without any program being able to notice, such as tags that are restored
 *       a little earlier. So these <i>tolerated</i> differences disappear. {@link Abstraction} lists them.
 * </ul>
 */
public final class Implementation {
    private final Kernel kernel;
    private final Bounds bounds;

    /** Translates the kernel's state into the specification's types. */
    private final Abstraction abstraction;

    /** Reads the kernel's PTEs as raw bits. */
    private final PteAbstraction rawPtes;

    /** Caches the reference counts that follow from the mappings of a state. */
    private final ReferenceCounts expectedCounts;

    /** The state for which {@link #expectedCounts} were last computed. */
    private @Nullable Machine stateOfExpectedCounts;

    /** The invariants, conditions and locks that the design's author has added; empty if there are none. */
    private final OwnProperties ownProperties;

    /** Records the hardware events of the running step, such as its PTE writes and TLB flushes. */
    private final EventLog log;

    private final KernelStepRunner stepRunner;

    /** The decoded hardware events of the last step. */
    private List<HardwareEvent> events = List.of();

    /** The check behind {@link #findStall}. Created on first use. */
    private @Nullable LivenessCheck<Snapshot> liveness;

    /** The kernel's state in the specification's types. {@code accounting} has its reference counts and its leaks. */
    record ObservedState(Machine machine, Accounting accounting) {}

    /**
     * Wraps a kernel, and registers as its hardware event listener. The kernel must not have taken a step yet. The log
     * models the CPU's cache for tag storage, and needs every write since boot to know which lines are dirty.
     */
    public Implementation(Kernel kernel, Bounds bounds) {
        this.kernel = kernel;
        this.bounds = bounds;
        this.abstraction = new Abstraction(kernel.view(), bounds);
        this.rawPtes = new PteAbstraction(kernel.view(), bounds);
        this.expectedCounts = new ReferenceCounts(bounds);
        this.ownProperties = kernel.designState() instanceof OwnProperties properties ? properties : OwnProperties.NONE;
        this.log = new EventLog(bounds, kernel.geometry(), rawPtes);
        this.stepRunner = new KernelStepRunner(kernel, bounds, log, ownProperties);
        kernel.setListener(log);
    }

    // ---- running

    /** Runs a step, and returns its result. Whatever the design throws is passed on. */
    public Result run(Op op) {
        events = List.of();
        log.stepListener.stepBegins();
        long resultCode =
                op instanceof Bulk bulk ? stepRunner.runBulk(bulk) : runWithoutDecoding(Binding.forOperation(op), op);
        log.stepListener.stepEnds();
        return decode(resultCode);
    }

    /**
     * Runs a step, and returns its {@code ResultCode}. Cheaper than {@link #run}, because the hardware events are not
     * decoded.
     *
     * @param binding calls the kernel's method for this kind of operation
     */
    long runWithoutDecoding(Binding binding, Op op) {
        return stepRunner.run(binding, op);
    }

    /** Decodes the result of the last {@link #runWithoutDecoding}, and its {@link #events}. */
    Result decode(long resultCode) {
        events = log.decodeWithRaceEvents();
        return ResultDecoder.decode(resultCode);
    }

    /**
     * Sets the listener that {@link #run} tells when a step begins and ends. The steps that a search or {@link
     * #findStall} tries do not go through {@code run}, and so are not reported.
     */
    public void setStepListener(StepListener listener) {
        log.stepListener = listener;
    }

    /** How many hardware events the running step has caused so far, without those of another CPU. */
    public int eventCount() {
        return log.size();
    }

    /** The last step's hardware events (PTE writes, TLB flushes, tag writes). */
    public List<HardwareEvent> events() {
        return events;
    }

    /**
     * Reports that the last step has lost a dirty bit: another CPU stored to a page during the step, but the page has
     * ended up clean. The kernel cannot notice this itself, so the caller finds it by comparing states. The loss is
     * added to the {@link #events}, where the rules about hardware events will see it.
     */
    void reportLostDirtyBit() {
        events.add(0, new HardwareEvent.EndedClean());
    }

    /**
     * Looks for a <i>stall</i>: a call in progress that cannot finish, or memory that is not freed when all processes
     * exit. Returns null if there is none. The search runs steps on the kernel, and restores its state afterwards.
     */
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

    /** The kernel's current state, without its tolerated differences from {@code spec}. */
    public Machine readState(Machine spec) {
        return abstraction.machine(spec);
    }

    /** The current reference counts, and the tags that were saved for swap and have leaked. */
    public Accounting readAccounting(Machine spec) {
        return abstraction.accounting(spec);
    }

    /**
     * {@link #readState} and {@link #readAccounting} together, and faster if the kernel is exactly in the state {@code
     * spec}. If the state that was read equals {@code spec}, the result holds that very object.
     */
    ObservedState readStateAndAccounting(Machine spec) {
        if (matchesExactly(spec)) {
            return new ObservedState(spec, expectedCounts.accounting());
        }
        Machine machine = abstraction.machine(spec);
        return new ObservedState(machine.equals(spec) ? spec : machine, abstraction.accounting(spec));
    }

    /**
     * Like {@link #readStateAndAccounting}, but does not hide that a page from swap has got its tags early or late.
     * The tags of free frames are left out.
     */
    ObservedState readStateWithActualTags(Machine spec) {
        if (matchesExactly(spec)) {
            return new ObservedState(spec, expectedCounts.accounting());
        }
        return new ObservedState(
                Refinement.withoutFreeTags(abstraction.machineWithActualTags(spec)), abstraction.accounting(spec));
    }

    // ---- comparing the state with the specification's

    /**
     * A fast comparison that does not build the implementation's state. True proves that the states agree. False
     * proves nothing, because the difference may be a tolerated one.
     */
    boolean matchesExactly(Machine spec) {
        updateExpectedCounts(spec);
        return abstraction.matchesExactly(spec, expectedCounts);
    }

    /**
     * A cheaper comparison, only of the memory that is reserved for tags on demand (dynamic tag storage): which pages
     * have storage, and how many pages use each block. Also false if saved tags or a block have leaked.
     */
    boolean matchesTagStorage(Machine spec) {
        updateExpectedCounts(spec);
        return abstraction.matchesTagStorage(spec, expectedCounts);
    }

    /** The reference counts that follow from the mappings of a state. */
    Accounting expectedAccounting(Machine state) {
        updateExpectedCounts(state);
        return expectedCounts.accounting();
    }

    /** Computes the expected reference counts of a state, unless they are already cached. */
    private void updateExpectedCounts(Machine state) {
        if (state != stateOfExpectedCounts) {
            expectedCounts.recomputeFor(state);
            stateOfExpectedCounts = state;
        }
    }

    /** The fields in which an observed state differs from the specification's. */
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
     * The specification's state, with the implementation's extra dirty bits. On arm64, a <i>contpte block</i> of PTEs
     * shares one TLB entry, so a write to one page may also make the other PTEs of its block dirty.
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

    /** The raw PTEs, keyed by mm and virtual page. */
    public Map<String, Long> rawPtesByAddress(Machine spec) {
        return rawPtes.rawPtesByAddress(spec);
    }

    /** Whether the PTE has {@code PTE_CONT}. */
    public boolean hasPteCont(MmId mm, Va va) {
        return rawPtes.isFolded(mm, va);
    }

    /** The properties that the design's author has added. */
    public OwnProperties ownProperties() {
        return ownProperties;
    }

    /**
     * The number of PTEs that a fast loop has processed since boot. A fast loop is optimised code of the kernel that
     * handles a whole range of pages at once.
     */
    public long batchedPtes(FastLoop loop) {
        return kernel.bulk().batchedPtes(loop);
    }

    /**
     * How many allocations the design has tried in the last step. Meaningful only after a step that saves tags: other
     * steps need not reset the count.
     */
    public int allocationsOfLastStep() {
        return kernel.tagAccess().buffers().allocations();
    }

    /**
     * Finds the moments in the last step at which another CPU's access to a page could matter. They follow from the
     * PTEs that the step has written.
     */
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

    /**
     * Whether another CPU's access has really happened during the last step that had such a race. For example, this is
     * false if the access was planned before the second write to a PTE, but the step wrote that PTE only once.
     */
    public boolean raceOverlapped() {
        return stepRunner.raceOverlapped();
    }
}
