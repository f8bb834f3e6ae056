package dev.pagetwin.checker.linux.cli;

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
 * Builds the final result of a search on patched C files, for {@link SourceVerdict}. The result distinguishes three
 * kinds of failure:
 *
 * <ul>
 *   <li>An <em>inherited</em> failure also occurs without the patch. Messages call the unpatched files "the base".
 *   <li>An <em>accepted</em> failure is listed in the user's {@code --baseline} file.
 *   <li>Any other failure is <em>new</em>. Only a new failure stops the search.
 * </ul>
 *
 * <p>The baseline file lists each failure by its <em>signature</em>, one line of text that identifies the failure. This
 * class puts a prefix such as {@code "only with the patch: "} before each signature. So a line that was recorded for
 * the unpatched files cannot accept a failure that the patch has caused.
 */
final class PatchedSourceReport {
    /** The signature prefix of files that are not patched. */
    static final String UNPATCHED = "";

    /** The test name under which accepted failures are reported. */
    private static final String RANDOM_TEST = "random test";

    private final String signaturePrefix;

    /** The prefixed signatures of the accepted failures found so far. Several search threads add to this set. */
    private final Set<String> acceptedSignatures = new ConcurrentSkipListSet<>();

    PatchedSourceReport(String signaturePrefix) {
        this.signaturePrefix = signaturePrefix;
    }

    boolean isOfPatchedFiles() {
        return !signaturePrefix.equals(UNPATCHED);
    }

    String prefixed(String signature) {
        return isOfPatchedFiles() ? signaturePrefix + signature.strip() : signature;
    }

    TestResult withPrefixedSignature(TestResult failure) {
        return failure.withSignature(prefixed(failure.signature()));
    }

    /** Records that the search has found an accepted failure. Thread-safe. */
    void addAcceptedSignature(String prefixedSignature) {
        acceptedSignatures.add(prefixedSignature);
    }

    /**
     * Adds the accepted, undecided and inherited failures to the result of a search.
     *
     * @param undecided INCONCLUSIVE results for failures that may or may not be the patch's fault
     * @param inheritedNames the names of the inherited failures
     */
    RunResult complete(RunResult result, List<TestResult> undecided, Set<String> inheritedNames) {
        List<TestResult> tests = resultsToKeep(result);
        if (!result.hasFailed()) {
            // List all accepted signatures only if the search ran to its end. If a failure stopped it, the set depends
            // on the timing of the threads, and the report would differ from run to run.
            acceptedSignatures.forEach(signature -> tests.add(acceptedFailure(signature)));
            tests.addAll(undecided);
        }
        List<String> summary = new ArrayList<>(result.summary());
        summary.addAll(summaryLinesOn(inheritedNames));
        String conclusion = conclusion(result, tests, inheritedNames.size());
        boolean hasRunAnyTest = tests.stream().anyMatch(test -> !test.isSkipped());
        if (hasRunAnyTest) {
            inheritedNames.forEach(name -> tests.add(inheritedFailure(name)));
        }
        return new RunResult(tests, summary, conclusion, result.json(), result.html());
    }

    /**
     * Selects the test results of the search that go into the final result, and prefixes their signatures.
     *
     * <p>The search marks both inherited and accepted failures as "known". They are dropped here, and {@link #complete}
     * adds its own results for them. But if the search has failed, {@code complete} adds no accepted failures. In that
     * case they are kept here.
     */
    private List<TestResult> resultsToKeep(RunResult result) {
        List<TestResult> tests = new ArrayList<>();
        for (TestResult test : result.tests()) {
            if (!test.isKnownFailure()) {
                tests.add(test.isNewFailure() ? withPrefixedSignature(test) : test);
            } else if (result.hasFailed() && acceptedSignatures.contains(prefixed(test.signature()))) {
                tests.add(acceptedFailure(prefixed(test.signature())));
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
    private static String conclusion(RunResult result, List<TestResult> tests, int inheritedCount) {
        Verdict verdict = RunResult.verdictOf(tests);
        if (verdict == Verdict.PASS && inheritedCount > 0) {
            return "no new failure; " + Phrases.count(inheritedCount, "failure") + " of the base set aside";
        }
        if (result.hasFailed() && result.conclusion().isEmpty()) {
            return "the patch has a failure that its base does not have";
        }
        // Keep the search's own conclusion only if the added results have not changed the verdict.
        return verdict == result.verdict() ? result.conclusion() : "";
    }
}
