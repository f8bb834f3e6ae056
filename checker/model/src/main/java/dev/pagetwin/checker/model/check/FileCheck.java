package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.report.ScopeSummary;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The command {@code replay}. If {@code selected} is null, a step file runs on the reference, and a counterexample on
 * the design or seeded bug that it names, with its recorded comparison.
 */
public record FileCheck(@Nullable Design selected, Compare compare, RunContext context) {
    /**
     * Runs every file, even if some cannot be read.
     *
     * @throws BadInput if no test can be run
     */
    public RunResult run(List<Path> files) {
        return run(files, /* arguments= */ List.of());
    }

    /**
     * Also names the files that were left out of the directories among {@code arguments}.
     *
     * @throws BadInput if no test can be run
     */
    public RunResult run(List<Path> files, List<Path> arguments) {
        return Watchdog.watch(() -> runEach(files, arguments));
    }

    private RunResult runEach(List<Path> files, List<Path> arguments) {
        Design design = selected == null ? Designs.reference() : selected;
        CexFileReplayer replayer = new CexFileReplayer(selected, compare, context);
        replayer.replayNamed(files, arguments, context.progress());
        replayer.reportUnrunFiles();
        replayer.showDesignOutput();
        List<TestResult> tests = withUntestedParts(replayer.tests(), design);
        boolean filesChooseDesigns = selected == null && replayer.hasCounterexample();
        String subject = filesChooseDesigns ? "the design that each file names" : ScopeSummary.describeDesign(design);
        String tested = subject + " against the specification";
        // Any other verdict has these counts already.
        String unrun = tests.stream().anyMatch(TestResult::isNewFailure) ? replayer.describeUnrunCounts() : "";
        return FileResults.summarise(tests, tested, List.of(design), FileResults.describeCounts(tests) + unrun);
    }

    public static List<TestResult> withUntestedParts(List<TestResult> tests, Design design) {
        List<TestResult> results = new ArrayList<>(tests);
        if (tests.stream().noneMatch(TestResult::isNewFailure)) {
            results.addAll(DesignCoverage.resultsForUntestedParts(design));
        }
        return results;
    }
}
