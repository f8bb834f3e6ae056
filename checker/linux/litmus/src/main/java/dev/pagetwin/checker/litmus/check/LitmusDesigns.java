package dev.pagetwin.checker.litmus.check;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.litmus.JointTable;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.verdict.ColumnResult;
import dev.pagetwin.checker.litmus.verdict.JointOutcomes;
import dev.pagetwin.checker.litmus.verdict.LitmusVerdicts;
import dev.pagetwin.checker.model.check.DesignCoverage;
import dev.pagetwin.checker.model.check.FailureResults;
import dev.pagetwin.checker.model.check.FailureWriter;
import dev.pagetwin.checker.model.check.FileResults;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.report.ScopeSummary;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Predicate;

/**
 * Runs litmus tests on one or more designs, and collects the test results. A litmus test is a short program of system
 * calls, with assertions about what the calls must show. A design is an implementation that runs on pagetwin's model.
 * {@link DesignJudge} gives the results of one test on one design.
 *
 * <p>Each test has a table of outcomes, with one column for each design or real kernel. {@link #run} makes tables that
 * have only designs. {@link #runBeside} adds the designs to tables that real kernels have filled. An instance
 * accumulates verdicts, so call only one of these two methods, and only once.
 */
public final class LitmusDesigns {
    /** A design, the heading of its column, and what is compared between the design and the specification. */
    public record DesignUnderTest(String heading, Design design, Compare compare) {}

    /**
     * What the designs add to a comparison of kernels.
     *
     * @param columns the test results, each with the heading of its design's column
     * @param run all that a report needs: these results, a result for each design with untested code, and notes
     */
    public record AddedColumns(List<ColumnResult> columns, RunResult run) {
        /** No design has run. */
        public static final AddedColumns NONE = new AddedColumns(List.of(), new RunResult(List.of(), List.of()));
    }

    /** How many designs are named in the sentence that says what was tested. */
    private static final int MAX_DESIGNS_NAMED = 3;

    /** The verdict comes first among the results of one test on one design. */
    private static final int VERDICT_INDEX = 0;

    /** For a test that has run on no real kernel. */
    private static final Predicate<Litmus.Case> NO_KERNEL_CONTRADICTS_MODEL = _ -> false;

    private final List<DesignUnderTest> designs;
    private final DesignJudge designJudge;
    private final RunContext context;

    /** Remarks for the last line of the output, such as that some cases were skipped. */
    private final Set<String> caveats = new LinkedHashSet<>();

    /**
     * The results that the last line of the output counts: the verdict of each test on each design, and the results for
     * untested code. The results that only add details, such as counterexamples and tables, are not counted.
     */
    private final List<TestResult> countedVerdicts = new ArrayList<>();

    public LitmusDesigns(List<DesignUnderTest> designs, RunContext context) {
        this(designs, FailureResults.fileWriter(context), context);
    }

    public LitmusDesigns(List<DesignUnderTest> designs, FailureWriter writer, RunContext context) {
        this.designs = designs;
        this.designJudge = new DesignJudge(writer, context);
        this.context = context;
    }

    /** Runs tests on the designs alone. The watchdog guards against a design that hangs. */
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

    /**
     * Runs the tests on each design, and adds its column to the kernels' tables.
     *
     * @param tables the table of each test, by the test's name
     */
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
        // Each design can add notes on what the tests have checked in it. It adds none after a failure.
        designs.forEach(subject -> notes.addAll(DesignCoverage.notes(subject.design, failed)));
        RunResult run = new RunResult(results, notes, String.join(", ", caveats), /* json= */ null, /* html= */ null);
        return new AddedColumns(columnResults, run);
    }

    /** Runs a test on the only design. The first result is the test's verdict, and carries the table. */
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

    /** Runs a test on each design. The joint table's result comes first, unless that table is empty. */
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

    /** Runs a test on each design, adds their columns to the table, and returns their results. */
    private List<ColumnResult> runIntoTable(Litmus test, JointTable table) {
        // The reference design, pagetwin's own implementation, shows what the model allows.
        DesignColumn referenceColumn = null;
        boolean hasRealKernels = !table.isEmpty();
        if (hasRealKernels) {
            referenceColumn =
                    DesignColumn.run(test, Designs.reference(), Compare.STATE, context.progress(), context.stop());
            // A gap is an outcome that a real kernel has shown, but that the model does not allow.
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

    /** Returns the results of one test on one design. Keeps the verdict and caveats for the last line of the output. */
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

    /** A result for each design that has code which no test has executed. */
    private List<TestResult> resultsForUntestedCode() {
        List<TestResult> results = new ArrayList<>();
        designs.forEach(subject -> results.addAll(DesignCoverage.resultsForUntestedParts(subject.design)));
        return results;
    }
}
