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

/**
 * The failure that has ended a {@link RandomCheck}. The factory methods shrink the failure, and write its
 * counterexample file.
 *
 * @param testResult the failed test that the user sees
 * @param forReport the same failure, in the form that the {@link CheckReport} needs
 */
record ShrunkFailure(TestResult testResult, CheckReport.Failure forReport) {
    /**
     * Shrinks a failure of the random search. If the result is still long, searches for another failing run that is
     * shorter.
     *
     * @param schedule the runs of the search that has found the failure
     * @param isNew whether a failure is not already known. Only a new failure may replace {@code found}
     */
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

    /**
     * Shrinks the failure that the test suite has found, or returns null if the suite has passed.
     *
     * <p>The suite tests pagetwin's reference implementation, and other designs that build on it. If such a design has
     * failed, its steps are first tried on the reference implementation. If they fail there too, the bug is in the
     * reference implementation, so they are shrunk on the reference implementation.
     *
     * @param compare what is compared after each step of the reference implementation
     */
    static ShrunkFailure ofSuite(SuiteCheck.Failure suite, Compare compare, RunContext context) {
        PlannedRun failedRun = suite.run();
        RandomSearch.FailingRun found = suite.found();
        RandomSearch.FailingRun failureOfReference = found.failureOnReference();
        if (failureOfReference != null) {
            return shrinkOnce(Designs.reference(), compare, failureOfReference, context);
        }
        return shrinkOnce(failedRun.design(), failedRun.compare(), found, context);
    }

    /** Shrinks a failure, without searching for another failing run that is shorter. */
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
            // The user can list known failures in a baseline file. The signature is this failure's text for that list.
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
