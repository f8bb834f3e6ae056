package dev.pagetwin.checker.litmus.check;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.check.LitmusDesigns.DesignUnderTest;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.DivergenceSanitiser;
import dev.pagetwin.checker.model.check.FailureResults;
import dev.pagetwin.checker.model.check.FailureWriter;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Diverged;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Turns the runs of one litmus test on one design into results, and writes counterexamples for its failures. */
record DesignJudge(FailureWriter writer, RunContext context) {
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
                    failures.size() < MAX_FAILURES_SHRUNK ? shrinkAndWrite(subject, failure) : reportUnshrunk(failure));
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
