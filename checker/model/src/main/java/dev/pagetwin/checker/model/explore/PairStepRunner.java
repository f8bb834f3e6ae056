package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.QuickChecks;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;

/** Takes one operation on both models, and its variants: with each tag allocation failing, and with each race. */
final class PairStepRunner {
    private final ActionTable actionTable;
    private final LoadedState loaded;
    private final LoadedKernel kernel;
    private final Implementation impl;
    private final QuickChecks quick;
    private final ProgressProof progressProof;
    private final PairStepJudge judge;
    private final RacedStepRunner racedSteps;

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

    void takeWithAllVariants(int action, Sink sink) {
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
        RacedStepRunner.RacesOfStep races = racedSteps.racesOfLastStep();

        boolean isCorrect = judgeStep(action, expected, appliedMonitors, sink);
        if (isCorrect && races != null) {
            racedSteps.takeAll(action, races, sink);
        }
        return allocations;
    }

    /** Returns {@link QuickChecks#CHECK_FAILED}, or a bit mask of the monitors that have applied. */
    private int runOnKernel(int action, Op op, Result expected) {
        return quick.runAndCheckEvents(actionTable.binding(action), op, loaded.machine(), expected);
    }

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
}
