package dev.pagetwin.checker.litmus.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.litmus.Claim;
import dev.pagetwin.checker.litmus.JointTable;
import dev.pagetwin.checker.litmus.OutcomeTable;
import dev.pagetwin.checker.litmus.UnmetClaim;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What the runs of a litmus test have shown, before {@link LitmusVerdicts} turns it into PASS, FAIL, SKIP or
 * INCONCLUSIVE.
 *
 * <p>A litmus test is a short list of calls, which runs on a real kernel or on a design in pagetwin's model. The test
 * has one <em>case</em> for each choice of values for its variables. A run reports <em>facts</em>, such as the tag that
 * call 5 has read, and together they are the run's <em>outcome</em>. A <em>claim</em> is an assertion about the
 * outcomes, such as {@code require 5:tag=1}. There are three kinds of evidence:
 *
 * <ul>
 *   <li>{@link OpenClaim}: one claim that does not hold, or cannot be judged.
 *   <li>{@link Outcomes}: a whole test on one design or kernel.
 *   <li>{@link JointOutcomes}: a test on several designs or kernels, side by side.
 * </ul>
 *
 * <p>A result is <em>beyond the model</em> if it is inconclusive only because pagetwin's model is limited.
 */
public sealed interface LitmusEvidence {
    /** The name of the result in reports. */
    String test();

    /** What the runs have shown, in one line. */
    String message();

    /**
     * Returns the result with the details of this evidence added, such as a table or a signature. A signature is a text
     * that identifies a failure: results with equal signatures count as one failure.
     */
    TestResult addDetails(TestResult result);

    /** A claim that does not hold, or cannot be judged. */
    record OpenClaim(UnmetClaim unmet) implements LitmusEvidence {
        @Override
        public String test() {
            return unmet.test().name() + ":" + unmet.claim().line();
        }

        @Override
        public String message() {
            return unmet.claim().text() + " " + unmet.message();
        }

        @Override
        public TestResult addDetails(TestResult result) {
            if (!unmet.isBroken()) {
                return result;
            }
            Claim claim = unmet.claim();
            String signature = claim.text() + " in " + unmet.test().fileName();
            TestResult.Location location =
                    new TestResult.Location(unmet.test().name(), claim.line(), "Claim", List.of());
            return result.withSignature(signature).withLocation(location);
        }
    }

    /**
     * What pagetwin's model could not do in a test.
     *
     * @param whyRunsWereLeftOut says which runs were not made, and why; null if all were made
     * @param factsMissingFromModel the facts that the test asks for, but that the model reports in no run
     * @param caveats remarks on what was left untested, which the message of a PASS must include
     */
    record ModelLimits(@Nullable String whyRunsWereLeftOut, List<String> factsMissingFromModel, List<String> caveats) {
        /** No limits, as for a test on a real kernel. */
        public static final ModelLimits NONE = new ModelLimits(null, List.of(), List.of());
    }

    /**
     * A whole test on one design or kernel. No run has failed pagetwin's own checks, such as that no tag is lost, but
     * the test's claims may still fail.
     *
     * @param table the outcomes of each case
     * @param openClaims the result of each {@link OpenClaim}
     * @param runs the number of runs in the table
     */
    record Outcomes(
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

        /**
         * Why a limit of pagetwin leaves the test inconclusive: a fact is unknown, or runs were left out. Otherwise
         * empty.
         */
        Optional<String> whyBeyondModel() {
            return messageOfFirstClaim(TestResult::isBeyondModel)
                    .or(() -> Optional.ofNullable(limits.whyRunsWereLeftOut));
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

        /**
         * Whether the test is skipped because the model lacks a fact. A test can also ask for a fact just to print it.
         * So if the test has claims and they all hold, the missing fact does not matter, and the test is not skipped.
         */
        boolean isSkippedForMissingFact() {
            // An "assume" claim only states the situation that the test wants to reach, so it is not enough on its own.
            boolean hasClaimsAndAllHold = openClaims.isEmpty()
                    && table.test().claims().stream().anyMatch(claim -> claim.kind() != Claim.Kind.ASSUME);
            return !limits.factsMissingFromModel.isEmpty() && !hasClaimsAndAllHold;
        }

        /** The message of a test that is neither failed nor inconclusive. */
        private String conclusiveMessage() {
            if (isSkippedForMissingFact()) {
                return "the model lacks the fact " + String.join(", and ", limits.factsMissingFromModel) + " here";
            }
            StringJoiner message = new StringJoiner("; ").add(counts());
            int claimsThatHold = table.test().claims().size() - openClaims.size();
            if (claimsThatHold > 0) {
                message.add(Phrases.count(claimsThatHold, "claim") + (claimsThatHold == 1 ? " holds" : " hold"));
            }
            limits.caveats.forEach(message::add);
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

    /**
     * The outcomes of one test on several designs or kernels. The table has one column for each design or kernel, and
     * {@code columns} holds their results.
     */
    record JointOutcomes(JointTable table, List<ColumnResult> columns) implements LitmusEvidence {
        /** The results of all columns, without their headings. */
        List<TestResult> results() {
            return columns.stream().map(ColumnResult::result).toList();
        }

        @Override
        public String test() {
            return "outcomes of " + table.test().name();
        }

        @Override
        public String message() {
            StringJoiner message = new StringJoiner("; ");
            if (firstFailure().isEmpty()) {
                inconclusiveResult().ifPresent(inconclusive -> message.add(inconclusive.message()));
            }
            message.add(table.summary());
            headingsWhere(TestResult::isNewFailure).ifPresent(names -> message.add("it fails on " + names));
            headingsWhere(TestResult::isSkipped).ifPresent(names -> message.add("it is skipped on " + names));
            return message.toString();
        }

        /**
         * The headings of the columns in which the test as a whole has such a verdict, joined with commas. Empty if
         * there is no such column.
         */
        private Optional<String> headingsWhere(Predicate<TestResult> verdict) {
            return columns.stream()
                    .filter(column -> column.isOfTest(table.test().name()) && verdict.test(column.result()))
                    .map(ColumnResult::heading)
                    .distinct()
                    .reduce((first, second) -> first + ", " + second);
        }

        @Override
        public TestResult addDetails(TestResult result) {
            TestResult detailed =
                    result.withDetail(String.join("\n", table.lines())).withOutcomes(table.forReports());
            return firstFailure()
                    .map(column -> detailed.withSignature(column.signature()))
                    .orElse(detailed);
        }

        /** The result of an inconclusive column, preferably one that is not merely beyond the model. */
        Optional<TestResult> inconclusiveResult() {
            return results().stream()
                    .filter(TestResult::isInconclusive)
                    // False sorts before true.
                    .min(Comparator.comparing(TestResult::isBeyondModel));
        }

        /** The first failure among the results of the columns. */
        Optional<TestResult> firstFailure() {
            return results().stream().filter(TestResult::isNewFailure).findFirst();
        }
    }
}
