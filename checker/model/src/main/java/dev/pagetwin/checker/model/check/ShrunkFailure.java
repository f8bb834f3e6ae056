package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.explain.RandomFailureShrinker;
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.report.CheckReport;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.NotRepeated;
import dev.pagetwin.checker.model.twin.UnshrunkFailure;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The failure that has ended a {@link RandomCheck}, shrunk and written to its file. */
record ShrunkFailure(TestResult testResult, CheckReport.Failure forReport) {
    /** If the result is still long, searches for a shorter failure that {@code isNew} accepts. */
    static ShrunkFailure ofRandomSearch(
            RunSchedule schedule,
            RandomSearch.FailingRun found,
            Predicate<RandomSearch.FailingRun> isNew,
            RunContext context) {
        RandomFailureShrinker shrinker = new RandomFailureShrinker(context.seed(), context.stop());
        Supplier<Counterexample> shrinking =
                () -> shrinker.shrinkOrFindShorter(schedule, found, isNew, context.progress());
        return shrinkAndWrite(schedule.design(), schedule.compare(), found, shrinking, context);
    }

    /** Steps that fail on the reference implementation too show a bug of the reference, and are shrunk there. */
    static ShrunkFailure ofSuite(SuiteCheck.Failure suite, Compare compare, RunContext context) {
        PlannedRun failedRun = suite.run();
        RandomSearch.FailingRun found = suite.found();
        RandomSearch.FailingRun failureOfReference = found.failureOnReference();
        if (failureOfReference != null) {
            return shrinkOnce(Designs.reference(), compare, failureOfReference, context);
        }
        return shrinkOnce(failedRun.design(), failedRun.compare(), found, context);
    }

    private static ShrunkFailure shrinkOnce(
            Design design, Compare compare, RandomSearch.FailingRun found, RunContext context) {
        RandomFailureShrinker shrinker = new RandomFailureShrinker(context.seed(), context.stop());
        return shrinkAndWrite(design, compare, found, () -> shrinker.shrink(design, compare, found), context);
    }

    private static ShrunkFailure shrinkAndWrite(
            Design design,
            Compare compare,
            RandomSearch.FailingRun found,
            Supplier<Counterexample> shrinking,
            RunContext context) {
        String activity = "shrinking a failure of " + Phrases.count(found.ops().size(), "step");
        context.progress().at(activity, /* steps= */ 0, /* max= */ 0);
        try {
            Counterexample cex = shrinking.get();
            String signature = FailureResults.signature(found.divergence());
            TestResult written = FailureResults.fileWriter(context).write(cex, design, /* notes= */ List.of());
            String fileName = FailureResults.fileName(written, cex);
            return new ShrunkFailure(
                    written.withSignature(signature),
                    new CheckReport.Failure(found.preset().name(), fileName, cex));
        } catch (NotRepeated _) {
            // The same steps have not failed again, so they cannot be shrunk.
            throw UnshrunkFailure.notRepeated(
                    design, found.preset().bounds(), compare, found.ops(), found.divergence());
        }
    }
}
