package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.common.report.Templates;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.report.CexFacts;
import dev.pagetwin.checker.model.report.FailureAdvice;
import dev.pagetwin.checker.model.report.FailureMarks;
import dev.pagetwin.checker.model.report.FailureSentence;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.html.SourceExcerpts.Piece;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.Bounds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Renders a run, usually a counterexample, as one self-contained HTML page with the Mustache template {@code cex}. The
 * script {@code cex.js} draws the state's table from the JSON of {@link StateData}.
 */
public final class CexPage {
    /** More would push the hook calls out of view. */
    private static final int DIFFERENCES_SHOWN = 3;

    private final RecordedRun recording;

    /** Null if the run was not replayed, and only the specification's states are shown. */
    private final @Nullable Design design;

    private final SourceExcerpts sources;

    private final CexPageSteps stepList;

    private final List<List<Piece>> advice = new ArrayList<>();

    private final Map<String, Object> values = new HashMap<>();

    /** Null if the run passes. */
    private @Nullable FailureMarks marks;

    private CexPage(RecordedRun recording, @Nullable Design design) {
        this.recording = recording;
        this.design = design;
        this.sources = new SourceExcerpts(design);
        this.stepList = new CexPageSteps(recording, sources);
    }

    /** {@code design} is null if the recording has only the specification's states. */
    public static CexPage ofFailure(Counterexample cex, RecordedRun recording, @Nullable Design design, String replay) {
        CexPage page = new CexPage(recording, design);
        FailureMarks marks = FailureMarks.of(cex, recording);
        page.marks = marks;
        page.addVerdict(cex, marks, replay);
        page.stepList.addStepsOfFailure(cex);
        page.addBackground(cex);
        if (design == null) {
            return page;
        }
        return page.withAdvice(FailureAdvice.placesToLookAt(cex, recording, design))
                .withAdvice(FailureAdvice.relatedFiles(cex, design));
    }

    public static CexPage ofPassing(
            String title, String preset, List<Counterexample.Step> steps, RecordedRun recording, Design design) {
        CexPage page = new CexPage(recording, design);
        page.values.put("failure", false);
        page.values.put("title", title);
        // The state after step 0 is the state at boot.
        Bounds bounds = recording.snapshotAfter(0).spec().machine().bounds();
        page.values.put("about", CexFacts.machineFields(preset, bounds).entrySet());
        steps.forEach(page.stepList::addOrdinaryStep);
        return page;
    }

    /** The source code is initially shown at the first location that a hint names. */
    public CexPage withAdvice(List<String> lines) {
        lines.forEach(line -> advice.add(sources.splitIntoLinks(line.strip())));
        return this;
    }

    /** The keys are step numbers, from 1. */
    CexPage withRemarks(Map<Integer, String> remarks) {
        remarks.forEach(stepList::setRemark);
        return this;
    }

    public CexPage withControls(String controls) {
        values.put("controls", controls);
        return this;
    }

    /** The result depends only on the run and on the design's source files. */
    public String html() {
        values.put("steps", stepList.templateValues());
        values.put("advice", advice);
        values.put("excerpts", sources.readExcerpts());
        boolean recordsHookCalls = design != null && design.probe().tracesCalls();
        values.put("hasHooks", recordsHookCalls);
        values.put("data", Templates.jsonForScript(StateData.of(recording, marks)));
        return Templates.page(CexPage.class, "cex", values, "cex.js", "cex.css");
    }

    private void addVerdict(Counterexample cex, FailureMarks marks, String replay) {
        Divergence failure = cex.divergence();
        values.put("failure", true);
        values.put("title", FailureSentence.of(cex));
        values.put("replay", replay);
        values.put("warning", replayWarning(failure));
        Map<String, String> sentenceByRule = CexFacts.statementsOfBrokenProperties(cex);
        values.put(
                "broken",
                failure.broken().stream()
                        .map(rule -> Map.entry(rule, sentenceByRule.getOrDefault(rule, "")))
                        .toList());
        List<Difference> differences = foundAndExpected(failure, marks);
        values.put("differences", differences.stream().limit(DIFFERENCES_SHOWN).toList());
        int more = differences.size() - DIFFERENCES_SHOWN;
        values.put("moreDifferences", more > 0 ? Phrases.count(more, "more difference") : "");
    }

    /** What the box of the failing step lists beside a wrong result. */
    private static List<Difference> foundAndExpected(Divergence failure, FailureMarks marks) {
        List<Difference> differences = new ArrayList<>();
        if (failure.throwSite() != null) {
            differences.add(failure.differences().getFirst());
        }
        differences.addAll(marks.atBrokenRules());
        differences.addAll(CexFacts.differencesToList(failure));
        if (differences.isEmpty() && failure.differences().isEmpty()) {
            // No more is known of a design's own invariant, or of a run that was not replayed.
            failure.broken().forEach(rule -> differences.add(new Difference(rule, "true", "false")));
        }
        return differences;
    }

    private String replayWarning(Divergence recorded) {
        if (design == null) {
            return "Shown as recorded, not replayed: the states are the specification's. "
                    + "Give show the design to see its own.";
        }
        Divergence replayed = recording.divergence();
        if (replayed != null && replayed.step() == recorded.step() && replayed.failure() == recorded.failure()) {
            return "";
        }
        String outcome = replayed == null ? "the implementation matches the specification" : "it " + replayed.summary();
        return "On replay, " + outcome + ".";
    }

    private void addBackground(Counterexample cex) {
        String description = cex.description().stream().map(String::strip).collect(Collectors.joining(" "));
        // If nobody has given the file a title, its title and description are generated, and add nothing.
        values.put("subject", cex.isUntitled() ? "" : cex.title());
        values.put("description", cex.isUntitled() ? "" : description);
        values.put("why", cex.why());
        values.put("rationales", CexFacts.explanationsOfBrokenRules(cex).entrySet());
        values.put("about", CexFacts.footerFields(cex).entrySet());
    }
}
