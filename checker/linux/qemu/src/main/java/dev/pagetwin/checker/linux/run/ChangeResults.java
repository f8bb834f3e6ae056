package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.ChangeText;
import dev.pagetwin.checker.linux.report.Redaction;
import dev.pagetwin.checker.linux.report.SearchReport.ReportedChange;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.triage.compare.Change;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence.BehaviourChange;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence.IncompleteComparison;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import dev.pagetwin.checker.model.cex.Counterexamples;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/** Gives each behaviour change of a search a test result, and a counterexample file that replays it. */
public record ChangeResults(KernelRun run, Policy policy) {
    /** {@code findCulprit} asks for a bisection. That runs later, and only then does the supplier name the patch. */
    public record Policy(boolean failsOnChange, Function<Change, Supplier<String>> findCulprit) {
        public static final Policy LENIENT = new Policy(/* failsOnChange= */ false, _ -> () -> "");
    }

    /** Returns the changes that no earlier search has reported. */
    List<ReportedChange> add(List<Change> changes, Corpus corpus) {
        List<Transition> transitions = corpus.transitions();
        List<TestResult> tests = new ArrayList<>();
        List<ReportedChange> reported = new ArrayList<>();
        for (Change change : changes) {
            Finding example = change.counterexample();
            String name = FailureReporter.fileNameStem(example);
            boolean isNew = run.summary().recordChangeIfNew(name, change.signature());
            if (isNew) {
                Supplier<String> culprit = policy.findCulprit.apply(change);
                BehaviourChange evidence = new BehaviourChange(
                        name, ChangeText.headline(change), change.signature(), policy.failsOnChange);
                TestResult test = VerdictTable.judge(evidence)
                        .withDetail(String.join("\n", ChangeText.details(change, transitions)));
                boolean withheld = Redaction.withholds(example);
                Path file = run.failureReporter().path(name + Counterexamples.EXTENSION, withheld);
                test = new PageStateExplainer(run)
                        .withHtmlReport(test, example, run.failureReporter().cex(example, file));
                boolean isWritten = run.failureReporter().writeCounterexample(example, file, withheld);
                tests.add(isWritten ? test.withCounterexample(file) : test);
                reported.add(new ReportedChange(change, culprit, file));
            }
        }
        long compared = transitions.stream()
                .filter(transition -> transition.result() == Transition.Result.COMPARED)
                .count();
        // "No behaviour change" is true only if something was compared, and no difference was kept private.
        boolean isComparisonComplete = compared > 0 && corpus.privateDifferenceCount() == 0;
        if (isComparisonComplete || !tests.isEmpty()) {
            run.summary().addComparison(tests, policy.failsOnChange);
        } else if (policy.failsOnChange) {
            run.summary().add(new IncompleteComparison(/* hasBase= */ true, compared));
        }
        return reported;
    }
}
