package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.explore.engine.Fingerprint;
import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.JudgedStep;
import dev.pagetwin.checker.model.twin.Observer;
import dev.pagetwin.checker.model.twin.Oracle;
import dev.pagetwin.checker.model.twin.QuickChecks;
import dev.pagetwin.checker.model.twin.Stall;
import dev.pagetwin.checker.model.twin.StepChecker;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/**
 * Computes the successors of a state for the exhaustive search of an implementation, and reports them to a
 * {@link Sink}. Each state is a pair: the specification and the implementation are its two <em>sides</em>. An encoded
 * state holds its depth (if that is limited), the specification's state and a snapshot of the implementation. Both
 * sides agree in every loaded state, so it suffices to compare them after each step.
 *
 * <p>The implementation is a model {@link Kernel} running the <em>design</em> under test. An <em>action</em> is the
 * number of an operation in the {@link ActionTable}. {@link #expand} does this for a state:
 *
 * <ol>
 *   <li>It runs all operations that the specification rejects on the implementation as one batch, and checks once that
 *       they were rejected too and changed nothing.
 *   <li>It takes each allowed operation on both sides, compares them, and emits the successor.
 *   <li>It takes variants of the operation: with each allocation failing in turn, and with an access of another CPU
 *       racing at each PTE read and write (see {@link RacedSteps}).
 *   <li>It checks that the state can make <em>progress</em>: its calls can finish, and its memory can be freed.
 * </ol>
 *
 * <p>A step is judged in two tiers. {@link QuickChecks} accepts nearly all steps cheaply. A step that it does not
 * accept goes to the full {@link StepChecker}, which either describes the failure or accepts the step as a
 * <em>refinement</em>: the design has made a different choice than the specification, but a safe one. Refinement is
 * allowed only in some modes of comparison.
 *
 * <p>The base class holds the <em>loaded state</em> (the state being expanded) in {@code machine} and {@code depth}.
 * The base class's field {@code question} holds the settings of the search, and its field {@code variant} is the
 * variant being taken, or null while the operation is taken unchanged.
 *
 * <p>A search may <em>trust</em> the specification: it skips the invariants, because the specification's own states are
 * known to satisfy them. This is valid only while the design makes the same choices as the specification.
 *
 * <p>A <em>monitor</em> is a property of the hardware events of one step, such as PTE writes and TLB flushes. A value
 * named {@code monitorsMet} has one bit for each monitor whose precondition held, or is {@link QuickChecks#WRONG} if
 * the step was not accepted.
 */
final class PairExpander extends MachineExpander {
    private final Design design;
    private final Kernel kernel;

    /** The checker's view of {@link #kernel}, through which steps are run and states are read. */
    private final Implementation impl;

    private final QuickChecks quick;
    private final StepChecker checker;

    /**
     * Evaluates the properties for {@link #checker}, and remembers which monitors' preconditions held in the last step.
     */
    private final Oracle oracleOfChecker = new Oracle();

    private final PairSymmetry symmetry;

    // The state at boot, of the specification and of the implementation.
    private final Machine startMachine;
    private final Snapshot startSnapshot;

    /** For each action, the ordinal of its rejection in the loaded state, or {@link QuickChecks#ENABLED}. */
    private final int[] rejections;

    /** Whether the design may make a different choice than the specification, as long as that choice is safe. */
    private final boolean allowsRefinement;

    /** Whether the preset lets another CPU race with the PTE accesses of a step. */
    private final boolean hasRaces;

    /** Whether a racing load can set the access flag of a PTE, which it does only in a preset with aging. */
    private final boolean loadsSetFlags;

    /** The buffer for the encoding of a successor. */
    private long[] successorWords = new long[64];

    /** The implementation's half of the loaded state. */
    private Snapshot loadedSnapshot;

    /** Whether the kernel may have left the loaded state, and must be restored before the next step. */
    private boolean needsRestore;

    /** Whether no step from the loaded state has changed anything so far. Operations that only observe do not count. */
    private boolean isStuck;

    /** The number of allocations that the current action attempted when it was taken without a variant. */
    private int allocationsOfAction;

    /**
     * The state after the current step, if the quick checks have refused that state; otherwise null. The checks are
     * later repeated on it. If they then accept it, the design is not deterministic.
     */
    private @Nullable Machine stateRefusedByQuickChecks;

    /**
     * Lets {@link RacedSteps} skip work that it has done in another state. A key comes from
     * {@link #describeLastChange}, and its value is a {@code monitorsMet}.
     */
    private final Map<LongArrayList, Integer> monitorsOfSafeChanges = new HashMap<>();

    /** The design's part of the loaded state, for {@link #describeLastChange}. Set only if there are races. */
    private long[] designBefore = {};

    /**
     * @param storedIds the kinds of id (process, frame, slot) that the design keeps in its own state, where symmetry
     *     reduction cannot renumber them; null if the design does not declare these kinds
     */
    PairExpander(
            Question question,
            ActionTable actionTable,
            Design design,
            @Nullable BitSet storedIds,
            CheckedStateCache checkedStates) {
        super(question, actionTable, checkedStates);

        Bounds bounds = question.preset().bounds();
        this.design = design;
        this.kernel = design.boot(bounds);
        Twin start = new Twin(bounds, kernel, question.compare(), Observer.NONE);
        this.startMachine = start.machine();
        this.allowsRefinement = question.compare().refines();
        this.impl = start.implementation();
        this.quick = new QuickChecks(impl);
        // The checker never gets Compare.PROGRESS, because expand() checks progress itself, once for each state.
        this.checker = new StepChecker(impl, allowsRefinement ? Compare.REFINEMENT : Compare.STATE, oracleOfChecker);
        this.startSnapshot = kernel.snapshot();
        this.rejections = new int[actionTable.size()];
        this.symmetry = new PairSymmetry(bounds, kernel, impl, storedIds);
        this.loadedSnapshot = startSnapshot;
        this.hasRaces = question.preset().hasRaces();
        this.loadsSetFlags = question.preset().isOn("age");
    }

    @Override
    public void initial(Sink sink) {
        // A successor is emitted at depth + 1, so this puts the initial state at depth 0.
        depth = -1;
        kernel.restore(startSnapshot);
        emitIfCorrect(/* action= */ 0, startMachine, startSnapshot, sink);
    }

    @Override
    public void load(long[] from, int start, int length) {
        super.load(from, start, length);
        // The base class has decoded the depth and the specification's state. The remaining words are the snapshot.
        int used = loadedWords();
        loadedSnapshot = Snapshot.unpacked(from, start + used, length - used);
        kernel.restore(loadedSnapshot);
    }

    /**
     * Checks the invariants of the loaded state. With refinement, the step that reached the state has judged it
     * already, and the invariants run only for their coverage counters.
     */
    @Override
    public @Nullable String violation() {
        if (question.trustsSpecification()) {
            return null;
        }
        String violation = super.violation();
        return allowsRefinement ? null : violation;
    }

    /** @throws Unsupported if the design's state differs after it is saved and loaded */
    @Override
    public void expand(Sink sink) {
        coverage.count(machine, sink);
        countDesignConditions(sink);
        if (!kernel.isAt(loadedSnapshot)) {
            throw new Unsupported(
                    List.of(
                            "the design's state differs after it was saved and loaded; check its save and load, or give it these methods"));
        }
        boolean alwaysChecksProgress = question.compare() == Compare.PROGRESS;
        if (alwaysChecksProgress) {
            checkProgress(sink);
        }
        boolean isAtDepthLimit = depth == question.depth();
        if (isAtDepthLimit) {
            sink.count(CoverageCounters.CUT);
            return;
        }
        if (hasRaces) {
            designBefore = kernel.designState().save();
        }
        // The descent is a cheap proof of progress. It is shown each step, and looks for a step that leaves less work
        // to do. If it finds such a step, the costly checkProgress() is not needed.
        descent.begin(machine, sink);
        // Stage 1 of the class comment. This call also fills in the array of rejections.
        boolean rejectsAlike = actionTable.rejectsAlike(quick, machine, rejections);
        if (!rejectsAlike || !kernel.isAt(loadedSnapshot)) {
            checkEachRejection(sink);
        }
        takeEnabledActions(sink);
        boolean isProgressProven = descent.isFound();
        if (!alwaysChecksProgress && !isProgressProven) {
            checkProgress(sink);
        }
        if (isStuck) {
            sink.count(CoverageCounters.STUCK);
        }
    }

    /** Takes each action that the specification allows, and counts the rejections of the others. */
    private void takeEnabledActions(Sink sink) {
        needsRestore = false;
        isStuck = true;
        for (int action = 0; action < rejections.length; action++) {
            if (rejections[action] == QuickChecks.ENABLED) {
                step(action, sink);
                // This is null unless the action saves a page's tags while its allocations are made to fail.
                SavesTags save = failingSave(action);
                if (save != null) {
                    stepWithEachAllocationFailing(action, save, sink);
                }
            } else {
                sink.count(CoverageCounters.rejection(actionTable.kind(action), rejections[action]));
            }
        }
    }

    /**
     * Counts the design's {@code @Sometimes} conditions that hold in the loaded state. Each must hold in some state of
     * the search.
     */
    private void countDesignConditions(Sink sink) {
        int counter = CoverageCounters.SOMETIMES;
        for (boolean holds : impl.ownProperties().reached(machine).values()) {
            if (holds) {
                sink.count(counter);
            }
            counter++;
        }
    }

    /** Says why the implementation cannot make progress from the loaded state; null if it can. */
    @Override
    @Nullable
    Stall stall() {
        kernel.restore(loadedSnapshot);
        return impl.stall();
    }

    /**
     * Runs the rejected operations one by one, after their batch has failed. Reports an operation if the implementation
     * does not reject it for the same reason, or if it changes the implementation's state.
     */
    private void checkEachRejection(Sink sink) {
        boolean foundMismatch = false;
        for (int action = 0; action < rejections.length; action++) {
            kernel.restore(loadedSnapshot);
            Rejection rejection = actionTable.op(action).guard(machine);
            rejections[action] = rejection == null ? QuickChecks.ENABLED : rejection.ordinal();
            if (rejection != null && !isRejectedWithoutEffect(action, rejection)) {
                foundMismatch = true;
                judgeInFull(action, sink);
            }
        }
        // If the batch has failed but no single operation does, the design is not deterministic.
        if (!foundMismatch) {
            throw design.notRepeated();
        }
        kernel.restore(loadedSnapshot);
    }

    private boolean isRejectedWithoutEffect(int action, Rejection expected) {
        return quick.isRejected(actionTable.op(action), expected) && kernel.isAt(loadedSnapshot);
    }

    /**
     * Takes an allowed action, or its current variant, on both sides, and emits the successor or reports the failure.
     * Then takes it again with races, if it has any.
     */
    private void step(int action, Sink sink) {
        if (needsRestore) {
            kernel.restore(loadedSnapshot);
        }
        needsRestore = true;
        Op op = currentStep(action);
        Outcome spec = op.step(machine);
        // Run the step on the implementation, and check its result and its hardware events.
        int monitorsMet = quick.step(actionTable.get(action), op, machine, spec.result());
        if (variant == null) {
            allocationsOfAction = impl.allocations();
        }
        // Races are not combined with other variants. They are tried only on the contpte blocks that the step has
        // written.
        Set<PteRace> races = hasRaces && variant == null ? impl.raceWindows().inWrittenBlocks() : Set.of();
        // Describe the change now, before further steps overwrite its record. Null means that there are no races.
        LongArrayList change = races.isEmpty() ? null : describeLastChange();
        if (monitorsMet != QuickChecks.WRONG && emitIfBothAgree(action, spec, sink)) {
            countMonitors(monitorsMet, sink);
            descent.see(machine, action, spec.machine());
        } else {
            isStuck = false;
            boolean isAcceptedAsRefinement = judgeInFull(action, sink);
            if (!isAcceptedAsRefinement) {
                return;
            }
        }
        if (change != null) {
            new RacedSteps(this, action, monitorsOfSafeChanges, sink).takeAll(races, change, loadsSetFlags);
        }
    }

    // ---- failing allocations

    /**
     * Repeats an operation that saves tags, with injected allocation failures. For each allocation number n that the
     * operation reaches, there are two variants: all allocations from the nth on fail, or only the nth fails. The
     * engine sees all these variants as the same action.
     */
    private void stepWithEachAllocationFailing(int action, SavesTags save, Sink sink) {
        for (int nth = 1; nth <= Op.Alloc.MAX_NTH; nth++) {
            Op failsFromNth = save.withTagalloc(Op.Alloc.failsFrom(nth));
            int allocations = failsFromNth.equals(save) ? allocationsOfAction : allocationsIn(action, failsFromNth);
            if (allocations < nth) {
                break;
            }
            // If the specification still succeeds, it never reaches the nth allocation. The design does reach it and
            // would fail, and only refinement allows the two results to differ.
            if (!allowsRefinement && succeedsInSpecification(failsFromNth)) {
                break;
            }
            // For nth == 1, failsFromNth is the action's own operation, which the caller has taken already.
            if (nth > 1) {
                variant = failsFromNth;
                step(action, sink);
            }
            // The second variant differs from the first only if the design allocates again after the failure.
            if (allocations > nth) {
                variant = save.withTagalloc(Op.Alloc.failsAt(nth));
                step(action, sink);
            }
        }
        variant = null;
    }

    private boolean succeedsInSpecification(Op op) {
        return op.step(machine).result().equals(Result.OK);
    }

    /** Runs a variant of the action on the implementation, only to count the allocations that it attempts. */
    private int allocationsIn(int action, Op save) {
        kernel.restore(loadedSnapshot);
        needsRestore = true;
        quick.step(actionTable.get(action), save, machine, save.step(machine).result());
        return impl.allocations();
    }

    // ---- what RacedSteps needs

    /** Encodes what a lockless reader could see of the last step: its writes, and the design's state before it. */
    private LongArrayList describeLastChange() {
        LongArrayList change = new LongArrayList();
        quick.appendLastStep(change);
        change.addAll(designBefore);
        return change;
    }

    /** Makes a raced operation the current variant, and runs it on the implementation from the loaded state. */
    QuickChecks.Race runRacedVariant(Raced op) {
        variant = op;
        kernel.restore(loadedSnapshot);
        return quick.race(op, machine);
    }

    /** Returns to the action's own operation after {@link #runRacedVariant}. */
    void endRacedVariants() {
        variant = null;
        needsRestore = true;
    }

    /** The kernel's state now. */
    Snapshot currentSnapshot() {
        return kernel.snapshot(loadedSnapshot);
    }

    /** A race may have several allowed outcomes. This is called after one has not matched, before the next is tried. */
    void forgetRefusedState() {
        stateRefusedByQuickChecks = null;
    }

    // ---- successors

    /**
     * Emits the state after a step that the implementation has just taken. Returns false if the two sides differ, or
     * the step breaks an invariant.
     *
     * @param allowed the outcome of the step in the specification
     */
    boolean emitIfBothAgree(int action, Outcome allowed, Sink sink) {
        if (!question.trustsSpecification() && breaksInvariant(action, allowed, sink)) {
            return false;
        }
        Machine spec = allowed.machine();
        // Where the specification leaves a choice, follow the design. The result is spec itself if the design has
        // chosen alike, a changed copy if it has chosen differently, and null if the design throws.
        Machine next = quick.adopted(spec);
        if (next == null) {
            return false;
        }
        boolean adoptsChoice = next != spec;
        if (adoptsChoice) {
            stopTrustingSpecification();
        }
        // If nothing has changed, this returns the loaded snapshot itself.
        Snapshot after = kernel.snapshot(loadedSnapshot);
        if (adoptsChoice && !quick.isConsistent(spec)) {
            return false;
        }
        needsRestore = after != loadedSnapshot;
        boolean isUnchanged = !needsRestore && (next == machine || next.equals(machine));
        // Snapshots omit some of the kernel's counters, so those need a check of their own.
        if (isUnchanged && quick.hasCorrectCounters()) {
            // The action leads back to the loaded state, so there is no successor to emit.
            sink.stays(action);
            return true;
        }
        isStuck = isStuck && actionTable.onlyObserves(action);
        return emitIfCorrect(action, next, after, sink);
    }

    private boolean breaksInvariant(int action, Outcome allowed, Sink sink) {
        TakenStep step = new TakenStep(machine, currentStep(action), allowed);
        return !coverage.judgeStep(step, sink).isEmpty();
    }

    static void countMonitors(int monitorsMet, Sink sink) {
        // Visit each set bit, lowest first.
        for (int rest = monitorsMet; rest != 0; rest &= rest - 1) {
            sink.count(CoverageCounters.monitor(Integer.numberOfTrailingZeros(rest)));
        }
    }

    /**
     * Judges a step that the quick checks did not accept, with the full checker. If refinement allows the step, emits
     * its successor and returns true. Otherwise returns false, and reports the failure unless the search asks only for
     * other failures.
     */
    boolean judgeInFull(int action, Sink sink) {
        stopTrustingSpecification();
        Machine refusedState = stateRefusedByQuickChecks;
        stateRefusedByQuickChecks = null;
        Op op = currentStep(action);
        Divergence divergence;
        if (allowsRefinement) {
            // Judge the step from its record, without running it again. A divergence of null means no failure.
            JudgedStep refined = quick.judgeLastStep(checker, op, machine, depth + 1);
            divergence = refined.divergence();
            if (divergence == null) {
                acceptRefined(action, refined, refusedState, sink);
                return true;
            }
        } else {
            kernel.restore(loadedSnapshot);
            divergence = checker.step(op, machine, depth + 1).divergence();
        }
        // The quick checks have refused the step. If it now passes, the design is not deterministic.
        if (divergence == null) {
            throw design.notRepeated();
        }
        if (question.wanted().test(divergence)) {
            sink.broken(action, divergence.failure().verdict());
        } else {
            sink.count(CoverageCounters.UNWANTED);
        }
        kernel.restore(loadedSnapshot);
        return false;
    }

    /** Counts and emits a step that only refinement accepts, and returns the kernel to the loaded state. */
    private void acceptRefined(int action, JudgedStep refined, @Nullable Machine refusedState, Sink sink) {
        countMonitors(oracleOfChecker.monitorsMet(), sink);
        if (variant == null) {
            descent.see(machine, action, refined.outcome().machine());
        }
        emitRefined(action, refined, sink);
        if (refusedState != null && isCorrect(refusedState)) {
            // The quick checks now accept what they refused: the design has given two answers in one state.
            throw design.notRepeated();
        }
        kernel.restore(loadedSnapshot);
    }

    /**
     * Emits a state if both sides agree in it, and returns whether they do. The cache {@code checkedStates} maps the
     * fingerprint of each state that was compared before to its {@link #canonicalKey}. For a cached state, only the
     * kernel's counters are checked, because snapshots omit them.
     */
    private boolean emitIfCorrect(int action, Machine after, Snapshot state, Sink sink) {
        int length = encodePair(after, state);

        fingerprintSuccessor(length);
        boolean isCached = checkedStates.has(fingerprint);
        // The initial state is not compared: its first step reports any mismatch.
        boolean isInitial = depth < 0;
        if (!isInitial) {
            boolean agrees = isCached ? quick.hasCorrectCounters() : isCorrect(after);
            if (!agrees) {
                stateRefusedByQuickChecks = isCached ? null : after;
                return false;
            }
        }
        if (!isCached) {
            Fingerprint stateKey = canonicalKey();
            checkedStates.add(fingerprint, stateKey.hi(), stateKey.lo());
        }
        // hi() and lo() are the two halves of the key that the cache has just found or added.
        sink.next(action, checkedStates.hi(), checkedStates.lo(), successorWords, 0, length);
        return true;
    }

    /** Whether the quick checks find the implementation in this state of the specification. */
    private boolean isCorrect(Machine after) {
        if (!allowsRefinement) {
            // This is the strict comparison, with the implementation's checks of its own consistency.
            return quick.isConsistent(after);
        }
        // The second form also checks the invariants.
        return question.trustsSpecification() ? quick.isExactlyIn(after) : quick.isExactlyInValidState(after);
    }

    /**
     * Called when the design reaches a state that the specification alone would not. If the search has trusted the
     * specification so far, the exception makes it start again with the invariants on.
     */
    private void stopTrustingSpecification() {
        if (question.trustsSpecification()) {
            throw new Exploration.DesignDiffers();
        }
    }

    /**
     * Emits the state after a step that only refinement accepts. The state is not cached, because the cache holds only
     * states that the quick checks have accepted.
     */
    private void emitRefined(int action, JudgedStep refined, Sink sink) {
        if (refined.differs()) {
            sink.count(CoverageCounters.DIFFERING);
        }
        Snapshot state = kernel.snapshot(loadedSnapshot);
        int length = encodePair(refined.outcome().machine(), state);
        fingerprintSuccessor(length);
        Fingerprint stateKey = canonicalKey();
        sink.next(action, stateKey.hi(), stateKey.lo(), successorWords, 0, length);
    }

    /** Sets {@code fingerprint} to the hash of the encoded successor. The leading depth is left out of the hash. */
    private void fingerprintSuccessor(int length) {
        fingerprint.of(successorWords, depthWords, length - depthWords);
    }

    /**
     * The hash by which the search recognises the successor that was just encoded and fingerprinted. With symmetry
     * reduction, states that differ only in their numbering get the same key. Without it, the canonicalizer is null.
     */
    private Fingerprint canonicalKey() {
        if (canonicalizer == null) {
            return fingerprint;
        }
        Bits code = symmetry.canonicalCode(canonicalizer);
        key.of(code.array(), 0, code.words());
        return key;
    }

    /** Encodes both halves of a successor into {@link #successorWords}, and returns the length of the encoding. */
    private int encodePair(Machine after, Snapshot state) {
        // The base class writes the depth and the specification's state into its buffer, bits.
        encode(after);
        int machineWords = bits.words();
        int length = machineWords + state.packedWords();
        if (successorWords.length < length) {
            successorWords = Arrays.copyOf(successorWords, 2 * length);
        }
        System.arraycopy(bits.array(), 0, successorWords, 0, machineWords);
        state.pack(successorWords, machineWords);
        return length;
    }
}
