package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
            return base == null ? failsUnlessLeftOut(broken, tested) : blame(broken, tested, base);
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
            return result(Verdict.INCONCLUSIVE, "cannot be judged: some runs have no outcome");
        }
        return null;
    }

    private TestResult unknownFact(Fact fact, List<Litmus.Case> cases, Column tested) {
        if (!tested.isModel()) {
            return result(Verdict.INCONCLUSIVE, "cannot be judged: the kernel reports no " + fact.name());
        }
        if (tested.lacks(test, fact.name())) {
            return result(Verdict.SKIP, "cannot be judged: the model lacks the fact " + fact.name() + " here");
        }
        String values = test.describe(cases);
        return result(
                Verdict.INCONCLUSIVE,
                "cannot be judged: the model cannot always tell " + fact.name()
                        + (values.isEmpty() ? "" : " for " + values));
    }

    /** A call that {@code any} has left out may be the witness of an {@code exists}. */
    private TestResult failsUnlessLeftOut(List<Litmus.Case> broken, Column tested) {
        List<Litmus.Case> certain = broken.stream()
                .filter(testCase ->
                        claim.kind() != Claim.Kind.EXISTS || !test.partial().contains(testCase.values()))
                .toList();
        return certain.isEmpty()
                ? doesNotHold(Verdict.INCONCLUSIVE, broken, " after the calls that can run here")
                : fails(certain, tested, "");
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
            List<Answer> outcome = List.of(runs.getKey());
            if (result.verdict() == Verdict.FAIL && claim.isKnownIn(outcome) && !claim.holds(first, outcome)) {
                return explain.apply(result, breakingRun(first, runs.getValue()));
            }
        }
        return result;
    }

    /** A run fails at the last call that the claim names. A sweep may have moved that call. */
    private BreakingRun breakingRun(Litmus.Case testCase, CaseRuns.Tally run) {
        int call = claim.facts().stream()
                .mapToInt(fact -> run.variant().numbers().get(testCase.choice().placeOf(fact.call())))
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
    private TestResult doesNotHold(Verdict verdict, List<Litmus.Case> cases, String remark) {
        String values = "";
        if (namesCases) {
            values = needsOneWitness() ? test.describeValues(cases) : test.describe(cases);
        }
        String message = "does not hold" + (values.isEmpty() ? "" : " for " + values) + remark;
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

    /** Whether one case settles the claim for its whole family. With {@code any}, an assumption only selects among the choices. */
    private boolean needsOneWitness() {
        return claim.kind() == Claim.Kind.EXISTS || claim.kind() == Claim.Kind.ASSUME && test.hasAny();
    }

    /** The outcomes that have all facts of the claim. One of these can settle it, whatever the others are. */
    private List<Answer> knownOutcomes(Litmus.Case testCase, Column column) {
        return column.runsOf(testCase).outcomes().stream()
                .filter(outcome -> claim.isKnownIn(List.of(outcome)))
                .toList();
    }

    private boolean isWitness(Litmus.Case testCase, Column column) {
        List<Answer> known = knownOutcomes(testCase, column);
        return !known.isEmpty()
                && claim.holds(testCase, known)
                && meetsAssumptions(testCase, column.runsOf(testCase).outcomes());
    }

    /** The covered cases that no witness has settled. */
    private List<Litmus.Case> openCases(Column column) {
        List<Litmus.Case> open = new ArrayList<>();
        for (List<Litmus.Case> family : Litmus.families(coveredCases())) {
            if (!needsOneWitness() || family.stream().noneMatch(testCase -> isWitness(testCase, column))) {
                open.addAll(family);
            }
        }
        return open;
    }

    /** Describes the run with the fewest calls that bears out an {@code exists}. Null for another claim, or if there is no such run. */
    @Nullable
    String shortestWitness(Column column) {
        if (claim.kind() != Claim.Kind.EXISTS) {
            return null;
        }
        for (Litmus.Case testCase : coveredCases()) {
            if (isWitness(testCase, column)) {
                String run = knownOutcomes(testCase, column).stream()
                        .filter(outcome -> claim.holds(testCase, List.of(outcome)))
                        .map(outcome -> column.describeRun(testCase, outcome))
                        .min(Comparator.comparingInt(text -> text.split(" ").length))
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

    private List<Litmus.Case> breakingCases(Column column) {
        List<Litmus.Case> breaking = new ArrayList<>();
        for (List<Litmus.Case> family : Litmus.families(openCases(column))) {
            boolean mayHideWitness = claim.kind() == Claim.Kind.EXISTS
                    && !family.stream()
                            .allMatch(testCase -> column.isComplete(testCase)
                                    && claim.isKnownIn(column.runsOf(testCase).outcomes()));
            if (!mayHideWitness) {
                family.stream().filter(testCase -> breaks(testCase, column)).forEach(breaking::add);
            }
        }
        return breaking;
    }

    private boolean breaks(Litmus.Case testCase, Column column) {
        List<Answer> outcomes = column.runsOf(testCase).outcomes();
        if (claim.holds(testCase, knownOutcomes(testCase, column))) {
            return false;
        }
        return claim.kind() == Claim.Kind.ASSUME || meetsAssumptions(testCase, outcomes);
    }

    private boolean meetsAssumptions(Litmus.Case testCase, List<Answer> outcomes) {
        return test.claims().stream()
                .filter(other -> other.kind() == Claim.Kind.ASSUME && testCase.isWithin(other.limits()))
                .allMatch(assumption -> assumption.covers(testCase)
                        && assumption.isKnownIn(outcomes)
                        && assumption.holds(testCase, outcomes));
    }
}
