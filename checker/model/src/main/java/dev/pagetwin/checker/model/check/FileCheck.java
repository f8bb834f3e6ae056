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
 * Runs files as tests, for the command {@code replay}. A file is either a counterexample or a <em>step file</em>, which
 * is a hand-written list of steps.
 *
 * @param selected the design under test, or null. If it is null, a step file runs on pagetwin's reference
 *     implementation, and a counterexample runs on the design or the seeded (deliberately planted) bug that it names
 * @param compare what is compared after each step. If {@code selected} is null, a counterexample uses its own recorded
 *     comparison instead
 */
public record FileCheck(@Nullable Design selected, Compare compare, RunContext context) {
    /**
     * Runs every file, even if some cannot be read.
     *
     * @throws BadInput if no test can be run
     */
    public RunResult run(List<Path> files) {
        return Watchdog.watch(() -> runEach(files));
    }

    private RunResult runEach(List<Path> files) {
        Design design = selected == null ? Designs.reference() : selected;
        CexFileReplayer replayer = CexFileReplayer.replayAll(files, selected, compare, context);
        replayer.showDesignOutput();
        List<TestResult> tests = withUntestedParts(replayer.tests(), design);
        boolean filesChooseDesigns = selected == null && replayer.hasCounterexample();
        String subject = filesChooseDesigns ? "the design that each file names" : ScopeSummary.describeDesign(design);
        String tested = subject + " against the specification";
        return FileResults.summarise(tests, tested, List.of(design), FileResults.describeCounts(tests));
    }

    /** Adds an INCONCLUSIVE result if nothing has failed, and important parts of the design were not tested. */
    public static List<TestResult> withUntestedParts(List<TestResult> tests, Design design) {
        List<TestResult> results = new ArrayList<>(tests);
        if (tests.stream().noneMatch(TestResult::isNewFailure)) {
            results.addAll(DesignCoverage.resultsForUntestedParts(design));
        }
        return results;
    }
}
