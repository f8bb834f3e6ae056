package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.csource.InheritedFailures;
import dev.pagetwin.checker.csource.SourceDesign;
import dev.pagetwin.checker.model.check.FailureResults;
import dev.pagetwin.checker.model.check.FailureWriter;
import dev.pagetwin.checker.model.check.FileCheck;
import dev.pagetwin.checker.model.check.RandomCheck;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Runs {@code check}, {@code replay} or {@code explore} on kernel C files that were compiled to run on the model, and
 * gives the verdict.
 *
 * <p>If the files are patched, the verdict is about the patch alone. The <em>base</em> is the same files without the
 * patch. A failure that the base has too is <em>inherited</em> (see {@link InheritedFailures}):
 * {@link PatchedSourceReport} names it, but it does not fail the run.
 */
final class SourceVerdict {
    private final SourceDesign design;
    private final Compare compare;
    private final RunContext context;
    private final PatchedSourceReport report;

    private List<String> reviewNotes = List.of();

    SourceVerdict(SourceDesign design, Compare compare, RunContext context) {
        this(
                design,
                compare,
                context,
                design.inheritedFailures() == null ? PatchedSourceReport.UNPATCHED : "only with the patch: ");
    }

    /** @param signaturePrefix see {@link PatchedSourceReport} */
    SourceVerdict(SourceDesign design, Compare compare, RunContext context, String signaturePrefix) {
        this.design = design;
        this.compare = compare;
        this.context = context;
        this.report = new PatchedSourceReport(signaturePrefix);
    }

    // ---- check

    /** Runs a random search, which goes on past inherited failures. */
    RunResult check(RandomCheck.Settings settings) {
        return runIgnoringInheritedFailures(tested -> searchAtRandom(tested, settings));
    }

    /** @param tested {@link #design}, or its copy without leak checks */
    private RunResult searchAtRandom(SourceDesign tested, RandomCheck.Settings settings) {
        RandomCheck check =
                new RandomCheck(tested, compare, settings, context, found -> isInheritedOrAccepted(tested, found));
        // The search limits the length of its summary, so tell it how many lines the report will add.
        check.leaveRoomFor(() -> countSummaryLinesOnInheritedFailures(tested));
        RunResult result = check.run();
        reviewNotes = check.reviewNotes();
        return result;
    }

    /** Whether the base has this failure too, or the {@code --baseline} file accepts it. The answer is recorded. */
    private boolean isInheritedOrAccepted(SourceDesign tested, RandomSearch.FailingRun found) {
        InheritedFailures inherited = tested.inheritedFailures();
        if (inherited != null
                && inherited.recordIfInherited(found.preset().bounds(), compare, found.ops(), found.divergence())) {
            return true;
        }
        String signature = report.prefixed(FailureResults.signature(found.divergence()));
        boolean isAccepted = context.baseline().accepts(signature);
        if (isAccepted) {
            report.addAcceptedSignature(signature);
        }
        return isAccepted;
    }

    private int countSummaryLinesOnInheritedFailures(SourceDesign tested) {
        Set<String> names = new TreeSet<>(inheritedFailureNames(design));
        names.addAll(inheritedFailureNames(tested));
        return PatchedSourceReport.summaryLinesOn(names).size();
    }

    private static List<String> inheritedFailureNames(SourceDesign tested) {
        InheritedFailures inherited = tested.inheritedFailures();
        return inherited == null ? List.of() : inherited.names();
    }

    /**
     * The hardware rules that the last {@link #check} found broken, but that do not fail it. Each note asks a person to
     * review the code.
     */
    List<String> reviewNotes() {
        return reviewNotes;
    }

    // ---- replay

    /** Replays counterexamples. A counterexample that fails on the base too is skipped. */
    RunResult replay(List<Path> files) {
        return runIgnoringInheritedFailures(tested -> new FileCheck(tested, compare, context).run(files));
    }

    // ---- explore

    /**
     * Runs an exhaustive search. This kind of search stops at its first failure, so an inherited failure makes it
     * INCONCLUSIVE.
     *
     * @param search runs the search, and passes its failure to the given writer
     */
    RunResult explore(Function<FailureWriter, RunResult> search) {
        List<TestResult> inconclusive = new ArrayList<>();
        FailureWriter writeUnlessInherited = (counterexample, failingDesign, notes) -> {
            Run replay = Run.of(counterexample.bounds(), failingDesign, counterexample.compare(), counterexample.ops());
            if (failingDesign.failsWithoutPatch(counterexample.bounds(), counterexample.compare(), replay)) {
                inconclusive.add(
                        stoppedByInheritedFailure(counterexample.divergence().brief()));
                return inconclusive.get(0);
            }
            return report.withPrefixedSignature(
                    FailureResults.fileWriter(context).write(counterexample, failingDesign, notes));
        };
        RunResult result = search.apply(writeUnlessInherited);
        return inconclusive.isEmpty() ? result : new RunResult(inconclusive, List.of());
    }

    private static TestResult stoppedByInheritedFailure(String failure) {
        String reason = "the base fails too (" + failure
                + "), and an exhaustive search cannot go on past that; use pagetwin linux check";
        return inconclusiveResult("search", List.of(reason));
    }

    // ---- common to check and replay

    /** Runs a command on the design, and reports its inherited failures apart from the new failures. */
    private RunResult runIgnoringInheritedFailures(Function<SourceDesign, RunResult> command) {
        RunResult result = command.apply(design);
        if (!report.isOfPatchedFiles()) {
            return result;
        }
        // There is no base if the patch adds all the files. After a new failure, inherited failures are not listed.
        InheritedFailures inherited = design.inheritedFailures();
        if (inherited == null || result.hasFailed()) {
            return report.complete(result, /* undecided= */ List.of(), /* inheritedNames= */ Set.of());
        }
        Set<String> inheritedNames = new TreeSet<>(inherited.names());
        if (inherited.hasLeak() && !context.stop().shouldStop()) {
            return rerunWithoutLeakChecks(command, inherited, inheritedNames);
        }
        return report.complete(result, /* undecided= */ List.of(), inheritedNames);
    }

    /**
     * Runs a command a second time, because the base leaks. A leak ends each test that meets it, so the first run may
     * have missed bugs of the patch that come later in those tests.
     *
     * @param inheritedNames the inherited failures of the first run, to which this method adds
     */
    private RunResult rerunWithoutLeakChecks(
            Function<SourceDesign, RunResult> command, InheritedFailures firstRun, Set<String> inheritedNames) {
        // If the patched code failed in a test in which the base fails at an earlier step, we cannot tell whether the
        // patch is to blame.
        List<TestResult> undecided = firstRun.describeUndecidedFailures().isEmpty()
                ? List.of()
                : List.of(inconclusiveResult("leaks", firstRun.describeUndecidedFailures()));
        SourceDesign withoutLeakChecks = design.ignoringLeaks();
        RunResult result = command.apply(withoutLeakChecks);
        if (!result.hasFailed()) {
            inheritedNames.addAll(inheritedFailureNames(withoutLeakChecks));
        }
        return report.complete(result, undecided, inheritedNames);
    }

    private static TestResult inconclusiveResult(String testName, List<String> reasons) {
        return ModelVerdicts.judge(new Gaps(testName, reasons));
    }
}
