package dev.pagetwin.checker.litmus.check;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.litmus.JointTable;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.verdict.ColumnResult;
import dev.pagetwin.checker.litmus.verdict.JointOutcomes;
import dev.pagetwin.checker.litmus.verdict.LitmusVerdicts;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.DivergenceSanitiser;
import dev.pagetwin.checker.model.check.DesignCoverage;
import dev.pagetwin.checker.model.check.FailureResults;
import dev.pagetwin.checker.model.check.FailureWriter;
import dev.pagetwin.checker.model.check.FileResults;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.report.ScopeSummary;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Diverged;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Predicate;

/**
 * Runs litmus tests on designs. An instance accumulates verdicts, so call {@link #run} or {@link #runBeside} only once.
 */
public final class LitmusDesigns {
    public record DesignUnderTest(String heading, Design design, Compare compare) {}

    /** What the designs add to a comparison of kernels. */
    public record AddedColumns(List<ColumnResult> columns, RunResult run) {
        public static final AddedColumns NONE = new AddedColumns(List.of(), new RunResult(List.of(), List.of()));
    }

    private static final int MAX_DESIGNS_NAMED = 3;

    /** The verdict comes first among the results of one test on one design. */
    private static final int VERDICT_INDEX = 0;

    private static final Predicate<Litmus.Case> NO_KERNEL_CONTRADICTS_MODEL = _ -> false;

    private final List<DesignUnderTest> designs;
    private final DesignJudge designJudge;
    private final RunContext context;

    private final Set<String> caveats = new LinkedHashSet<>();

    /** The results that the last line counts: not those that only add details, such as counterexamples and tables. */
    private final List<TestResult> countedVerdicts = new ArrayList<>();

    public LitmusDesigns(List<DesignUnderTest> designs, RunContext context) {
        this(designs, FailureResults.fileWriter(context), context);
    }

    public LitmusDesigns(List<DesignUnderTest> designs, FailureWriter writer, RunContext context) {
        this.designs = designs;
        this.designJudge = new DesignJudge(writer, context);
        this.context = context;
    }

    /** The watchdog guards against a design that hangs. */
    public RunResult run(List<Litmus> tests) {
        return Watchdog.watch(() -> runAlone(tests));
    }

    private RunResult runAlone(List<Litmus> tests) {
        List<TestResult> results = new ArrayList<>();
        for (Litmus test : tests) {
            if (context.stop().shouldStop()) {
                break;
            }
            if (designs.size() == 1) {
                results.addAll(runOnSingleDesign(test));
            } else {
                results.addAll(runOnSeveralDesigns(test));
            }
        }
        List<TestResult> untestedCode = resultsForUntestedCode();
        results.addAll(untestedCode);
        countedVerdicts.addAll(untestedCode);
        StringJoiner conclusion = new StringJoiner("; ").add(FileResults.describeCounts(countedVerdicts));
        caveats.forEach(conclusion::add);
        List<Design> subjects = designs.stream().map(DesignUnderTest::design).toList();
        List<String> descriptions =
                subjects.stream().map(ScopeSummary::describeDesign).toList();
        String tested = Phrases.first(MAX_DESIGNS_NAMED, descriptions) + " against the specification";
        return FileResults.summarise(results, tested, subjects, conclusion.toString());
    }

    public AddedColumns runBeside(List<Litmus> tests, Map<String, JointTable> tables) {
        List<ColumnResult> columnResults = new ArrayList<>();
        for (Litmus test : tests) {
            JointTable table = tables.computeIfAbsent(test.name(), _ -> new JointTable());
            columnResults.addAll(runIntoTable(test, table));
        }
        List<TestResult> results = new ArrayList<>();
        columnResults.forEach(result -> results.add(result.forReports()));
        boolean failed = results.stream().anyMatch(TestResult::isNewFailure);
        results.addAll(resultsForUntestedCode());
        List<String> notes = new ArrayList<>();
        designs.forEach(subject -> notes.addAll(DesignCoverage.notes(subject.design, failed)));
        RunResult run = new RunResult(results, notes, String.join(", ", caveats), /* json= */ null, /* html= */ null);
        return new AddedColumns(columnResults, run);
    }

    /** The first result is the test's verdict, and carries the table. */
    private List<TestResult> runOnSingleDesign(Litmus test) {
        DesignUnderTest subject = designs.get(0);
        DesignColumn column = runColumn(test, subject);
        List<String> detail = new DesignNotes(column).withQuestionAndTable();
        List<TestResult> results = judgeAndCount(subject, column, NO_KERNEL_CONTRADICTS_MODEL, detail);
        if (hasCasesToShow(column)) {
            TestResult verdict = results.get(VERDICT_INDEX);
            results.set(VERDICT_INDEX, verdict.withOutcomes(column.table().forReports()));
        }
        return results;
    }

    /** The joint table's result comes first, unless that table is empty. */
    private List<TestResult> runOnSeveralDesigns(Litmus test) {
        JointTable table = new JointTable();
        List<ColumnResult> columnResults = runIntoTable(test, table);
        List<TestResult> results = new ArrayList<>();
        if (!table.isEmpty()) {
            results.add(LitmusVerdicts.judge(new JointOutcomes(table, columnResults)));
        }
        columnResults.forEach(result -> results.add(result.forReports()));
        return results;
    }

    private List<ColumnResult> runIntoTable(Litmus test, JointTable table) {
        // The reference shows what the model allows.
        DesignColumn referenceColumn = null;
        boolean hasRealKernels = !table.isEmpty();
        if (hasRealKernels) {
            referenceColumn =
                    DesignColumn.run(test, Designs.reference(), Compare.STATE, context.progress(), context.stop());
            table.markGaps(DesignColumn.PAGE_SIZE, referenceColumn::allowedOutcomes);
        }
        Predicate<Litmus.Case> kernelContradictsModel = table::hasGap;

        List<ColumnResult> results = new ArrayList<>();
        for (DesignUnderTest subject : designs) {
            DesignColumn column;
            if (referenceColumn != null && subject.design == Designs.reference()) {
                column = referenceColumn; // no need to run it again
            } else {
                column = runColumn(test, subject);
            }
            if (hasCasesToShow(column)) {
                table.add(subject.heading, column.table());
            }
            List<String> detail = new DesignNotes(column).lines();
            for (TestResult result : judgeAndCount(subject, column, kernelContradictsModel, detail)) {
                results.add(new ColumnResult(subject.heading, result));
            }
        }
        return results;
    }

    private DesignColumn runColumn(Litmus test, DesignUnderTest subject) {
        return DesignColumn.run(test, subject.design, subject.compare, context.progress(), context.stop());
    }

    private static boolean hasCasesToShow(DesignColumn column) {
        return !column.table().test().cases().isEmpty();
    }

    private List<TestResult> judgeAndCount(
            DesignUnderTest subject,
            DesignColumn column,
            Predicate<Litmus.Case> kernelContradictsModel,
            List<String> detail) {
        DesignJudge.Judgement judgement = designJudge.judge(subject, column, kernelContradictsModel, detail);
        countedVerdicts.add(judgement.verdict());
        caveats.addAll(judgement.caveats());
        return judgement.results();
    }

    private List<TestResult> resultsForUntestedCode() {
        List<TestResult> results = new ArrayList<>();
        designs.forEach(subject -> results.addAll(DesignCoverage.resultsForUntestedParts(subject.design)));
        return results;
    }

    /** Turns the runs of one litmus test on one design into results, and writes counterexamples for its failures. */
    private record DesignJudge(FailureWriter writer, RunContext context) {
        /** Further failures of a test are reported unshrunk. */
        private static final int MAX_FAILURES_SHRUNK = 5;

        /** What one test has shown about one design. {@code caveats} say what was left untested. */
        record Judgement(
                TestResult verdict, List<TestResult> failures, List<TestResult> unmetClaims, List<String> caveats) {
            List<TestResult> results() {
                boolean hasFailed = !failures.isEmpty();
                List<TestResult> results = new ArrayList<>();
                // Results with equal signatures count as one failure, so the verdict gets the first failure's.
                results.add(hasFailed ? verdict.withSignature(failures.get(0).signature()) : verdict);
                results.addAll(failures);
                for (TestResult claim : unmetClaims) {
                    if (!hasFailed || claim.isNewFailure()) {
                        results.add(claim);
                    }
                }
                return results;
            }
        }

        Judgement judge(
                DesignUnderTest subject,
                DesignColumn column,
                Predicate<Litmus.Case> kernelContradictsModel,
                List<String> detail) {
            List<TestResult> failures = new ArrayList<>();
            for (DesignFailure failure : column.failures()) {
                failures.add(
                        failures.size() < MAX_FAILURES_SHRUNK
                                ? shrinkAndWrite(subject, failure)
                                : reportUnshrunk(failure));
            }
            DesignVerdict verdicts = new DesignVerdict(column);
            List<TestResult> unmetClaims = verdicts.unmetClaims(kernelContradictsModel);
            TestResult verdict = verdicts.resultOfTest(unmetClaims).withDetail(String.join("\n", detail));
            return new Judgement(verdict, failures, unmetClaims, verdicts.caveats());
        }

        private TestResult shrinkAndWrite(DesignUnderTest subject, DesignFailure failure) {
            // A max of 0 means that the amount of work is unknown.
            context.progress().at("shrinking a failure of " + subject.heading(), /* steps= */ 0, /* max= */ 0);
            Counterexample counterexample = failure.shrunk(subject.design(), subject.compare(), context.stop());
            return writer.write(counterexample, subject.design(), Wrap.words("", failure.origin()));
        }

        private static TestResult reportUnshrunk(DesignFailure failure) {
            Divergence divergence = DivergenceSanitiser.sanitise(failure.run().divergence());
            return ModelVerdicts.judge(new Diverged(failure.origin(), divergence.summary() + "; not shrunk"))
                    .withSignature(FailureResults.signature(divergence));
        }
    }
}
