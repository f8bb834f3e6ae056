package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.explore.encoding.Bits;
import dev.pagetwin.checker.model.explore.encoding.Canonicalizer;
import dev.pagetwin.checker.model.explore.engine.Fingerprint;
import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.JudgedStep;
import dev.pagetwin.checker.model.twin.Oracle;
import dev.pagetwin.checker.model.twin.QuickChecks;
import dev.pagetwin.checker.model.twin.RunObserver;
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
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.MmId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/**
 * Computes the successors of a pair: a state of the specification and one of the design's {@link Kernel}, which are
 * known to agree. The kernel must also reject what the specification rejects, without changing its state.
 *
 * <p>A step is judged first by {@link #emitIfQuickChecksPass}, which accepts nearly all steps cheaply, and otherwise by
 * {@link #judgeInFull}.
 */
final class PairExpander extends MachineExpander {
    /** The size at which {@link #monitorsOfPassedSteps} is emptied. */
    private static final int MAX_CACHED_STEPS = 1 << 15;

    private final Design design;
    private final LoadedKernel kernel;
    private final Implementation impl;
    private final QuickChecks quick;
    private final PairEmitter emitter;
    private final StepChecker checker;
    private final Oracle oracleOfChecker = new Oracle();
    private final Machine bootMachine;
    private final boolean permitsDesignChoices;
    private final boolean presetHasRaces;

    /** A load only sets the access flag, so loads are tried only with aging. */
    private final boolean triesLoads;

    /**
     * For each action, the ordinal of its {@link Rejection} in the loaded state, or {@link QuickChecks#NOT_REJECTED}.
     */
    private final int[] rejections;

    /** For the key of each step whose lockless readers have passed, the bit mask of the monitors that applied. */
    private final Map<LongArrayList, Integer> monitorsOfPassedSteps = new HashMap<>();

    /** The bulk calls of each process. Empty unless the preset tries them. */
    private final Map<MmId, List<Bulk>> bulkCalls;

    private long[] loadedDesignState = {};

    /** True as long as no step has changed the loaded state, or has failed the quick checks. */
    private boolean isStateStuck;

    /** The state that the quick checks have just refused, or null. It serves to detect a nondeterministic design. */
    private @Nullable Machine refusedSuccessor;

    /** @param storedIds the kinds of id in the design's own data, which cannot be renumbered; null if unknown */
    PairExpander(
            ExplorationSettings settings,
            ActionTable actionTable,
            Design design,
            @Nullable BitSet storedIds,
            CheckedStateCache checkedStates) {
        super(settings, actionTable, checkedStates);

        Bounds bounds = settings.preset().bounds();
        this.design = design;
        Kernel bootedKernel = design.boot(bounds);
        Twin start = new Twin(bounds, bootedKernel, settings.compare(), RunObserver.NONE);
        this.bootMachine = start.machine();
        this.impl = start.implementation();
        this.quick = new QuickChecks(impl);
        this.kernel = new LoadedKernel(bootedKernel);
        this.rejections = new int[actionTable.size()];
        this.permitsDesignChoices = settings.compare().permitsDesignChoices();
        this.presetHasRaces = settings.preset().hasRaces();
        this.bulkCalls = settings.preset().triesBulkCalls() ? EveryBulkCall.byCaller(bounds) : Map.of();
        this.triesLoads = settings.preset().enablesPath("age");
        // Deadlocks are looked for once for each state, so this checker does not.
        this.checker =
                new StepChecker(impl, permitsDesignChoices ? Compare.REFINEMENT : Compare.STATE, oracleOfChecker);
        PairSymmetry symmetry = new PairSymmetry(bounds, bootedKernel, impl, storedIds);
        this.emitter = new PairEmitter(encoder, symmetry, checkedStates);
    }

    /** Does not compare the two models. A mismatch shows after the first step. */
    @Override
    public void emitInitialStates(Sink sink) {
        loaded.prepareForInitialState();
        emitter.encode(bootMachine, kernel.restoreBootState());
        emitter.emitAndCache(ACTION_OF_INITIAL_STATE, /* isCached= */ emitter.lookUpInCache(), sink);
    }

    @Override
    public void load(long[] words, int from, int length) {
        int specWords = loaded.decode(words, from, length);
        kernel.load(words, from + specWords, length - specWords);
    }

    @Override
    public @Nullable String violation() {
        if (settings.trustsSpecification()) {
            return null;
        }
        if (permitsDesignChoices) {
            // The invariants were checked after each step. They run again only to count their coverage.
            super.violation();
            return null;
        }
        return super.violation();
    }

    /** @throws Unsupported if the design's methods {@code save} and {@code load} do not reproduce its state */
    @Override
    public void expand(Sink sink) {
        coverage.countState(loaded.machine(), sink);
        countDesignConditions(sink);
        impl.ownProperties().countFieldValues();
        if (!kernel.isInLoadedState()) {
            throw new Unsupported(
                    List.of(
                            "the design's state differs after it was saved and loaded; check its save and load, or give it these methods"));
        }
        // PROGRESS mode checks every state, even at the depth limit. Other modes first take the steps, which may make
        // the check unnecessary.
        boolean alwaysChecksProgress = settings.compare() == Compare.PROGRESS;
        if (alwaysChecksProgress) {
            checkProgress(sink);
        }
        boolean isAtDepthLimit = loaded.depth() == settings.depth();
        if (isAtDepthLimit) {
            sink.count(CoverageCounters.STATES_AT_DEPTH_LIMIT);
            return;
        }
        if (presetHasRaces) {
            loadedDesignState = kernel.saveDesignState();
        }
        progressProof.beginState(loaded.machine(), sink);
        findAndCheckRejections(sink);
        takeAllowedActions(sink);
        tryBulkCalls(sink);
        // Most states need no check. ProgressProof has the argument.
        if (!alwaysChecksProgress && !progressProof.isProven()) {
            checkProgress(sink);
        }
        // Only a statistic, and no failure.
        if (isStateStuck) {
            sink.count(CoverageCounters.STUCK_STATES);
        }
        if (impl.ownProperties().hasLeftovers()) {
            sink.count(CoverageCounters.LEFTOVERS);
        }
    }

    private void findAndCheckRejections(Sink sink) {
        // For speed, all rejected operations run as one batch, and the kernel's state is checked only at the end.
        boolean rejectsAlike = actionTable.findAndCompareRejections(quick, loaded.machine(), /* reasons= */ rejections);
        if (!rejectsAlike || !kernel.isInLoadedState()) {
            checkEachRejection(sink);
        }
    }

    private void checkEachRejection(Sink sink) {
        boolean foundMismatch = false;
        for (int action = 0; action < rejections.length; action++) {
            kernel.restore();
            Rejection rejection = actionTable.op(action).guard(loaded.machine());
            rejections[action] = rejection == null ? QuickChecks.NOT_REJECTED : rejection.ordinal();
            if (rejection != null && !isRejectedWithoutEffect(action, rejection)) {
                foundMismatch = true;
                judgeInFull(action, sink);
            }
        }
        // If the batch has failed but no single operation does, the design is not deterministic.
        if (!foundMismatch) {
            throw design.exceptionForUnrepeatedFailure();
        }
        kernel.restore();
    }

    private boolean isRejectedWithoutEffect(int action, Rejection expected) {
        return quick.isRejected(actionTable.op(action), expected) && kernel.isInLoadedState();
    }

    private void takeAllowedActions(Sink sink) {
        // The check of the rejections has left the kernel in the loaded state.
        kernel.setNeedsRestore(false);
        isStateStuck = true;
        for (int action = 0; action < rejections.length; action++) {
            if (rejections[action] == QuickChecks.NOT_REJECTED) {
                takeWithAllVariants(action, sink);
            } else {
                sink.count(CoverageCounters.indexOfRejection(actionTable.kind(action), rejections[action]));
            }
        }
    }

    private void countDesignConditions(Sink sink) {
        // The conditions have consecutive counters, in the order of the map.
        int counter = CoverageCounters.FIRST_DESIGN_CONDITION;
        for (boolean holds :
                impl.ownProperties().conditionsReached(loaded.machine()).values()) {
            if (holds) {
                sink.count(counter);
            }
            counter++;
        }
    }

    @Override
    @Nullable
    Stall findStall() {
        kernel.restore();
        return impl.findStall();
    }

    // ---- steps

    /** The variants are the step with each tag allocation failing, and with each race. */
    private void takeWithAllVariants(int action, Sink sink) {
        int allocations = takeStep(action, sink);
        SavesTags save = actionTable.tagSaveWithInjectedFailure(action);
        if (save != null) {
            takeWithEachAllocationFailing(action, save, allocations, sink);
        }
    }

    /** Returns the number of allocations that the implementation attempted without a race. */
    private int takeStep(int action, Sink sink) {
        kernel.prepareForStep();
        Op op = loaded.currentOp(action);
        Outcome expected = op.step(loaded.machine());
        int appliedMonitors = runOnKernel(action, op, expected.result());
        // Read these now, before further runs overwrite the record of this one.
        int allocations = impl.allocationsOfLastStep();
        RacesOfStep races = racesOfLastStep();

        boolean isCorrect = judgeStep(action, expected, appliedMonitors, sink);
        if (isCorrect && races != null) {
            takeWithEachRace(action, races, sink);
        }
        return allocations;
    }

    /** Returns {@link QuickChecks#CHECK_FAILED}, or a bit mask of the monitors that have applied. */
    private int runOnKernel(int action, Op op, Result expected) {
        return quick.runAndCheckEvents(actionTable.binding(action), op, loaded.machine(), expected);
    }

    private boolean judgeStep(int action, Outcome expected, int appliedMonitors, Sink sink) {
        boolean resultAndMonitorsPass = appliedMonitors != QuickChecks.CHECK_FAILED;
        if (resultAndMonitorsPass && emitIfQuickChecksPass(action, expected, sink)) {
            CoverageCounters.countMonitors(appliedMonitors, sink);
            progressProof.noteStep(loaded.machine(), action, expected.machine());
            return true;
        }
        isStateStuck = false;
        return judgeInFull(action, sink);
    }

    /**
     * With three allocations (x fails), the caller has taken {@code xxx}. This adds {@code x..}, {@code .xx},
     * {@code .x.} and {@code ..x}.
     */
    private void takeWithEachAllocationFailing(int action, SavesTags save, int allocationsOfSave, Sink sink) {
        for (int nth = 1; nth <= Op.Alloc.MAX_NTH; nth++) {
            Op failsFromNth = save.withTagalloc(Op.Alloc.failsFrom(nth));
            boolean isTakenAlready = failsFromNth.equals(save);
            int allocations = isTakenAlready ? allocationsOfSave : countAllocationsOf(action, failsFromNth);
            if (allocations < nth) {
                break;
            }
            // The specification makes fewer than n allocations, and the design more. Skip that unless it may differ.
            if (!permitsDesignChoices && succeedsInSpecification(failsFromNth)) {
                break;
            }
            if (!isTakenAlready) {
                loaded.beginVariant(failsFromNth);
                takeStep(action, sink);
            }
            // "Only the nth" is a new pattern only if the design allocates again after the failure.
            if (allocations > nth) {
                loaded.beginVariant(save.withTagalloc(Op.Alloc.failsAt(nth)));
                takeStep(action, sink);
            }
        }
        loaded.endVariant();
    }

    private boolean succeedsInSpecification(Op op) {
        return op.step(loaded.machine()).result().equals(Result.OK);
    }

    private int countAllocationsOf(int action, Op variant) {
        kernel.restore();
        kernel.setNeedsRestore(true);
        Result expected = variant.step(loaded.machine()).result();
        runOnKernel(action, variant, expected);
        return impl.allocationsOfLastStep();
    }

    // ---- bulk calls. They add no behaviour, so the search does not go on from their results

    private void tryBulkCalls(Sink sink) {
        bulkCalls.forEach((caller, calls) -> {
            if (loaded.machine().alive(caller)) {
                kernel.restore();
                calls.forEach(call -> tryBulkCall(call, sink));
            }
        });
    }

    /** Begins and ends in the loaded state. */
    private void tryBulkCall(Bulk call, Sink sink) {
        Outcome expected = call.apply(loaded.machine());
        boolean hasResult = quick.runsWithResult(call, expected.result());
        if (hasResult && expected.machine() == loaded.machine() && kernel.isInLoadedState()) {
            return;
        }
        boolean passes = hasResult && quick.passesExactCheck(expected.machine());
        kernel.restore();
        if (passes) {
            return;
        }
        Divergence failure =
                checker.step(call, loaded.machine(), loaded.successorDepth()).divergence();
        kernel.restore();
        if (failure != null) {
            // The engine knows only actions, so the call counts as a variant of the first.
            loaded.beginVariant(call);
            report(/* action= */ 0, failure, sink);
            loaded.endVariant();
        }
    }

    // ---- races

    /** Null if the step has no races, or was already a variant of its operation. */
    private @Nullable RacesOfStep racesOfLastStep() {
        if (!presetHasRaces || loaded.isTakingVariant()) {
            return null;
        }
        Set<PteRace> races = impl.raceWindows().racesInWrittenBlocks();
        if (races.isEmpty()) {
            return null;
        }
        return new RacesOfStep(races, readerCacheKeyOfLastStep());
    }

    /**
     * Repeats a step at each of the {@link RaceMoments}, while another CPU's load or store may mark a PTE. Such a run
     * can give a further successor.
     */
    private void takeWithEachRace(int action, RacesOfStep racesOfStep, Sink sink) {
        List<PteRace> readers = new ArrayList<>();
        for (PteRace race : racesOfStep.races()) {
            if (!race.isPossible(loaded.machine())) {
                continue;
            }
            if (race.access() == RacingAccess.GUP) {
                readers.add(race);
            } else if (race.access() == RacingAccess.STORE || triesLoads) {
                takeAtEachMoment(action, race, sink);
            }
        }
        checkLocklessReaders(action, readers, racesOfStep.readerCacheKey(), sink);
    }

    /** A run adds nothing new if the access set no bit in a PTE, or if it had the same effect at an earlier moment. */
    private void takeAtEachMoment(int action, PteRace race, Sink sink) {
        Set<RaceEffect> seenEffects = new HashSet<>();
        PteRace timedRace = RaceMoments.first(race);
        while (timedRace != null) {
            Raced op = new Raced(actionTable.op(action), timedRace);
            QuickChecks.RacedStepResult run = runWithRace(op);
            HardwareEvent.Marked update = run.hardwareUpdate();
            if (run.hasFailed()) {
                judgeInFull(action, sink);
            } else if (update != null) {
                boolean isNewEffect = seenEffects.add(new RaceEffect(run.result(), update, kernel.currentSnapshot()));
                if (isNewEffect) {
                    // The access may come wholly before the step or wholly after it. Raced.apply() leaves it out.
                    Function<Machine, Outcome> stepWithoutRace = op::apply;
                    List<Outcome> allowed = race.outcomes(loaded.machine(), update.contiguous(), stepWithoutRace);
                    emitMatchingOutcome(action, run, allowed, sink);
                }
            }
            boolean accessWasDuringStep = run.overlapped();
            timedRace = RaceMoments.next(timedRace, accessWasDuringStep);
        }
        loaded.endVariant();
        // The last run has changed the kernel, so the next step must restore the loaded state first.
        kernel.setNeedsRestore(true);
    }

    private void emitMatchingOutcome(int action, QuickChecks.RacedStepResult run, List<Outcome> allowed, Sink sink) {
        if (emitIfAnyOutcomePasses(action, run.result(), allowed, sink)) {
            CoverageCounters.countMonitors(run.appliedMonitors(), sink);
        } else {
            judgeInFull(action, sink);
        }
    }

    /** What a reader sees depends on these. Call this at once, because the next step overwrites the events. */
    private LongArrayList readerCacheKeyOfLastStep() {
        LongArrayList key = new LongArrayList();
        quick.appendLastEventsToCacheKey(key);
        key.addAll(loadedDesignState);
        return key;
    }

    /**
     * Checks what a lockless reader, such as GUP-fast, sees at each of the {@link RaceMoments} of a step. A reader
     * changes nothing, so these runs give no new states. An operation makes the same writes in many states, so passes
     * are cached.
     *
     * @param key the action's {@link #readerCacheKeyOfLastStep}, to which this appends
     */
    private void checkLocklessReaders(int action, List<PteRace> readers, LongArrayList key, Sink sink) {
        key.add(packIntoOneWord(readers.size(), actionTable.kind(action)));
        Integer cached = monitorsOfPassedSteps.get(key);
        if (cached != null) {
            CoverageCounters.countMonitors(cached, sink);
            return;
        }
        int appliedMonitors = readAtEachMoment(action, readers, sink);
        boolean hasFailed = appliedMonitors == QuickChecks.CHECK_FAILED;
        if (hasFailed) {
            return;
        }
        if (monitorsOfPassedSteps.size() == MAX_CACHED_STEPS) {
            monitorsOfPassedSteps.clear();
        }
        monitorsOfPassedSteps.put(key, appliedMonitors);
        CoverageCounters.countMonitors(appliedMonitors, sink);
    }

    private static int packIntoOneWord(int readerCount, int operationKind) {
        return readerCount * Ops.KINDS.size() + operationKind;
    }

    /** The bit mask of the monitors that applied to any run; {@link QuickChecks#CHECK_FAILED} if a run failed. */
    private int readAtEachMoment(int action, List<PteRace> readers, Sink sink) {
        int appliedMonitors = 0;
        boolean hasFailed = false;
        for (PteRace reader : readers) {
            PteRace timedRead = RaceMoments.first(reader);
            while (timedRead != null) {
                QuickChecks.RacedStepResult run = runWithRace(new Raced(actionTable.op(action), timedRead));
                if (run.hasFailed()) {
                    hasFailed = true;
                    judgeInFull(action, sink);
                } else {
                    appliedMonitors |= run.appliedMonitors();
                }
                boolean accessWasDuringStep = run.overlapped();
                timedRead = RaceMoments.next(timedRead, accessWasDuringStep);
            }
            loaded.endVariant();
            kernel.setNeedsRestore(true);
        }
        return hasFailed ? QuickChecks.CHECK_FAILED : appliedMonitors;
    }

    private QuickChecks.RacedStepResult runWithRace(Raced op) {
        // The checks are passed only the action, so record the race.
        loaded.beginVariant(op);
        kernel.restore();
        return quick.runWithRace(op, loaded.machine());
    }

    // ---- the quick checks

    /** Returns false if the two models differ, or the step breaks an invariant. */
    private boolean emitIfQuickChecksPass(int action, Outcome expected, Sink sink) {
        if (checksInvariants() && breaksInvariant(action, expected, sink)) {
            return false;
        }
        // Where several PTEs share a TLB entry, the design may mark more of them dirty than the specification does.
        // The search then goes on from a state with those extra bits.
        Machine successor = quick.withSpreadDirtyBits(expected.machine());
        if (successor == null) {
            // The design has thrown.
            return false;
        }
        boolean hasExtraDirtyBits = successor != expected.machine();
        if (hasExtraDirtyBits) {
            restartSearchIfInvariantsAreSkipped();
        }
        Snapshot snapshot = kernel.currentSnapshot();
        // Apart from the extra bits, the implementation must match the specification's own state.
        if (hasExtraDirtyBits && !quick.passesTolerantCheck(expected.machine())) {
            return false;
        }
        return emitSelfLoopOrSuccessor(action, successor, snapshot, sink);
    }

    /** Like {@link #emitIfQuickChecksPass}, for a step with a race, which may have one of several outcomes. */
    private boolean emitIfAnyOutcomePasses(int action, Result actual, List<Outcome> allowed, Sink sink) {
        for (Outcome outcome : allowed) {
            if (outcome.result().equals(actual) && emitIfQuickChecksPass(action, outcome, sink)) {
                return true;
            }
            refusedSuccessor = null;
        }
        return false;
    }

    /** Returns false, and emits nothing, if the kernel is not in the state {@code successor}. */
    private boolean emitSelfLoopOrSuccessor(int action, Machine successor, Snapshot snapshot, Sink sink) {
        boolean isKernelUnchanged = kernel.isLoadedSnapshot(snapshot);
        kernel.setNeedsRestore(!isKernelUnchanged);
        // A snapshot omits the counters that the kernel keeps for speed, so check them separately.
        if (isKernelUnchanged && isLoadedMachine(successor) && quick.hasCorrectKernelCounters()) {
            sink.selfLoop(action);
            return true;
        }
        if (!actionTable.onlyObserves(action)) {
            isStateStuck = false;
        }
        return emitIfStatesAgree(action, successor, snapshot, sink);
    }

    private boolean isLoadedMachine(Machine spec) {
        return spec == loaded.machine() || spec.equals(loaded.machine());
    }

    private boolean breaksInvariant(int action, Outcome expected, Sink sink) {
        TakenStep step = new TakenStep(loaded.machine(), loaded.currentOp(action), expected);
        return !coverage.invariantsBrokenBy(step, sink).isEmpty();
    }

    /** If the two were compared before, only the kernel's counters are checked, because snapshots omit them. */
    private boolean emitIfStatesAgree(int action, Machine spec, Snapshot snapshot, Sink sink) {
        emitter.encode(spec, snapshot);
        boolean wasComparedBefore = emitter.lookUpInCache();
        boolean statesAgree = wasComparedBefore ? quick.hasCorrectKernelCounters() : implementationMatches(spec);
        if (!statesAgree) {
            refusedSuccessor = wasComparedBefore ? null : spec;
            return false;
        }
        emitter.emitAndCache(action, wasComparedBefore, sink);
        return true;
    }

    private boolean implementationMatches(Machine after) {
        if (!permitsDesignChoices) {
            // The states must be equal, apart from differences that no program can see.
            return quick.passesTolerantCheck(after);
        }
        // Any difference may be a choice of the design, which is for judgeInFull to decide.
        return checksInvariants() ? quick.passesExactCheckAndInvariants(after) : quick.passesExactCheck(after);
    }

    // ---- the full check

    /** Emits the successor of a permitted choice and returns true, or else reports the failure. */
    private boolean judgeInFull(int action, Sink sink) {
        restartSearchIfInvariantsAreSkipped();
        Machine refused = refusedSuccessor;
        refusedSuccessor = null;
        boolean isCorrect = false;
        if (permitsDesignChoices) {
            isCorrect = acceptChoiceOrReport(action, refused, sink);
        } else {
            repeatAndReport(action, sink);
        }
        kernel.restore();
        return isCorrect;
    }

    /** Without design choices, the step is known to be wrong. A second run describes the failure. */
    private void repeatAndReport(int action, Sink sink) {
        Op op = loaded.currentOp(action);
        kernel.restore();
        Divergence failure =
                checker.step(op, loaded.machine(), loaded.successorDepth()).divergence();
        if (failure == null) {
            // The step has failed in its first run and passed in its second, so the design is not deterministic.
            throw design.exceptionForUnrepeatedFailure();
        }
        report(action, failure, sink);
    }

    /** Judges the recorded result: a nondeterministic design might pass a second run, as if by a permitted choice. */
    private boolean acceptChoiceOrReport(int action, @Nullable Machine refused, Sink sink) {
        Op op = loaded.currentOp(action);
        JudgedStep judged = quick.judgeLastStep(checker, op, loaded.machine(), loaded.successorDepth());
        Divergence failure = judged.divergence();
        if (failure != null) {
            report(action, failure, sink);
            return false;
        }
        countAndEmitChoice(action, judged, sink);
        if (refused != null && implementationMatches(refused)) {
            // The quick checks now accept what they refused: the design has given two answers in one state.
            throw design.exceptionForUnrepeatedFailure();
        }
        return true;
    }

    private void report(int action, Divergence divergence, Sink sink) {
        if (settings.wantedFailures().test(divergence)) {
            sink.violatingTransition(action, divergence.failure().verdict());
        } else {
            sink.count(CoverageCounters.IGNORED_FAILURES);
        }
    }

    private void countAndEmitChoice(int action, JudgedStep step, Sink sink) {
        CoverageCounters.countMonitors(oracleOfChecker.appliedMonitors(), sink);
        // Unless the step had a race or an added allocation failure, it may help to prove that calls can finish.
        if (!loaded.isTakingVariant()) {
            progressProof.noteStep(loaded.machine(), action, step.outcome().machine());
        }
        if (step.differsFromReference()) {
            sink.count(CoverageCounters.STEPS_WITH_OTHER_CHOICE);
        }
        emitter.encode(step.outcome().machine(), kernel.currentSnapshot());
        // Apart from the initial state, the cache holds only states that the quick checks have accepted.
        emitter.emitWithoutCaching(action, sink);
    }

    /** A search may skip the invariants, because the specification's own states are known to satisfy them. */
    private boolean checksInvariants() {
        return !settings.trustsSpecification();
    }

    /**
     * A state that the specification alone would not reach needs the invariants, so {@link Exploration} starts again.
     */
    private void restartSearchIfInvariantsAreSkipped() {
        if (!checksInvariants()) {
            throw new Exploration.DesignDiffers();
        }
    }

    private record RacesOfStep(Set<PteRace> races, LongArrayList readerCacheKey) {}

    private record RaceEffect(Result result, HardwareEvent.Marked hardwareUpdate, Snapshot state) {}

    /**
     * Passes a successor, a pair of states, to the engine. Call {@link #encode} first, and then a method that emits.
     */
    private static final class PairEmitter {
        private final SuccessorEncoder specEncoder;
        private final PairSymmetry symmetry;

        private final CheckedStateCache checkedStates;

        private long[] words = new long[64];
        private int length;
        private Fingerprint fingerprint = new Fingerprint();

        PairEmitter(SuccessorEncoder specEncoder, PairSymmetry symmetry, CheckedStateCache checkedStates) {
            this.specEncoder = specEncoder;
            this.symmetry = symmetry;
            this.checkedStates = checkedStates;
        }

        /** The implementation must stay in this state until the successor is emitted. */
        void encode(Machine spec, Snapshot snapshot) {
            Bits specEncoding = specEncoder.encode(spec);
            int specWords = specEncoding.wordCount();
            length = specWords + snapshot.packedWords();
            if (words.length < length) {
                words = Arrays.copyOf(words, 2 * length);
            }
            System.arraycopy(specEncoding.array(), 0, words, 0, specWords);
            snapshot.pack(words, specWords);
            fingerprint = specEncoder.fingerprintOf(words, length);
        }

        boolean lookUpInCache() {
            return checkedStates.lookUp(fingerprint);
        }

        /** {@code isCached} is the result of {@link #lookUpInCache}, which must have been called for this successor. */
        void emitAndCache(int action, boolean isCached, Sink sink) {
            if (!isCached) {
                Fingerprint key = computeKey();
                checkedStates.add(fingerprint, key.hi(), key.lo());
            }
            // The cache now gives the key of the state that it has just found or added.
            sink.successor(action, checkedStates.lastKeyHi(), checkedStates.lastKeyLo(), words, 0, length);
        }

        void emitWithoutCaching(int action, Sink sink) {
            Fingerprint key = computeKey();
            sink.successor(action, key.hi(), key.lo(), words, 0, length);
        }

        private Fingerprint computeKey() {
            Canonicalizer canonicalizer = specEncoder.canonicalizer();
            return canonicalizer == null ? fingerprint : specEncoder.keyOf(symmetry.canonicalEncoding(canonicalizer));
        }
    }
}
