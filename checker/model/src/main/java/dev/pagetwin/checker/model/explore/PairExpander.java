package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.QuickChecks;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Stall;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import java.util.BitSet;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Computes the successors of a state in the exhaustive search of a design (an implementation under test), and reports
 * them to the search engine's {@link Sink}. Each state is a pair: a state of the specification, and a state of a model
 * {@link Kernel} that runs the design.
 *
 * <p>The engine first calls {@link #load} with a state. The two halves of this <em>loaded</em> state are known to
 * agree. Then {@link #expand} tries each <em>action</em>, which is the number of an operation in the {@link
 * ActionTable}:
 *
 * <ol>
 *   <li>The specification rejects some operations in this state. The implementation must reject them too, and must not
 *       change its state.
 *   <li>{@link PairStepRunner} takes each of the other operations on both sides, and emits the successors.
 *   <li>The state must be able to make <em>progress</em>: its calls can finish, and its memory can be freed.
 * </ol>
 */
final class PairExpander extends MachineExpander {
    private final Design design;

    /** The model kernel that runs the design. This handle saves and restores its state. */
    private final LoadedKernel kernel;

    /** Another handle on the same kernel, which runs steps and reads the state in the specification's terms. */
    private final Implementation impl;

    /** Fast checks that a step agrees on both sides. */
    private final QuickChecks quick;

    /** Decides whether a step has passed, and emits its successor or reports its failure. */
    private final PairStepJudge judge;

    private final PairStepRunner stepRunner;

    /** The specification's state at boot. */
    private final Machine bootMachine;

    /**
     * For each action, the ordinal of the {@link Rejection} that the specification gives in the loaded state, or
     * {@link QuickChecks#NOT_REJECTED} if the action is allowed.
     */
    private final int[] rejections;

    /**
     * @param storedIds the kinds of id (process, frame, slot) that the design keeps in its own data. The search merges
     *     states that differ only in their numbering, but cannot renumber these ids. Null if the kinds are not known
     */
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

        // Inherited: loaded (the specification's half of the loaded state), coverage, progressProof and encoder.
        PairSearchParts parts =
                new PairSearchParts(settings, actionTable, loaded, kernel, impl, quick, coverage, progressProof);
        PairSymmetry symmetry = new PairSymmetry(bounds, bootedKernel, impl, storedIds);
        this.judge = new PairStepJudge(parts, design, new PairEmitter(encoder, symmetry, checkedStates));
        this.stepRunner = new PairStepRunner(parts, judge);
    }

    @Override
    public void emitInitialStates(Sink sink) {
        loaded.prepareForInitialState();
        judge.emitInitialState(bootMachine, kernel.restoreBootState(), sink);
    }

    @Override
    public void load(long[] words, int from, int length) {
        int specWords = loaded.decode(words, from, length);
        kernel.load(words, from + specWords, length - specWords);
    }

    /** Returns the invariants that the loaded state breaks, or null if there is nothing to report. */
    @Override
    public @Nullable String violation() {
        if (settings.trustsSpecification()) {
            return null;
        }
        if (settings.compare().permitsDesignChoices()) {
            // In this mode the specification follows the design's choices, and the judge checks the invariants after
            // each step. They run again here only to count their coverage.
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
        stepRunner.beginState();
        progressProof.beginState(loaded.machine(), sink);
        findAndCheckRejections(sink);
        takeAllowedActions(sink);
        // Most states need no check: one of their steps gets closer to finishing the calls and freeing the memory, and
        // the search examines that successor too. ProgressProof has the argument.
        if (!alwaysChecksProgress && !progressProof.isProven()) {
            checkProgress(sink);
        }
        // "Stuck" means that no step has changed the state. This is only a statistic, and no failure.
        if (judge.isStateStuck()) {
            sink.count(CoverageCounters.STUCK_STATES);
        }
        if (impl.ownProperties().hasLeftovers()) {
            sink.count(CoverageCounters.LEFTOVERS);
        }
    }

    /** Fills in {@link #rejections}, and checks that the implementation rejects the same operations. */
    private void findAndCheckRejections(Sink sink) {
        // For speed, all rejected operations run as one batch, and the kernel's state is checked only at the end.
        boolean rejectsAlike = actionTable.findAndCompareRejections(quick, loaded.machine(), /* reasons= */ rejections);
        if (!rejectsAlike || !kernel.isInLoadedState()) {
            checkEachRejection(sink);
        }
    }

    /**
     * Runs the rejected operations one by one, after their batch has failed. Reports an operation if the implementation
     * does not reject it for the same reason, or if it changes the implementation's state.
     */
    private void checkEachRejection(Sink sink) {
        boolean foundMismatch = false;
        for (int action = 0; action < rejections.length; action++) {
            kernel.restore();
            Rejection rejection = actionTable.op(action).guard(loaded.machine());
            rejections[action] = rejection == null ? QuickChecks.NOT_REJECTED : rejection.ordinal();
            if (rejection != null && !isRejectedWithoutEffect(action, rejection)) {
                foundMismatch = true;
                judge.judgeInFull(action, sink);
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

    /** Takes each action that the specification allows, and counts the rejections of the others. */
    private void takeAllowedActions(Sink sink) {
        // The check of the rejections has left the kernel in the loaded state.
        kernel.setNeedsRestore(false);
        judge.beginState();
        for (int action = 0; action < rejections.length; action++) {
            if (rejections[action] == QuickChecks.NOT_REJECTED) {
                stepRunner.takeWithAllVariants(action, sink);
            } else {
                sink.count(CoverageCounters.indexOfRejection(actionTable.kind(action), rejections[action]));
            }
        }
    }

    /**
     * Counts the design's {@code @Sometimes} conditions that hold in the loaded state. Each must hold in some state of
     * the search.
     */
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

    /** Says why the implementation cannot make progress from the loaded state; null if it can. */
    @Override
    @Nullable
    Stall findStall() {
        kernel.restore();
        return impl.findStall();
    }
}
