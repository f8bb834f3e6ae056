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
 * Blames a patch of C files only for new failures, and not for inherited ones, which the base has too. A test ends at
 * its first failure, so after an inherited leak the tests run again without leak checks.
 */
record PatchJudge(SourceDesign design, PatchedSourceReport report, RunContext context) {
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
     * Where the base fails at an earlier step, we cannot tell whether the patch is to blame, unless the base had the
     * same failure in another test. Called only after an inherited leak.
     */
    private static List<TestResult> undecidedResults(InheritedFailures inherited) {
        List<String> reasons = inherited.describeUndecidedFailures();
        return reasons.isEmpty() ? List.of() : List.of(ModelVerdicts.judge(new Gaps("leaks", reasons)));
    }

    /** {@code tested} is a copy of {@link #design} in the second run. */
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
