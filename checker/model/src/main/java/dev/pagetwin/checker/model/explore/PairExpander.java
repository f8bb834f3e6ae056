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
 * Expands combined states of the specification and an implementation. A state encodes its depth (if limited), the
 * specification state and the implementation's snapshot.
 *
 * <p>Both sides agree in every loaded state, so comparing after each step suffices. Operations that the specification
 * rejects run on the implementation as one batch, followed by a single check that nothing changed.
 */
final class PairExpander extends MachineExpander {
    private static final int MAX_REMEMBERED_CHANGES = 1 << 15;

    private final Design design;
    private final Kernel kernel;
    private final Implementation impl;
    private final QuickChecks quick;
    private final Oracle oracleOfChecker = new Oracle();
    private final StepChecker checker;
    private final Machine startMachine;
    private final Snapshot startSnapshot;

    /** For each action, the ordinal of its rejection in the loaded state. */
    private final int[] reasons;

    private final int bootDesignWords;
    private final int recordWords;
    private final boolean refines;
    private final boolean hasRaces;
    private final @Nullable BitSet storedIds;

    /** A preset without aging has no load that sets the access flag, whether it races or not. */
    private final boolean loadsSetFlags;

    private long[] words = new long[64];
    private Snapshot snapshot;

    /** Whether the kernel may have left the loaded state. */
    private boolean moved;

    /** Whether every step so far was an observation or left the loaded state unchanged. */
    private boolean stuck;

    /** The allocations that the current action has tried without a variant, if it saves tags. */
    private int allocationsOfAction;

    /** The state after the current step, if the fast checks have not accepted it. */
    private @Nullable Machine doubted;

    /** The changes that every lockless reader has survived: a step's writes, and the design's state before it. */
    private final Map<LongArrayList, Integer> safeForReaders = new HashMap<>();

    /** The design's part of the loaded state, if there are races. */
    private long[] designBefore = {};

    /** @param storedIds the {@link IdKinds} that a design with declared symmetry stores, or null if it declares none */
    PairExpander(
            Question question, ActionTable moves, Design design, @Nullable BitSet storedIds, CheckedStateCache judged) {
        super(question, moves, judged);
        this.storedIds = storedIds;
        Bounds bounds = question.preset().bounds();
        this.design = design;
        this.kernel = design.boot(bounds);
        Twin start = new Twin(bounds, kernel, question.compare(), Observer.NONE);
        this.startMachine = start.machine();
        this.refines = question.compare().refines();
        this.impl = start.implementation();
        this.quick = new QuickChecks(impl);
        // The search itself checks progress, once for each state.
        this.checker = new StepChecker(impl, refines ? Compare.REFINEMENT : Compare.STATE, oracleOfChecker);
        this.startSnapshot = kernel.snapshot();
        this.reasons = new int[moves.size()];
        this.bootDesignWords = kernel.designState().save().length;
        this.recordWords = 1 + (bounds.granules() + 15) / 16;
        this.snapshot = startSnapshot;
        this.hasRaces = question.preset().hasRaces();
        this.loadsSetFlags = question.preset().isOn("age");
    }

    @Override
    public void initial(Sink sink) {
        depth = -1;
        kernel.restore(startSnapshot);
        next(0, startMachine, startSnapshot, sink);
    }

    @Override
    public void load(long[] from, int start, int length) {
        super.load(from, start, length);
        int used = loadedWords();
        snapshot = Snapshot.unpacked(from, start + used, length - used);
        kernel.restore(snapshot);
    }

    /**
     * With refinement, the step that reached a state has judged it. The invariants then run only for their coverage.
     */
    @Override
    public @Nullable String violation() {
        if (question.trustsSpecification()) {
            return null;
        }
        String violation = super.violation();
        return refines ? null : violation;
    }

    /** @throws Unsupported if the design's state differs after it is saved and loaded */
    @Override
    public void expand(Sink sink) {
        coverageCounts.count(machine, sink);
        int counter = CoverageCounters.SOMETIMES;
        for (boolean holds : impl.ownProperties().reached(machine).values()) {
            if (holds) {
                sink.count(counter);
            }
            counter++;
        }
        if (!kernel.isAt(snapshot)) {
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
        if (!moves.rejectsAlike(quick, machine, reasons) || !kernel.isAt(snapshot)) {
            checkEachRejection(sink);
        }
        moved = false;
        stuck = true;
        for (int action = 0; action < reasons.length; action++) {
            if (reasons[action] == QuickChecks.ENABLED) {
                step(action, sink);
                SavesTags save = failingSave(action);
                if (save != null) {
                    stepWithEachNth(action, save, sink);
                }
            } else {
                sink.count(CoverageCounters.rejection(moves.kind(action), reasons[action]));
            }
        }
        if (!checksEveryState && !descent.isFound()) {
            checkProgress(sink);
        }
        if (stuck) {
            sink.count(CoverageCounters.STUCK);
        }
    }

    @Override
    @Nullable
    Stall stall() {
        kernel.restore(snapshot);
        return impl.stall();
    }

    /** Finds the rejected operations to which the implementation answers otherwise, or which change its state. */
    private void checkEachRejection(Sink sink) {
        boolean found = false;
        for (int action = 0; action < reasons.length; action++) {
            kernel.restore(snapshot);
            Rejection rejection = moves.op(action).guard(machine);
            reasons[action] = rejection == null ? QuickChecks.ENABLED : rejection.ordinal();
            if (rejection != null && (!quick.isRejected(moves.op(action), rejection) || !kernel.isAt(snapshot))) {
                found = true;
                disagree(action, sink);
            }
        }
        if (!found) {
            throw design.notRepeated();
        }
        kernel.restore(snapshot);
    }

    /** Takes a step that the specification allows. */
    private void step(int action, Sink sink) {
        if (moved) {
            kernel.restore(snapshot);
        }
        moved = true;
        Op op = currentStep(action);
        Outcome spec = op.step(machine);
        int monitorsMet = quick.step(moves.get(action), op, machine, spec.result());
        if (variant == null) {
            allocationsOfAction = impl.allocations();
        }
        Set<PteRace> races = hasRaces && variant == null ? impl.raceWindows().inWrittenBlocks() : Set.of();
        LongArrayList change = races.isEmpty() ? null : lastChange();
        if (monitorsMet != QuickChecks.WRONG && arrives(action, spec, sink)) {
            countMonitors(monitorsMet, sink);
            descent.see(machine, action, spec.machine());
        } else {
            stuck = false;
            if (!disagree(action, sink)) {
                return;
            }
        }
        if (change != null) {
            stepWithRaces(action, races, change, sink);
        }
    }

    // ---- failing allocations

    /**
     * Takes a failing save again for each allocation that the design reaches. All of them count as the save's own
     * action.
     */
    private void stepWithEachNth(int action, SavesTags save, Sink sink) {
        for (int nth = 1; nth <= Op.Alloc.MAX_NTH; nth++) {
            Op lasting = save.withTagalloc(Op.Alloc.failsFrom(nth));
            int allocations = lasting.equals(save) ? allocationsOfAction : allocationsIn(action, lasting);
            // The strict comparison knows only the reference's allocations.
            if (allocations < nth || !refines && lasting.step(machine).result().equals(Result.OK)) {
                break;
            }
            if (nth > 1) {
                variant = lasting;
                step(action, sink);
            }
            // A single failure differs from a lasting one only for a design that goes on allocating.
            if (allocations > nth) {
                variant = save.withTagalloc(Op.Alloc.failsAt(nth));
                step(action, sink);
            }
        }
        variant = null;
    }

    private int allocationsIn(int action, Op save) {
        kernel.restore(snapshot);
        moved = true;
        quick.step(moves.get(action), save, machine, save.step(machine).result());
        return impl.allocations();
    }

    // ---- races

    private LongArrayList lastChange() {
        LongArrayList change = new LongArrayList();
        quick.appendLastStep(change);
        change.addAll(designBefore);
        return change;
    }

    /** Takes the step again with each race at each moment. All of them count as the step's own action. */
    private void stepWithRaces(int action, Set<PteRace> races, LongArrayList change, Sink sink) {
        List<PteRace> readers = new ArrayList<>();
        for (PteRace race : races) {
            if (race.isPossible(machine) && race.access() == RacingAccess.GUP) {
                readers.add(race);
            } else if (race.isPossible(machine) && (race.access() == RacingAccess.STORE || loadsSetFlags)) {
                Set<List<Object>> outcomes = new HashSet<>();
                atEachMoment(action, race, (op, run) -> judgeAccess(action, op, race, run, outcomes, sink));
            }
        }
        change.add(Ops.KINDS.size() * readers.size() + moves.kind(action));
        Integer known = safeForReaders.get(change);
        countMonitors(known == null ? judgeReaders(action, readers, change, sink) : known, sink);
    }

    private void atEachMoment(int action, PteRace race, BiConsumer<Raced, QuickChecks.Race> judgeRun) {
        for (boolean beforeWrite : List.of(true, false)) {
            boolean overlapped = true;
            for (int number = 1; overlapped; number++) {
                Raced op = new Raced(moves.op(action), race.at(beforeWrite, number));
                variant = op;
                kernel.restore(snapshot);
                QuickChecks.Race run = quick.race(op, machine);
                judgeRun.accept(op, run);
                overlapped = run.overlapped();
            }
        }
        variant = null;
        moved = true;
    }

    /** Many moments end alike. Each outcome is one transition. */
    private void judgeAccess(
            int action, Raced op, PteRace race, QuickChecks.Race run, Set<List<Object>> outcomes, Sink sink) {
        HardwareEvent.Marked mark = run.mark();
        if (run.monitorsMet() != QuickChecks.WRONG) {
            if (mark == null || !outcomes.add(List.of(run.result(), mark, kernel.snapshot(snapshot)))) {
                return;
            }
            for (Outcome allowed : race.outcomes(machine, mark.contiguous(), op::apply)) {
                if (allowed.result().equals(run.result()) && arrives(action, allowed, sink)) {
                    countMonitors(run.monitorsMet(), sink);
                    return;
                }
                doubted = null;
            }
        }
        disagree(action, sink);
    }

    /** A reader leads to no new state. Returns the monitors whose preconditions the readers have met. */
    private int judgeReaders(int action, List<PteRace> readers, LongArrayList change, Sink sink) {
        IntArrayList verdicts = new IntArrayList();
        for (PteRace reader : readers) {
            atEachMoment(action, reader, (op, run) -> {
                verdicts.add(run.monitorsMet());
                if (run.monitorsMet() == QuickChecks.WRONG) {
                    disagree(action, sink);
                }
            });
        }
        if (verdicts.contains(QuickChecks.WRONG)) {
            return 0;
        }
        if (safeForReaders.size() == MAX_REMEMBERED_CHANGES) {
            safeForReaders.clear();
        }
        int monitorsMet = verdicts.primitiveStream().reduce(0, (first, second) -> first | second);
        safeForReaders.put(change, monitorsMet);
        return monitorsMet;
    }

    // ---- successors

    /** Emits the step's resulting state; returns false if the two sides differ, or the step breaks an invariant. */
    private boolean arrives(int action, Outcome allowed, Sink sink) {
        if (!question.trustsSpecification()
                && !coverageCounts
                        .judgeStep(new TakenStep(machine, currentStep(action), allowed), sink)
                        .isEmpty()) {
            return false;
        }
        Machine spec = allowed.machine();
        Machine next = quick.adopted(spec);
        if (next == null) {
            return false;
        }
        if (next != spec) {
            leaveSpecification();
        }
        Snapshot after = kernel.snapshot(snapshot);
        if (next != spec && !quick.isConsistent(spec)) {
            return false;
        }
        moved = after != snapshot;
        if (!moved && (next == machine || next.equals(machine)) && quick.isCounted()) {
            sink.stays(action);
            return true;
        }
        stuck = stuck && moves.onlyObserves(action);
        return next(action, next, after, sink);
    }

    private static void countMonitors(int monitorsMet, Sink sink) {
        for (int rest = monitorsMet; rest != 0; rest &= rest - 1) {
            sink.count(CoverageCounters.monitor(Integer.numberOfTrailingZeros(rest)));
        }
    }

    /**
     * Judges a step that the fast checks did not accept. Reports a failure if it matches the filter. Returns whether
     * the step is right after all.
     */
    private boolean disagree(int action, Sink sink) {
        leaveSpecification();
        Machine doubtedState = doubted;
        doubted = null;
        Op op = currentStep(action);
        Divergence divergence;
        if (refines) {
            JudgedStep refined = quick.judgeLastStep(checker, op, machine, depth + 1);
            divergence = refined.divergence();
            if (divergence == null) {
                countMonitors(oracleOfChecker.monitorsMet(), sink);
                if (variant == null) {
                    descent.see(machine, action, refined.outcome().machine());
                }
                emitRefined(action, refined, sink);
                if (doubtedState != null && isCorrect(doubtedState)) {
                    // A method such as expectedTags has given two answers in one state.
                    throw design.notRepeated();
                }
                kernel.restore(snapshot);
                return true;
            }
        } else {
            kernel.restore(snapshot);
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
        kernel.restore(snapshot);
        return false;
    }

    /** Emits a state; returns false if the two sides differ. */
    private boolean next(int action, Machine after, Snapshot state, Sink sink) {
        int length = encode(after, state);

        print.of(words, head, length - head);
        boolean known = judged.has(print);
        // A mismatch at boot is reported by the first step.
        if (depth >= 0 && !(known ? quick.isCounted() : isCorrect(after))) {
            doubted = known ? null : after;
            return false;
        }
        if (!known) {
            Fingerprint its = key();
            judged.add(print, its.hi(), its.lo());
        }
        sink.next(action, judged.hi(), judged.lo(), words, 0, length);
        return true;
    }

    private boolean isCorrect(Machine after) {
        if (!refines) {
            return quick.isConsistent(after);
        }
        return question.trustsSpecification() ? quick.isExactlyIn(after) : quick.needsNoRefinement(after);
    }

    /** From here on, the invariants could find a bug of the design. So a search that has skipped them begins again. */
    private void leaveSpecification() {
        if (question.trustsSpecification()) {
            throw new Exploration.DesignDiffers();
        }
    }

    /**
     * Emits the state after a step that only refinement accepts. It is not cached, as the cache stands for the fast
     * checks.
     */
    private void emitRefined(int action, JudgedStep refined, Sink sink) {
        if (refined.differs()) {
            sink.count(CoverageCounters.DIFFERING);
        }
        Snapshot state = kernel.snapshot(snapshot);
        int length = encode(refined.outcome().machine(), state);
        print.of(words, head, length - head);
        Fingerprint stateKey = key();
        sink.next(action, stateKey.hi(), stateKey.lo(), words, 0, length);
    }

    /** The key of the state that was just encoded and fingerprinted. */
    private Fingerprint key() {
        if (canon == null) {
            return print;
        }
        BitSet stored = storedIds;
        Bits code = stored == null ? canon.code(hiddenState()) : canon.codeKeeping(stored, impl.hiddenState());
        if (stored != null) {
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
        int own = bits.words();
        int length = own + state.packedWords();
        if (words.length < length) {
            words = Arrays.copyOf(words, 2 * length);
        }
        System.arraycopy(bits.array(), 0, words, 0, own);
        state.pack(words, own);
        return length;
    }

    /**
     * The implementation state that the specification lacks. Fails if the design holds more than {@link HiddenState}
     * covers.
     */
    private HiddenState hiddenState() {
        HiddenState hiddenState = impl.hiddenState();
        int designWords = kernel.designState().save().length - bootDesignWords;
        if (designWords != recordWords * hiddenState.savedTagsCount()) {
            throw new IllegalStateException(
                    "the design keeps more than one set of saved tags per swap slot: switch symmetry off");
        }
        return hiddenState;
    }
}
