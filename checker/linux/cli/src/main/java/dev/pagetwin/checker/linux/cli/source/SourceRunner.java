package dev.pagetwin.checker.linux.cli.source;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.csource.InheritedFailures;
import dev.pagetwin.checker.csource.SourceDesign;
import dev.pagetwin.checker.model.check.FailureResults;
import dev.pagetwin.checker.model.check.FileCheck;
import dev.pagetwin.checker.model.check.RandomCheck;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Runs {@code check} or {@code replay} on single C files. A patch is blamed only for new failures, and not for
 * inherited ones, which the base has too.
 */
public final class SourceRunner {
    private final SourceDesign design;

    private final Compare compare;

    private final RunContext context;
    private final PatchedSourceReport report;

    private List<String> reviewNotes = List.of();

    public SourceRunner(SourceDesign design, Compare compare, RunContext context) {
        this(design, compare, context, SignaturePrefix.of(design));
    }

    public SourceRunner(SourceDesign design, Compare compare, RunContext context, SignaturePrefix prefix) {
        this.design = design;
        this.compare = compare;
        this.context = context;
        this.report = new PatchedSourceReport(prefix);
    }

    /** A counterexample that fails on the unpatched files too is skipped. */
    public RunResult replay(List<Path> files) {
        return runAndJudge(tested -> new FileCheck(tested, compare, context).run(files));
    }

    /** The search goes on past failures that are inherited, or that {@code --baseline} accepts. */
    public RunResult check(RandomCheck.Settings settings) {
        return runAndJudge(tested -> searchAtRandom(tested, settings));
    }

    private RunResult searchAtRandom(SourceDesign tested, RandomCheck.Settings settings) {
        RandomCheck check = new RandomCheck(tested, compare, settings, context, found -> recordIfNotNew(tested, found));
        // The search limits the length of its summary, so tell it how many lines the report will add.
        check.leaveRoomFor(() -> countAddedSummaryLines(tested));
        RunResult result = check.run();
        reviewNotes = check.reviewNotes();
        return result;
    }

    private boolean recordIfNotNew(SourceDesign tested, RandomSearch.FailingRun found) {
        InheritedFailures inherited = tested.inheritedFailures();
        if (inherited != null
                && inherited.recordIfInherited(found.preset().bounds(), compare, found.ops(), found.divergence())) {
            return true;
        }
        return report.recordIfAccepted(FailureResults.signature(found.divergence()), context.baseline());
    }

    /**
     * The advisory rules that the last {@link #check} saw broken. They fail nothing, but a person should review the
     * code.
     */
    public List<String> reviewNotes() {
        return reviewNotes;
    }

    // ---- judging a patch

    /** A test ends at its first failure, so after an inherited leak the tests run again without leak checks. */
    private RunResult runAndJudge(Function<SourceDesign, RunResult> tests) {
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
    private int countAddedSummaryLines(SourceDesign tested) {
        Set<String> names = new TreeSet<>(inheritedNamesOf(design));
        names.addAll(inheritedNamesOf(tested));
        return PatchedSourceReport.summaryLinesOn(names).size();
    }

    private static List<String> inheritedNamesOf(SourceDesign tested) {
        InheritedFailures inherited = tested.inheritedFailures();
        return inherited == null ? List.of() : inherited.namesOfBaseFailures();
    }
}
