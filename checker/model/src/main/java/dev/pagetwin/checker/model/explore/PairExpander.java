package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.explore.engine.Fingerprint;
import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.state.HiddenState;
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
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.impl.list.mutable.primitive.IntArrayList;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/**
 * Expands states that pair the specification with an implementation. An encoded state holds its depth (if that is
 * limited), the specification's state and a snapshot of the implementation. Both sides agree in every loaded state, so
 * it suffices to compare them after each step.
 *
 * <p>The implementation is a model {@link Kernel} running the <em>design</em> under test. An <em>action</em> is the
 * number of an operation in the {@link ActionTable}. {@link #expand} does this for a state:
 *
 * <ol>
 *   <li>It runs all operations that the specification rejects on the implementation as one batch, and checks once that
 *       they were rejected too and changed nothing.
 *   <li>It takes each allowed operation on both sides, compares them, and emits the successor.
 *   <li>It takes variants of the operation: with each allocation failing in turn, and with an access of another CPU
 *       racing at each PTE read and write.
 *   <li>It checks that the state can make progress, unless {@link Descent} has proven that.
 * </ol>
 *
 * <p>A step is judged in two tiers. {@link QuickChecks} accepts nearly all steps cheaply. A step that it does not
 * accept goes to the full {@link StepChecker}, which either describes the failure or, when comparing by refinement,
 * finds that the design has made another choice that is also allowed.
 *
 * <p>A <em>monitor</em> is a property of the hardware events of one step, such as PTE writes and TLB flushes. A value
 * named {@code monitorsMet} has one bit for each monitor whose precondition held, or is {@link QuickChecks#WRONG} if
 * the step was not accepted.
 */
final class PairExpander extends MachineExpander {
    /** The size at which {@link #monitorsOfSafeChanges} is emptied. */
    private static final int MAX_REMEMBERED_CHANGES = 1 << 15;

    private static final int TAGS_PER_WORD = 16;
    
    private final Design design;
    private final Kernel kernel;
    private final Implementation impl;
    private final QuickChecks quick;
    private final Oracle oracleOfChecker = new Oracle();
    private final StepChecker checker;
    private final Machine startMachine;
    private final Snapshot startSnapshot;

    /** For each action, the ordinal of its rejection in the loaded state, or {@link QuickChecks#ENABLED}. */
    private final int[] rejections;

    /** The length of the design's saved state at boot, when it holds no saved tags. */
    private final int bootDesignWords;

    /** The words that one slot's saved tags add to the design's saved state. */
    private final int wordsPerSavedTags;

    /** Whether the design may choose otherwise than the specification, as long as the choice is a safe one. */
    private final boolean allowsRefinement;

    private final boolean hasRaces;

    /** The {@link IdKinds} that a design with declared symmetry stores, or null if it declares none. */
    private final @Nullable BitSet storedIds;

    /** Whether a racing load can set the access flag of a PTE, which it does only in a preset with aging. */
    private final boolean loadsSetFlags;

    /** The buffer for the encoding of a successor. */
    private long[] words = new long[64];

    private Snapshot loadedSnapshot;

    /** Whether the kernel may have left the loaded state, and must be restored before the next step. */
    private boolean needsRestore;

    /** Whether every step so far was an observation or left the loaded state unchanged. */
    private boolean stuck;

    /** The number of allocations that the current action attempted when it was taken without a variant. */
    private int allocationsOfAction;

    /**
     * The state after the current step if the quick checks have refused it, else null. If they accept it when asked
     * again, the design is not deterministic.
     */
    private @Nullable Machine stateRefusedByQuickChecks;

    /**
     * The changes (see {@link #describeLastChange}) that are known to be safe for lockless readers such as fast GUP,
     * each with the monitors that the readers met. The same change occurs in many states, and is raced only once.
     */
    private final Map<LongArrayList, Integer> monitorsOfSafeChanges = new HashMap<>();

    /** The design's part of the loaded state, if there are races. */
    private long[] designBefore = {};

    /** @param storedIds the {@link IdKinds} that a design with declared symmetry stores, or null if it declares none */
    PairExpander(
            Question question, ActionTable actionTable, Design design, @Nullable BitSet storedIds, CheckedStateCache checkedStates) {
        super(question, actionTable, checkedStates);
        this.storedIds = storedIds;
        Bounds bounds = question.preset().bounds();
        this.design = design;
        this.kernel = design.boot(bounds);
        Twin start = new Twin(bounds, kernel, question.compare(), Observer.NONE);
        this.startMachine = start.machine();
        this.allowsRefinement = question.compare().refines();
        this.impl = start.implementation();
        this.quick = new QuickChecks(impl);
        // The search itself checks progress, once for each state.
        this.checker = new StepChecker(impl, allowsRefinement ? Compare.REFINEMENT : Compare.STATE, oracleOfChecker);
        this.startSnapshot = kernel.snapshot();
        this.rejections = new int[actionTable.size()];
        this.bootDesignWords = kernel.designState().save().length;
        this.wordsPerSavedTags = 1 + (bounds.granules() + TAGS_PER_WORD - 1) / TAGS_PER_WORD;
        this.loadedSnapshot = startSnapshot;
        this.hasRaces = question.preset().hasRaces();
        this.loadsSetFlags = question.preset().isOn("age");
    }

    @Override
    public void initial(Sink sink) {
        // The initial state is emitted like a successor, at depth + 1.
        depth = -1;
        kernel.restore(startSnapshot);
        emitIfCorrect(0, startMachine, startSnapshot, sink);
    }

    @Override
    public void load(long[] from, int start, int length) {
        super.load(from, start, length);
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
        boolean checksEveryState = question.compare() == Compare.PROGRESS;
        if (checksEveryState) {
            checkProgress(sink);
        }
        if (depth == question.depth()) {
            sink.count(CoverageCounters.CUT);
            return;
        }
        if (hasRaces) {
            designBefore = kernel.designState().save();
        }
        descent.begin(machine, sink);
        if (!actionTable.rejectsAlike(quick, machine, rejections) || !kernel.isAt(loadedSnapshot)) {
            checkEachRejection(sink);
        }
        needsRestore = false;
        stuck = true;
        for (int action = 0; action < rejections.length; action++) {
            if (rejections[action] == QuickChecks.ENABLED) {
                step(action, sink);
                SavesTags save = failingSave(action);
                if (save != null) {
                    stepWithEachAllocationFailing(action, save, sink);
                }
            } else {
                sink.count(CoverageCounters.rejection(actionTable.kind(action), rejections[action]));
            }
        }
        if (!checksEveryState && !descent.isFound()) {
            checkProgress(sink);
        }
        if (stuck) {
            sink.count(CoverageCounters.STUCK);
        }
    }

    /** Counts those of the design's own conditions that hold in the loaded state. The search must reach each. */
    private void countDesignConditions(Sink sink) {
        int counter = CoverageCounters.SOMETIMES;
        for (boolean holds : impl.ownProperties().reached(machine).values()) {
            if (holds) {
                sink.count(counter);
            }
            counter++;
        }
    }
    
    @Override
    @Nullable
    Stall stall() {
        kernel.restore(loadedSnapshot);
        return impl.stall();
    }

    /**
     * Runs the rejected operations one by one, after their batch has failed. Reports each that the implementation does
     * not reject alike, or that changes its state.
     */
    private void checkEachRejection(Sink sink) {
        boolean found = false;
        for (int action = 0; action < rejections.length; action++) {
            kernel.restore(loadedSnapshot);
            Rejection rejection = actionTable.op(action).guard(machine);
            rejections[action] = rejection == null ? QuickChecks.ENABLED : rejection.ordinal();
            if (rejection != null && (!quick.isRejected(actionTable.op(action), rejection) || !kernel.isAt(loadedSnapshot))) {
                found = true;
                judgeInFull(action, sink);
            }
        }
        if (!found) {
            throw design.notRepeated();
        }
        kernel.restore(loadedSnapshot);
    }

    /** Takes a step that the specification allows. */
    private void step(int action, Sink sink) {
        if (needsRestore) {
            kernel.restore(loadedSnapshot);
        }
        needsRestore = true;
        Op op = currentStep(action);
        Outcome spec = op.step(machine);
        int monitorsMet = quick.step(actionTable.get(action), op, machine, spec.result());
        if (variant == null) {
            allocationsOfAction = impl.allocations();
        }
        // Races are tried only on the plain operation, and only on the contpte blocks that it has written.
        Set<PteRace> races = hasRaces && variant == null ? impl.raceWindows().inWrittenBlocks() : Set.of();
        LongArrayList change = races.isEmpty() ? null : describeLastChange();
        if (monitorsMet != QuickChecks.WRONG && emitIfBothAgree(action, spec, sink)) {
            countMonitors(monitorsMet, sink);
            descent.see(machine, action, spec.machine());
        } else {
            stuck = false;
            if (!judgeInFull(action, sink)) {
                return;
            }
        }
        if (change != null) {
            stepWithRaces(action, races, change, sink);
        }
    }

    // ---- failing allocations

    /**
     * Takes an operation that saves tags again for each allocation that it reaches: with all allocations from the nth
     * on failing, and with only the nth failing. The engine sees all these variants as the same action.
     */
    private void stepWithEachAllocationFailing(int action, SavesTags save, Sink sink) {
        for (int nth = 1; nth <= Op.Alloc.MAX_NTH; nth++) {
            Op failsFromNth = save.withTagalloc(Op.Alloc.failsFrom(nth));
            int allocations = failsFromNth.equals(save) ? allocationsOfAction : allocationsIn(action, failsFromNth);
            if (allocations < nth) {
                break;
            }
            // Without refinement, only an allocation that the specification makes too may fail.
            if (!allowsRefinement && succeedsInSpecification(failsFromNth)) {
                break;
            }
            if (nth > 1) {
                variant = failsFromNth;
                step(action, sink);
            }
            // If the design stops allocating at the failure, failing only the nth is the same step again.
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

    // ---- races
    
    /** What a run with a racing access has done: its result, the bit that hardware set, and the state after it. */
    private record RaceEffect(Result result, HardwareEvent.Marked mark, Snapshot state) {}

    /** Encodes what a lockless reader could see of the last step: its writes, and the design's state before it. */
    private LongArrayList describeLastChange() {
        LongArrayList change = new LongArrayList();
        quick.appendLastStep(change);
        change.addAll(designBefore);
        return change;
    }

    /** Takes the step again with each race at each moment. All of them count as the step's own action. */
    private void stepWithRaces(int action, Set<PteRace> races, LongArrayList change, Sink sink) {
        List<PteRace> readers = new ArrayList<>();
        for (PteRace race : races) {
            if (!race.isPossible(machine)) {
                continue;
            }
            if (race.access() == RacingAccess.GUP) {
                readers.add(race);
            } else if (race.access() == RacingAccess.STORE || loadsSetFlags) {
                Set<RaceEffect> outcomes = new HashSet<>();
                atEachMoment(action, race, (op, run) -> judgeAccess(action, op, race, run, outcomes, sink));
            }
        }
        // The cache key also covers the number of readers and the kind of operation, packed into one word.
        change.add(Ops.KINDS.size() * readers.size() + actionTable.kind(action));
        Integer cached = monitorsOfSafeChanges.get(change);
        int monitorsMet = cached == null ? judgeReaders(action, readers, change, sink) : cached;
        countMonitors(monitorsMet, sink);
    }

    /**
     * Runs an action with the race before its first PTE write, then before its second, and so on until the operation
     * ends before the race. Then does the same for its PTE reads. Passes each run to {@code judgeRun}.
     */
    private void atEachMoment(int action, PteRace race, BiConsumer<Raced, QuickChecks.Race> judgeRun) {
        for (boolean beforeWrite : List.of(true, false)) {
            boolean overlapped = true;
            for (int number = 1; overlapped; number++) {
                Raced op = new Raced(actionTable.op(action), race.at(beforeWrite, number));
                variant = op;
                kernel.restore(loadedSnapshot);
                QuickChecks.Race run = quick.race(op, machine);
                judgeRun.accept(op, run);
                overlapped = run.overlapped();
            }
        }
        variant = null;
        needsRestore = true;
    }

    /**
     * Judges a run in which a load or store has raced, and emits its successor. A run is skipped if the access set no
     * bit in a PTE, or if an earlier run had the same effect. Otherwise it must match one of the outcomes that the
     * specification allows for this race.
     */
    private void judgeAccess(
            int action, Raced op, PteRace race, QuickChecks.Race run, Set<RaceEffect> outcomes, Sink sink) {
        HardwareEvent.Marked mark = run.mark();
        if (run.monitorsMet() != QuickChecks.WRONG) {
            if (mark == null || !outcomes.add(new RaceEffect(run.result(), mark, kernel.snapshot(loadedSnapshot)))) {
                return;
            }
            for (Outcome allowed : race.outcomes(machine, mark.contiguous(), op::apply)) {
                if (allowed.result().equals(run.result()) && emitIfBothAgree(action, allowed, sink)) {
                    countMonitors(run.monitorsMet(), sink);
                    return;
                }
                stateRefusedByQuickChecks = null;
            }
        }
        judgeInFull(action, sink);
    }

    /**
     * Races each lockless reader with the action at each moment. A reader changes nothing, so no state is emitted.
     * Returns the monitors whose preconditions the readers have met, or 0 after a failure.
     */
    private int judgeReaders(int action, List<PteRace> readers, LongArrayList change, Sink sink) {
        IntArrayList verdicts = new IntArrayList();
        for (PteRace reader : readers) {
            atEachMoment(action, reader, (op, run) -> {
                verdicts.add(run.monitorsMet());
                if (run.monitorsMet() == QuickChecks.WRONG) {
                    judgeInFull(action, sink);
                }
            });
        }
        if (verdicts.contains(QuickChecks.WRONG)) {
            return 0;
        }
        if (monitorsOfSafeChanges.size() == MAX_REMEMBERED_CHANGES) {
            monitorsOfSafeChanges.clear();
        }
        int monitorsMet = verdicts.primitiveStream().reduce(0, (first, second) -> first | second);
        monitorsOfSafeChanges.put(change, monitorsMet);
        return monitorsMet;
    }

    // ---- successors

    /** Emits the step's resulting state; returns false if the two sides differ, or the step breaks an invariant. */
    private boolean emitIfBothAgree(int action, Outcome allowed, Sink sink) {
        if (!question.trustsSpecification() && breaksInvariant(action, allowed, sink)) {
            return false;
        }
        Machine spec = allowed.machine();
        // The successor is the specification's own state, unless it has to adopt a choice of the design.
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
        if (isUnchanged && quick.hasCorrectCounters()) {
            sink.stays(action);
            return true;
        }
        stuck = stuck && actionTable.onlyObserves(action);
        return emitIfCorrect(action, next, after, sink);
        }
        
        private boolean breaksInvariant(int action, Outcome allowed, Sink sink) {
        TakenStep step = new TakenStep(machine, currentStep(action), allowed);
        return !coverage.judgeStep(step, sink).isEmpty();
        }

    private static void countMonitors(int monitorsMet, Sink sink) {
        // Visit each set bit, lowest first.
        for (int rest = monitorsMet; rest != 0; rest &= rest - 1) {
            sink.count(CoverageCounters.monitor(Integer.numberOfTrailingZeros(rest)));
        }
    }

    /**
     * Judges a step that the quick checks did not accept, with the full checker. If refinement allows the step, emits
     * its successor and returns true. Otherwise reports the failure, if {@link Question#wanted} selects it, and returns
     * false. If the two tiers contradict each other, the design is not deterministic.
     */
    private boolean judgeInFull(int action, Sink sink) {
        stopTrustingSpecification();
        Machine refusedState = stateRefusedByQuickChecks;
        stateRefusedByQuickChecks = null;
        Op op = currentStep(action);
        Divergence divergence;
        if (allowsRefinement) {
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
     * Emits a state if both sides agree in it, and returns whether they do. A state in the cache has been compared
     * before, so only the counters that snapshots omit are checked.
     */
    private boolean emitIfCorrect(int action, Machine after, Snapshot state, Sink sink) {
        int length = encode(after, state);

        fingerprint.of(words, depthWords, length - depthWords);
        boolean known = checkedStates.has(fingerprint);
        // The initial state is not compared: its first step reports any mismatch.
        boolean isInitial = depth < 0;
        if (!isInitial && !(known ? quick.hasCorrectCounters() : isCorrect(after))) {
            stateRefusedByQuickChecks = known ? null : after;
            return false;
        }
        if (!known) {
            Fingerprint stateKey = canonicalKey();
            checkedStates.add(fingerprint, stateKey.hi(), stateKey.lo());
        }
        sink.next(action, checkedStates.hi(), checkedStates.lo(), words, 0, length);
        return true;
    }

    /** Whether the quick checks find the implementation in this state of the specification. */
    private boolean isCorrect(Machine after) {
        if (!allowsRefinement) {
            return quick.isConsistent(after);
        }
        return question.trustsSpecification() ? quick.isExactlyIn(after) : quick.isExactlyInValidState(after);
    }

    /**
     * Called when the design departs from the specification's own states. From here on the invariants could find a bug
     * of the design, so a search that has skipped them ({@link Question#trustsSpecification}) must begin again.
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
        int length = encode(refined.outcome().machine(), state);
        fingerprint.of(words, depthWords, length - depthWords);
        Fingerprint stateKey = canonicalKey();
        sink.next(action, stateKey.hi(), stateKey.lo(), words, 0, length);
    }

    /** The key of the state that was just encoded and fingerprinted. */
    private Fingerprint canonicalKey() {
        if (canonicalizer == null) {
            return fingerprint;
        }
        BitSet stored = storedIds;
        Bits code;
        if (stored == null) {
            code = canonicalizer.code(hiddenState());
        } else {
            // The design's own state cannot be renumbered, so it is appended as it is.
            code = canonicalizer.codeKeeping(stored, impl.hiddenState());
            for (long word : kernel.designState().save()) {
                code.put(word, Bits.WORD);
            }
        }
        key.of(code.array(), 0, code.words());
        return key;
    }

    /** Encodes the state; returns its length in words. */
    private int encode(Machine after, Snapshot state) {
        encode(after);
        int machineWords = bits.words();
        int length = machineWords + state.packedWords();
        if (words.length < length) {
            words = Arrays.copyOf(words, 2 * length);
        }
        System.arraycopy(bits.array(), 0, words, 0, machineWords);
        state.pack(words, machineWords);
        return length;
    }

    /**
     * The implementation state that the specification lacks. Fails if the design holds more than {@link HiddenState}
     * covers.
     */
    private HiddenState hiddenState() {
        HiddenState hiddenState = impl.hiddenState();
        int designWords = kernel.designState().save().length - bootDesignWords;
        if (designWords != wordsPerSavedTags * hiddenState.savedTagsCount()) {
            throw new IllegalStateException(
                    "the design keeps more than one set of saved tags per swap slot: switch symmetry off");
        }
        return hiddenState;
    }
}
