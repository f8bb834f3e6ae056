package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.common.report.RunPage;
import dev.pagetwin.checker.common.report.Templates;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.code.TracedStep;
import dev.pagetwin.checker.model.report.CexText;
import dev.pagetwin.checker.model.report.FailureAdvice;
import dev.pagetwin.checker.model.report.FailureSentence;
import dev.pagetwin.checker.model.report.HookText;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.html.SourceExcerpts.Piece;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Difference;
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
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Renders a run as one self-contained HTML page. The run is usually a counterexample (<em>cex</em> for short), whose
 * last step fails. The page has the verdict and the list of steps. When the reader selects a step, it shows that step's
 * hook calls, the state before and after it, and the design's source. The <em>design</em> is the implementation under
 * test, and its <em>hooks</em> are the methods that the kernel calls.
 *
 * <p>This class collects the values for the template {@code cex}, which lays out everything but the state. The script
 * {@code cex.js} draws the state from the JSON of {@link StateData}.
 */
public final class CexPage {
    /**
     * The most differences listed at the top. More would push the hook calls out of view, and the table of the state
     * marks them all anyway.
     */
    private static final int DIFFERENCES_SHOWN = 3;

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

    /** Null if the run was not replayed, and only the specification's states are shown. */
    private final @Nullable Design design;

    /** Turns source locations into links, and collects the source code that they point to. */
    private final SourceExcerpts sources;

    /** The template's values for each step; see {@link #addStep}. */
    private final List<Map<String, Object>> steps = new ArrayList<>();

    /** The operation of each of the {@link #steps}. */
    private final List<Op> ops = new ArrayList<>();

    /** The hints on where to look for the bug. Each line is split into plain text and links to the source. */
    private final List<List<Piece>> advice = new ArrayList<>();

    /** The template's values, by name. */
    private final Map<String, Object> model = new HashMap<>();

    private CexPage(RecordedRun recording, @Nullable Design design) {
        this.recording = recording;
        this.design = design;
        this.sources = new SourceExcerpts(design);
    }

    /**
     * The page of a failure.
     *
     * @param design the design that was recorded; null if the recording has only the specification's states
     * @param replay the command that replays the failure
     */
    public static CexPage ofFailure(Counterexample cex, RecordedRun recording, @Nullable Design design, String replay) {
        CexPage page = new CexPage(recording, design);
        page.addVerdict(cex, replay);
        page.addSteps(cex);
        page.addBackground(cex);
        if (design == null) {
            return page;
        }
        // Name the lines of the design that have to do with the failure, and then the related files.
        return page.withAdvice(FailureAdvice.evidence(cex, recording, design))
                .withAdvice(FailureAdvice.relatedFiles(cex, design));
    }

    /** The page of steps on which a design agrees with the specification. */
    public static CexPage ofPassing(
            String title, String preset, List<Counterexample.Step> steps, RecordedRun recording, Design design) {
        CexPage page = new CexPage(recording, design);
        page.model.put("failure", false);
        page.model.put("title", title);
        // The state after step 0 is the state at boot.
        Bounds bounds = recording.after(0).spec().machine().bounds();
        page.model.put("about", CexText.aboutMachine(preset, bounds).entrySet());
        steps.forEach(page::addPassingStep);
        return page;
    }

    /** Adds lines above the source. The page opens at the first source location that any of them names. */
    public CexPage withAdvice(List<String> lines) {
        lines.forEach(line -> advice.add(sources.link(line.strip())));
        return this;
    }

    /** Adds a remark to some steps, by their numbers from 1. */
    CexPage withRemarks(Map<Integer, String> remarks) {
        remarks.forEach((number, remark) -> steps.get(number - 1).put("remark", remark));
        return this;
    }

    /** Adds the HTML of the controls with which {@code show --serve} lets the reader choose the next step. */
    public CexPage withControls(String controls) {
        model.put("controls", controls);
        return this;
    }

    /** Renders the page. The result depends only on the run and on the design's source files. */
    public String html() {
        groupByCall();
        model.put("steps", steps);
        model.put("advice", advice);
        model.put("excerpts", sources.read());
        boolean recordsHookCalls = design != null && design.probe().tracesCalls();
        model.put("hasHooks", recordsHookCalls);
        model.put("data", Templates.data(StateData.of(recording)));
        return Templates.page(CexPage.class, "cex", model, "cex.js", "cex.css");
    }

    /**
     * A system call or a page fault may take several steps. This marks all but its first step, which the page then
     * indents. If a step of another call came in between, the resuming step also gets the name of its call.
     */
    private void groupByCall() {
        // A frame of the recording holds the states after one step.
        Bounds bounds = recording.frames().get(0).spec().machine().bounds();
        // For each step, the index of the first step of its call.
        List<Integer> firstSteps = StepGroups.of(bounds, ops).firstSteps();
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

    /** Adds the top of the page: what has failed, how to replay it, the broken rules, and the first differences. */
    private void addVerdict(Counterexample cex, String replay) {
        Divergence failure = cex.divergence();
        model.put("failure", true);
        model.put("title", FailureSentence.of(cex));
        model.put("replay", replay);
        model.put("warning", replayWarning(failure));
        Map<String, String> sentenceByRule = CexText.sentences(cex);
        model.put(
                "broken",
                failure.broken().stream()
                        .map(rule -> Map.entry(rule, sentenceByRule.getOrDefault(rule, "")))
                        .toList());
        List<Difference> differences = CexText.differencesToList(failure);
        model.put(
                "differences",
                differences.stream()
                        .limit(DIFFERENCES_SHOWN)
                        .map(Difference::brief)
                        .toList());
        int more = differences.size() - DIFFERENCES_SHOWN;
        model.put("moreDifferences", more > 0 ? Phrases.count(more, "more difference") : "");
    }

    /** A warning if the states on the page do not show the recorded failure; otherwise empty. */
    private String replayWarning(Divergence recorded) {
        if (design == null) {
            return "Shown as recorded, not replayed: the states are the specification's. Give show the design to see its own.";
        }
        // This is null if the replay has not failed.
        Divergence replayed = recording.divergence();
        if (replayed != null && replayed.step() == recorded.step() && replayed.failure() == recorded.failure()) {
            return "";
        }
        return "On replay, "
                + (replayed == null ? "the implementation matches the specification" : "it " + replayed.summary())
                + ".";
    }

    /**
     * Adds the description and root cause from the counterexample's file, why the broken rules exist, and the size of
     * the machine.
     */
    private void addBackground(Counterexample cex) {
        // An untitled file has a generated title and description, which only repeat its steps.
        String description = cex.description().stream().map(String::strip).collect(Collectors.joining(" "));
        model.put("subject", cex.isUntitled() ? "" : cex.title());
        model.put("description", cex.isUntitled() ? "" : description);
        model.put("why", cex.why());
        model.put("rationales", CexText.rationales(cex).entrySet());
        model.put("about", CexText.about(cex).entrySet());
    }

    /**
     * Adds three groups of steps:
     *
     * <ol>
     *   <li>the steps up to the failure;
     *   <li>the steps with which the progress check then tried to finish all calls and free all memory;
     *   <li>the further steps that a program needs to see the failure.
     * </ol>
     */
    private void addSteps(Counterexample cex) {
        int stepCount = cex.steps().size();
        cex.steps().subList(0, stepCount - 1).forEach(this::addPassingStep);
        Counterexample.Step last = cex.steps().get(stepCount - 1);
        Map<String, Object> failedStep = addStep(last.op(), callsOfNextStep(), /* fails= */ true);
        String expected = last.result().text();
        // This is what the implementation has returned.
        String found = cex.divergence().implResult(expected);
        // A step can fail by its state although its result is right. Show both results only if they differ.
        failedStep.put("result", found.equals(expected) ? resultText(last.result()) : found + ", expected " + expected);

        for (RecordedRun.LaterStep later : recording.progressCheck()) {
            addStep(later.op(), later.calls(), /* fails= */ false);
        }
        addHeadingAbove(stepCount, "The check of progress goes on:");
        // The end holds the failure's effect on user space (its harm), and the steps that lead to that effect.
        Counterexample.End end = cex.end();
        if (end != null && !end.steps().isEmpty()) {
            int first = steps.size();
            end.steps().forEach(this::addPassingStep);
            addHeadingAbove(first, "The program sees it after these steps:");
            steps.get(steps.size() - 1).put("remark", end.harm().words());
        }
    }

    /** Puts a heading above the step with this index, if there is such a step. */
    private void addHeadingAbove(int index, String heading) {
        if (index < steps.size()) {
            steps.get(index).put("heading", heading);
        }
    }

    private void addPassingStep(Counterexample.Step step) {
        addStep(step.op(), callsOfNextStep(), /* fails= */ false).put("result", resultText(step.result()));
    }

    /** The page shows no result for a step that has simply succeeded. */
    private static String resultText(Result result) {
        return result.equals(Result.OK) ? "" : result.text();
    }

    /** The hook calls of the step that is added next; null if they were not recorded. */
    private @Nullable TracedStep callsOfNextStep() {
        int number = steps.size() + 1;
        boolean isInRecordedRange = number > recording.firstStep() && number <= recording.lastStep();
        // The recording may cover only some of the steps. For a step that it covers, a missing entry means that the
        // step made no calls. For any other step, a missing entry means that the calls are unknown.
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
            List<Piece> place = row.byUser() ? sources.link(row.place()) : List.of(Piece.plain(row.place()));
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

    /** The link from the report of a whole run to a counterexample's page in the same directory. */
    public static RunPage.Found link(Counterexample cex) {
        Divergence divergence = cex.divergence();
        // Name the broken rules. If the failure breaks no rule, name the kind of failure.
        String breaks =
                divergence.broken().isEmpty() ? divergence.failure().verdict() : String.join(", ", divergence.broken());
        return new RunPage.Found(
                cex.id() + ".html", cex.id(), cex.title(), cex.steps().size(), breaks);
    }
}
