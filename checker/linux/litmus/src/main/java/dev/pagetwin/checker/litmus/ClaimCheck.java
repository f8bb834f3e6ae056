package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.litmus.UnmetClaim.Cause;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks the assertions ({@link Claim}s) of a litmus test, and explains each claim that is not met.
 *
 * <p>A litmus test is a short program of system calls. It has one or more <em>cases</em>, which are concrete versions
 * of the program. Each run of a case has an <em>outcome</em>, made of <em>facts</em> such as a call's result. A {@link
 * Column} holds the runs on one kernel, or on pagetwin's model. If a patch is tested, a second column holds the runs on
 * the <em>base</em>, the kernel without the patch.
 *
 * <p>{@link ClaimEvaluation} finds the cases that break a claim. Then there are three possible results:
 *
 * <ul>
 *   <li>The claim <em>does not hold</em> if a case breaks it. If the case breaks it on the base too, the patch is not
 *       blamed.
 *   <li>Otherwise it <em>cannot be judged</em> if a fact is unknown, runs are missing, or its cases were skipped.
 *   <li>Otherwise it <em>holds</em>.
 * </ul>
 */
public final class ClaimCheck {
    private final Litmus test;
    private final Claim claim;
    /** The runs on the kernel or model under test. */
    private final Column column;

    private final ClaimEvaluation evaluation;
    /** Whether a message says for which values of the variables the claim does not hold. */
    private final boolean namesCases;

    private ClaimCheck(Litmus test, Claim claim, Column column, boolean namesCases) {
        this.test = test;
        this.claim = claim;
        this.column = column;
        this.evaluation = new ClaimEvaluation(test, claim, column);
        this.namesCases = namesCases;
    }

    /**
     * Returns the claims of a table's test that do not hold, or cannot be judged.
     *
     * @param namesCases whether the messages say which cases break a claim, as in "does not hold for n=1,3". Pass false
     *     if a case may have hit a security bug, which must stay secret. A reader could otherwise guess that the
     *     missing case, n=2, triggers the bug
     */
    public static List<UnmetClaim> unmetIn(OutcomeTable<?> table, boolean namesCases) {
        List<UnmetClaim> unmet = new ArrayList<>();
        for (Claim claim : table.test().claims()) {
            UnmetClaim found = new ClaimCheck(table.test(), claim, table.tested(), namesCases).whyNotMet(table.base());
            if (found != null) {
                unmet.add(found);
            }
        }
        return unmet;
    }

    /** An {@code exists} claim demands that some run matches it. Describes the shortest such run for each claim. */
    public static List<String> witnessesIn(OutcomeTable<?> table) {
        List<String> statements = new ArrayList<>();
        for (Claim claim : table.test().claims()) {
            String witness = new ClaimEvaluation(table.test(), claim, table.tested()).describeShortestWitness();
            if (witness != null) {
                statements.add(witness);
            }
        }
        return statements;
    }

    /**
     * Returns why the claim is not met, or null if it holds. It holds if no case breaks it, and each of {@link
     * ClaimEvaluation#casesLeftToJudge} has complete runs, in which the claim's facts are known.
     */
    private @Nullable UnmetClaim whyNotMet(@Nullable Column base) {
        if (evaluation.applicableCases().isEmpty()) {
            return cannotBeJudged(Cause.CASES_SKIPPED, "is about cases that were skipped");
        }
        List<Litmus.Case> broken = evaluation.breakingCases();
        if (!broken.isEmpty()) {
            return base == null ? judgeWithoutBase(broken) : judgeAgainstBase(broken, base);
        }
        List<Litmus.Case> cases = evaluation.casesLeftToJudge();
        for (Fact fact : claim.facts()) {
            List<Litmus.Case> unknown = cases.stream()
                    .filter(testCase -> fact.isUnknownIn(column.runsOf(testCase).outcomes()))
                    .toList();
            if (!unknown.isEmpty()) {
                return explainUnknownFact(fact, unknown);
            }
        }
        if (!cases.stream().allMatch(column::isComplete)) {
            return cannotBeJudged(Cause.RUNS_MISSING, "cannot be judged: some runs have no outcome");
        }
        List<Litmus.Case> unread = evaluation.casesThatReadNothing();
        if (!unread.isEmpty()) {
            String where = namesCases ? test.describeVariables(unread) : "";
            return cannotBeJudged(
                    Cause.FACT_UNKNOWN,
                    "cannot be judged" + (where.isEmpty() ? "" : " for " + where)
                            + ": the access faults, so the value is never read");
        }
        return null;
    }

    /** Explains why a fact is unknown in some cases. */
    private UnmetClaim explainUnknownFact(Fact fact, List<Litmus.Case> cases) {
        if (!column.isModel()) {
            return cannotBeJudged(Cause.FACT_UNKNOWN, "cannot be judged: the kernel reports no " + fact.name());
        }
        // A limit is a known difference between the model and Linux. The model does not report the facts that it
        // affects.
        List<String> limits = column.modelLimitsHiding(fact.name(), cases);
        if (!limits.isEmpty()) {
            return cannotBeJudged(
                    Cause.FACT_UNKNOWN,
                    "cannot be judged: a limit of the model makes " + fact.name() + " unknown. " + limits.get(0));
        }
        // These two causes lead to different verdicts. If the model never has the fact, the claim is just skipped.
        if (column.isAlwaysUnknown(test, fact.name())) {
            return cannotBeJudged(
                    Cause.FACT_LACKING, "cannot be judged: the model lacks the fact " + fact.name() + " here");
        }
        String values = test.describe(cases);
        return cannotBeJudged(
                Cause.FACT_UNKNOWN,
                "cannot be judged: the model cannot always tell " + fact.name()
                        + (values.isEmpty() ? "" : " for " + values));
    }

    /** The result for cases that break the claim, when there is no base. */
    private UnmetClaim judgeWithoutBase(List<Litmus.Case> broken) {
        List<Litmus.Case> certainlyBroken = broken.stream()
                .filter(testCase -> !mayHoldInSkippedCase(testCase))
                .toList();
        if (certainlyBroken.isEmpty()) {
            return doesNotHold(Cause.WITNESS_LEFT_OUT, broken, " after the calls that can run here", /* run= */ null);
        }
        return brokenIn(certainlyBroken, releaseRemark(certainlyBroken));
    }

    /**
     * A test's line {@code any} stands for an arbitrary call, and an {@code exists} claim needs to hold for only one
     * choice of that call. If a choice was skipped because it cannot run here, it might have been that one.
     */
    private boolean mayHoldInSkippedCase(Litmus.Case testCase) {
        return claim.kind() == Claim.Kind.EXISTS && test.hasSkippedChoicesFor(testCase);
    }

    /**
     * The model can imitate several releases of Linux. If it breaks the claim for only some of them, this returns the
     * end of a message such as "does not hold as Linux 6.12; it does as 7.3". Otherwise it returns an empty string.
     */
    private String releaseRemark(List<Litmus.Case> broken) {
        List<String> holding = new ArrayList<>();
        List<String> breaking = new ArrayList<>();
        for (String release : column.releases()) {
            if (broken.stream().allMatch(testCase -> isKnownToHoldOn(release, testCase))) {
                holding.add(release);
            } else {
                breaking.add(release);
            }
        }
        if (holding.isEmpty()) {
            return "";
        }
        return " as Linux " + String.join(" and ", breaking) + "; it does as " + String.join(" and ", holding);
    }

    private boolean isKnownToHoldOn(String release, Litmus.Case testCase) {
        List<RunOutcome> outcomes = column.runsOf(testCase).outcomesOn(release);
        return !outcomes.isEmpty() && claim.isKnownIn(outcomes) && claim.holdsFor(testCase, outcomes);
    }

    /** The result for cases that break the claim, when there is a base. Cases that also break it there are excused. */
    private UnmetClaim judgeAgainstBase(List<Litmus.Case> broken, Column base) {
        ClaimEvaluation onBase = new ClaimEvaluation(test, claim, base);
        List<Litmus.Case> onlyWithPatch = new ArrayList<>(broken);
        onlyWithPatch.removeAll(Set.copyOf(onBase.breakingCases()));
        if (onlyWithPatch.isEmpty()) {
            return doesNotHold(Cause.BROKEN_ON_BASE_TOO, broken, "; nor does it on the base", /* run= */ null);
        }
        boolean holdsOnBase = onlyWithPatch.stream().allMatch(onBase::certainlyHoldsFor);
        return brokenIn(onlyWithPatch, holdsOnBase ? "; it does on the base" : "");
    }

    /**
     * The result for a claim that these cases break. If a single run of the first case breaks the claim, the result
     * includes that run, so that it can be repeated. No run is included for an {@code assume} claim, which is only a
     * precondition of the test.
     */
    private UnmetClaim brokenIn(List<Litmus.Case> cases, String remark) {
        Litmus.Case first = cases.get(0);
        boolean isPrecondition = claim.kind() == Claim.Kind.ASSUME;
        BreakingRun run = isPrecondition ? null : BreakingRun.findAmong(column.runsOf(first), first, claim);
        return doesNotHold(Cause.BROKEN, cases, remark, run);
    }

    /** The result for a claim that does not hold in these cases. {@code remark} is appended to its message. */
    private UnmetClaim doesNotHold(Cause cause, List<Litmus.Case> cases, String remark, @Nullable BreakingRun run) {
        String where = namesCases ? describeBreaking(cases) : "";
        String message = "does not hold" + (where.isEmpty() ? "" : " for " + where) + remark;
        return new UnmetClaim(test, claim, cause, message, run);
    }

    /** Names cases, as in {@code n=1 any: fork}, where fork is the call that was chosen for the line {@code any}. */
    private String describeBreaking(List<Litmus.Case> cases) {
        if (evaluation.needsOneWitness()) {
            // Such a claim is broken only if no chosen call satisfies it. So say just "n=1", without all those calls.
            return test.describeVariables(cases);
        }
        return test.describe(cases);
    }

    /** The result for a claim about which the runs say too little. */
    private UnmetClaim cannotBeJudged(Cause cause, String message) {
        return new UnmetClaim(test, claim, cause, message, /* run= */ null);
    }
}
