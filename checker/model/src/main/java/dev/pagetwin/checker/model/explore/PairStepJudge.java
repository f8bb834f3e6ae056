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
 * step starts from the <em>loaded</em> state, and its {@code action} is the number of its operation.
 *
 * <ol>
 *   <li>The caller first tries {@link #emitIfQuickChecksPass}, which accepts nearly all steps cheaply.
 *   <li>Any other step goes to {@link #judgeInFull}, which describes the failure. But some searches allow
 *       <em>refinement</em>: the design may make a different choice than the specification, if that is safe. The full
 *       check may then accept the step after all.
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

    /** True as long as no step has changed the loaded state, or has failed the quick checks. */
    private boolean isStateStuck;

    /** The successor in the specification that the quick checks have just failed to find in the kernel, or null. */
    private @Nullable Machine mismatchedState;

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

    /** Emits the initial state without comparing the two models. A mismatch shows after the first step from it. */
    void emitInitialState(Machine spec, Snapshot snapshot, Sink sink) {
        emitter.encode(spec, snapshot);
        emitter.emitAndCache(MachineExpander.ACTION_OF_INITIAL_STATE, emitter.lookUpInCache(), sink);
    }

    /** Call this before the first step from each state. The state counts as stuck until a step changes it. */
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

    /**
     * Emits the state after a step that the implementation has just taken. Returns false if the specification and the
     * implementation differ, or the step breaks an invariant.
     *
     * @param expected the outcome of the step in the specification
     */
    boolean emitIfQuickChecksPass(int action, Outcome expected, Sink sink) {
        if (checksInvariants() && breaksInvariant(action, expected, sink)) {
            return false;
        }
        Machine successor = withDirtyBitsOfKernel(expected.machine());
        if (successor == null) {
            return false;
        }
        Snapshot snapshot = kernel.currentSnapshot();
        // Apart from the added dirty bits, the implementation must match the specification's own state.
        boolean hasAddedDirtyBits = successor != expected.machine();
        if (hasAddedDirtyBits && !quick.passesTolerantCheck(expected.machine())) {
            return false;
        }
        boolean isKernelUnchanged = kernel.isLoadedSnapshot(snapshot);
        kernel.setMayHaveChanged(!isKernelUnchanged);
        // A snapshot omits the counters that the kernel keeps for speed, such as its number of PMD mappings. So these
        // need a check of their own.
        if (isKernelUnchanged && isLoadedMachine(successor) && quick.hasCorrectCounters()) {
            // The action leads back to the loaded state, so there is no successor to emit.
            sink.selfLoop(action);
            return true;
        }
        if (!actionTable.onlyObserves(action)) {
            markStateNotStuck();
        }
        return emitIfStatesAgree(action, successor, snapshot, sink);
    }

    /**
     * Where several PTEs share a TLB entry, the design may mark more of them dirty than the specification does. Returns
     * {@code spec} with those bits added, or {@code spec} itself if there are none. Returns null if the design throws.
     */
    private @Nullable Machine withDirtyBitsOfKernel(Machine spec) {
        Machine withDirtyBits = quick.withSpreadDirtyBits(spec);
        if (withDirtyBits != null && withDirtyBits != spec) {
            restartSearchIfInvariantsAreSkipped();
        }
        return withDirtyBits;
    }

    private boolean isLoadedMachine(Machine spec) {
        return spec == loaded.machine() || spec.equals(loaded.machine());
    }

    private boolean breaksInvariant(int action, Outcome expected, Sink sink) {
        TakenStep step = new TakenStep(loaded.machine(), loaded.currentOp(action), expected);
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
            mismatchedState = wasComparedBefore ? null : spec;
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
        return checksInvariants() ? quick.passesExactCheckAndInvariants(after) : quick.passesExactCheck(after);
    }

    /** Call this before the quick checks try the same step against another of its allowed outcomes. */
    void forgetMismatch() {
        mismatchedState = null;
    }

    // ---- the full check

    /**
     * Judges a step that the quick checks did not accept. If refinement allows the step, emits its successor and
     * returns true. Otherwise reports the failure and returns false.
     */
    boolean judgeInFull(int action, Sink sink) {
        restartSearchIfInvariantsAreSkipped();
        Machine mismatched = mismatchedState;
        forgetMismatch();
        Op op = loaded.currentOp(action);
        JudgedStep judged = allowsRefinement ? judgeRecordedResult(op) : runAgainAndJudge(op);
        Divergence failure = judged.divergence();
        if (failure != null) {
            report(action, failure, sink);
            kernel.restore();
            return false;
        }
        if (!allowsRefinement) {
            // The step has failed in its first run and passed in its second, so the design is not deterministic.
            throw design.exceptionForUnrepeatedFailure();
        }
        countAndEmitRefinement(action, judged, sink);
        if (mismatched != null && implementationMatches(mismatched)) {
            // The quick checks now accept what they refused: the design has given two answers in one state.
            throw design.exceptionForUnrepeatedFailure();
        }
        kernel.restore();
        return true;
    }

    private JudgedStep judgeRecordedResult(Op op) {
        return quick.judgeLastStep(checker, op, loaded.machine(), loaded.successorDepth());
    }

    private JudgedStep runAgainAndJudge(Op op) {
        kernel.restore();
        return checker.step(op, loaded.machine(), loaded.successorDepth());
    }

    /** Reports a failure, unless the search asks only for other failures. */
    private void report(int action, Divergence divergence, Sink sink) {
        if (settings.wantedFailures().test(divergence)) {
            sink.violatingTransition(action, divergence.failure().verdict());
        } else {
            sink.count(CoverageCounters.IGNORED_FAILURES);
        }
    }

    private void countAndEmitRefinement(int action, JudgedStep step, Sink sink) {
        // For coverage, count the monitors (rules about PTE writes and TLB flushes) that applied to the step.
        CoverageCounters.countMonitors(oracleOfChecker.appliedMonitors(), sink);
        // Unless the step had a race or an added allocation failure, it may help to prove that calls can finish.
        if (!loaded.isTakingVariant()) {
            progressProof.noteStep(loaded.machine(), action, step.outcome().machine());
        }
        if (step.differsFromReference()) {
            sink.count(CoverageCounters.STEPS_WITH_OTHER_CHOICE);
        }
        emitter.encode(step.outcome().machine(), kernel.currentSnapshot());
        // The cache holds only states that the quick checks have accepted.
        emitter.emitWithoutCaching(action, sink);
    }

    /** A search may skip the invariants, because the specification's own states are known to satisfy them. */
    private boolean checksInvariants() {
        return !settings.trustsSpecification();
    }

    /**
     * Call this if the design may have reached a state that the specification alone would not. Such a state needs the
     * invariants, so the exception makes {@link Exploration} start again with them.
     */
    private void restartSearchIfInvariantsAreSkipped() {
        if (!checksInvariants()) {
            throw new Exploration.DesignDiffers();
        }
    }
}
