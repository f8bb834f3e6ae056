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
     * @param run the same results in the form that reports need, followed by those that name the designs' untested code
     */
    public record AddedColumns(List<ColumnResult> columns, RunResult run) {
        /** No design has run. */
        public static final AddedColumns NONE = new AddedColumns(List.of(), new RunResult(List.of(), List.of()));
    }

    /** How many designs are named in the sentence that says what was tested. */
    private static final int MAX_DESIGNS_NAMED = 3;

    private final List<DesignUnderTest> designs;
    private final DesignJudge judge;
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
        this.judge = new DesignJudge(writer, context);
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
        results.addAll(countUntestedCode());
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
        List<ColumnResult> columns = new ArrayList<>();
        for (Litmus test : tests) {
            JointTable table = tables.computeIfAbsent(test.name(), name -> new JointTable());
            columns.addAll(runIntoTable(test, table));
        }
        List<TestResult> results = new ArrayList<>();
        columns.forEach(column -> results.add(column.forReports()));
        boolean failed = results.stream().anyMatch(TestResult::isNewFailure);
        results.addAll(countUntestedCode());
        List<String> notes = new ArrayList<>();
        // Each design can add notes on what the tests have checked in it. It adds none after a failure.
        designs.forEach(subject -> notes.addAll(DesignCoverage.notes(subject.design, failed)));
        return new AddedColumns(
                columns, new RunResult(results, notes, String.join(", ", caveats), /* json= */ null, /* html= */ null));
    }

    /** Runs a test on the only design. The first result is the test's verdict, and carries the table. */
    private List<TestResult> runOnSingleDesign(Litmus test) {
        DesignUnderTest subject = designs.get(0);
        DesignColumn column = runColumn(test, subject);
        // No real kernel has run, so no kernel can contradict the model.
        Predicate<Litmus.Case> kernelContradictsModel = testCase -> false;
        List<String> detail = new DesignNotes(column).withQuestionAndTable();
        DesignJudge.Judgement judgement = judge.judge(subject, column, kernelContradictsModel, detail);
        count(judgement);
        List<TestResult> results = judgement.results();
        if (hasCasesToShow(column)) {
            results.set(0, results.get(0).withOutcomes(column.table().forReports()));
        }
        return results;
    }

    /** Runs a test on each design. A result for the joint table comes first, followed by the results of each design. */
    private List<TestResult> runOnSeveralDesigns(Litmus test) {
        JointTable table = new JointTable();
        List<ColumnResult> columnResults = runIntoTable(test, table);
        List<TestResult> results = new ArrayList<>();
        if (!table.isEmpty()) {
            results.add(LitmusVerdicts.judge(new JointOutcomes(table, columnResults)));
        }
        columnResults.forEach(column -> results.add(column.forReports()));
        return results;
    }

    /** Runs a test on each design, adds their columns to the table, and returns their results. */
    private List<ColumnResult> runIntoTable(Litmus test, JointTable table) {
        boolean hasRealKernels = !table.isEmpty();
        DesignColumn reference = hasRealKernels ? compareKernelsWithModel(test, table) : null;
        List<ColumnResult> results = new ArrayList<>();
        for (DesignUnderTest subject : designs) {
            // If the user has asked for the reference design, reuse the column that was just computed.
            DesignColumn column =
                    reference != null && subject.design == Designs.reference() ? reference : runColumn(test, subject);
            if (hasCasesToShow(column)) {
                table.add(subject.heading, column.table());
            }
            DesignJudge.Judgement judgement =
                    judge.judge(subject, column, table::hasGap, new DesignNotes(column).lines());
            count(judgement);
            judgement.results().forEach(result -> results.add(new ColumnResult(subject.heading, result)));
        }
        return results;
    }

    /**
     * Marks the table's <em>gaps</em>: the outcomes that a real kernel has shown, but the model does not allow. To
     * learn what the model allows, this runs the reference design, which is pagetwin's own implementation.
     *
     * @return the column of the reference design
     */
    private DesignColumn compareKernelsWithModel(Litmus test, JointTable table) {
        DesignColumn reference =
                DesignColumn.run(test, Designs.reference(), Compare.STATE, context.progress(), context.stop());
        table.markGaps(DesignColumn.PAGE_SIZE, reference::allowedOutcomes);
        return reference;
    }

    private DesignColumn runColumn(Litmus test, DesignUnderTest subject) {
        return DesignColumn.run(test, subject.design, subject.compare, context.progress(), context.stop());
    }

    private static boolean hasCasesToShow(DesignColumn column) {
        return !column.table().test().cases().isEmpty();
    }

    /** Counts a test's verdict and caveats for the last line of the output. */
    private void count(DesignJudge.Judgement judgement) {
        countedVerdicts.add(judgement.verdict());
        caveats.addAll(judgement.caveats());
    }

    /** Returns a result for each design that has code which no test has executed, and counts these results. */
    private List<TestResult> countUntestedCode() {
        List<TestResult> untestedCode = new ArrayList<>();
        designs.forEach(subject -> untestedCode.addAll(DesignCoverage.gapResults(subject.design)));
        countedVerdicts.addAll(untestedCode);
        return untestedCode;
    }
}
