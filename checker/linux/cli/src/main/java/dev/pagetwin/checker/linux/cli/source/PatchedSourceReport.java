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
 * Builds the final result of testing patched C files. The search has ended at the first new failure, if there was one.
 * It has gone on past two other kinds of failure, and has marked both just as "known". This class tells them apart:
 *
 * <ul>
 *   <li>An <em>inherited</em> failure also occurs without the patch. Messages call the unpatched files "the base".
 *   <li>An <em>accepted</em> failure is listed in the user's {@code --baseline} file, by its <em>signature</em>: one
 *       line of text that identifies the failure. In that file, the signature has a {@link SignaturePrefix}.
 * </ul>
 */
final class PatchedSourceReport {
    /** The test name under which accepted failures are reported. */
    private static final String RANDOM_TEST = "random test";

    private final SignaturePrefix prefix;

    /** The prefixed signatures of the accepted failures found so far. Several search threads add to this set. */
    private final Set<String> acceptedSignatures = new ConcurrentSkipListSet<>();

    PatchedSourceReport(SignaturePrefix prefix) {
        this.prefix = prefix;
    }

    boolean isOfPatchedFiles() {
        return prefix.marksPatchedFiles();
    }

    /** Returns whether the baseline file accepts a failure, and if so records it for the final result. Thread-safe. */
    boolean recordIfAccepted(String signature, Baseline baseline) {
        String prefixed = prefix.addTo(signature);
        boolean isAccepted = baseline.accepts(prefixed);
        if (isAccepted) {
            acceptedSignatures.add(prefixed);
        }
        return isAccepted;
    }

    /**
     * Returns the result of a search, with its "known" failures replaced by accepted and inherited failures.
     *
     * @param undecided INCONCLUSIVE results for failures that may or may not be the patch's fault
     * @param inheritedNames the names of the inherited failures
     */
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

    /** The results of a search that ran to its end: its other tests, then all accepted and undecided failures. */
    private List<TestResult> resultsWithoutNewFailure(RunResult search, List<TestResult> undecided) {
        List<TestResult> tests = new ArrayList<>(search.tests());
        tests.removeIf(TestResult::isKnownFailure);
        acceptedSignatures.forEach(signature -> tests.add(acceptedFailure(signature)));
        tests.addAll(undecided);
        return tests;
    }

    /**
     * The results of a search that a new failure has ended. {@link #acceptedSignatures} then depends on the timing of
     * the threads. To keep the report repeatable, an accepted failure is listed only if the search has listed it.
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

    /** The result for an inherited failure. It is marked as known, so it does not fail the run. */
    private static TestResult inheritedFailure(String name) {
        return ModelVerdicts.judge(new KnownFailure("base", name));
    }

    /**
     * The result for an accepted failure. For now it is an ordinary FAIL. The command later looks up each signature in
     * the baseline file, and only then marks this failure as accepted.
     */
    private static TestResult acceptedFailure(String signature) {
        return ModelVerdicts.judge(new Diverged(RANDOM_TEST, signature)).withSignature(signature);
    }

    /** The lines of the summary that name the inherited failures. */
    static List<String> summaryLinesOn(Set<String> inheritedNames) {
        return inheritedNames.isEmpty()
                ? List.of()
                : Wrap.words("set aside   ", "without the patch too: " + String.join("; ", inheritedNames));
    }

    /** The text of the report's last line. An empty string selects the default text. */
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
