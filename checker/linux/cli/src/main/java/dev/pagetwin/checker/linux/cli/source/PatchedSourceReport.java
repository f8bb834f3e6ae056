package dev.pagetwin.checker.linux.cli.source;

import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Diverged;
import dev.pagetwin.checker.model.verdict.RunEvidence.KnownFailure;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * Builds the final result for patched C files. The search marks two kinds of failure as "known", and this class tells
 * them apart: inherited ones occur in the base too, and accepted ones are in {@code --baseline}.
 */
final class PatchedSourceReport {
    private static final String RANDOM_TEST = "random test";

    private final SignaturePrefix prefix;

    /** Prefixed signatures. Several search threads add to this set. */
    private final Set<String> acceptedSignatures = new ConcurrentSkipListSet<>();

    PatchedSourceReport(SignaturePrefix prefix) {
        this.prefix = prefix;
    }

    boolean isOfPatchedFiles() {
        return prefix.marksPatchedFiles();
    }

    /** Thread-safe. */
    boolean recordIfAccepted(String signature, Baseline baseline) {
        String prefixed = prefix.addTo(signature);
        boolean isAccepted = baseline.accepts(prefixed);
        if (isAccepted) {
            acceptedSignatures.add(prefixed);
        }
        return isAccepted;
    }

    RunResult complete(RunResult search, List<TestResult> undecided, Set<String> inheritedNames) {
        List<TestResult> tests =
                search.hasFailed() ? resultsWithNewFailure(search) : resultsWithoutNewFailure(search, undecided);
        List<String> summary = new ArrayList<>(search.summary());
        summary.addAll(summaryLinesOn(inheritedNames));
        String conclusion = conclusion(search, tests, inheritedNames.size());
        boolean hasRunAnyTest = tests.stream().anyMatch(test -> !test.isSkipped());
        if (hasRunAnyTest) {
            inheritedNames.forEach(name -> tests.add(inheritedFailure(name)));
        }
        return new RunResult(tests, summary, conclusion, search.json(), search.html());
    }

    private List<TestResult> resultsWithoutNewFailure(RunResult search, List<TestResult> undecided) {
        List<TestResult> tests = new ArrayList<>(search.tests());
        tests.removeIf(TestResult::isKnownFailure);
        acceptedSignatures.forEach(signature -> tests.add(acceptedFailure(signature)));
        tests.addAll(undecided);
        return tests;
    }

    /**
     * After a new failure, {@link #acceptedSignatures} depends on thread timing. To keep the report repeatable, an
     * accepted failure is listed only if the search has listed it.
     */
    private List<TestResult> resultsWithNewFailure(RunResult search) {
        List<TestResult> tests = new ArrayList<>();
        for (TestResult test : search.tests()) {
            if (test.isNewFailure()) {
                tests.add(prefix.addToSignatureOf(test));
            } else if (!test.isKnownFailure()) {
                tests.add(test);
            } else if (acceptedSignatures.contains(prefix.addTo(test.signature()))) {
                tests.add(acceptedFailure(prefix.addTo(test.signature())));
            }
        }
        return tests;
    }

    private static TestResult inheritedFailure(String name) {
        return ModelVerdicts.judge(new KnownFailure("base", name));
    }

    /** An ordinary FAIL for now: the command applies the baseline later. */
    private static TestResult acceptedFailure(String signature) {
        return ModelVerdicts.judge(new Diverged(RANDOM_TEST, signature)).withSignature(signature);
    }

    static List<String> summaryLinesOn(Set<String> inheritedNames) {
        return inheritedNames.isEmpty()
                ? List.of()
                : Wrap.words("set aside   ", "without the patch too: " + String.join("; ", inheritedNames));
    }

    /** An empty string selects the default text. */
    private static String conclusion(RunResult search, List<TestResult> tests, int inheritedCount) {
        Verdict verdict = RunResult.verdictOf(tests);
        if (verdict == Verdict.PASS && inheritedCount > 0) {
            return "no new failure; " + Phrases.count(inheritedCount, "failure") + " of the base set aside";
        }
        if (search.hasFailed() && search.conclusion().isEmpty()) {
            return "the patch has a failure that its base does not have";
        }
        // Keep the search's own conclusion only if the added results have not changed the verdict.
        return verdict == search.verdict() ? search.conclusion() : "";
    }
}
