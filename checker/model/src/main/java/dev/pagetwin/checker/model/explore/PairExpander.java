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
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;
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
 *   <li>The specification rejects some operations in this state. The implementation runs these as one batch. It must
 *       reject them too, and must not change its state.
 *   <li>Both sides take each allowed operation. {@link PairStepJudge} compares them, and emits the successor.
 *   <li>Both sides also take <em>variants</em> of the operation: with each allocation failing in turn, and with another
 *       CPU's access before each PTE read and write (see {@link RacedStepRunner}).
 *   <li>The state must be able to make <em>progress</em>: its calls can finish, and its memory can be freed.
 * </ol>
 */
final class PairExpander extends MachineExpander {
    private final Design design;
    private final LoadedKernel kernel;

    /** The checker's view of the kernel, through which steps are run and states are read. */
    private final Implementation impl;

    /** Cheap checks that accept nearly all steps. Only a step that they do not accept is judged in full. */
    private final QuickChecks quick;

    private final PairStepJudge judge;
    private final RacedStepRunner racedSteps;
    private final Machine bootMachine;

    /**
     * For each action, the ordinal of the {@link Rejection} that the specification gives in the loaded state, or
     * {@link QuickChecks#ENABLED} if the action is allowed.
     */
    private final int[] rejections;

    /**
     * Whether <em>refinement</em> is allowed: the design may make another choice than the specification, if it is safe.
     */
    private final boolean allowsRefinement;

    /** The number of allocations that the current action attempted when it was taken without a variant. */
    private int allocationsOfAction;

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
        this.allowsRefinement = settings.compare().permitsDesignChoices();
        this.impl = start.implementation();
        this.quick = new QuickChecks(impl);
        this.kernel = new LoadedKernel(bootedKernel);
        this.rejections = new int[actionTable.size()];

        PairSearchParts parts =
                new PairSearchParts(settings, actionTable, loaded, kernel, impl, quick, coverage, progressProof);
        PairSymmetry symmetry = new PairSymmetry(bounds, bootedKernel, impl, storedIds);
        this.judge = new PairStepJudge(parts, design, new PairEmitter(encoder, symmetry, checkedStates));
        this.racedSteps = new RacedStepRunner(parts, judge);
    }

    @Override
    public void emitInitialStates(Sink sink) {
        loaded.moveBeforeInitialState();
        judge.emitInitialState(bootMachine, kernel.restoreBootState(), sink);
    }

    @Override
    public void load(long[] words, int from, int length) {
        int specWords = loaded.decode(words, from, length);
        kernel.load(words, from + specWords, length - specWords);
    }

    /**
     * Returns the invariants that the loaded state breaks, or null. If refinement is allowed, the result is always
     * null, because the state was already checked with the step that reached it. The invariants then run only to count
     * their coverage.
     */
    @Override
    public @Nullable String violation() {
        // Such a search assumes that the specification's states satisfy the invariants.
        if (settings.trustsSpecification()) {
            return null;
        }
        String violation = super.violation();
        return allowsRefinement ? null : violation;
    }

    /** @throws Unsupported if the design's state differs after it is saved and loaded */
    @Override
    public void expand(Sink sink) {
        coverage.countState(loaded.machine(), sink);
        countDesignConditions(sink);
        if (!kernel.isInLoadedState()) {
            throw new Unsupported(
                    List.of(
                            "the design's state differs after it was saved and loaded; check its save and load, or give it these methods"));
        }
        boolean alwaysChecksProgress = settings.compare() == Compare.PROGRESS;
        if (alwaysChecksProgress) {
            checkProgress(sink);
        }
        boolean isAtDepthLimit = loaded.depth() == settings.depth();
        if (isAtDepthLimit) {
            sink.count(CoverageCounters.STATES_AT_DEPTH_LIMIT);
            return;
        }
        racedSteps.beginState();
        progressProof.beginState(loaded.machine(), sink);
        // Run the batch of rejected operations. This also fills in the array of rejections.
        boolean implementationRejectsToo = actionTable.implementationRejectsToo(quick, loaded.machine(), rejections);
        if (!implementationRejectsToo || !kernel.isInLoadedState()) {
            checkEachRejection(sink);
        }
        takeEnabledActions(sink);
        // Usually one of the steps has brought the state closer to freeing all memory, which makes the check
        // unnecessary.
        if (!alwaysChecksProgress && !progressProof.isProven()) {
            checkProgress(sink);
        }
        if (!judge.hasSeenChange()) {
            sink.count(CoverageCounters.STUCK_STATES);
        }
    }

    /** Takes each action that the specification allows, and counts the rejections of the others. */
    private void takeEnabledActions(Sink sink) {
        kernel.setMayHaveChanged(false);
        judge.setHasSeenChange(false);
        for (int action = 0; action < rejections.length; action++) {
            if (rejections[action] == QuickChecks.ENABLED) {
                takeStep(action, sink);
                SavesTags save = actionTable.tagSaveWithInjectedFailure(action);
                if (save != null) {
                    takeWithEachAllocationFailing(action, save, sink);
                }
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
    Stall stall() {
        kernel.restore();
        return impl.findStall();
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
            rejections[action] = rejection == null ? QuickChecks.ENABLED : rejection.ordinal();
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

    /**
     * Takes an allowed action, or its current variant, on the specification and the implementation. Emits the
     * successor or reports the failure. Then takes it again with races, if it has any.
     */
    private void takeStep(int action, Sink sink) {
        kernel.prepareForStep();
        Op op = loaded.currentOp(action);
        Outcome spec = op.step(loaded.machine());
        // Run the step on the implementation, and check its result, its PTE writes and its TLB flushes. The answer is
        // WRONG, or else a bit mask for coverage: it says which monitors (rules about those writes and flushes) have
        // applied.
        int appliedMonitors = quick.runAndCheckEvents(actionTable.binding(action), op, loaded.machine(), spec.result());
        if (!loaded.isTakingVariant()) {
            allocationsOfAction = impl.allocationsOfLastStep();
        }
        // Find the races now, before further steps overwrite the record of this step.
        RacedStepRunner.OpenRaces races = racedSteps.racesOfLastStep();
        boolean passedQuickChecks =
                appliedMonitors != QuickChecks.WRONG && judge.emitIfQuickChecksPass(action, spec, sink);
        if (passedQuickChecks) {
            CoverageCounters.countMonitors(appliedMonitors, sink);
            progressProof.noteStep(loaded.machine(), action, spec.machine());
        } else {
            judge.setHasSeenChange(true);
            boolean isAcceptedAsRefinement = judge.judgeInFull(action, sink);
            if (!isAcceptedAsRefinement) {
                return;
            }
        }
        if (races != null) {
            racedSteps.takeAll(action, races, sink);
        }
    }

    /**
     * Repeats an operation that saves tags, with injected allocation failures. For each allocation number n that the
     * operation reaches, there are two variants: all allocations from the nth on fail, or only the nth fails. The
     * engine sees all these variants as the same action.
     */
    private void takeWithEachAllocationFailing(int action, SavesTags save, Sink sink) {
        for (int nth = 1; nth <= Op.Alloc.MAX_NTH; nth++) {
            Op failsFromNth = save.withTagalloc(Op.Alloc.failsFrom(nth));
            int allocations =
                    failsFromNth.equals(save) ? allocationsOfAction : countAllocationsOf(action, failsFromNth);
            if (allocations < nth) {
                break;
            }
            // If the specification succeeds despite the injected failure, it makes fewer than n allocations. The design
            // makes more, and so would fail. Only refinement allows that difference, so otherwise skip these variants.
            if (!allowsRefinement && succeedsInSpecification(failsFromNth)) {
                break;
            }
            // For nth == 1, failsFromNth is the action's own operation, which the caller has taken already.
            if (nth > 1) {
                loaded.beginVariant(failsFromNth);
                takeStep(action, sink);
            }
            // The second variant differs from the first only if the design allocates again after the failure.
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

    /** Runs a variant of the action on the implementation, only to count the allocations that it attempts. */
    private int countAllocationsOf(int action, Op save) {
        kernel.restore();
        kernel.setMayHaveChanged(true);
        quick.runAndCheckEvents(
                actionTable.binding(action),
                save,
                loaded.machine(),
                save.step(loaded.machine()).result());
        return impl.allocationsOfLastStep();
    }
}
