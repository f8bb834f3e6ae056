package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.code.TracedStep;
import dev.pagetwin.checker.model.report.HookText;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.html.SourceExcerpts.Piece;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.steps.StepGroups;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Builds the list of steps for {@link CexPage}. First add the steps, and then call {@link #templateValues}. */
final class CexPageSteps {
    private record HookRow(boolean nested, boolean isGap, String text, List<Piece> place) {}

    /** An empty text is not shown. */
    private static final class ListedStep {
        final Op op;
        final boolean fails;
        boolean wasInVain;

        /** False if the step's hook calls are unknown, because a long run records them only for some steps. */
        final boolean areHooksRecorded;

        final List<HookRow> hooks;
        String result = "";

        /** The specification's result, if the step has returned another. */
        String expectedResult = "";

        String remark = "";
        String headingAbove = "";

        ListedStep(Op op, boolean fails, boolean areHooksRecorded, List<HookRow> hooks) {
            this.op = op;
            this.fails = fails;
            this.areHooksRecorded = areHooksRecorded;
            this.hooks = hooks;
        }
    }

    private final RecordedRun recording;

    private final SourceExcerpts sources;

    private final List<ListedStep> steps = new ArrayList<>();

    CexPageSteps(RecordedRun recording, SourceExcerpts sources) {
        this.recording = recording;
        this.sources = sources;
    }

    void addStepsOfFailure(Counterexample cex) {
        int last = cex.steps().size() - 1;
        cex.steps().subList(0, last).forEach(this::addOrdinaryStep);
        addFailingStep(cex.steps().get(last), cex.divergence());
        addStepsOfProgressCheck();
        Counterexample.Impact impact = cex.impact();
        if (impact != null && !impact.steps().isEmpty()) {
            addStepsUntilProgramIsHarmed(impact);
        }
    }

    void addOrdinaryStep(Counterexample.Step step) {
        ListedStep listed = addStepOfRun(step.op(), /* fails= */ false);
        listed.result = resultText(step.result());
        listed.wasInVain = step.wasInVain();
    }

    private void addFailingStep(Counterexample.Step step, Divergence failure) {
        ListedStep listed = addStepOfRun(step.op(), /* fails= */ true);
        String expected = step.result().text();
        String found = failure.implResult(expected);
        // The two results are equal if the step has failed only because the states differ.
        boolean isWrong = !found.equals(expected);
        listed.result = isWrong ? found : resultText(step.result());
        listed.expectedResult = isWrong ? expected : "";
        listed.wasInVain = step.wasInVain() && !isWrong;
    }

    private static String resultText(Result result) {
        return result.equals(Result.OK) ? "" : result.text();
    }

    /** The recording has the steps of the progress check only if that has failed. */
    private void addStepsOfProgressCheck() {
        int first = steps.size();
        for (RecordedRun.ProgressCheckStep step : recording.progressCheckSteps()) {
            List<HookRow> hooks = hookRows(step.calls(), /* fails= */ false);
            steps.add(new ListedStep(step.op(), /* fails= */ false, /* areHooksRecorded= */ true, hooks));
        }
        if (steps.size() > first) {
            steps.get(first).headingAbove = "The check of progress goes on:";
        }
    }

    private void addStepsUntilProgramIsHarmed(Counterexample.Impact impact) {
        int first = steps.size();
        impact.steps().forEach(this::addOrdinaryStep);
        steps.get(first).headingAbove = "The program sees it after these steps:";
        steps.getLast().remark = impact.harm().words();
    }

    private ListedStep addStepOfRun(Op op, boolean fails) {
        int number = steps.size() + 1;
        // A step without an entry either made no calls or was not recorded. Between two recorded states, every step
        // was recorded.
        boolean isBetweenRecordedStates = number > recording.firstRecordedStep() && number <= recording.lastStep();
        boolean areHooksRecorded = isBetweenRecordedStates || recording.calls().containsKey(number);
        TracedStep calls = recording.calls().getOrDefault(number, TracedStep.EMPTY);
        ListedStep listed = new ListedStep(op, fails, areHooksRecorded, hookRows(calls, fails));
        steps.add(listed);
        return listed;
    }

    private List<HookRow> hookRows(TracedStep calls, boolean fails) {
        List<HookRow> hooks = new ArrayList<>();
        for (HookText.Row row : HookText.rows(calls, recording.focus(), recording.divergence(), fails)) {
            // Only a place in the user's own code becomes a link.
            List<Piece> place = row.byUser() ? sources.splitIntoLinks(row.place()) : List.of(Piece.plain(row.place()));
            hooks.add(new HookRow(row.nested(), row.isGap(), row.text(), place));
        }
        return hooks;
    }

    /** Step numbers start at 1. */
    void setRemark(int number, String remark) {
        steps.get(number - 1).remark = remark;
    }

    /** The later steps of a call are indented. One that resumes it gets a label such as "reclaim, from step 4". */
    List<Map<String, Object>> templateValues() {
        Bounds bounds = recording.snapshots().get(0).spec().machine().bounds();
        List<Op> ops = steps.stream().map(step -> step.op).toList();
        List<Integer> firstIndexOfCall = StepGroups.groupByCall(bounds, ops).firstSteps();
        List<Map<String, Object>> valuesOfSteps = new ArrayList<>();
        for (int i = 0; i < steps.size(); i++) {
            int first = firstIndexOfCall.get(i);
            boolean continuesCall = first != i;
            boolean resumesCall = continuesCall && firstIndexOfCall.get(i - 1) != first;
            Map<String, Object> values = valuesOf(steps.get(i), /* number= */ i + 1);
            values.put("continuesCall", continuesCall);
            values.put("resumes", resumesCall ? callName(ops.get(first)) + ", from step " + (first + 1) : "");
            valuesOfSteps.add(values);
        }
        return valuesOfSteps;
    }

    private static String callName(Op op) {
        return Ops.kindOf(op).codePath();
    }

    private static Map<String, Object> valuesOf(ListedStep step, int number) {
        Map<String, Object> values = new HashMap<>();
        values.put("n", number);
        values.put("line", OpText.of(step.op));
        values.put("op", Ops.kindOf(step.op).name());
        values.put("args", OpText.briefArgs(step.op));
        values.put("phrase", (step.wasInVain ? "tried: " : "") + OpText.phrase(step.op));
        values.put("function", Ops.kindOf(step.op).kernelFunction());
        values.put("result", step.result);
        values.put("expectedResult", step.expectedResult);
        values.put("remark", step.remark);
        values.put("heading", step.headingAbove);
        values.put("fails", step.fails);
        values.put("isRecorded", step.areHooksRecorded);
        values.put("hooks", step.hooks);
        return values;
    }
}
