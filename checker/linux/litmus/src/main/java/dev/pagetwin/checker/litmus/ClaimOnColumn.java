package dev.pagetwin.checker.litmus;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds the cases of a litmus test that break one {@link Claim} (an assertion), and the cases that satisfy it.
 * {@link ClaimCheck} turns the findings into messages.
 *
 * <p>A litmus test is a short program of system calls, and a <em>case</em> is one concrete version of it. Each run of a
 * case has an <em>outcome</em>, made of <em>facts</em> such as a call's result. A fact can be unknown. The
 * {@link Column} holds the runs on one kernel, or on pagetwin's model.
 *
 * <p>A test's line {@code any} stands for an arbitrary call. The cases that differ only in the choice of that call are
 * a <em>family</em>. Without {@code any}, each case is its own family. The kinds of claim are judged as follows:
 *
 * <ul>
 *   <li>{@code require} and {@code forbid} must hold in every case.
 *   <li>{@code exists} needs one <em>witness</em> in each family: a case in which the claim holds.
 *   <li>{@code assume} states an <em>assumption</em>, a precondition of the test. A case that does not meet the
 *       assumptions is ignored by the other claims: it neither breaks them, nor is it a witness.
 * </ul>
 */
record ClaimOnColumn(Litmus test, Claim claim, Column column) {
    /**
     * The cases that break the claim. A family does not break an {@code exists} claim while a run is missing or a fact
     * is unknown, because that run might have been a witness.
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

    /**
     * The cases that must still be judged. These are the cases that the claim applies to. If the claim needs only one
     * witness, the families that have a witness are left out.
     */
    List<Litmus.Case> unsettledCases() {
        List<Litmus.Case> unsettled = new ArrayList<>();
        for (List<Litmus.Case> family : Litmus.families(applicableCases())) {
            boolean isSettled = needsOneWitness() && family.stream().anyMatch(this::isWitness);
            if (!isSettled) {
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

    /**
     * Whether the outcomes of a case meet the test's assumptions. An {@code assume} line may be restricted to some
     * values of the test's variables, and is ignored for a case with other values. Otherwise the case must make the
     * calls that the line names, their facts must be known, and the line must hold.
     */
    private boolean meetsAssumptions(Litmus.Case testCase, List<RunOutcome> outcomes) {
        return test.claims().stream()
                .filter(other -> other.kind() == Claim.Kind.ASSUME && testCase.hasValuesAmong(other.selectedValues()))
                .allMatch(assumption -> assumption.appliesTo(testCase)
                        && assumption.isKnownIn(outcomes)
                        && assumption.holdsFor(testCase, outcomes));
    }

    /** Whether no run of a family is missing, and the claim's facts are known in every run. */
    private boolean isFullyKnown(List<Litmus.Case> family) {
        return family.stream()
                .allMatch(testCase -> column.isComplete(testCase)
                        && claim.isKnownIn(column.runsOf(testCase).outcomes()));
    }

    /** Whether a case breaks the claim. If the case does not meet the assumptions, it can break only an assumption. */
    private boolean breaks(Litmus.Case testCase) {
        List<RunOutcome> outcomes = column.runsOf(testCase).outcomes();
        if (claim.holdsFor(testCase, knownOutcomes(testCase))) {
            return false;
        }
        return claim.kind() == Claim.Kind.ASSUME || meetsAssumptions(testCase, outcomes);
    }

    /** Whether the claim certainly holds for a case: no run is missing, the facts are known, and they satisfy it. */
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

    /** Names the case and a run of it that satisfies the claim. Of several runs, it takes the shortest to describe. */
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
