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
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.op.Op;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Judges a step that the design (the implementation under test) has just taken in an exhaustive search. If the step is
 * correct, emits the successor state to the search engine's {@link Sink}. Otherwise reports the failure there. Each
 * step starts from the <em>loaded</em> state, and its {@code action} is the number of its operation. There are two
 * tiers:
 *
 * <ol>
 *   <li>{@link #emitIfQuickChecksPass} accepts nearly all steps cheaply.
 *   <li>{@link #judgeInFull} gives any other step to the {@link StepChecker}, which either describes the failure or
 *       accepts the step as a <em>refinement</em>: the design has made a different choice than the specification, but
 *       a safe one. Only some modes of comparison allow refinement.
 * </ol>
 */
final class PairStepJudge {
    private final ExplorationSettings settings;
    private final Design design;
    private final boolean allowsRefinement;
    private final ActionTable actionTable;
    private final LoadedState loaded;
    private final LoadedKernel kernel;
    private final InvariantCoverage coverage;
    private final ProgressProof progressProof;
    private final PairEmitter emitter;
    private final QuickChecks quick;
    private final StepChecker checker;

    /** Evaluates the rules for {@link #checker}, and remembers for coverage which of them applied to the last step. */
    private final Oracle oracleOfChecker = new Oracle();

    /**
     * Whether some step has changed the loaded state, or was not accepted by the quick checks. If this is still false
     * after all steps, the state counts as stuck.
     */
    private boolean hasSeenChange;

    /**
     * The specification's state after the current step, if the quick checks found that the implementation does not
     * match it; otherwise null. {@link #acceptRefined} repeats that comparison, to detect a design that is not
     * deterministic.
     */
    private @Nullable Machine stateRefusedByQuickChecks;

    /** @param search the parts of the search that this judge shares with its expander */
    PairStepJudge(PairSearchParts search, Design design, PairEmitter emitter) {
        this.settings = search.settings();
        this.design = design;
        this.allowsRefinement = settings.compare().permitsDesignChoices();
        this.actionTable = search.actionTable();
        this.loaded = search.loaded();
        this.kernel = search.kernel();
        this.coverage = search.coverage();
        this.progressProof = search.progressProof();
        this.emitter = emitter;
        this.quick = search.quick();
        // Even with Compare.PROGRESS, this checker does not look for deadlocks. PairExpander does that once for each
        // state.
        Compare compare = allowsRefinement ? Compare.REFINEMENT : Compare.STATE;
        this.checker = new StepChecker(search.impl(), compare, oracleOfChecker);
    }

    void setHasSeenChange(boolean value) {
        hasSeenChange = value;
    }

    boolean hasSeenChange() {
        return hasSeenChange;
    }

    /** Emits the initial state without comparing the two models. A mismatch shows after the first step from it. */
    void emitInitialState(Machine spec, Snapshot snapshot, Sink sink) {
        emitter.encode(spec, snapshot);
        emitter.emitAndCache(MachineExpander.ACTION_OF_INITIAL_STATE, emitter.lookUpInCache(), sink);
    }

    /**
     * Emits the state after a step that the implementation has just taken. Returns false if the specification and the
     * implementation differ, or the step breaks an invariant.
     *
     * @param allowed the outcome of the step in the specification
     */
    boolean emitIfQuickChecksPass(int action, Outcome allowed, Sink sink) {
        if (!settings.trustsSpecification() && breaksInvariant(action, allowed, sink)) {
            return false;
        }
        Machine spec = allowed.machine();
        // Where several PTEs share a TLB entry, the design may mark more of them dirty than the specification does.
        // Copy those extra bits. The result is spec itself if there are none, and null if the design throws.
        Machine next = quick.withSpreadDirtyBits(spec);
        if (next == null) {
            return false;
        }
        boolean hasExtraDirtyBits = next != spec;
        if (hasExtraDirtyBits) {
            restartSearchIfInvariantsAreSkipped();
        }
        Snapshot after = kernel.currentSnapshot();
        // Apart from the extra dirty bits, the implementation must match the specification's own state.
        if (hasExtraDirtyBits && !quick.passesTolerantCheck(spec)) {
            return false;
        }
        boolean isKernelUnchanged = kernel.isLoadedSnapshot(after);
        kernel.setMayHaveChanged(!isKernelUnchanged);
        boolean isUnchanged = isKernelUnchanged && (next == loaded.machine() || next.equals(loaded.machine()));
        // The kernel keeps some counters for speed, such as its number of PMD mappings. Snapshots omit these counters,
        // so they need a check of their own.
        if (isUnchanged && quick.hasCorrectCounters()) {
            // The action leads back to the loaded state, so there is no successor to emit.
            sink.selfLoop(action);
            return true;
        }
        hasSeenChange = hasSeenChange || !actionTable.onlyObserves(action);
        return emitIfStatesAgree(action, next, after, sink);
    }

    private boolean breaksInvariant(int action, Outcome allowed, Sink sink) {
        TakenStep step = new TakenStep(loaded.machine(), loaded.currentOp(action), allowed);
        return !coverage.invariantsBrokenBy(step, sink).isEmpty();
    }

    /**
     * Emits a successor if the implementation is in the specification's state, and returns whether it is. If the two
     * were compared before, only the kernel's counters are checked, because snapshots omit them.
     */
    private boolean emitIfStatesAgree(int action, Machine spec, Snapshot snapshot, Sink sink) {
        emitter.encode(spec, snapshot);
        boolean wasComparedBefore = emitter.lookUpInCache();
        boolean statesAgree = wasComparedBefore ? quick.hasCorrectCounters() : implementationMatches(spec);
        if (!statesAgree) {
            stateRefusedByQuickChecks = wasComparedBefore ? null : spec;
            return false;
        }
        emitter.emitAndCache(action, wasComparedBefore, sink);
        return true;
    }

    /** Whether the quick checks find the implementation in this state of the specification. */
    private boolean implementationMatches(Machine after) {
        if (!allowsRefinement) {
            // This comparison also checks the kernel's internal data structures.
            return quick.passesTolerantCheck(after);
        }
        // If refinement is allowed, only an exact match passes quickly. Any other state is left to judgeInFull.
        return settings.trustsSpecification()
                ? quick.passesExactCheck(after)
                : quick.passesExactCheckAndInvariants(after);
    }

    /**
     * Clears {@link #stateRefusedByQuickChecks}. A step with a race may have several allowed outcomes. If one outcome
     * does not match, {@link RacedStepRunner} calls this before it tries the next.
     */
    void forgetRefusedState() {
        stateRefusedByQuickChecks = null;
    }

    /**
     * Judges a step that the quick checks did not accept, with the full checker. If refinement allows the step, emits
     * its successor and returns true. Otherwise returns false, and reports the failure unless the search asks only for
     * other failures.
     */
    boolean judgeInFull(int action, Sink sink) {
        restartSearchIfInvariantsAreSkipped();
        Machine refusedState = stateRefusedByQuickChecks;
        stateRefusedByQuickChecks = null;
        Op op = loaded.currentOp(action);
        Divergence divergence;
        if (allowsRefinement) {
            // Judge the step from its recorded result, without running it again.
            JudgedStep refined = quick.judgeLastStep(checker, op, loaded.machine(), loaded.successorDepth());
            divergence = refined.divergence();
            if (divergence == null) {
                acceptRefined(action, refined, refusedState, sink);
                return true;
            }
        } else {
            // Run the step again from the loaded state, so that the full checker can describe the failure.
            kernel.restore();
            divergence =
                    checker.step(op, loaded.machine(), loaded.successorDepth()).divergence();
        }
        // The quick checks have refused the step. If it now passes, the design is not deterministic.
        if (divergence == null) {
            throw design.exceptionForUnrepeatedFailure();
        }
        if (settings.wantedFailures().test(divergence)) {
            sink.violatingTransition(action, divergence.failure().verdict());
        } else {
            sink.count(CoverageCounters.IGNORED_FAILURES);
        }
        kernel.restore();
        return false;
    }

    /** Counts and emits a step that only refinement accepts, and returns the kernel to the loaded state. */
    private void acceptRefined(int action, JudgedStep refined, @Nullable Machine refusedState, Sink sink) {
        // For coverage, count the monitors (rules about PTE writes and TLB flushes) that applied to the step.
        CoverageCounters.countMonitors(oracleOfChecker.appliedMonitors(), sink);
        // Unless the step had a race or an added allocation failure, it may help to prove that calls can finish.
        if (!loaded.isTakingVariant()) {
            progressProof.noteStep(
                    loaded.machine(), action, refined.outcome().machine());
        }
        if (refined.differsFromReference()) {
            sink.count(CoverageCounters.STEPS_WITH_OTHER_CHOICE);
        }
        Snapshot snapshot = kernel.currentSnapshot();
        emitter.encode(refined.outcome().machine(), snapshot);
        // The cache holds only states that the quick checks have accepted.
        emitter.emitWithoutCaching(action, sink);
        if (refusedState != null && implementationMatches(refusedState)) {
            // The quick checks now accept what they refused: the design has given two answers in one state.
            throw design.exceptionForUnrepeatedFailure();
        }
        kernel.restore();
    }

    /**
     * A search may skip the invariants, because the specification's own states are known to satisfy them. That is no
     * longer valid once the design reaches a state that the specification alone would not. The exception then makes
     * {@link Exploration} start again with the invariants on.
     */
    private void restartSearchIfInvariantsAreSkipped() {
        if (settings.trustsSpecification()) {
            throw new Exploration.DesignDiffers();
        }
    }
}
