package dev.pagetwin.checker.linux.cli.source;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.csource.InheritedFailures;
import dev.pagetwin.checker.csource.SourceDesign;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Runs tests on patched C files, and blames the patch only for new failures. A failure that the unpatched files have
 * too is <em>inherited</em>. While the tests run, the design collects those in its {@link InheritedFailures}.
 *
 * <p>One run is not enough if the unpatched files leak memory. Suppose that a test leaks at step 5, with or without the
 * patch, and that the patch loses a tag at step 9. The test ends at its first failure, and never sees the lost tag. So
 * after an inherited leak, the tests run a second time with the leak checks off.
 *
 * @param design the compiled C files, which run on pagetwin's model
 */
record PatchJudge(SourceDesign design, PatchedSourceReport report, RunContext context) {
    /**
     * Returns the final result of the tests. If the report is not about a patch, that is just the tests' own result.
     *
     * @param tests runs the tests on the design that it is given
     */
    RunResult runAndJudge(Function<SourceDesign, RunResult> tests) {
        RunResult result = tests.apply(design);
        if (!report.isOfPatchedFiles()) {
            return result;
        }
        // "inherited" is null if the patch adds all the files. After a new failure, the report is only about that.
        InheritedFailures inherited = design.inheritedFailures();
        if (inherited == null || result.hasFailed()) {
            return report.complete(result, /* undecided= */ List.of(), /* inheritedNames= */ Set.of());
        }
        Set<String> inheritedNames = new TreeSet<>(inherited.namesOfBaseFailures());
        boolean needsSecondRun = inherited.hasLeak() && !context.stop().shouldStop();
        if (!needsSecondRun) {
            return report.complete(result, /* undecided= */ List.of(), inheritedNames);
        }

        List<TestResult> undecided = undecidedResults(inherited);
        SourceDesign withoutLeakChecks = design.ignoringLeaks();
        RunResult secondResult = tests.apply(withoutLeakChecks);
        if (!secondResult.hasFailed()) {
            inheritedNames.addAll(inheritedNamesOf(withoutLeakChecks));
        }
        return report.complete(secondResult, undecided, inheritedNames);
    }

    /**
     * If the patched files failed in a test in which the unpatched files fail at an earlier step, we cannot tell
     * whether the patch is to blame. Returns one INCONCLUSIVE result that lists such failures, except those that the
     * unpatched files had in another test. This is called only after an inherited leak.
     */
    private static List<TestResult> undecidedResults(InheritedFailures inherited) {
        List<String> reasons = inherited.describeUndecidedFailures();
        return reasons.isEmpty() ? List.of() : List.of(ModelVerdicts.judge(new Gaps("leaks", reasons)));
    }

    /**
     * The number of lines that the inherited failures found so far will take in the summary.
     *
     * @param tested the design of the current run, which is a copy of {@link #design} in the second run
     */
    int countAddedSummaryLines(SourceDesign tested) {
        Set<String> names = new TreeSet<>(inheritedNamesOf(design));
        names.addAll(inheritedNamesOf(tested));
        return PatchedSourceReport.summaryLinesOn(names).size();
    }

    private static List<String> inheritedNamesOf(SourceDesign tested) {
        InheritedFailures inherited = tested.inheritedFailures();
        return inherited == null ? List.of() : inherited.namesOfBaseFailures();
    }
}
