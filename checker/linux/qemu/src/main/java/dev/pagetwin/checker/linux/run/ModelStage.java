package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.nio.file.Path;
import java.util.List;

/** Runs the {@link ModelCheck} if a series changes its file. Only a new failure changes the verdict; a gap is named in it. */
record ModelStage(ModelCheck model, KernelSummary summary) {
    private static final String NAME = "contpte.c in the model";

    /** Returns the new failures. */
    List<TestResult> run(Path tree, Series series, List<TestResult> earlier, RunContext context) {
        if (context.stop().requested()
                || series.changes().stream().noneMatch(change -> change.path().equals(ModelCheck.FILE))) {
            return List.of();
        }
        if (earlier.stream().anyMatch(context::fails)) {
            summary.line(Topic.SKIPPED, NAME + ": the series has failed already");
            return List.of();
        }
        try {
            RunResult result = model.check(tree, series, context.withProgress(OverallProgress.further(context, NAME)));
            describe(result);
            return result.tests().stream().filter(TestResult::isNewFailure).toList();
        } catch (Unsupported e) {
            String reason = String.valueOf(e.getMessage()).lines().findFirst().orElse("");
            summary.line(Topic.MODEL, "contpte.c did not run: " + reason);
            summary.caveat("contpte.c did not run in the model");
            return List.of();
        }
    }

    private void describe(RunResult result) {
        result.summary().forEach(line -> summary.line(Topic.MODEL, line));
        for (TestResult test : result.tests()) {
            if (test.known()) {
                summary.line(Topic.KNOWN, test.signature() + " (the base fails too)");
            } else if (test.isInconclusive()) {
                summary.line(Topic.MODEL, test.message());
                summary.caveat("contpte.c ran only partly in the model");
            }
        }
    }
}
