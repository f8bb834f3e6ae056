package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.model.cex.shrink.SizedRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.NotApplicable;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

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
     * plus the size of the machine, which is its number of PTEs, frames, swap slots and shmem pages. No further run
     * starts once the budget is used up.
     */
    private static final long WORK_BUDGET = 30_000_000;

    /**
     * The number of runs that a case gets even if its budget is used up. A case with a THP needs a large machine, and
     * would otherwise get only one or two runs.
     */
    private static final int MIN_RUNS = 16;

    /** The part of a step's cost that does not depend on the size of the machine. */
    private static final int FIXED_WORK_PER_STEP = 100;

    /**
     * The size of the largest machine whose whole state is compared with the specification after every step. A larger
     * machine, as for a THP, is compared only after each call.
     */
    private static final int MAX_SIZE_COMPARED_EACH_STEP = 1000;

    /** The most steps in one run. A case with a longer run is not supported. */
    private static final int MAX_STEPS = 200_000;

    /** What the runs of one case have found so far. */
    private static final class Findings {
        final Map<RunOutcome, CaseResult.Runs> outcomes = new LinkedHashMap<>();

        /** The first run with each kind of divergence, by a short description of that kind. */
        final Map<String, CaseResult.FailedRun> failures = new LinkedHashMap<>();

        /** The known differences from Linux that were met, each with the names of the values that it made unknown. */
        final Map<ModelLimit, Set<String>> limits = new LinkedHashMap<>();

        int failedRuns;

        void addFailure(CaseResult.FailedRun run) {
            failedRuns++;
            failures.putIfAbsent(run.divergence().brief(), run);
        }

        void addOutcome(RunOutcome outcome, SizedRun steps, CaseRun run) {
            outcomes.merge(outcome, new CaseResult.Runs(/* count= */ 1, steps, run.release()), CaseResult.Runs::plus);
            for (Map.Entry<ModelLimit, Set<String>> unknownFacts : run.limits().entrySet()) {
                limits.computeIfAbsent(unknownFacts.getKey(), absent -> new LinkedHashSet<>())
                        .addAll(unknownFacts.getValue());
            }
        }
    }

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

    /**
     * Makes runs until all ways through the case have been tried, or the budget is used up. {@link Decisions} remembers
     * the choices of earlier runs, and steers each new run along a way that has not been tried.
     */
    private CaseResult explore(Litmus test, Litmus.Case testCase, Bounds bounds)
            throws UnsupportedByModel, NotApplicable {
        Findings findings = new Findings();
        Decisions decisions = new Decisions();
        SetupEffects effects = new SetupEffects(testCase.program(), test.namesSwap());
        DataValues data = new DataValues(testCase.program());
        long work = 0;
        for (int started = 0; (started < MIN_RUNS || work < workBudget) && decisions.startNextRun(); started++) {
            LiveRun run = boot(bounds);
            CaseRun caseRun = new CaseRun(testCase, run, decisions, effects, data);
            RunOutcome outcome;
            List<Op> stepsOfCalls;
            try {
                outcome = caseRun.makeCalls();
                stepsOfCalls = List.copyOf(run.ops());
                cleanUp(run);
            } catch (UnsupportedByModel lack) {
                if (findings.failures.isEmpty()) {
                    throw lack;
                }
                // Throwing would report the case as skipped, and hide the failures of earlier runs. Just stop.
                break;
            }
            Divergence divergence = run.divergence();
            if (divergence != null) {
                findings.addFailure(new CaseResult.FailedRun(bounds, run.ops(), divergence));
            } else {
                findings.addOutcome(outcome, new SizedRun(bounds, stepsOfCalls), caseRun);
            }
            work += (1L + run.ops().size()) * (FIXED_WORK_PER_STEP + ModelSize.stateEntries(bounds));
        }
        // The notes name the test's settings that have had no effect in any run.
        List<String> notes = findings.outcomes.isEmpty() ? List.of() : effects.notes(testCase.sweptFailureCall());
        return new CaseResult(
                /* skipReason= */ null,
                findings.outcomes,
                findings.limits,
                List.copyOf(findings.failures.values()),
                findings.failedRuns,
                effects.injectedRuns(),
                notes,
                decisions.leftOut());
    }

    private LiveRun boot(Bounds bounds) throws NotApplicable {
        LiveRun run = LiveRun.boot(bounds, design, compare)
                .skippingInvariantsWhileEqual()
                .limitedTo(MAX_STEPS);
        // On a large machine, compare only every MAX_STEPS steps. No run is longer than that, so this turns the
        // comparison after each step off.
        return ModelSize.stateEntries(bounds) > MAX_SIZE_COMPARED_EACH_STEP ? run.compareEvery(MAX_STEPS) : run;
    }

    /**
     * Reads all pages back and frees everything, which reveals lost tags and leaks in the design. Throws if the run was
     * cut off at {@link #MAX_STEPS}.
     */
    private static void cleanUp(LiveRun run) throws UnsupportedByModel {
        Cleanup.end(run);
        if (run.isOver() && !run.hasFailed()) {
            throw new UnsupportedByModel("runs of more than " + MAX_STEPS + " steps");
        }
    }
}
