package dev.pagetwin.checker.litmus.run;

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

/** Runs one case again and again, each time in a way that has not been tried, and collects the results. */
final class CaseExploration {
    /** A larger machine, as for a THP, is compared with the specification only after each call. */
    private static final int MAX_SIZE_COMPARED_EACH_STEP = 1000;

    /** A program with a longer run is not supported. */
    private static final int MAX_STEPS = 200_000;

    private final Litmus.Case testCase;
    private final Bounds bounds;
    private final Design design;
    private final Compare compare;

    private final Decisions decisions = new Decisions();

    private final SetupEffects effects;
    private final DataValues data;

    private final Map<RunOutcome, CaseResult.Runs> outcomes = new LinkedHashMap<>();

    private final Map<ModelLimit, Set<String>> limits = new LinkedHashMap<>();

    private final Map<String, CaseResult.FailedRun> failures = new LinkedHashMap<>();

    private int failedRuns;

    CaseExploration(Litmus test, Litmus.Case testCase, Bounds bounds, Design design, Compare compare)
            throws UnsupportedByModel {
        this.testCase = testCase;
        this.bounds = bounds;
        this.design = design;
        this.compare = compare;
        this.effects = new SetupEffects(testCase.program(), test.namesSwap());
        this.data = DataValues.of(testCase.program());
    }

    boolean hasNextRun() {
        return decisions.hasNextRun();
    }

    /** Makes one more run, and returns its number of steps. */
    int makeNextRun() throws UnsupportedByModel, NotApplicable {
        decisions.startNextRun();
        LiveRun models = boot();
        CaseRun run = new CaseRun(testCase, models, decisions, effects, data);
        RunOutcome outcome = run.makeCalls();
        List<Op> stepsOfCalls = List.copyOf(models.ops());
        cleanUp(models);
        Divergence divergence = models.divergence();
        if (divergence != null) {
            failedRuns++;
            failures.putIfAbsent(divergence.brief(), new CaseResult.FailedRun(bounds, models.ops(), divergence));
        } else {
            addOutcome(outcome, new SizedRun(bounds, stepsOfCalls), run);
        }
        return models.ops().size();
    }

    private LiveRun boot() throws NotApplicable {
        LiveRun models = LiveRun.boot(bounds, design, compare)
                .skippingInvariantsWhileEqual()
                .limitedTo(MAX_STEPS);
        // No run is longer than MAX_STEPS, so this turns the comparison after each step off.
        return ModelSize.stateEntries(bounds) > MAX_SIZE_COMPARED_EACH_STEP ? models.compareEvery(MAX_STEPS) : models;
    }

    /** The cleanup reveals lost tags and leaks. Throws if the run was cut off at {@link #MAX_STEPS}. */
    private static void cleanUp(LiveRun models) throws UnsupportedByModel {
        Cleanup.appendTo(models);
        if (models.isOver() && !models.hasFailed()) {
            throw new UnsupportedByModel("runs of more than " + MAX_STEPS + " steps");
        }
    }

    private void addOutcome(RunOutcome outcome, SizedRun steps, CaseRun run) {
        outcomes.merge(outcome, new CaseResult.Runs(/* count= */ 1, steps, run.release()), CaseResult.Runs::plus);
        for (Map.Entry<ModelLimit, Set<String>> unknownFacts : run.limits().entrySet()) {
            limits.computeIfAbsent(unknownFacts.getKey(), _ -> new LinkedHashSet<>())
                    .addAll(unknownFacts.getValue());
        }
    }

    boolean hasFailures() {
        return !failures.isEmpty();
    }

    CaseResult result() {
        List<String> notes = outcomes.isEmpty() ? List.of() : effects.notes(testCase.sweptFailureCall());
        return new CaseResult(
                /* skipReason= */ null,
                outcomes,
                limits,
                List.copyOf(failures.values()),
                failedRuns,
                effects.injectedRuns(),
                notes,
                decisions.describeRunsLeftOut());
    }
}
