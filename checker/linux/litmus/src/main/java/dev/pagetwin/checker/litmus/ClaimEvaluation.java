package dev.pagetwin.checker.litmus;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Judges one {@link Claim} by the runs in one {@link Column}. {@code require} and {@code forbid} must hold in every
 * case, and {@code exists} in one case of each family, its witness. The other claims ignore a case that breaks an
 * {@code assume}, so that needs a witness too, or nothing would be left to test.
 */
record ClaimEvaluation(Litmus test, Claim claim, Column column) {
    List<Litmus.Case> applicableCases() {
        return test.cases().stream().filter(claim::appliesTo).toList();
    }

    /** The applicable cases, without the families for which a witness has already proved the claim. */
    List<Litmus.Case> casesLeftToJudge() {
        List<Litmus.Case> remaining = new ArrayList<>();
        for (List<Litmus.Case> family : Litmus.families(applicableCases())) {
            boolean isProved = needsOneWitness() && family.stream().anyMatch(this::isWitness);
            if (!isProved) {
                remaining.addAll(family);
            }
        }
        return remaining;
    }

    /** In a test without {@code any}, an {@code assume} claim is judged like {@code require} instead. */
    boolean needsOneWitness() {
        return claim.kind() == Claim.Kind.EXISTS || (claim.kind() == Claim.Kind.ASSUME && test.hasWildcardLine());
    }

    private boolean isWitness(Litmus.Case testCase) {
        List<RunOutcome> known = knownOutcomes(testCase);
        return !known.isEmpty() && claim.holdsFor(testCase, known) && meetsPreconditions(testCase);
    }

    List<Litmus.Case> breakingCases() {
        List<Litmus.Case> breaking = new ArrayList<>();
        for (List<Litmus.Case> family : Litmus.families(casesLeftToJudge())) {
            if (!mayHaveUnseenWitness(family)) {
                family.stream().filter(this::breaks).forEach(breaking::add);
            }
        }
        return breaking;
    }

    /**
     * A missing run or an unknown value might satisfy {@code exists}, but cannot undo an outcome that breaks other
     * claims.
     */
    private boolean mayHaveUnseenWitness(List<Litmus.Case> family) {
        return claim.kind() == Claim.Kind.EXISTS && !family.stream().allMatch(this::isFullyKnown);
    }

    private boolean breaks(Litmus.Case testCase) {
        return !claim.holdsFor(testCase, knownOutcomes(testCase)) && !isExcusedByPreconditions(testCase);
    }

    /** A case that does not meet the preconditions is excused from all claims, except the preconditions themselves. */
    private boolean isExcusedByPreconditions(Litmus.Case testCase) {
        return claim.kind() != Claim.Kind.ASSUME && !meetsPreconditions(testCase);
    }

    /** The cases in which the claim holds only because an access has faulted, and so has read no data or tag. */
    List<Litmus.Case> casesThatReadNothing() {
        List<Litmus.Case> found = new ArrayList<>();
        for (List<Litmus.Case> family : Litmus.families(applicableCases())) {
            List<Litmus.Case> holding = family.stream()
                    .filter(testCase -> !isExcusedByPreconditions(testCase))
                    .filter(testCase -> !knownOutcomes(testCase).isEmpty() && !breaks(testCase))
                    .toList();
            // In a race, or after "any", some runs may fault. It is enough if others read the value.
            Map<List<Object>, Boolean> cache = new HashMap<>();
            BiPredicate<Fact, Integer> countsAgainst = (fact, page) -> needsOneWitness()
                    || cache.computeIfAbsent(List.of(fact, page), _ -> isNeverRead(fact, page, holding));
            List<Litmus.Case> unearned = holding.stream()
                    .filter(testCase -> !claim.holdsFor(testCase, knownOutcomes(testCase), countsAgainst))
                    .toList();
            if (!needsOneWitness() || unearned.size() == holding.size()) {
                found.addAll(unearned);
            }
        }
        return found;
    }

    private boolean isNeverRead(Fact fact, int page, List<Litmus.Case> cases) {
        return cases.stream()
                .flatMap(testCase -> outcomesOf(testCase).stream())
                .allMatch(outcome -> fact.isUnreadIn(outcome, page));
    }

    boolean certainlyHoldsFor(Litmus.Case testCase) {
        return isFullyKnown(testCase) && claim.holdsFor(testCase, outcomesOf(testCase));
    }

    private boolean isFullyKnown(Litmus.Case testCase) {
        return column.isComplete(testCase) && claim.isKnownIn(outcomesOf(testCase));
    }

    private boolean meetsPreconditions(Litmus.Case testCase) {
        List<RunOutcome> outcomes = outcomesOf(testCase);
        for (Claim precondition : test.preconditionsOf(testCase)) {
            boolean makesNamedCalls = precondition.appliesTo(testCase);
            if (!makesNamedCalls || !precondition.isKnownIn(outcomes) || !precondition.holdsFor(testCase, outcomes)) {
                return false;
            }
        }
        return true;
    }

    private List<RunOutcome> knownOutcomes(Litmus.Case testCase) {
        return outcomesOf(testCase).stream()
                .filter(outcome -> claim.isKnownIn(List.of(outcome)))
                .toList();
    }

    private List<RunOutcome> outcomesOf(Litmus.Case testCase) {
        return column.runsOf(testCase).outcomes();
    }

    /** The witness with the fewest calls for {@code any}. Null unless the claim is {@code exists} and has one. */
    @Nullable
    String describeShortestWitness() {
        if (claim.kind() != Claim.Kind.EXISTS) {
            return null;
        }
        // The cases are sorted by the number of calls that were chosen for "any".
        for (Litmus.Case testCase : applicableCases()) {
            if (isWitness(testCase)) {
                return "shortest witness of " + claim.text() + ": " + describeWitness(testCase);
            }
        }
        return null;
    }

    private String describeWitness(Litmus.Case witness) {
        String run = knownOutcomes(witness).stream()
                .filter(outcome -> claim.holdsFor(witness, List.of(outcome)))
                .map(outcome -> column.describeRun(witness, outcome))
                .min(Comparator.comparingInt(ClaimEvaluation::countWords))
                .orElseThrow();
        String description = Stream.of(test.describe(List.of(witness)), run)
                .filter(part -> !part.isEmpty())
                .collect(Collectors.joining("; "));
        return description.isEmpty() ? "the test as written" : description;
    }

    private static int countWords(String text) {
        return text.split(" ").length;
    }
}
