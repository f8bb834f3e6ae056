package dev.pagetwin.checker.litmus.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.litmus.Claim;
import dev.pagetwin.checker.litmus.OutcomeTable;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The evidence from a whole litmus test on one design or kernel. {@link LitmusVerdicts} asks the questions below in
 * their order, and turns the answers into FAIL, INCONCLUSIVE, SKIP or PASS.
 *
 * <p>A litmus test is a short list of calls, with one <em>case</em> for each choice of values for its variables. A run
 * reports <em>facts</em>, such as the tag that call 5 has read, and together they are its <em>outcome</em>. A
 * <em>claim</em> is an assertion about the outcomes, such as {@code require 5:tag=1}. pagetwin's own checks, such as
 * that no tag is lost, have found no new bug, but claims may still fail.
 *
 * @param table the outcomes of each case
 * @param openClaims the result of each claim that does not hold, or cannot be judged
 * @param runs the number of runs in the table
 */
public record Outcomes(
        OutcomeTable<?> table, List<TestResult> openClaims, long runs, boolean interrupted, ModelLimits limits)
        implements LitmusEvidence {
    @Override
    public String test() {
        return table.test().name();
    }

    /** The result of the first claim that fails the test. */
    Optional<TestResult> failedClaim() {
        return openClaims.stream().filter(TestResult::isNewFailure).findFirst();
    }

    /** Why the test is inconclusive, if the reason is not a limit of the model. Otherwise empty. */
    Optional<String> whyInconclusive() {
        if (interrupted) {
            return Optional.of("interrupted");
        }
        if (table.countCasesWithoutOutcome() > 0) {
            return Optional.of(
                    "no outcome for " + Phrases.count(table.countCasesWithoutOutcome(), "case") + " of " + test());
        }
        return messageOfFirstClaim(claim -> claim.isInconclusive() && !claim.isBeyondModel());
    }

    /** Why a claim is beyond the model, or else why runs were left out. Empty if neither is so. */
    Optional<String> whyBeyondModel() {
        return messageOfFirstClaim(TestResult::isBeyondModel)
                .or(() -> Optional.ofNullable(limits.whyRunsWereLeftOut()));
    }

    /**
     * Whether the test is skipped because the model lacks a fact. A test can also ask for a fact just to print it.
     * So if the test has claims and they all hold, the missing fact does not matter, and the test is not skipped.
     */
    boolean isSkippedForMissingFact() {
        // An "assume" claim only states the situation that the test wants to reach, so it is not enough on its own.
        boolean hasClaimsAndAllHold = openClaims.isEmpty()
                && table.test().claims().stream().anyMatch(claim -> claim.kind() != Claim.Kind.ASSUME);
        return !limits.factsMissingFromModel().isEmpty() && !hasClaimsAndAllHold;
    }

    private Optional<String> messageOfFirstClaim(Predicate<TestResult> chosen) {
        return openClaims.stream().filter(chosen).map(TestResult::message).findFirst();
    }

    @Override
    public String message() {
        if (failedClaim().isPresent()) {
            return counts() + "; a claim does not hold";
        }
        return whyInconclusive().or(this::whyBeyondModel).orElseGet(this::conclusiveMessage);
    }

    /** The message of a test that is neither failed nor inconclusive. */
    private String conclusiveMessage() {
        if (isSkippedForMissingFact()) {
            return "the model lacks the fact " + String.join(", and ", limits.factsMissingFromModel()) + " here";
        }
        StringJoiner message = new StringJoiner("; ").add(counts());
        int claimsThatHold = table.test().claims().size() - openClaims.size();
        if (claimsThatHold > 0) {
            message.add(Phrases.count(claimsThatHold, "claim") + (claimsThatHold == 1 ? " holds" : " hold"));
        }
        limits.caveats().forEach(message::add);
        return message.toString();
    }

    private String counts() {
        return Phrases.count(table.firstProgramOfEachOutcome().size(), "outcome") + " in "
                + Phrases.count(runs, "run") + " of "
                + Phrases.count(table.test().cases().size(), "case");
    }

    /**
     * Copies the signature and the HTML report of the first failed claim to the test's result. The test and that
     * claim then count as one failure.
     */
    @Override
    public TestResult addDetails(TestResult result) {
        TestResult claim = failedClaim().orElse(null);
        if (claim == null) {
            return result;
        }
        Supplier<String> html = claim.html();
        TestResult withReport = html == null ? result : result.withHtml(html);
        return withReport.withSignature(claim.signature());
    }
}
