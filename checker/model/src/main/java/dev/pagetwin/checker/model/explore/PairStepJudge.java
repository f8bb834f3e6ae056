package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.JudgedStep;
import dev.pagetwin.checker.model.twin.Oracle;
import dev.pagetwin.checker.model.twin.QuickChecks;
import dev.pagetwin.checker.model.twin.StepChecker;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Judges the step that the design has just taken, and emits its successor or reports its failure. Try
 * {@link #emitIfQuickChecksPass} first, which accepts nearly all steps cheaply, and then {@link #judgeInFull}.
 */
final class PairStepJudge {
    private final ExplorationSettings settings;
    private final Design design;
    private final boolean permitsDesignChoices;
    private final ActionTable actionTable;
    private final LoadedState loaded;
    private final LoadedKernel kernel;
    private final InvariantCoverage coverage;
    private final ProgressProof progressProof;
    private final PairEmitter emitter;
    private final QuickChecks quick;
    private final StepChecker checker;

    private final Oracle oracleOfChecker = new Oracle();

    /** True as long as no step has changed the loaded state, or has failed the quick checks. */
    private boolean isStateStuck;

    /** The state that the quick checks have just refused, or null. It serves to detect a nondeterministic design. */
    private @Nullable Machine refusedSuccessor;

    PairStepJudge(PairSearchParts search, Design design, PairEmitter emitter) {
        this.settings = search.settings();
        this.design = design;
        this.permitsDesignChoices = settings.compare().permitsDesignChoices();
        this.actionTable = search.actionTable();
        this.loaded = search.loaded();
        this.kernel = search.kernel();
        this.coverage = search.coverage();
        this.progressProof = search.progressProof();
        this.emitter = emitter;
        this.quick = search.quick();
        // PairExpander looks for deadlocks once for each state, so this checker does not.
        Compare compare = permitsDesignChoices ? Compare.REFINEMENT : Compare.STATE;
        this.checker = new StepChecker(search.impl(), compare, oracleOfChecker);
    }

    /** Does not compare the two models. A mismatch shows after the first step. */
    void emitInitialState(Machine spec, Snapshot snapshot, Sink sink) {
        emitter.encode(spec, snapshot);
        boolean isCached = emitter.lookUpInCache();
        emitter.emitAndCache(MachineExpander.ACTION_OF_INITIAL_STATE, isCached, sink);
    }

    /** Call this before the first step from each state. */
    void beginState() {
        isStateStuck = true;
    }

    void markStateNotStuck() {
        isStateStuck = false;
    }

    boolean isStateStuck() {
        return isStateStuck;
    }

    // ---- the quick checks

    /** Returns false if the two models differ, or the step breaks an invariant. */
    boolean emitIfQuickChecksPass(int action, Outcome expected, Sink sink) {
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
    boolean emitIfAnyOutcomePasses(int action, Result actual, List<Outcome> allowed, Sink sink) {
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
            markStateNotStuck();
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
    boolean judgeInFull(int action, Sink sink) {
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
}
