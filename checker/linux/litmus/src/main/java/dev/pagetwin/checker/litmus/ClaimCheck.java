package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.litmus.UnmetClaim.Cause;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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
 * <ol>
 *   <li>{@link ClaimOnColumn} finds the cases that break the claim.
 *   <li>If there are such cases, the claim does not hold. A case that breaks it on the base too is not blamed on the
 *       patch.
 *   <li>If there are none, the claim holds. But it cannot be judged if one of its facts is unknown, or runs are
 *       missing.
 * </ol>
 */
public final class ClaimCheck {
    private final Litmus test;
    private final Claim claim;
    private final Column tested;
    private final ClaimOnColumn onTested;
    /** Whether a message says for which values of the variables the claim does not hold. */
    private final boolean namesCases;

    private ClaimCheck(Litmus test, Claim claim, Column tested, boolean namesCases) {
        this.test = test;
        this.claim = claim;
        this.tested = tested;
        this.onTested = new ClaimOnColumn(test, claim, tested);
        this.namesCases = namesCases;
    }

    /**
     * Returns the claims of a table's test that do not hold, or cannot be judged.
     *
     * @param namesCases whether the messages say which cases break a claim. Pass false if a case may have hit a
     *     security bug. That case would be missing from the messages, which would give it away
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

    /**
     * Describes a <em>witness</em> for each {@code exists} claim that holds. Such a claim demands that some run matches
     * it, and a witness is such a run. The shortest witness is described.
     */
    public static List<String> witnessesIn(OutcomeTable<?> table) {
        List<String> statements = new ArrayList<>();
        for (Claim claim : table.test().claims()) {
            String witness = new ClaimOnColumn(table.test(), claim, table.tested()).describeShortestWitness();
            if (witness != null) {
                statements.add(witness);
            }
        }
        return statements;
    }

    /**
     * Returns why the claim is not met, or null if it holds. It holds if no case breaks it, all its facts are known,
     * and all runs are complete.
     */
    private @Nullable UnmetClaim whyNotMet(@Nullable Column base) {
        if (onTested.applicableCases().isEmpty()) {
            return cannotBeJudged(Cause.CASES_SKIPPED, "is about cases that were skipped");
        }
        List<Litmus.Case> broken = onTested.breakingCases();
        if (!broken.isEmpty()) {
            return base == null ? judgeWithoutBase(broken) : judgeAgainstBase(broken, base);
        }
        // The "unsettled" cases are all that the claim applies to, except those for which a witness has been found.
        for (Fact fact : claim.facts()) {
            List<Litmus.Case> unknown = onTested.unsettledCases().stream()
                    .filter(testCase -> fact.isUnknownIn(tested.runsOf(testCase).outcomes()))
                    .toList();
            if (!unknown.isEmpty()) {
                return explainUnknownFact(fact, unknown);
            }
        }
        if (!onTested.unsettledCases().stream().allMatch(tested::isComplete)) {
            return cannotBeJudged(Cause.RUNS_MISSING, "cannot be judged: some runs have no outcome");
        }
        return null;
    }

    /** Explains why a fact is unknown in some cases. */
    private UnmetClaim explainUnknownFact(Fact fact, List<Litmus.Case> cases) {
        if (!tested.isModel()) {
            return cannotBeJudged(Cause.FACT_UNKNOWN, "cannot be judged: the kernel reports no " + fact.name());
        }
        // A limit is a known difference between the model and Linux. The model does not report the facts that it
        // affects.
        List<String> limits = tested.modelLimitsHiding(fact.name(), cases);
        if (!limits.isEmpty()) {
            return cannotBeJudged(
                    Cause.FACT_UNKNOWN,
                    "cannot be judged: a limit of the model makes " + fact.name() + " unknown. " + limits.get(0));
        }
        if (tested.neverKnows(test, fact.name())) {
            return cannotBeJudged(
                    Cause.FACT_LACKING, "cannot be judged: the model lacks the fact " + fact.name() + " here");
        }
        String values = test.describe(cases);
        return cannotBeJudged(
                Cause.FACT_UNKNOWN,
                "cannot be judged: the model cannot always tell " + fact.name()
                        + (values.isEmpty() ? "" : " for " + values));
    }

    /**
     * The result for cases that break the claim, when there is no base.
     *
     * <p>A test's line {@code any} stands for an arbitrary call, and gives a case for each choice of that call. Some of
     * these cases may have been skipped because they cannot run. One of them might have had a witness, so an
     * {@code exists} claim is then not certainly broken.
     */
    private UnmetClaim judgeWithoutBase(List<Litmus.Case> broken) {
        List<Litmus.Case> certainlyBroken = broken.stream()
                .filter(testCase -> !mayHaveSkippedWitness(testCase))
                .toList();
        return certainlyBroken.isEmpty()
                ? doesNotHold(Cause.WITNESS_LEFT_OUT, broken, " after the calls that can run here", /* run= */ null)
                : brokenIn(certainlyBroken, releaseRemark(certainlyBroken));
    }

    /**
     * Whether the claim is an {@code exists}, and a case that differs only in its choice for {@code any} was skipped.
     */
    private boolean mayHaveSkippedWitness(Litmus.Case testCase) {
        return claim.kind() == Claim.Kind.EXISTS
                && test.partlyRunnableFamilies().contains(testCase.valueByVariable());
    }

    /**
     * The model can imitate several releases of Linux. If it breaks the claim as one release but not as another,
     * returns a remark that says so. Otherwise returns an empty string.
     */
    private String releaseRemark(List<Litmus.Case> broken) {
        List<String> releasesThatHold = new ArrayList<>(tested.releases());
        for (Litmus.Case testCase : broken) {
            // Keep a release only if the claim is known to hold for this case on that release.
            releasesThatHold.removeIf(release -> {
                List<RunOutcome> outcomes = tested.runsOf(testCase).outcomesOn(release);
                return outcomes.isEmpty() || !claim.isKnownIn(outcomes) || !claim.holdsFor(testCase, outcomes);
            });
        }
        if (releasesThatHold.isEmpty()) {
            return "";
        }
        List<String> breaking = new ArrayList<>(tested.releases());
        breaking.removeAll(releasesThatHold);
        return " as Linux " + String.join(" and ", breaking) + "; it does as " + String.join(" and ", releasesThatHold);
    }

    /** The result for cases that break the claim, when there is a base. Cases that also break it there are excused. */
    private UnmetClaim judgeAgainstBase(List<Litmus.Case> broken, Column base) {
        ClaimOnColumn onBase = new ClaimOnColumn(test, claim, base);
        List<Litmus.Case> onlyWithPatch = new ArrayList<>(broken);
        onlyWithPatch.removeAll(Set.copyOf(onBase.breakingCases()));
        if (onlyWithPatch.isEmpty()) {
            return doesNotHold(Cause.BROKEN_ON_BASE_TOO, broken, "; nor does it on the base", /* run= */ null);
        }
        boolean holdsOnBase = onlyWithPatch.stream().allMatch(onBase::isShownToHold);
        return brokenIn(onlyWithPatch, holdsOnBase ? "; it does on the base" : "");
    }

    /**
     * The result for a claim that these cases break. If a single run of the first case breaks the claim, the result
     * includes that run, so that it can be repeated. No run is included for an {@code assume} claim, which is only a
     * precondition of the test.
     */
    private UnmetClaim brokenIn(List<Litmus.Case> cases, String remark) {
        Litmus.Case first = cases.get(0);
        for (Map.Entry<RunOutcome, CaseRuns.Tally> runs :
                tested.runsOf(first).tallies().entrySet()) {
            List<RunOutcome> outcome = List.of(runs.getKey());
            if (claim.kind() != Claim.Kind.ASSUME && claim.isKnownIn(outcome) && !claim.holdsFor(first, outcome)) {
                return doesNotHold(Cause.BROKEN, cases, remark, breakingRun(first, runs.getValue()));
            }
        }
        return doesNotHold(Cause.BROKEN, cases, remark, /* run= */ null);
    }

    /** Describes a run that breaks the claim. The run is reported as failing at the last call that the claim names. */
    private BreakingRun breakingRun(Litmus.Case testCase, CaseRuns.Tally run) {
        int lastNamedCall = 0;
        for (Fact fact : claim.facts()) {
            // A fact has the index of its call in the file. Convert that twice: the calls that replace an "any" line
            // shift the later calls of the case, and the run may have added or moved calls too.
            int indexInCase = testCase.anyChoice().indexInProgram(fact.call());
            int numberInRun = run.variant().callNumbers().get(indexInCase);
            lastNamedCall = Math.max(lastNamedCall, numberInRun);
        }
        // If a test preempts a call at each point in turn (delay=*), its runs start from a VM snapshot that was taken
        // just before that call.
        int preemptedCall = run.variant().sweptDelayCall();
        int callsBeforeSnapshot = preemptedCall == Program.NO_CALL ? 0 : preemptedCall;
        return new BreakingRun(run.program(), lastNamedCall, callsBeforeSnapshot);
    }

    /** The result for a claim that does not hold in these cases. {@code remark} is appended to its message. */
    private UnmetClaim doesNotHold(Cause cause, List<Litmus.Case> cases, String remark, @Nullable BreakingRun run) {
        String values = "";
        if (namesCases) {
            // If no choice for "any" has given a witness, listing the choices would say nothing. Name only the values.
            values = onTested.needsOneWitness() ? test.describeValues(cases) : test.describe(cases);
        }
        String message = "does not hold" + (values.isEmpty() ? "" : " for " + values) + remark;
        return new UnmetClaim(test, claim, cause, message, run);
    }

    /** The result for a claim about which the runs say too little. */
    private UnmetClaim cannotBeJudged(Cause cause, String message) {
        return new UnmetClaim(test, claim, cause, message, /* run= */ null);
    }
}
