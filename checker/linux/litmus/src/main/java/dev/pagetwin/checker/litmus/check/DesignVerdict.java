package dev.pagetwin.checker.litmus.check;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.litmus.Claim;
import dev.pagetwin.checker.litmus.ClaimCheck;
import dev.pagetwin.checker.litmus.Fact;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.UnmetClaim;
import dev.pagetwin.checker.litmus.run.CaseResult;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.verdict.LitmusVerdicts;
import dev.pagetwin.checker.litmus.verdict.ModelLimits;
import dev.pagetwin.checker.litmus.verdict.OpenClaim;
import dev.pagetwin.checker.litmus.verdict.Outcomes;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Diverged;
import dev.pagetwin.checker.model.verdict.RunEvidence.Inapplicable;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides whether a litmus test has passed on one design, for {@link LitmusDesigns}. It gives a result for each claim
 * that is not met, the result of the whole test, and the caveats that a PASS must mention.
 *
 * <p>A test has one <em>case</em> for each combination of its variables' values. A <em>fact</em> is a named value that
 * a call shows, such as {@code tag=5}. A <em>claim</em> is a line of the test that says which facts must or must not
 * occur.
 *
 * @param column the runs of all cases on the design
 */
public record DesignVerdict(DesignColumn column) {
    /**
     * Returns a result for each claim that does not hold, or cannot be judged.
     *
     * <p>The model has a <em>gap</em> in a case if a real kernel has shown an outcome that the model does not allow.
     * The model cannot be trusted in such a case. So a claim does not count as failed if only these cases break it.
     *
     * @param hasGap whether the model has a gap in a case
     */
    public List<TestResult> unmetClaims(Predicate<Litmus.Case> hasGap) {
        List<Litmus.Case> cases = column.test().cases();
        if (cases.isEmpty()) {
            return List.of();
        }
        List<UnmetClaim> claims = ClaimCheck.unmetIn(column.table(), /* namesCases= */ true);
        if (cases.stream().anyMatch(hasGap)) {
            // Check the claims a second time, on only the cases without a gap.
            List<Claim> brokenOutsideGaps =
                    ClaimCheck.unmetIn(column.table(hasGap.negate()), /* namesCases= */ false).stream()
                            .filter(DesignVerdict::isBrokenRequirement)
                            .map(UnmetClaim::claim)
                            .toList();
            claims.replaceAll(unmet -> {
                boolean isBrokenOnlyInGaps = isBrokenRequirement(unmet) && !brokenOutsideGaps.contains(unmet.claim());
                return isBrokenOnlyInGaps ? unmet.asBrokenOnlyInGap() : unmet;
            });
        }
        return claims.stream().map(OpenClaim::new).map(LitmusVerdicts::judge).toList();
    }

    /** Whether the claim is broken, and is not an {@code assume} line, which only selects the runs of interest. */
    private static boolean isBrokenRequirement(UnmetClaim unmet) {
        return unmet.cause() == UnmetClaim.Cause.BROKEN && !unmet.isAssumption();
    }

    /** The result of the test, given its {@link #unmetClaims}. */
    public TestResult resultOfTest(List<TestResult> unmetClaims) {
        Litmus test = column.test();
        if (test.cases().isEmpty()) {
            // Every case was skipped.
            return ModelVerdicts.judge(new Inapplicable(
                    test.name(), String.join("; ", column.results().runnable().skipped())));
        }
        long failedCases = column.failedCases();
        if (failedCases > 0) {
            return ModelVerdicts.judge(new Diverged(
                    test.name(),
                    "the design fails in " + failedCases + " of "
                            + Phrases.count(test.cases().size(), "case")));
        }
        return LitmusVerdicts.judge(new Outcomes(
                column.table(), unmetClaims, column.countRunsInTable(), column.isInterrupted(), modelLimits()));
    }

    /** Collects the reasons why the model's answer may be incomplete: runs that were not made, and unknown facts. */
    private ModelLimits modelLimits() {
        String firstReasonForMissingRuns = firstReasonForMissingRuns();
        // Keep only the facts that the model lacks: those that are unknown in every run, although no limit (a known
        // difference from Linux) has hidden them.
        List<String> factsMissingFromModel = unknownFacts().stream()
                .filter(name -> column.isAlwaysUnknown(column.test(), name))
                .filter(name ->
                        column.modelLimitsHiding(name, column.test().cases()).isEmpty())
                .toList();
        return new ModelLimits(firstReasonForMissingRuns, factsMissingFromModel, caveats());
    }

    /** Why some runs were not made, for the first case that lacks any. Null if all runs were made. */
    private @Nullable String firstReasonForMissingRuns() {
        for (CaseResult result : column.results().resultsByCase().values()) {
            String reason = result.incomplete();
            if (reason != null) {
                return reason;
            }
        }
        return null;
    }

    /** Short phrases for the command's summary line, which say what these runs have left untested. */
    public List<String> caveats() {
        List<String> caveats = new ArrayList<>(column.results().runnable().caveats());
        if (!column.limitsHidingFacts().isEmpty()) {
            caveats.add("a limit of the model makes some facts unknown");
        } else if (!unknownFacts().isEmpty()) {
            caveats.add("some facts are unknown");
        }
        // With "fail-nth=*", a test asks that each allocation of a call is made to fail in turn.
        boolean asksForInjection =
                column.test().cases().stream().anyMatch(testCase -> testCase.sweptFailureCall() != Program.NO_CALL);
        if (asksForInjection && column.results().injectedRuns() == 0) {
            caveats.add("fail-nth injected no failure in a test");
        }
        return caveats;
    }

    /** The names of the facts that the test asks for, and that are unknown somewhere in the table. */
    private List<String> unknownFacts() {
        return column.test().cases().stream()
                .flatMap(testCase -> testCase.factsNamedInFile().stream()
                        .filter(fact -> fact.isUnknownIn(column.runsOf(testCase).outcomes())))
                .map(Fact::name)
                .distinct()
                .toList();
    }
}
