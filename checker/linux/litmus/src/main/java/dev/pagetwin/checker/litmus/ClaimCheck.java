package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.litmus.UnmetClaim.Cause;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks one {@link Claim} of a litmus test against the outcomes of all its cases. The outcomes come from the tested
 * kernel or design and, if a patch is tested, from the unpatched base. A case that breaks the claim on the base too is
 * not blamed on the patch.
 *
 * <p>A <em>case</em> is the test's program for one value of each variable. The <em>outcome</em> ({@link Answer}) of a
 * run consists of <em>facts</em>, such as a call's result. A {@link Column} has the runs of one kernel or design. A
 * claim <em>covers</em> the cases that it is about. An {@code assume} claim states a precondition of the test. A case
 * that does not meet the precondition cannot break the other claims.
 *
 * <p>A test's {@code any} line stands for arbitrary calls. A <em>family</em> is a set of cases that differ only in the
 * calls chosen for such lines. An {@code exists} claim needs just one <em>witness</em> in each family: a case with a
 * run that matches it. A case is <em>open</em>, and must still be judged, unless its family has a witness.
 *
 * <p>A <em>design</em> is an implementation that runs on pagetwin's model of Linux. A <em>limit</em> is a known
 * difference between the model and Linux, which makes some facts unknown.
 *
 * @param namesCases whether a message says for which values the claim does not hold
 */
public record ClaimCheck(Litmus test, Claim claim, boolean namesCases) {
    /**
     * Returns the claims of a table's test that do not hold, or cannot be judged.
     *
     * @param namesCases false for a test with a possible security bug, since a list of the other cases would reveal
     *     which case has the bug
     */
    public static List<UnmetClaim> unmetIn(OutcomeTable<?> table, boolean namesCases) {
        List<UnmetClaim> unmet = new ArrayList<>();
        for (Claim claim : table.test().claims()) {
            UnmetClaim found = new ClaimCheck(table.test(), claim, namesCases).check(table.tested(), table.base());
            if (found != null) {
                unmet.add(found);
            }
        }
        return unmet;
    }

    /** For each {@code exists} claim that holds, a sentence that describes its shortest witness. */
    public static List<String> witnessesIn(OutcomeTable<?> table) {
        List<String> statements = new ArrayList<>();
        for (Claim claim : table.test().claims()) {
            String witness =
                    new ClaimCheck(table.test(), claim, /* namesCases= */ true).shortestWitness(table.tested());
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
    private @Nullable UnmetClaim check(Column tested, @Nullable Column base) {
        if (coveredCases().isEmpty()) {
            return unjudged(Cause.CASES_SKIPPED, "is about cases that were skipped");
        }
        List<Litmus.Case> broken = breakingCases(tested);
        if (!broken.isEmpty()) {
            return base == null ? judgeWithoutBase(broken, tested) : judgeAgainstBase(broken, tested, base);
        }
        for (Fact fact : claim.facts()) {
            List<Litmus.Case> unknown = openCases(tested).stream()
                    .filter(testCase -> fact.isUnknownIn(tested.runsOf(testCase).outcomes()))
                    .toList();
            if (!unknown.isEmpty()) {
                return unknownFact(fact, unknown, tested);
            }
        }
        if (!openCases(tested).stream().allMatch(tested::isComplete)) {
            return unjudged(Cause.RUNS_MISSING, "cannot be judged: some runs have no outcome");
        }
        return null;
    }

    /** Explains why a fact that the claim needs is unknown in some cases. */
    private UnmetClaim unknownFact(Fact fact, List<Litmus.Case> cases, Column tested) {
        if (!tested.isModel()) {
            return unjudged(Cause.FACT_UNKNOWN, "cannot be judged: the kernel reports no " + fact.name());
        }
        List<String> limits = tested.limitsHiding(fact.name(), cases);
        if (!limits.isEmpty()) {
            return unjudged(
                    Cause.FACT_UNKNOWN,
                    "cannot be judged: a limit of the model makes " + fact.name() + " unknown. " + limits.get(0));
        }
        if (tested.lacks(test, fact.name())) {
            return unjudged(Cause.FACT_LACKING, "cannot be judged: the model lacks the fact " + fact.name() + " here");
        }
        String values = test.describe(cases);
        return unjudged(
                Cause.FACT_UNKNOWN,
                "cannot be judged: the model cannot always tell " + fact.name()
                        + (values.isEmpty() ? "" : " for " + values));
    }

    /**
     * The result for broken cases when there is no base. For an {@code exists} claim, a family is not certainly broken
     * if some of its cases could not run. One of the skipped cases might have been the witness.
     */
    private UnmetClaim judgeWithoutBase(List<Litmus.Case> broken, Column tested) {
        List<Litmus.Case> certainlyBroken = broken.stream()
                .filter(testCase -> !mayHaveSkippedWitness(testCase))
                .toList();
        return certainlyBroken.isEmpty()
                ? notHolding(Cause.WITNESS_LEFT_OUT, broken, " after the calls that can run here", /* run= */ null)
                : brokenIn(certainlyBroken, tested, releaseRemark(certainlyBroken, tested));
    }

    /** Whether the claim is an {@code exists}, and some cases of this case's family could not run. */
    private boolean mayHaveSkippedWitness(Litmus.Case testCase) {
        // partial() holds the variable values of each family in which some cases were skipped.
        return claim.kind() == Claim.Kind.EXISTS && test.partial().contains(testCase.values());
    }

    /**
     * The model can imitate several releases of Linux. If it breaks the claim as one release but not as another,
     * returns a remark that says so. Otherwise returns an empty string.
     */
    private String releaseRemark(List<Litmus.Case> broken, Column tested) {
        List<String> releasesThatHold = new ArrayList<>(tested.releases());
        for (Litmus.Case testCase : broken) {
            // Keep a release only if the claim is known to hold for this case on that release.
            releasesThatHold.removeIf(release -> {
                List<Answer> outcomes = tested.runsOf(testCase).outcomesOn(release);
                return outcomes.isEmpty() || !claim.isKnownIn(outcomes) || !claim.holds(testCase, outcomes);
            });
        }
        if (releasesThatHold.isEmpty()) {
            return "";
        }
        List<String> breaking = new ArrayList<>(tested.releases());
        breaking.removeAll(releasesThatHold);
        return " as Linux " + String.join(" and ", breaking) + "; it does as " + String.join(" and ", releasesThatHold);
    }

    /** The result for broken cases when there is a base. Only the cases that the base does not break count. */
    private UnmetClaim judgeAgainstBase(List<Litmus.Case> broken, Column tested, Column base) {
        List<Litmus.Case> onlyWithPatch = new ArrayList<>(broken);
        onlyWithPatch.removeAll(Set.copyOf(breakingCases(base)));
        if (onlyWithPatch.isEmpty()) {
            return notHolding(Cause.BROKEN_ON_BASE_TOO, broken, "; nor does it on the base", /* run= */ null);
        }
        boolean holdsOnBase = onlyWithPatch.stream().allMatch(testCase -> isShownToHold(testCase, base));
        return brokenIn(onlyWithPatch, tested, holdsOnBase ? "; it does on the base" : "");
    }

    /**
     * The result for a claim that these cases break. If one run of the first case is enough to break the claim, the
     * result includes the first such run. An unmet {@code assume} never gets a run.
     */
    private UnmetClaim brokenIn(List<Litmus.Case> cases, Column tested, String remark) {
        Litmus.Case first = cases.get(0);
        // A tally stands for all runs of the case that have one outcome.
        for (Map.Entry<Answer, CaseRuns.Tally> runs :
                tested.runsOf(first).tallies().entrySet()) {
            List<Answer> outcome = List.of(runs.getKey());
            if (claim.kind() != Claim.Kind.ASSUME && claim.isKnownIn(outcome) && !claim.holds(first, outcome)) {
                return notHolding(Cause.BROKEN, cases, remark, breakingRun(first, runs.getValue()));
            }
        }
        return notHolding(Cause.BROKEN, cases, remark, /* run= */ null);
    }

    /**
     * Describes a run that breaks the claim. The run is reported as failing at the last call that the claim names.
     *
     * <p>A call has three numbers. The claim uses its number in the test's file. {@code placeOf} gives its number in
     * the case, where the {@code any} lines have been replaced by calls. {@code numbersInRun} gives its number in the
     * program that was really run, in which calls may have been added or moved.
     */
    private BreakingRun breakingRun(Litmus.Case testCase, CaseRuns.Tally run) {
        List<Integer> numbersInRun = run.variant().numbers();
        int lastCall = claim.facts().stream()
                .map(fact -> testCase.choice().placeOf(fact.call()))
                .mapToInt(numbersInRun::get)
                .max()
                .orElse(0);
        int preemptedCall = Math.max(0, run.variant().preempted()); // 0 if no call is preempted
        return new BreakingRun(run.program(), lastCall, preemptedCall);
    }

    /** Whether all runs of a case are complete, know the claim's facts, and satisfy the claim. */
    private boolean isShownToHold(Litmus.Case testCase, Column column) {
        List<Answer> outcomes = column.runsOf(testCase).outcomes();
        return column.isComplete(testCase) && claim.isKnownIn(outcomes) && claim.holds(testCase, outcomes);
    }

    /** The result for a claim that does not hold in these cases. {@code remark} is appended to its message. */
    private UnmetClaim notHolding(Cause cause, List<Litmus.Case> cases, String remark, @Nullable BreakingRun run) {
        String values = "";
        if (namesCases) {
            values = needsOneWitness() ? test.describeValues(cases) : test.describe(cases);
        }
        String message = "does not hold" + (values.isEmpty() ? "" : " for " + values) + remark;
        return new UnmetClaim(test, claim, cause, message, run);
    }

    /** The result for a claim about which the runs say too little. */
    private UnmetClaim unjudged(Cause cause, String message) {
        return new UnmetClaim(test, claim, cause, message, /* run= */ null);
    }

    private List<Litmus.Case> coveredCases() {
        return test.cases().stream().filter(claim::covers).toList();
    }

    /**
     * Whether one witness settles the claim for its whole family. This is true of {@code exists}. In a test with
     * {@code any}, it is also true of {@code assume}: the assumption just selects the interesting cases, so one case
     * that meets it is enough.
     */
    private boolean needsOneWitness() {
        return claim.kind() == Claim.Kind.EXISTS || (claim.kind() == Claim.Kind.ASSUME && test.hasAny());
    }

    /** The outcomes of a case in which all facts of the claim are known. */
    private List<Answer> knownOutcomes(Litmus.Case testCase, Column column) {
        return column.runsOf(testCase).outcomes().stream()
                .filter(outcome -> claim.isKnownIn(List.of(outcome)))
                .toList();
    }

    /** Whether the case meets the test's assumptions, and the claim holds in its known outcomes. */
    private boolean isWitness(Litmus.Case testCase, Column column) {
        List<Answer> known = knownOutcomes(testCase, column);
        return !known.isEmpty()
                && claim.holds(testCase, known)
                && meetsAssumptions(testCase, column.runsOf(testCase).outcomes());
    }

    /** The open cases: all cases that the claim covers, except for the families that have a witness. */
    private List<Litmus.Case> openCases(Column column) {
        List<Litmus.Case> open = new ArrayList<>();
        for (List<Litmus.Case> family : Litmus.families(coveredCases())) {
            if (!needsOneWitness() || family.stream().noneMatch(testCase -> isWitness(testCase, column))) {
                open.addAll(family);
            }
        }
        return open;
    }

    /**
     * Describes the run with the fewest calls that satisfies an {@code exists} claim. Null for another claim, or if
     * there is no such run.
     */
    private @Nullable String shortestWitness(Column column) {
        if (claim.kind() != Claim.Kind.EXISTS) {
            return null;
        }
        for (Litmus.Case testCase : coveredCases()) {
            if (isWitness(testCase, column)) {
                // Among the outcomes that satisfy the claim, take the outcome with the shortest description.
                String run = knownOutcomes(testCase, column).stream()
                        .filter(outcome -> claim.holds(testCase, List.of(outcome)))
                        .map(outcome -> column.describeRun(testCase, outcome))
                        .min(Comparator.comparingInt(ClaimCheck::countWords))
                        .orElseThrow();
                String witness = Stream.of(test.describe(List.of(testCase)), run)
                        .filter(part -> !part.isEmpty())
                        .collect(Collectors.joining("; "));
                return "shortest witness of " + claim.text() + ": "
                        + (witness.isEmpty() ? "the test as written" : witness);
            }
        }
        return null;
    }

    private static int countWords(String text) {
        return text.split(" ").length;
    }

    /**
     * The open cases that break the claim. An {@code exists} counts as broken only in a family whose runs are all
     * complete and known.
     */
    private List<Litmus.Case> breakingCases(Column column) {
        List<Litmus.Case> breaking = new ArrayList<>();
        for (List<Litmus.Case> family : Litmus.families(openCases(column))) {
            boolean mayHideWitness = claim.kind() == Claim.Kind.EXISTS && !isFullyKnown(family, column);
            if (!mayHideWitness) {
                family.stream().filter(testCase -> breaks(testCase, column)).forEach(breaking::add);
            }
        }
        return breaking;
    }

    /** Whether all runs of a family are complete, and know all facts of the claim. */
    private boolean isFullyKnown(List<Litmus.Case> family, Column column) {
        return family.stream()
                .allMatch(testCase -> column.isComplete(testCase)
                        && claim.isKnownIn(column.runsOf(testCase).outcomes()));
    }

    /** Whether a case breaks the claim. A case that misses the test's assumptions can only break an assumption. */
    private boolean breaks(Litmus.Case testCase, Column column) {
        List<Answer> outcomes = column.runsOf(testCase).outcomes();
        if (claim.holds(testCase, knownOutcomes(testCase, column))) {
            return false;
        }
        return claim.kind() == Claim.Kind.ASSUME || meetsAssumptions(testCase, outcomes);
    }

    /** Whether the outcomes of a case satisfy each {@code assume} line that applies to its values. */
    private boolean meetsAssumptions(Litmus.Case testCase, List<Answer> outcomes) {
        // other.limits() is not about limits of the model: it holds the variable values that a claim is restricted to.
        return test.claims().stream()
                .filter(other -> other.kind() == Claim.Kind.ASSUME && testCase.isWithin(other.limits()))
                .allMatch(assumption -> assumption.covers(testCase)
                        && assumption.isKnownIn(outcomes)
                        && assumption.holds(testCase, outcomes));
    }
}
