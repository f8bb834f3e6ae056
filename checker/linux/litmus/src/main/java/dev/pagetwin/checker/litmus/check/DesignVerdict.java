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

/** Decides whether a litmus test has passed on one design. */
public record DesignVerdict(DesignColumn column) {
    /** A claim does not fail if only cases with a gap break it, since the model cannot be trusted there. */
    public List<TestResult> unmetClaims(Predicate<Litmus.Case> hasGap) {
        List<Litmus.Case> cases = column.test().cases();
        if (cases.isEmpty()) {
            return List.of();
        }
        List<UnmetClaim> claims = ClaimCheck.unmetIn(column.table(), /* namesCases= */ true);
        if (cases.stream().anyMatch(hasGap)) {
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

    public TestResult resultOfTest(List<TestResult> unmetClaims) {
        Litmus test = column.test();
        if (test.cases().isEmpty()) {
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

    private ModelLimits modelLimits() {
        String firstReasonForMissingRuns = firstReasonForMissingRuns();
        // The model lacks a fact that is unknown in every run, although no limit has hidden it.
        List<String> factsMissingFromModel = unknownFacts().stream()
                .filter(name -> column.isAlwaysUnknown(column.test(), name))
                .filter(name ->
                        column.modelLimitsHiding(name, column.test().cases()).isEmpty())
                .toList();
        return new ModelLimits(firstReasonForMissingRuns, factsMissingFromModel, caveats());
    }

    private @Nullable String firstReasonForMissingRuns() {
        for (CaseResult result : column.results().resultsByCase().values()) {
            String reason = result.incomplete();
            if (reason != null) {
                return reason;
            }
        }
        return null;
    }

    public List<String> caveats() {
        List<String> caveats = new ArrayList<>(column.results().runnable().caveats());
        if (!column.limitsHidingFacts().isEmpty()) {
            caveats.add("a limit of the model makes some facts unknown");
        } else if (!unknownFacts().isEmpty()) {
            caveats.add("some facts are unknown");
        }
        boolean asksForInjection =
                column.test().cases().stream().anyMatch(testCase -> testCase.sweptFailureCall() != Program.NO_CALL);
        if (asksForInjection && column.results().injectedRuns() == 0) {
            caveats.add("fail-nth injected no failure in a test");
        }
        return caveats;
    }

    private List<String> unknownFacts() {
        return column.test().cases().stream()
                .flatMap(testCase -> testCase.factsNamedInFile().stream()
                        .filter(fact -> fact.isUnknownIn(column.runsOf(testCase).outcomes())))
                .map(Fact::name)
                .distinct()
                .toList();
    }
}
