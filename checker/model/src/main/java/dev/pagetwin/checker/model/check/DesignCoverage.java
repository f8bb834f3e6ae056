package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.report.Scope;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import java.util.Collection;
import java.util.List;

/** What every check says about the code of a design that it has not judged. */
public final class DesignCoverage {
    private DesignCoverage() {}

    /** The design's notes, unless a failure has cut the check short. */
    public static List<String> notes(Design design, boolean failed) {
        return failed ? List.of() : design.notes();
    }

    /** A short note for each broken hardware rule that does not justify a failure. */
    static List<String> needingReview(List<String> rules) {
        return rules.stream()
                .map(rule -> rule + " is broken, which needs review")
                .toList();
    }

    /** The note on a design that keeps its promises in a way of its own. */
    static String otherChoices(String where) {
        return "chooses otherwise than the reference in " + where + "; see --strict";
    }

    /** One item for all that was skipped for these reasons; none without a reason. */
    static List<String> inapplicable(Collection<String> reasons) {
        return reasons.isEmpty() ? List.of() : List.of(Scope.skippedRuns(String.join("; ", reasons)));
    }

    /** A result for what the design needs for a PASS and did not get; none if nothing is missing. */
    public static List<TestResult> gaps(Design design) {
        List<String> untested = design.untested();
        return untested.isEmpty() ? List.of() : List.of(ModelVerdicts.judge(new Gaps("coverage", untested)));
    }
}
