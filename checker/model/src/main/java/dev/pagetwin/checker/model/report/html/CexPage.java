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

    private final FailureMarks marks;

    private CexPage(RecordedRun recording, @Nullable Design design, FailureMarks marks) {
        this.recording = recording;
        this.marks = marks;
        this.design = design;
        this.sources = new SourceExcerpts(design);
        this.stepList = new CexPageSteps(recording, sources);
    }

    /** {@code design} is null if the recording has only the specification's states. */
    public static CexPage ofFailure(Counterexample cex, RecordedRun recording, @Nullable Design design, String replay) {
        FailureMarks marks = FailureMarks.of(cex, recording);
        CexPage page = new CexPage(recording, design, marks);
        page.addVerdict(cex, replay);
        page.stepList.addSteps(/* failingNumber= */ cex.steps().size());
        FailureSentence.ofLaterHarm(cex, recording)
                .ifPresent(harm ->
                        page.stepList.setHarm(recording.lastStep(), harm, marks.findingsAt(recording.lastStep())));
        page.addBackground(cex);
        if (design == null) {
            return page;
        }
        // The browser wraps lines itself.
        String places = String.join("\n", FailureAdvice.placesToLookAt(cex, recording, design));
        return page.withAdvice(places.replaceAll("\n +", " ").lines().toList())
                .withAdvice(FailureAdvice.relatedFiles(cex, design));
    }

    public static CexPage ofPassing(String title, String preset, RecordedRun recording, Design design) {
        CexPage page = new CexPage(recording, design, FailureMarks.none());
        page.values.put("failure", false);
        page.values.put("title", title);
        // The state after step 0 is the state at boot.
        Bounds bounds = recording.snapshotAfter(0).spec().machine().bounds();
        page.values.put("about", CexFacts.machineFields(preset, bounds).entrySet());
        page.stepList.addSteps(/* failingNumber= */ 0);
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

    private void addVerdict(Counterexample cex, String replay) {
        Divergence failure = cex.divergence();
        values.put("failure", true);
        values.put("title", FailureSentence.of(cex, recording));
        values.put("replay", replay);
        values.put("warning", replayWarning(failure));
        Map<String, String> sentenceByRule = CexFacts.statementsOfBrokenProperties(cex);
        values.put(
                "broken",
                failure.broken().stream()
                        .map(rule -> Map.entry(rule, sentenceByRule.getOrDefault(rule, "")))
                        .toList());
        List<Difference> differences = foundAndExpected(failure);
        values.put("differences", differences.stream().limit(DIFFERENCES_SHOWN).toList());
        int more = differences.size() - DIFFERENCES_SHOWN;
        values.put("moreDifferences", more > 0 ? Phrases.count(more, "more difference") : "");
    }

    /** What the box of the failing step lists beside a wrong result. */
    private List<Difference> foundAndExpected(Divergence failure) {
        List<Difference> differences = new ArrayList<>();
        if (failure.throwSite() != null) {
            differences.add(failure.differences().getFirst());
        }
        differences.addAll(marks.findingsAt(failure.step()));
        differences.addAll(CexFacts.differencesToList(failure, recording));
        return differences;
    }

    private String replayWarning(Divergence recorded) {
        if (design == null) {
            return "Shown as recorded, not replayed: the states are the specification's. "
                    + "Give show the design to see its own.";
        }
        return CexFacts.replayWarning(recorded, recording);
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
