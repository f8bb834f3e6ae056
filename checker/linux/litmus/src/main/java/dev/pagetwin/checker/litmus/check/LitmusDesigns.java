package dev.pagetwin.checker.litmus.check;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.litmus.JointTable;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.verdict.ColumnResult;
import dev.pagetwin.checker.litmus.verdict.LitmusEvidence.JointOutcomes;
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
 * Runs litmus tests on one or more designs, and turns what happens into test results. A litmus test is a short program
 * of system calls, with <em>claims</em> about what the calls must show. A design is an implementation that runs on
 * pagetwin's model. It <em>fails</em> if it differs from the specification. Such a failure is shrunk to a few steps,
 * and written as a counterexample file.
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
     * @param run the same results in the form that reports need, followed by results that name the designs' untested
     *     code
     */
    public record AddedColumns(List<ColumnResult> columns, RunResult run) {
        /** No design has run. */
        public static final AddedColumns NONE = new AddedColumns(List.of(), new RunResult(List.of(), List.of()));
    }

    /** The maximum number of failures of one test that are shrunk. Further failures are reported unshrunk. */
    private static final int MAX_FAILURES_SHRUNK = 5;

    /** How many designs are named in the sentence that says what was tested. */
    private static final int MAX_DESIGNS_NAMED = 3;

    private final List<DesignUnderTest> designs;
    private final FailureWriter writer;
    private final RunContext context;

    /** Remarks for the last line of the output, such as that some cases were skipped. */
    private final Set<String> caveats = new LinkedHashSet<>();

    /**
     * The results that the last line of the output counts: the verdict of each test on each design, and the results for
     * untested code. The extra results for claims, counterexamples and tables are not counted.
     */
    private final List<TestResult> countedVerdicts = new ArrayList<>();

    public LitmusDesigns(List<DesignUnderTest> designs, RunContext context) {
        this(designs, FailureResults.fileWriter(context), context);
    }

    public LitmusDesigns(List<DesignUnderTest> designs, FailureWriter writer, RunContext context) {
        this.designs = designs;
        this.writer = writer;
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
        addUntestedCode(results);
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
            columns.addAll(addColumns(test, tables.computeIfAbsent(test.name(), name -> new JointTable())));
        }
        List<TestResult> results = new ArrayList<>();
        columns.forEach(column -> results.add(column.forReports()));
        boolean failed = results.stream().anyMatch(TestResult::isNewFailure);
        addUntestedCode(results);
        List<String> notes = new ArrayList<>();
        // Each design can add notes on what the tests have checked in it. It adds none after a failure.
        designs.forEach(subject -> notes.addAll(DesignCoverage.notes(subject.design, failed)));
        return new AddedColumns(
                columns, new RunResult(results, notes, String.join(", ", caveats), /* json= */ null, /* html= */ null));
    }

    /** Runs a test on the only design. The first result is the test's verdict, and carries the table. */
    private List<TestResult> runOnSingleDesign(Litmus test) {
        DesignColumn column = runColumn(test, designs.get(0));
        // No real kernel has run, so no kernel can contradict the model.
        Predicate<Litmus.Case> kernelContradictsModel = testCase -> false;
        List<TestResult> results =
                judge(designs.get(0), column, kernelContradictsModel, new DesignNotes(column).withQuestionAndTable());
        if (!column.table().test().cases().isEmpty()) {
            results.set(0, results.get(0).withOutcomes(column.table().forReports()));
        }
        return results;
    }

    /** Runs a test on each design. A result for the joint table comes first, followed by the results of each design. */
    private List<TestResult> runOnSeveralDesigns(Litmus test) {
        JointTable table = new JointTable();
        List<ColumnResult> columnResults = addColumns(test, table);
        List<TestResult> results = new ArrayList<>();
        if (!table.isEmpty()) {
            results.add(LitmusVerdicts.judge(new JointOutcomes(table, columnResults)));
        }
        columnResults.forEach(column -> results.add(column.forReports()));
        return results;
    }

    /** Adds a result for the code of each design that no test has executed. */
    private void addUntestedCode(List<TestResult> results) {
        for (DesignUnderTest subject : designs) {
            List<TestResult> untestedCode = DesignCoverage.gapResults(subject.design);
            results.addAll(untestedCode);
            countedVerdicts.addAll(untestedCode);
        }
    }

    /** Runs a test on each design, adds their columns to the table, and returns their results. */
    private List<ColumnResult> addColumns(Litmus test, JointTable table) {
        // If the table already has columns of real kernels, mark its "gaps": the outcomes that a kernel has shown but
        // the model does not allow. To learn what the model allows, run the reference design, which is pagetwin's own
        // implementation.
        DesignColumn reference = null;
        if (!table.isEmpty()) {
            reference = DesignColumn.run(test, Designs.reference(), Compare.STATE, context.progress(), context.stop());
            table.markGaps(DesignColumn.PAGE_SIZE, reference::allowed);
        }
        List<ColumnResult> results = new ArrayList<>();
        for (DesignUnderTest subject : designs) {
            // If the user has asked for the reference design, reuse the column that was just computed.
            DesignColumn column =
                    reference != null && subject.design == Designs.reference() ? reference : runColumn(test, subject);
            if (!column.table().test().cases().isEmpty()) {
                table.add(subject.heading, column.table());
            }
            for (TestResult result : judge(subject, column, table::hasGap, new DesignNotes(column).lines())) {
                results.add(new ColumnResult(subject.heading, result));
            }
        }
        return results;
    }

    private DesignColumn runColumn(Litmus test, DesignUnderTest subject) {
        return DesignColumn.run(test, subject.design, subject.compare, context.progress(), context.stop());
    }

    /**
     * Returns the verdict of the test, followed by the results of the design's failures and of the broken claims.
     *
     * @param kernelContradictsModel whether, in a case of the test, a real kernel has shown an outcome that the model
     *     does not allow
     * @param detail the lines to print below the verdict
     */
    private List<TestResult> judge(
            DesignUnderTest subject,
            DesignColumn column,
            Predicate<Litmus.Case> kernelContradictsModel,
            List<String> detail) {
        List<TestResult> results = new ArrayList<>();
        for (DesignFailure failure : column.failures()) {
            results.add(
                    results.size() < MAX_FAILURES_SHRUNK ? shrinkAndWrite(subject, failure) : reportUnshrunk(failure));
        }
        DesignVerdict judgement = new DesignVerdict(column);
        List<TestResult> claims = judgement.unmetClaims(kernelContradictsModel);
        TestResult verdict = judgement.ofTest(claims).withDetail(String.join("\n", detail));
        countedVerdicts.add(verdict);
        caveats.addAll(judgement.caveats());
        boolean hasFailed = !results.isEmpty();
        // A signature identifies a failure, and results with equal signatures are counted once. Give the verdict the
        // signature of the first failure, so that the two are not counted as separate failures.
        results.add(0, hasFailed ? verdict.withSignature(results.get(0).signature()) : verdict);
        // Add the results of the claims. If the design has failed, add only the claims that are really broken, and not
        // the claims that merely cannot be judged.
        claims.stream().filter(claim -> !hasFailed || claim.isNewFailure()).forEach(results::add);
        return results;
    }

    private TestResult shrinkAndWrite(DesignUnderTest subject, DesignFailure failure) {
        // A max of 0 means that the amount of work is not known.
        context.progress().at("shrinking a failure of " + subject.heading, /* steps= */ 0, /* max= */ 0);
        Counterexample counterexample = failure.shrunk(subject.design, subject.compare, context.stop());
        return writer.write(counterexample, subject.design, Wrap.words("", failure.origin()));
    }

    private static TestResult reportUnshrunk(DesignFailure failure) {
        Divergence divergence = DivergenceSanitiser.sanitise(failure.run().divergence());
        return ModelVerdicts.judge(new Diverged(failure.origin(), divergence.summary() + "; not shrunk"))
                .withSignature(FailureResults.signature(divergence));
    }
}
