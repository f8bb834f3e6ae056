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
 * Computes the successors of a pair: a state of the specification and one of the design's {@link Kernel}, which are
 * known to agree. The kernel must also reject what the specification rejects, without changing its state.
 */
final class PairExpander extends MachineExpander {
    private final Design design;

    private final LoadedKernel kernel;

    private final Implementation impl;

    private final QuickChecks quick;

    private final PairStepJudge judge;

    private final PairStepRunner stepRunner;

    private final Machine bootMachine;

    /**
     * For each action, the ordinal of its {@link Rejection} in the loaded state, or {@link QuickChecks#NOT_REJECTED}.
     */
    private final int[] rejections;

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

    @Override
    public @Nullable String violation() {
        if (settings.trustsSpecification()) {
            return null;
        }
        if (settings.compare().permitsDesignChoices()) {
            // The judge has checked the invariants after each step. They run again only to count their coverage.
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
        // Most states need no check. ProgressProof has the argument.
        if (!alwaysChecksProgress && !progressProof.isProven()) {
            checkProgress(sink);
        }
        // Only a statistic, and no failure.
        if (judge.isStateStuck()) {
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
}
