package dev.pagetwin.checker.litmus;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Evaluates one {@link Claim} on the runs of one kernel or design. It finds the cases that break the claim, and the
 * cases that satisfy it. {@link ClaimCheck} turns that into messages.
 *
 * <p>Most claims must hold in every case. An {@code exists} claim is different. A <em>family</em> is a set of cases
 * that differ only in the calls chosen for the test's {@code any} lines, and {@code exists} needs just one
 * <em>witness</em> in each family: a case with a run that matches the claim.
 *
 * <p>An {@code assume} claim states a precondition of the test. A case that misses a precondition cannot break the
 * other claims, and is no witness.
 */
record ClaimOnColumn(Litmus test, Claim claim, Column column) {
    /**
     * The cases that break the claim. An {@code exists} counts as broken only in a family whose runs are all
     * complete and known.
     */
    List<Litmus.Case> breakingCases() {
        List<Litmus.Case> breaking = new ArrayList<>();
        for (List<Litmus.Case> family : Litmus.families(unsettledCases())) {
            boolean mayHideWitness = claim.kind() == Claim.Kind.EXISTS && !isFullyKnown(family);
            if (!mayHideWitness) {
                family.stream().filter(this::breaks).forEach(breaking::add);
            }
        }
        return breaking;
    }

    /** The cases that must still be judged: all that the claim applies to, except the families that have a witness. */
    List<Litmus.Case> unsettledCases() {
        List<Litmus.Case> unsettled = new ArrayList<>();
        for (List<Litmus.Case> family : Litmus.families(applicableCases())) {
            if (!needsOneWitness() || family.stream().noneMatch(this::isWitness)) {
                unsettled.addAll(family);
            }
        }
        return unsettled;
    }

    List<Litmus.Case> applicableCases() {
        return test.cases().stream().filter(claim::appliesTo).toList();
    }

    /**
     * Whether one witness settles the claim for its whole family. This is true of {@code exists}. In a test with
     * {@code any}, it is also true of {@code assume}: the assumption just selects the interesting cases, so one case
     * that meets it is enough.
     */
    boolean needsOneWitness() {
        return claim.kind() == Claim.Kind.EXISTS || (claim.kind() == Claim.Kind.ASSUME && test.hasAnyLine());
    }

    /** Whether the case meets the test's assumptions, and the claim holds in its known outcomes. */
    private boolean isWitness(Litmus.Case testCase) {
        List<RunOutcome> known = knownOutcomes(testCase);
        return !known.isEmpty()
                && claim.holdsFor(testCase, known)
                && meetsAssumptions(testCase, column.runsOf(testCase).outcomes());
    }

    /** The outcomes of a case in which all facts of the claim are known. */
    private List<RunOutcome> knownOutcomes(Litmus.Case testCase) {
        return column.runsOf(testCase).outcomes().stream()
                .filter(outcome -> claim.isKnownIn(List.of(outcome)))
                .toList();
    }

    /** Whether the outcomes of a case satisfy each {@code assume} line that applies to its values. */
    private boolean meetsAssumptions(Litmus.Case testCase, List<RunOutcome> outcomes) {
        return test.claims().stream()
                .filter(other -> other.kind() == Claim.Kind.ASSUME && testCase.hasValuesAmong(other.selectedValues()))
                .allMatch(assumption -> assumption.appliesTo(testCase)
                        && assumption.isKnownIn(outcomes)
                        && assumption.holdsFor(testCase, outcomes));
    }

    /** Whether all runs of a family are complete, and know all facts of the claim. */
    private boolean isFullyKnown(List<Litmus.Case> family) {
        return family.stream()
                .allMatch(testCase -> column.isComplete(testCase)
                        && claim.isKnownIn(column.runsOf(testCase).outcomes()));
    }

    /** Whether a case breaks the claim. A case that misses the test's assumptions can only break an assumption. */
    private boolean breaks(Litmus.Case testCase) {
        List<RunOutcome> outcomes = column.runsOf(testCase).outcomes();
        if (claim.holdsFor(testCase, knownOutcomes(testCase))) {
            return false;
        }
        return claim.kind() == Claim.Kind.ASSUME || meetsAssumptions(testCase, outcomes);
    }

    /** Whether all runs of a case are complete, know the claim's facts, and satisfy the claim. */
    boolean isShownToHold(Litmus.Case testCase) {
        List<RunOutcome> outcomes = column.runsOf(testCase).outcomes();
        return column.isComplete(testCase) && claim.isKnownIn(outcomes) && claim.holdsFor(testCase, outcomes);
    }

    /**
     * Describes the run with the fewest calls that satisfies an {@code exists} claim. Null for another claim, or if
     * there is no such run.
     */
    @Nullable
    String describeShortestWitness() {
        if (claim.kind() != Claim.Kind.EXISTS) {
            return null;
        }
        // The cases are sorted by their number of calls.
        for (Litmus.Case testCase : applicableCases()) {
            if (isWitness(testCase)) {
                return "shortest witness of " + claim.text() + ": " + describeWitness(testCase);
            }
        }
        return null;
    }

    /** Names the case, and its matching run that has the shortest description. */
    private String describeWitness(Litmus.Case witness) {
        String run = knownOutcomes(witness).stream()
                .filter(outcome -> claim.holdsFor(witness, List.of(outcome)))
                .map(outcome -> column.describeRun(witness, outcome))
                .min(Comparator.comparingInt(ClaimOnColumn::countWords))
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
