package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.QuickChecks;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;

/**
 * Takes one operation on both the specification and the design (the implementation under test), in an exhaustive
 * search. {@link PairStepJudge} then compares the two, and reports the successor or the failure to the search engine's
 * {@link Sink}. Every step starts from the <em>loaded</em> state, whose successors the search is computing.
 *
 * <p>The engine knows an operation only by its number, the {@code action}. Under the same number, this class also takes
 * <em>variants</em> of the operation: with each of its allocations for saving tags failing in turn, and with a racing
 * access of another CPU.
 */
final class PairStepRunner {
    private final ActionTable actionTable;
    private final LoadedState loaded;
    private final LoadedKernel kernel;
    private final Implementation impl;
    private final QuickChecks quick;
    private final ProgressProof progressProof;
    private final PairStepJudge judge;
    private final RacedStepRunner racedSteps;

    /** Whether the design may make another choice than the specification, if that choice is safe. */
    private final boolean permitsDesignChoices;

    PairStepRunner(PairSearchParts search, PairStepJudge judge) {
        this.actionTable = search.actionTable();
        this.loaded = search.loaded();
        this.kernel = search.kernel();
        this.impl = search.impl();
        this.quick = search.quick();
        this.progressProof = search.progressProof();
        this.judge = judge;
        this.racedSteps = new RacedStepRunner(search, judge);
        this.permitsDesignChoices = search.settings().compare().permitsDesignChoices();
    }

    /** Call this once for each state, while the kernel is still in the loaded state. */
    void beginState() {
        racedSteps.beginState();
    }

    /** Takes an action that the specification allows, and then each of its variants. */
    void takeWithAllVariants(int action, Sink sink) {
        int allocations = takeStep(action, sink);
        SavesTags save = actionTable.tagSaveWithInjectedFailure(action);
        if (save != null) {
            takeWithEachAllocationFailing(action, save, allocations, sink);
        }
    }

    /**
     * Takes the action, or its current variant, and has it judged. If the step is correct and not a variant, takes it
     * again with each of its races.
     *
     * @return the number of allocations that the implementation attempted in the run without a race
     */
    private int takeStep(int action, Sink sink) {
        kernel.prepareForStep();
        Op op = loaded.currentOp(action);
        Outcome expected = op.step(loaded.machine());
        int appliedMonitors = runOnKernel(action, op, expected.result());
        // Read these now, before further runs overwrite the record of this one.
        int allocations = impl.allocationsOfLastStep();
        RacedStepRunner.RacesOfStep races = racedSteps.racesOfLastStep();

        boolean isCorrect = judgeStep(action, expected, appliedMonitors, sink);
        if (isCorrect && races != null) {
            racedSteps.takeAll(action, races, sink);
        }
        return allocations;
    }

    /**
     * Runs an operation on the implementation. Checks its result, and the <em>monitors</em>: the rules about its PTE
     * writes and TLB flushes.
     *
     * @return {@link QuickChecks#CHECK_FAILED} if a check fails; otherwise a bit mask of the monitors that have applied
     */
    private int runOnKernel(int action, Op op, Result expected) {
        return quick.runAndCheckEvents(actionTable.binding(action), op, loaded.machine(), expected);
    }

    /** Emits the successor of the step that has just run, or reports its failure. Returns whether it was correct. */
    private boolean judgeStep(int action, Outcome expected, int appliedMonitors, Sink sink) {
        boolean resultAndMonitorsPass = appliedMonitors != QuickChecks.CHECK_FAILED;
        if (resultAndMonitorsPass && judge.emitIfQuickChecksPass(action, expected, sink)) {
            CoverageCounters.countMonitors(appliedMonitors, sink);
            progressProof.noteStep(loaded.machine(), action, expected.machine());
            return true;
        }
        judge.markStateNotStuck();
        return judge.judgeInFull(action, sink);
    }

    /**
     * Repeats an operation that saves tags, and lets its allocations fail in other patterns. For a design that always
     * attempts three allocations, the patterns are these (x fails, . succeeds):
     *
     * <pre>
     * nth   from the nth on   only the nth
     * 1     xxx               x..
     * 2     .xx               .x.
     * 3     ..x               (the same)
     * </pre>
     *
     * @param save the action's own operation, which the caller has taken already. Its pattern is {@code xxx}
     * @param allocationsOfSave the number of allocations that {@code save} has attempted
     */
    private void takeWithEachAllocationFailing(int action, SavesTags save, int allocationsOfSave, Sink sink) {
        for (int nth = 1; nth <= Op.Alloc.MAX_NTH; nth++) {
            Op failsFromNth = save.withTagalloc(Op.Alloc.failsFrom(nth));
            boolean isTakenAlready = failsFromNth.equals(save);
            int allocations = isTakenAlready ? allocationsOfSave : countAllocationsOf(action, failsFromNth);
            if (allocations < nth) {
                break;
            }
            // If the specification succeeds despite the injected failure, it makes fewer than n allocations. The design
            // makes more, and so would fail. Skip these variants, unless the design may differ in that way.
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

    /** Runs a variant of the action on the implementation, only to count the allocations that it attempts. */
    private int countAllocationsOf(int action, Op variant) {
        kernel.restore();
        kernel.setNeedsRestore(true);
        Result expected = variant.step(loaded.machine()).result();
        runOnKernel(action, variant, expected);
        return impl.allocationsOfLastStep();
    }
}
