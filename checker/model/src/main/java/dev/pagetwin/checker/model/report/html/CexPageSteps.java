package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.code.TracedStep;
import dev.pagetwin.checker.model.report.HookText;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.html.SourceExcerpts.Piece;
import dev.pagetwin.checker.model.twin.steps.StepGroups;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds the list of steps for {@link CexPage}, the HTML page of a run. Each step becomes a map of values for the
 * page's template: the operation, its result, and its <em>hook calls</em>. A hook is a method of the design (the
 * implementation under test) that the kernel calls.
 */
final class CexPageSteps {
    /**
     * One line in the list of a step's hook calls.
     *
     * @param nested whether the line is indented below a hook call
     * @param isGap whether the line stands for calls that are left out
     * @param place the source location of the call, as pieces of text that may be links
     */
    private record HookRow(boolean nested, boolean isGap, String text, List<Piece> place) {}

    /** The states and hook calls of a replay of the run. */
    private final RecordedRun recording;

    /** Turns source locations into links. */
    private final SourceExcerpts sources;

    /** The template's values for each step; see {@link #addStep}. */
    private final List<Map<String, Object>> steps = new ArrayList<>();

    /** The operation of each of the {@link #steps}. */
    private final List<Op> ops = new ArrayList<>();

    CexPageSteps(RecordedRun recording, SourceExcerpts sources) {
        this.recording = recording;
        this.sources = sources;
    }

    /**
     * Adds three groups of steps:
     *
     * <ol>
     *   <li>the steps up to and including the failing step;
     *   <li>the steps of the <em>progress check</em>, if that check has failed. It runs on after the last step, and
     *       tries to finish all system calls and to free all memory;
     *   <li>the further steps that a user program needs to notice the failure.
     * </ol>
     */
    void addStepsOfFailure(Counterexample cex) {
        int stepCount = cex.steps().size();
        cex.steps().subList(0, stepCount - 1).forEach(this::addPassingStep);
        Counterexample.Step last = cex.steps().get(stepCount - 1);
        Map<String, Object> failedStep = addStep(last.op(), callsOfNextStep(), /* fails= */ true);
        String specResult = last.result().text();
        String implResult = cex.divergence().implResult(specResult);
        // The two results are equal if the step has failed only because the states differ.
        failedStep.put(
                "result",
                implResult.equals(specResult) ? resultText(last.result()) : implResult + ", expected " + specResult);

        for (RecordedRun.LaterStep later : recording.progressCheckSteps()) {
            addStep(later.op(), later.calls(), /* fails= */ false);
        }
        addHeadingAbove(stepCount, "The check of progress goes on:");

        // cex.impact() has the third group of steps, and the harm that the program suffers after them.
        Counterexample.Impact impact = cex.impact();
        if (impact != null && !impact.steps().isEmpty()) {
            int first = steps.size();
            impact.steps().forEach(this::addPassingStep);
            addHeadingAbove(first, "The program sees it after these steps:");
            steps.get(steps.size() - 1).put("remark", impact.harm().words());
        }
    }

    /** Puts a heading above the step with this index, if there is such a step. */
    private void addHeadingAbove(int index, String heading) {
        if (index < steps.size()) {
            steps.get(index).put("heading", heading);
        }
    }

    /** Adds a step on which the design agrees with the specification. */
    void addPassingStep(Counterexample.Step step) {
        addStep(step.op(), callsOfNextStep(), /* fails= */ false).put("result", resultText(step.result()));
    }

    /** The page shows no result for a step that has simply succeeded. */
    private static String resultText(Result result) {
        return result.equals(Result.OK) ? "" : result.text();
    }

    /** The hook calls of the step that is added next; null if they were not recorded. */
    private @Nullable TracedStep callsOfNextStep() {
        int number = steps.size() + 1;
        // A long run is fully recorded only for its last steps. The record begins with the state after firstStep().
        boolean isInRecordedRange = number > recording.firstStep() && number <= recording.lastStep();
        // Within that range, a missing entry means that the step made no calls. Outside it, the calls are unknown.
        return isInRecordedRange
                ? recording.calls().getOrDefault(number, TracedStep.EMPTY)
                : recording.calls().get(number);
    }

    /**
     * Adds a step, and returns its values for the template so that the caller can set more. {@code calls} is null if
     * the step's hook calls were not recorded.
     */
    private Map<String, Object> addStep(Op op, @Nullable TracedStep calls, boolean fails) {
        List<HookRow> hooks = new ArrayList<>();
        TracedStep knownCalls = calls == null ? TracedStep.EMPTY : calls;
        for (HookText.Row row : HookText.rows(knownCalls, recording.focus(), recording.divergence(), fails)) {
            // Only a place in the user's own code becomes a link.
            List<Piece> place = row.byUser() ? sources.splitIntoLinks(row.place()) : List.of(Piece.plain(row.place()));
            hooks.add(new HookRow(row.nested(), row.isGap(), row.text(), place));
        }
        String name = Ops.kindOf(op).name();
        ops.add(op);
        Map<String, Object> step = new HashMap<>(Map.of("result", "", "remark", "", "heading", ""));
        step.put("n", steps.size() + 1);
        step.put("line", OpText.of(op));
        step.put("op", name);
        step.put("args", OpText.briefArgs(op));
        step.put("phrase", OpText.phrase(op));
        step.put("function", Ops.kindOf(op).kernelFunction());
        step.put("fails", fails);
        step.put("isRecorded", calls != null);
        step.put("hooks", hooks);
        steps.add(step);
        return step;
    }

    /** Adds a remark to the step with this number. Numbers start at 1. */
    void setRemark(int number, String remark) {
        steps.get(number - 1).put("remark", remark);
    }

    /** Returns the template's values for each step. Call this after the last step was added. */
    List<Map<String, Object>> templateValues() {
        groupByCall();
        return steps;
    }

    /**
     * Marks the steps that continue a kernel call, so that the page can indent them. A kernel call, such as a system
     * call or a page fault, may take several steps. If a step of another call came in between, the next step of the
     * interrupted call also gets a label such as "reclaim, from step 4".
     */
    private void groupByCall() {
        Bounds bounds = recording.snapshots().get(0).spec().machine().bounds();
        // For each step, the index of the first step of its call.
        List<Integer> firstSteps = StepGroups.groupByCall(bounds, ops).firstSteps();
        for (int i = 0; i < steps.size(); i++) {
            int first = firstSteps.get(i);
            boolean continuesCall = first != i;
            boolean isResumed = continuesCall && firstSteps.get(i - 1) != first;
            steps.get(i).put("continuesCall", continuesCall);
            // The path of an operation is the part of its name before the dot, such as "reclaim".
            String resumedCall = isResumed ? Ops.kindOf(ops.get(first)).path() + ", from step " + (first + 1) : "";
            steps.get(i).put("resumes", resumedCall);
        }
    }
}
