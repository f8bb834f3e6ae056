package dev.pagetwin.checker.litmus.check;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.litmus.JointTable;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.verdict.LitmusEvidence.JointOutcomes;
import dev.pagetwin.checker.litmus.verdict.LitmusVerdicts;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Texts;
import dev.pagetwin.checker.model.check.DesignCoverage;
import dev.pagetwin.checker.model.check.FailureWriter;
import dev.pagetwin.checker.model.check.Failures;
import dev.pagetwin.checker.model.check.FileResults;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.report.Scope;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Diverged;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Predicate;

/** Runs litmus tests on designs, alone or beside kernels. Use it for one run. */
public final class LitmusDesigns {
    /** A design, how it is judged, and the heading of its column. */
    public record Judged(String heading, Design design, Compare compare) {}

    /** How many of a test's different failures are shrunk. The table lists all. */
    private static final int MAX_SHRUNK = 5;

    private final List<Judged> designs;
    private final FailureWriter writer;
    private final RunContext context;
    private final Set<String> caveats = new LinkedHashSet<>();

    /**
     * One result for each test and design. The last line counts these, and not their claims, counterexamples and
     * tables.
     */
    private final List<TestResult> verdicts = new ArrayList<>();

    public LitmusDesigns(List<Judged> designs, RunContext context) {
        this(designs, Failures.writer(context), context);
    }

    public LitmusDesigns(List<Judged> designs, FailureWriter writer, RunContext context) {
        this.designs = designs;
        this.writer = writer;
        this.context = context;
    }

    /** Runs tests without a kernel. */
    public RunResult run(List<Litmus> tests) {
        return Watchdog.watch(() -> runAlone(tests));
    }

    private RunResult runAlone(List<Litmus> tests) {
        List<TestResult> results = new ArrayList<>();
        for (Litmus test : tests) {
            if (context.stop().requested()) {
                break;
            }
            if (designs.size() == 1) {
                DesignColumn column = column(test, designs.get(0));
                List<TestResult> judged = judge(designs.get(0), column, testCase -> false, column.lines());
                if (!column.table().test().cases().isEmpty()) {
                    judged.set(0, judged.get(0).withOutcomes(column.table().forReports()));
                }
                results.addAll(judged);
                continue;
            }
            JointTable table = new JointTable();
            List<TestResult> ofColumns = addColumns(test, table);
            if (!table.isEmpty()) {
                results.add(LitmusVerdicts.judge(new JointOutcomes(table, ofColumns)));
            }
            results.addAll(ofColumns);
        }
        addCoverage(results);
        StringJoiner conclusion = new StringJoiner("; ").add(FileResults.counts(verdicts));
        caveats.forEach(conclusion::add);
        List<Design> subjects = designs.stream().map(Judged::design).toList();
        String tested = Phrases.first(3, subjects.stream().map(Scope::subject).toList()) + " against the specification";
        return FileResults.of(results, tested, subjects, conclusion.toString());
    }

    /**
     * Adds a column for each design to the kernels' tables, which are keyed by the names of their tests. The conclusion
     * has only the caveats.
     */
    public RunResult runBeside(List<Litmus> tests, Map<String, JointTable> tables) {
        List<TestResult> results = new ArrayList<>();
        for (Litmus test : tests) {
            results.addAll(addColumns(test, tables.computeIfAbsent(test.name(), name -> new JointTable())));
        }
        boolean failed = results.stream().anyMatch(TestResult::isNewFailure);
        addCoverage(results);
        List<String> notes = new ArrayList<>();
        designs.forEach(judged -> notes.addAll(DesignCoverage.notes(judged.design, failed)));
        return new RunResult(results, notes, String.join(", ", caveats), null, null);
    }

    /** Adds a result for code of a design that has not run. */
    private void addCoverage(List<TestResult> results) {
        for (Judged judged : designs) {
            List<TestResult> gaps = DesignCoverage.gaps(judged.design);
            results.addAll(gaps);
            verdicts.addAll(gaps);
        }
    }

    private List<TestResult> addColumns(Litmus test, JointTable table) {
        DesignColumn reference = null;
        if (!table.isEmpty()) {
            reference = DesignColumn.run(test, Designs.reference(), Compare.STATE, context.progress(), context.stop());
            table.markGaps(DesignColumn.PAGE_SIZE, reference::allowed);
        }
        List<TestResult> results = new ArrayList<>();
        for (Judged judged : designs) {
            DesignColumn column =
                    reference != null && judged.design == Designs.reference() ? reference : column(test, judged);
            if (!column.table().test().cases().isEmpty()) {
                table.add(judged.heading, column.table());
            }
            for (TestResult result : judge(judged, column, table::hasGap, column.notes())) {
                results.add(result.withName(result.name() + " on " + judged.heading));
            }
        }
        return results;
    }

    private DesignColumn column(Litmus test, Judged judged) {
        return DesignColumn.run(test, judged.design, judged.compare, context.progress(), context.stop());
    }

    /** The results of the test, of the design's failures, and of the test's claims. */
    private List<TestResult> judge(
            Judged judged, DesignColumn column, Predicate<Litmus.Case> hasGap, List<String> detail) {
        List<TestResult> results = new ArrayList<>();
        for (DesignFailure failure : column.failures()) {
            results.add(results.size() < MAX_SHRUNK ? shrunk(judged, failure) : unshrunk(failure));
        }
        List<TestResult> claims = column.brokenClaims(hasGap);
        TestResult verdict = column.verdict(claims).withDetail(String.join("\n", detail));
        verdicts.add(verdict);
        caveats.addAll(column.caveats());
        boolean diverged = !results.isEmpty();
        // With one signature, the test and its first failure count as one, also in a baseline.
        results.add(0, diverged ? verdict.withSignature(results.get(0).signature()) : verdict);
        claims.stream().filter(claim -> !diverged || claim.isNewFailure()).forEach(results::add);
        return results;
    }

    private TestResult shrunk(Judged judged, DesignFailure failure) {
        context.progress().at("shrinking a failure of " + judged.heading, 0, 0);
        Counterexample cex = failure.shrunk(judged.design, judged.compare, context.stop());
        return writer.write(cex, judged.design, Wrap.words("", failure.origin()));
    }

    private static TestResult unshrunk(DesignFailure failure) {
        Divergence divergence = Texts.clean(failure.run().divergence());
        return ModelVerdicts.judge(new Diverged(failure.origin(), divergence.summary() + "; not shrunk"))
                .withSignature(Failures.signature(divergence));
    }
}
