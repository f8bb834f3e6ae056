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
 * Completes the result of a run on patched C files, for {@link SourceVerdict}. The result then tells three kinds of
 * failure apart: new failures, failures that the {@code --baseline} file accepts, and failures that are inherited from
 * the base, which is the same files without the patch.
 *
 * <p>A failure's <em>signature</em> is the line by which a baseline file can accept it. The signatures of a patch's
 * failures get a prefix such as {@code "only with the patch: "}, so that a line which was written for the base does not
 * accept them.
 */
final class PatchedSourceReport {
    /** The signature prefix of files that are not patched. */
    static final String UNPATCHED = "";

    private static final String RANDOM_TEST = "random test";

    private final String signaturePrefix;

    /**
     * The signatures of the failures that the base does not have, and that the baseline accepts. The search threads add
     * to it.
     */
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

    /** Records that the search has gone on past a failure, because the baseline accepts it. Thread-safe. */
    void addAcceptedSignature(String prefixedSignature) {
        acceptedSignatures.add(prefixedSignature);
    }

    /**
     * Returns the final result of a command.
     *
     * @param undecided INCONCLUSIVE results for failures that may or may not be the patch's fault
     * @param inheritedNames the names of the failures that the base has too
     */
    RunResult complete(RunResult result, List<TestResult> undecided, Set<String> inheritedNames) {
        List<TestResult> tests = ownResults(result);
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
            inheritedNames.forEach(name -> tests.add(ModelVerdicts.judge(new KnownFailure("base", name))));
        }
        return new RunResult(tests, summary, conclusion, result.json(), result.html());
    }

    /**
     * The command's own results, with prefixed signatures. A failure that the search has gone on past is dropped,
     * unless a new failure stopped the search and the baseline accepts the earlier failure.
     */
    private List<TestResult> ownResults(RunResult result) {
        List<TestResult> tests = new ArrayList<>();
        for (TestResult test : result.tests()) {
            boolean searchWentOnPastIt = test.isKnownFailure();
            if (!searchWentOnPastIt) {
                tests.add(test.isNewFailure() ? withPrefixedSignature(test) : test);
            } else if (result.hasFailed() && acceptedSignatures.contains(prefixed(test.signature()))) {
                tests.add(acceptedFailure(prefixed(test.signature())));
            }
        }
        return tests;
    }

    /**
     * The result for a failure that the baseline accepts. This is an ordinary failure with that signature. It is
     * shown as accepted when the command later compares all its results with the baseline.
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

    /** The text of the last line, or empty for the default text. */
    private static String conclusion(RunResult result, List<TestResult> tests, int inheritedCount) {
        Verdict verdict = RunResult.verdictOf(tests);
        if (verdict == Verdict.PASS && inheritedCount > 0) {
            return "no new failure; " + Phrases.count(inheritedCount, "failure") + " of the base set aside";
        }
        if (result.hasFailed() && result.conclusion().isEmpty()) {
            return "the patch has a failure that its base does not have";
        }
        // Keep the command's own conclusion only if this class has not changed the verdict.
        return verdict == result.verdict() ? result.conclusion() : "";
    }
}
