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
 * Runs a <em>case</em> on the model in every possible way. A case is one concrete program of a litmus test: a short
 * list of system calls and memory accesses. There is a run ({@link CaseRun}) for each interleaving, each allocation
 * that is made to fail, each choice of readahead, and each release of Linux that acts differently.
 *
 * <p>Each run compares a <em>design</em> (the implementation under test) with the specification, and fails if they
 * diverge. Otherwise the run has an <em>outcome</em>: the values that its calls have shown, such as results and tags.
 *
 * <p>A design's state cannot be copied, so each run starts at boot. The runs with the fewest preemptions come first.
 * When a budget of work is used up, the rest are left out, and the result says so.
 */
public final class CaseRunner {
    /**
     * The budget of work for one case. Each step (an operation of the specification) costs {@link #FIXED_WORK_PER_STEP}
     * plus the size of the machine, which is its number of PTEs, frames, swap slots and shmem pages. Once the budget is
     * used up, runs start only to reach {@link #MIN_RUNS}.
     */
    private static final long WORK_BUDGET = 30_000_000;

    /**
     * The number of runs that a case gets even if its budget is used up. A case with a THP needs a large machine, and
     * would otherwise get only one or two runs.
     */
    private static final int MIN_RUNS = 16;

    /** The part of a step's cost that does not depend on the size of the machine. */
    private static final int FIXED_WORK_PER_STEP = 100;

    private final Design design;

    /** How strictly the design is compared with the specification. */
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
     * Makes all runs of a case of a test, which must be written for 4K pages.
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
     * Returns the steps of one run of a case. It picks a failing run if there is one. Otherwise it picks a run whose
     * outcome satisfies the conditions in the test's {@code assume} lines.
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
            // A case may have more calls than the test's file, where a line "any" stands for them. The assume lines
            // number the calls as the file does.
            RunOutcome outcome = testCase.anyChoice().renumberedAsInFile(runs.getKey());
            if (!test.breaksAssumption(testCase, outcome)) {
                return runs.getValue().witness();
            }
        }
        throw new Unsupported(test.name() + ": no run of its first case meets the assumptions");
    }

    /** Makes runs until all ways through the case have been tried, or the budget is used up. */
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
                // Throwing would report the case as skipped, and hide the failures of earlier runs. Just stop.
                break;
            }
        }
        return exploration.result();
    }
}
