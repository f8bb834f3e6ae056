package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.OverallProgress;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The first stage of {@code linux check}: runs {@link ModelCheck}. Only a new or unconfirmed failure changes the
 * verdict.
 */
record ModelStage(ModelCheck model, KernelSummary summary) {
    /** Returns the new and the unconfirmed failures. */
    List<TestResult> run(Path tree, Series series, RunContext context) {
        List<TestResult> failures = new ArrayList<>();
        for (String path : model.affectedFiles(tree, series)) {
            if (context.stop().shouldStop()) {
                break;
            }
            if (failures.stream().anyMatch(context::failsRun)) {
                summary.note(Topic.MODEL, nameOf(path) + " did not run: the series has failed already");
            } else {
                failures.addAll(check(path, tree, series, context));
            }
        }
        return failures;
    }

    private List<TestResult> check(String path, Path tree, Series series, RunContext context) {
        String file = nameOf(path);
        try {
            RunContext named = context.withProgress(OverallProgress.restartedFor(context, file + " in the model"));
            RunResult result = model.check(path, tree, series, named);
            describe(file, result);
            return result.tests().stream()
                    .filter(test -> test.isNewFailure() || isUnconfirmed(test))
                    .toList();
        } catch (Unsupported e) {
            String reason = String.valueOf(e.getMessage()).lines().findFirst().orElse("");
            summary.note(Topic.MODEL, file + " did not run: " + reason);
            summary.addCaveat(file + " did not run in the model");
            return List.of();
        }
    }

    private void describe(String file, RunResult result) {
        result.summary().forEach(line -> summary.note(Topic.MODEL, line));
        for (TestResult test : result.tests()) {
            if (test.isKnownFailure()) {
                summary.note(Topic.KNOWN, file + " in the model: " + test.message() + " (the base fails too)");
            } else if (test.isInconclusive() && !isUnconfirmed(test)) {
                summary.note(Topic.MODEL, test.message());
                summary.addCaveat(file + " ran only partly in the model");
            }
        }
    }

    private static boolean isUnconfirmed(TestResult test) {
        return test.name().equals(ModelCheck.UNCONFIRMED);
    }

    private static String nameOf(String path) {
        return Directories.name(Path.of(path));
    }
}
