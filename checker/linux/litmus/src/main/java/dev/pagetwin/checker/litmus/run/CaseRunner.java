package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.model.cex.shrink.SizedRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.NotApplicable;
import dev.pagetwin.spec.Bounds;
import java.util.Map;

/**
 * Runs a case on the model in every way: each interleaving, failed allocation, readahead and differing release. A
 * design's state cannot be copied, so each run starts at boot. Runs with fewer preemptions come first, and the result
 * says if the budget has left some out.
 */
public final class CaseRunner {
    /**
     * For one case. A step costs {@link #FIXED_WORK_PER_STEP} plus the machine's PTEs, frames, slots and shmem pages.
     */
    private static final long WORK_BUDGET = 30_000_000;

    /** Even beyond the budget: a case with a THP would otherwise get only one or two runs. */
    private static final int MIN_RUNS = 16;

    private static final int FIXED_WORK_PER_STEP = 100;

    private final Design design;

    private final Compare compare;

    private final long workBudget;

    public CaseRunner(Design design, Compare compare) {
        this(design, compare, WORK_BUDGET);
    }

    CaseRunner(Design design, Compare compare, long workBudget) {
        this.design = design;
        this.compare = compare;
        this.workBudget = workBudget;
    }

    /**
     * The test must be written for 4K pages.
     *
     * @throws Unsupported if the design does something that pagetwin cannot check
     */
    public CaseResult run(Litmus test, Litmus.Case testCase) {
        try {
            CaseSupport.requireSupported(testCase);
            Bounds bounds = CaseBounds.fitting(testCase.program(), design);
            return explore(test, testCase, bounds);
        } catch (UnsupportedByModel | NotApplicable reason) {
            return CaseResult.skipped(String.valueOf(reason.getMessage()));
        }
    }

    /**
     * The steps of a failing run if there is one, and otherwise of a run that meets the {@code assume} lines.
     *
     * @throws Unsupported if the model cannot run the case, or if no run satisfies those conditions
     */
    public SizedRun example(Litmus test, Litmus.Case testCase) {
        CaseResult result = run(test, testCase);
        if (result.skipReason() != null) {
            throw new Unsupported(test.name() + ": " + result.skipReason());
        }
        if (!result.failures().isEmpty()) {
            CaseResult.FailedRun failure = result.failures().get(0);
            return new SizedRun(failure.bounds(), failure.ops());
        }
        for (Map.Entry<RunOutcome, CaseResult.Runs> runs : result.outcomes().entrySet()) {
            RunOutcome outcome = testCase.anyChoice().renumberedAsInFile(runs.getKey());
            if (!test.breaksAssumption(testCase, outcome)) {
                return runs.getValue().witness();
            }
        }
        throw new Unsupported(test.name() + ": no run of its first case meets the assumptions");
    }

    private CaseResult explore(Litmus test, Litmus.Case testCase, Bounds bounds)
            throws UnsupportedByModel, NotApplicable {
        CaseExploration exploration = new CaseExploration(test, testCase, bounds, design, compare);
        long work = 0;
        for (int runs = 0; (runs < MIN_RUNS || work < workBudget) && exploration.hasNextRun(); runs++) {
            try {
                int steps = exploration.makeNextRun();
                work += (1L + steps) * (FIXED_WORK_PER_STEP + ModelSize.stateEntries(bounds));
            } catch (UnsupportedByModel unsupported) {
                if (!exploration.hasFailures()) {
                    throw unsupported;
                }
                // Throwing would report the case as skipped, and hide the failures of earlier runs.
                break;
            }
        }
        return exploration.result();
    }
}
