package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.litmus.UnmetClaim.Cause;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Explains each {@link Claim} of a test that does not hold or cannot be judged. A case that breaks a claim on the base
 * too is not blamed on the patch.
 */
public final class ClaimCheck {
    private final Litmus test;
    private final Claim claim;
    private final Column column;

    private final ClaimEvaluation evaluation;
    private final boolean namesCases;

    private ClaimCheck(Litmus test, Claim claim, Column column, boolean namesCases) {
        this.test = test;
        this.claim = claim;
        this.column = column;
        this.evaluation = new ClaimEvaluation(test, claim, column);
        this.namesCases = namesCases;
    }

    /**
     * Pass false for {@code namesCases} if a case may have hit a security bug: from "does not hold for n=1,3", a reader
     * could guess that n=2 triggers it.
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

    /** Describes the shortest run that matches each {@code exists} claim. */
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

    private UnmetClaim explainUnknownFact(Fact fact, List<Litmus.Case> cases) {
        if (!column.isModel()) {
            return cannotBeJudged(Cause.FACT_UNKNOWN, "cannot be judged: the kernel reports no " + fact.name());
        }
        // The model does not report the facts that a known difference from Linux affects.
        List<String> limits = column.modelLimitsHiding(fact.name(), cases);
        if (!limits.isEmpty()) {
            return cannotBeJudged(
                    Cause.FACT_UNKNOWN,
                    "cannot be judged: a limit of the model makes " + fact.name() + " unknown. " + limits.get(0));
        }
        // The verdicts differ: if the model never has the fact, the claim is just skipped.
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

    private UnmetClaim judgeWithoutBase(List<Litmus.Case> broken) {
        List<Litmus.Case> certainlyBroken = broken.stream()
                .filter(testCase -> !mayHoldInSkippedCase(testCase))
                .toList();
        if (certainlyBroken.isEmpty()) {
            return doesNotHold(Cause.WITNESS_LEFT_OUT, broken, " after the calls that can run here", /* run= */ null);
        }
        return brokenIn(certainlyBroken, releaseRemark(certainlyBroken));
    }

    /** An {@code exists} claim needs only one choice for {@code any}, which might have been one that was skipped. */
    private boolean mayHoldInSkippedCase(Litmus.Case testCase) {
        return claim.kind() == Claim.Kind.EXISTS && test.hasSkippedChoicesFor(testCase);
    }

    /** For example "as Linux 6.12; it does as 7.3". Empty unless the model breaks the claim for only some releases. */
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

    /** Includes a run that breaks the claim, so that it can be repeated, except for {@code assume}. */
    private UnmetClaim brokenIn(List<Litmus.Case> cases, String remark) {
        Litmus.Case first = cases.get(0);
        boolean isPrecondition = claim.kind() == Claim.Kind.ASSUME;
        BreakingRun run = isPrecondition ? null : BreakingRun.findAmong(column.runsOf(first), first, claim);
        return doesNotHold(Cause.BROKEN, cases, remark, run);
    }

    private UnmetClaim doesNotHold(Cause cause, List<Litmus.Case> cases, String remark, @Nullable BreakingRun run) {
        String where = namesCases ? describeBreaking(cases) : "";
        String message = "does not hold" + (where.isEmpty() ? "" : " for " + where) + remark;
        return new UnmetClaim(test, claim, cause, message, run);
    }

    private String describeBreaking(List<Litmus.Case> cases) {
        if (evaluation.needsOneWitness()) {
            // Such a claim is broken only if no chosen call satisfies it, so say just "n=1".
            return test.describeVariables(cases);
        }
        return test.describe(cases);
    }

    private UnmetClaim cannotBeJudged(Cause cause, String message) {
        return new UnmetClaim(test, claim, cause, message, /* run= */ null);
    }
}
