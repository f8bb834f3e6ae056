package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.ChangeText;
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

/**
 * Gives each behaviour change that a search has found a test result and a counterexample file. A behaviour change is a
 * difference between the patched kernel and its base (the kernel without the patch) that the specification allows.
 */
public record ChangeResults(KernelRun run, Policy policy) {
    /**
     * How a behaviour change is reported.
     *
     * @param failsOnChange whether a change fails the run, as with {@code --no-functional-change}
     * @param findCulprit registers a change for bisection; the supplier names the patch once the bisection has run
     */
    public record Policy(boolean failsOnChange, Function<Change, Supplier<String>> findCulprit) {
        public static final Policy LENIENT = new Policy(/* failsOnChange= */ false, change -> () -> "");
    }

    /** Adds the results to the run's summary, and returns the changes that no earlier search has reported. */
    List<ReportedChange> add(List<Change> changes, Corpus corpus) {
        List<Transition> transitions = corpus.transitions();
        List<TestResult> tests = new ArrayList<>();
        List<ReportedChange> reported = new ArrayList<>();
        for (Change change : changes) {
            Finding cex = change.counterexample();
            String name = FailureReporter.baseFileName(cex);
            if (run.summary().recordChangeIfNew(name, change.signature())) {
                Supplier<String> culprit = policy.findCulprit.apply(change);
                BehaviourChange evidence = new BehaviourChange(
                        name, ChangeText.headline(change), change.signature(), policy.failsOnChange);
                TestResult test = VerdictTable.judge(evidence)
                        .withDetail(String.join("\n", ChangeText.details(change, transitions)));
                Path file = run.failureReporter().path(cex, name + Counterexamples.EXTENSION);
                test = new FailurePages(run)
                        .withHtmlReport(test, cex, run.failureReporter().cex(cex, file));
                tests.add(run.failureReporter().write(cex, file) ? test.withCounterexample(file) : test);
                reported.add(new ReportedChange(change, culprit, file));
            }
        }
        long compared = transitions.stream()
                .filter(transition -> transition.result() == Transition.Result.COMPARED)
                .count();
        // "No behaviour change" may be claimed only if something was compared, and no difference had to be withheld
        // because it may show a security bug.
        boolean isComparisonComplete = compared > 0 && corpus.privateDifferenceCount() == 0;
        if (isComparisonComplete || !tests.isEmpty()) {
            run.summary().addComparison(tests, policy.failsOnChange);
        } else if (policy.failsOnChange) {
            run.summary().add(new IncompleteComparison(/* hasBase= */ true, compared));
        }
        return reported;
    }
}
