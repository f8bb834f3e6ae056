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
 * The evidence from a whole litmus test on one design or kernel, in which pagetwin's own checks have found no new bug.
 * {@link LitmusVerdicts} asks the questions below in their order.
 */
public record Outcomes(
        OutcomeTable<?> table, List<TestResult> openClaims, long runs, boolean interrupted, ModelLimits limits)
        implements LitmusEvidence {
    @Override
    public String test() {
        return table.test().name();
    }

    Optional<TestResult> failedClaim() {
        return openClaims.stream().filter(TestResult::isNewFailure).findFirst();
    }

    /** Empty unless the test is inconclusive for another reason than a limit of the model. */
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

    Optional<String> whyBeyondModel() {
        return messageOfFirstClaim(TestResult::isBeyondModel)
                .or(() -> Optional.ofNullable(limits.whyRunsWereLeftOut()));
    }

    /**
     * A test can ask for a fact just to print it, so a missing one does not matter if there are claims and all hold.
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

    /** Takes the first failed claim's signature and report, so that the test and that claim count as one failure. */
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
