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
 * Runs {@code check}, {@code replay} or {@code explore} on single C files of the kernel, and decides whether they pass.
 * The files have been compiled into a <em>design</em>, an implementation that runs on pagetwin's model.
 *
 * <p>If the files are patched, the verdict is about the patch alone. The <em>base</em> is the same files without the
 * patch. A failure that the base has too is <em>inherited</em> (see {@link InheritedFailures}). The report names an
 * inherited failure, but the run still passes.
 */
final class SourceVerdict {
    private final SourceDesign design;

    /** How strictly the design is compared with the specification. */
    private final Compare compare;

    private final RunContext context;
    private final PatchedSourceReport report;

    private List<String> reviewNotes = List.of();

    /** Treats the files as patched if the design has a base. {@code inheritedFailures()} is null if it has none. */
    SourceVerdict(SourceDesign design, Compare compare, RunContext context) {
        this(
                design,
                compare,
                context,
                design.inheritedFailures() == null ? PatchedSourceReport.UNPATCHED : "only with the patch: ");
    }

    /**
     * @param signaturePrefix is put before the signature of each failure. A signature is the line of text by which the
     *     user's {@code --baseline} file can list a failure as accepted
     */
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

    /**
     * Whether the failure is inherited, or is accepted by the {@code --baseline} file. If so, the failure is also
     * recorded for the report.
     */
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

    /** {@code tested} may be a copy of {@link #design} with its own inherited failures. The report names both sets. */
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
     * Notes on the advisory rules that the code broke in the last {@link #check}. Breaking such a rule does not fail
     * the check, but a person should review the code.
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
     * @param search runs the search. If it finds a failure, it calls the given writer, which normally saves the
     *     counterexample and returns the FAIL result
     */
    RunResult explore(Function<FailureWriter, RunResult> search) {
        // Stays empty, unless the writer below is given an inherited failure.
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
        // "inherited" is null if the patch adds all the files, since there is no base then. If the command has found a
        // new failure, the report leaves the inherited failures out.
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
     * Runs a command a second time, with the checks for memory leaks switched off. This is needed if the base leaks.
     * Each test stops at its first failure, so in the first run the leak may have hidden later bugs of the patch.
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

    /** An INCONCLUSIVE result. Each reason describes a gap in what was tested. */
    private static TestResult inconclusiveResult(String testName, List<String> reasons) {
        return ModelVerdicts.judge(new Gaps(testName, reasons));
    }
}
