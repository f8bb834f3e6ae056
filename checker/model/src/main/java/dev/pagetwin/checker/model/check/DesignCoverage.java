package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.report.ScopeSummary;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** Tells which parts of a design a check has not tested. A gap turns a PASS into INCONCLUSIVE. */
public final class DesignCoverage {
    public static final String RESULT_NAME = "coverage";

    private DesignCoverage() {}

    public static List<String> notes(Design design, boolean failed) {
        return failed ? List.of() : design.scope().notes();
    }

    static List<String> reviewNotes(List<String> rules) {
        return rules.stream()
                .map(rule -> rule + " is broken, which needs review")
                .toList();
    }

    static String noteOnOtherChoices(String where) {
        return "chooses otherwise than the reference in " + where + "; see --strict";
    }

    static List<String> skippedRunsLine(Collection<String> reasons) {
        return reasons.isEmpty() ? List.of() : List.of(ScopeSummary.skippedRuns(String.join("; ", reasons)));
    }

    public static List<TestResult> resultsForUntestedParts(Design design) {
        List<String> untested = design.scope().untestedParts();
        if (untested.isEmpty()) {
            return List.of();
        }
        return withAdviceOnGaps(List.of(ModelVerdicts.judge(new Gaps(RESULT_NAME, untested))), design);
    }

    public static List<TestResult> withAdviceOnGaps(List<TestResult> tests, Design design) {
        List<TestResult> results = new ArrayList<>(tests);
        for (int i = results.size() - 1; i >= 0; i--) {
            TestResult result = results.get(i);
            if (result.isInconclusive() && result.name().equals(RESULT_NAME)) {
                results.set(
                        i, result.withDetail(String.join("\n", design.scope().adviceForUntestedParts())));
                break;
            }
        }
        return results;
    }
}
