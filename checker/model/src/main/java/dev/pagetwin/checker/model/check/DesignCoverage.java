package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.report.ScopeSummary;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Builds the notes and results that tell a user which parts of a design a check has not tested. A <em>gap</em> is an
 * untested part that is too important to ignore: it turns the verdict from PASS into INCONCLUSIVE.
 */
public final class DesignCoverage {
    /** The name of the result that lists gaps. */
    public static final String RESULT_NAME = "coverage";

    private DesignCoverage() {}

    /** The design's own sentences on what was checked in it. Empty if a failure has ended the check early. */
    public static List<String> notes(Design design, boolean failed) {
        return failed ? List.of() : design.scope().notes();
    }

    /** A short note for each of these advisory hardware rules. Breaking such a rule is no failure, but needs review. */
    static List<String> reviewNotes(List<String> rules) {
        return rules.stream()
                .map(rule -> rule + " is broken, which needs review")
                .toList();
    }

    /** The note for a design that is correct, but makes other choices than the reference implementation. */
    static String noteOnOtherChoices(String where) {
        return "chooses otherwise than the reference in " + where + "; see --strict";
    }

    /** One line that lists the reasons for which runs were skipped; no line if there are none. */
    static List<String> skippedRunsLine(Collection<String> reasons) {
        return reasons.isEmpty() ? List.of() : List.of(ScopeSummary.skippedRuns(String.join("; ", reasons)));
    }

    /** One INCONCLUSIVE result that lists the design's gaps, or an empty list if the design has no gaps. */
    public static List<TestResult> resultsForUntestedParts(Design design) {
        List<String> untested = design.scope().untestedParts();
        if (untested.isEmpty()) {
            return List.of();
        }
        return withAdviceOnGaps(List.of(ModelVerdicts.judge(new Gaps(RESULT_NAME, untested))), design);
    }

    /** Adds the design's advice on closing its gaps to the last result that lists gaps. */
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
