package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.report.ScopeSummary;
import dev.pagetwin.checker.model.script.steps.StepFile;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** Tells which parts of a design a check has not tested. A gap turns a PASS into INCONCLUSIVE. */
public final class DesignCoverage {
    public static final String RESULT_NAME = "coverage";

    private static final int DIGEST_LENGTH = 8;

    private DesignCoverage() {}

    public static List<String> notes(Design design, boolean failed) {
        return failed ? List.of() : design.scope().notes();
    }

    static List<String> notesOnExhaustiveSearch(Design design) {
        return design.scope().partsLeftOutOfExhaustiveSearch().stream()
                .map(part -> "not tested: " + part)
                .toList();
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
        return List.of(ModelVerdicts.judge(new Gaps(RESULT_NAME, untested))
                .withDetail(String.join("\n", design.scope().adviceForUntestedParts())));
    }

    /** If the advice shows a run, writes it to a step file. */
    static List<TestResult> withAdviceOnGaps(List<TestResult> tests, Design design, RunContext context) {
        List<TestResult> results = new ArrayList<>(tests);
        for (int i = results.size() - 1; i >= 0; i--) {
            TestResult result = results.get(i);
            if (result.isInconclusive() && result.name().equals(RESULT_NAME)) {
                List<String> lines = new ArrayList<>(design.scope().adviceForUntestedParts());
                lines.addAll(writeStepsOfAdvice(design, context));
                results.set(i, result.withDetail(String.join("\n", lines)));
                break;
            }
        }
        return results;
    }

    /** Returns the lines that name the file. A counterexample would have to fail, so this is a step file. */
    private static List<String> writeStepsOfAdvice(Design design, RunContext context) {
        String steps = design.scope().stepsOfAdvice();
        if (steps == null) {
            return List.of();
        }
        String name = "leftover-" + Digest.of(steps).substring(0, DIGEST_LENGTH) + StepFile.EXTENSION;
        Path file = Output.freeName(context.out().resolve(name), steps);
        return context.tryWrite(() -> Output.writeOwn(file, steps))
                ? List.of("pagetwin replay with this design repeats the steps, which are written to", "    " + file)
                : List.of();
    }
}
