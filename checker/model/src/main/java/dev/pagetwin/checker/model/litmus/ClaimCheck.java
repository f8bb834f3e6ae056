package dev.pagetwin.checker.model.litmus;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Judges one claim of a litmus test. A case that breaks the claim on the base too is not blamed on the patch.
 *
 * @param namesCases whether a message says for which values the claim does not hold
 * @param explain adds to a FAIL what a run that breaks the claim shows
 */
record ClaimCheck(
        Litmus test, Claim claim, boolean namesCases, BiFunction<TestResult, BreakingRun, TestResult> explain) {
    /** Returns null if the claim holds. */
    @Nullable
    TestResult judge(Column tested, @Nullable Column base) {
        if (coveredCases().isEmpty()) {
            return result(Verdict.SKIP, "is about cases that were skipped");
        }
        List<Litmus.Case> broken = breakingCases(tested);
        if (!broken.isEmpty()) {
            return base == null ? fails(broken, tested, "") : blame(broken, tested, base);
        }
        for (Fact fact : claim.facts()) {
            if (coveredCases().stream()
                    .anyMatch(
                            testCase -> fact.isUnknownIn(tested.runsOf(testCase).outcomes()))) {
                return result(Verdict.INCONCLUSIVE, "cannot be judged: the kernel reports no " + fact.name());
            }
        }
        if (coveredCases().stream().anyMatch(testCase -> isUndecided(testCase, tested))) {
            return result(Verdict.INCONCLUSIVE, "cannot be judged: some runs have no outcome");
        }
        return null;
    }

    private TestResult blame(List<Litmus.Case> broken, Column tested, Column base) {
        List<Litmus.Case> onlyWithPatch = new ArrayList<>(broken);
        onlyWithPatch.removeAll(Set.copyOf(breakingCases(base)));
        if (onlyWithPatch.isEmpty()) {
            return doesNotHold(Verdict.INCONCLUSIVE, broken, "; nor does it on the base");
        }
        boolean holdsOnBase = onlyWithPatch.stream().allMatch(testCase -> isShownToHold(testCase, base));
        return fails(onlyWithPatch, tested, holdsOnBase ? "; it does on the base" : "");
    }

    /** The result for cases that count against the tested kernel, explained by the first run that breaks the claim. */
    private TestResult fails(List<Litmus.Case> cases, Column tested, String aboutBase) {
        TestResult result = doesNotHold(Verdict.FAIL, cases, aboutBase);
        Litmus.Case first = cases.get(0);
        for (Map.Entry<Answer, CaseRuns.Tally> runs :
                tested.runsOf(first).tallies().entrySet()) {
            if (result.verdict() == Verdict.FAIL && !claim.holds(first, List.of(runs.getKey()))) {
                return explain.apply(result, breakingRun(runs.getValue()));
            }
        }
        return result;
    }

    /** A run fails at the last call that the claim names. A sweep may have moved that call. */
    private BreakingRun breakingRun(CaseRuns.Tally run) {
        int call = claim.facts().stream()
                .mapToInt(fact -> run.variant().numbers().get(fact.call()))
                .max()
                .orElse(0);
        return new BreakingRun(run.program(), call, Math.max(0, run.variant().preempted()));
    }

    /** Stricter than not breaking the claim, which is also true of a case that is not judged. */
    private boolean isShownToHold(Litmus.Case testCase, Column column) {
        List<Answer> outcomes = column.runsOf(testCase).outcomes();
        return column.isComplete(testCase) && claim.isKnownIn(outcomes) && claim.holds(testCase, outcomes);
    }

    /** The result of a broken claim. A broken assumption is never a FAIL. */
    private TestResult doesNotHold(Verdict verdict, List<Litmus.Case> cases, String aboutBase) {
        String values = namesCases ? test.describe(cases) : "";
        String message = "does not hold" + (values.isEmpty() ? "" : " for " + values) + aboutBase;
        return result(claim.kind() == Claim.Kind.ASSUME ? Verdict.INCONCLUSIVE : verdict, message)
                .withSignature(claim.text() + " in " + test.fileName())
                .withLocation(new TestResult.Location(test.name(), claim.line(), "Claim", List.of()));
    }

    private TestResult result(Verdict verdict, String message) {
        return TestResult.of(test.name() + ":" + claim.line(), verdict, claim.text() + " " + message);
    }

    private List<Litmus.Case> coveredCases() {
        return test.cases().stream().filter(claim::covers).toList();
    }

    private List<Litmus.Case> breakingCases(Column column) {
        return coveredCases().stream()
                .filter(testCase -> breaks(testCase, column))
                .toList();
    }

    private boolean breaks(Litmus.Case testCase, Column column) {
        List<Answer> outcomes = column.runsOf(testCase).outcomes();
        if (!claim.isKnownIn(outcomes) || claim.holds(testCase, outcomes)) {
            return false;
        }
        return switch (claim.kind()) {
            case ASSUME -> true;
            case FORBID, REQUIRE -> meetsAssumptions(testCase, outcomes);
            case EXISTS -> meetsAssumptions(testCase, outcomes) && column.isComplete(testCase);
        };
    }

    private boolean meetsAssumptions(Litmus.Case testCase, List<Answer> outcomes) {
        return test.claims().stream()
                .filter(other -> other.kind() == Claim.Kind.ASSUME && other.covers(testCase))
                .allMatch(assumption -> assumption.isKnownIn(outcomes) && assumption.holds(testCase, outcomes));
    }

    /** Whether a run without an outcome could have changed the verdict on a case. */
    private boolean isUndecided(Litmus.Case testCase, Column column) {
        boolean witnessed = claim.kind() == Claim.Kind.EXISTS
                && claim.holds(testCase, column.runsOf(testCase).outcomes());
        return !witnessed && !column.isComplete(testCase);
    }
}
