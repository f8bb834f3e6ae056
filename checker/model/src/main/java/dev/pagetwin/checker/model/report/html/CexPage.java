package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.common.report.RunPage;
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
 * Renders a run as one self-contained HTML page. The run is usually a counterexample (<em>cex</em> for short), whose
 * last step fails.
 *
 * <p>The <em>design</em> is the implementation under test, and its <em>hooks</em> are its methods that the kernel
 * calls. The page has the verdict and the list of steps. For the step that the reader selects, the page shows the hook
 * calls, the state before and after, and the design's source code.
 *
 * <p>The Mustache template {@code cex} lays out most of the page. This class collects its values, with
 * {@link CexPageSteps} for the list of steps. The table of the state is drawn in the browser by the script
 * {@code cex.js}, from the JSON of {@link StateData}.
 */
public final class CexPage {
    /**
     * How many differences between specification and design are listed at the top. More would push the hook calls out
     * of view. The table that shows the state marks differences too.
     */
    private static final int DIFFERENCES_SHOWN = 3;

    /** The states and hook calls of a replay of the run. */
    private final RecordedRun recording;

    /** Null if the run was not replayed, and only the specification's states are shown. */
    private final @Nullable Design design;

    /** Turns source locations into links, and collects the source code that they point to. */
    private final SourceExcerpts sources;

    private final CexPageSteps stepList;

    /** The hints on where to look for the bug. Each line is split into plain text and links to the source. */
    private final List<List<Piece>> advice = new ArrayList<>();

    /** The template's values, by name. */
    private final Map<String, Object> values = new HashMap<>();

    /** Null if the run passes. */
    private @Nullable FailureMarks marks;

    private CexPage(RecordedRun recording, @Nullable Design design) {
        this.recording = recording;
        this.design = design;
        this.sources = new SourceExcerpts(design);
        this.stepList = new CexPageSteps(recording, sources);
    }

    /**
     * The page of a failure.
     *
     * @param design the design on which the run was replayed; null if the recording has only the specification's states
     * @param replay the command that replays the failure
     */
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
        // First list the design's source lines that have to do with the failure, and then the related files.
        return page.withAdvice(FailureAdvice.placesToLookAt(cex, recording, design))
                .withAdvice(FailureAdvice.relatedFiles(cex, design));
    }

    /**
     * The page of a run in which the design agrees with the specification.
     *
     * @param preset the name of the machine's configuration
     */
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

    /**
     * Adds hints above the source code. The source code is initially shown at the first location that a hint names.
     */
    public CexPage withAdvice(List<String> lines) {
        lines.forEach(line -> advice.add(sources.splitIntoLinks(line.strip())));
        return this;
    }

    /** Adds a remark to some steps. A key is the number of a step, counted from 1. */
    CexPage withRemarks(Map<Integer, String> remarks) {
        remarks.forEach(stepList::setRemark);
        return this;
    }

    /** Adds the HTML of the controls with which {@code show --serve} lets the reader choose the next step. */
    public CexPage withControls(String controls) {
        values.put("controls", controls);
        return this;
    }

    /** Renders the page. The result depends only on the run and on the design's source files. */
    public String html() {
        values.put("steps", stepList.templateValues());
        values.put("advice", advice);
        values.put("excerpts", sources.readExcerpts());
        boolean recordsHookCalls = design != null && design.probe().tracesCalls();
        values.put("hasHooks", recordsHookCalls);
        values.put("data", Templates.jsonForScript(StateData.of(recording, marks)));
        return Templates.page(CexPage.class, "cex", values, "cex.js", "cex.css");
    }

    /**
     * Adds the top of the page: what has failed, how to replay it, which of the checked rules (properties) are broken,
     * and the first differences.
     */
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

    /** A warning if the states on the page do not show the recorded failure; otherwise empty. */
    private String replayWarning(Divergence recorded) {
        if (design == null) {
            // The message asks the user to pass the design to the command "pagetwin show".
            return "Shown as recorded, not replayed: the states are the specification's. "
                    + "Give show the design to see its own.";
        }
        // This is null if the replay has not failed.
        Divergence replayed = recording.divergence();
        if (replayed != null && replayed.step() == recorded.step() && replayed.failure() == recorded.failure()) {
            return "";
        }
        String outcome = replayed == null ? "the implementation matches the specification" : "it " + replayed.summary();
        return "On replay, " + outcome + ".";
    }

    /**
     * Adds the pane with background information. From the counterexample's file it has the title, the description and
     * the root cause ({@code why}). It also explains each broken rule, and gives the size of the machine.
     */
    private void addBackground(Counterexample cex) {
        String description = cex.description().stream().map(String::strip).collect(Collectors.joining(" "));
        // If nobody has given the file a title, its title and description are generated, and add nothing.
        values.put("subject", cex.isUntitled() ? "" : cex.title());
        values.put("description", cex.isUntitled() ? "" : description);
        values.put("why", cex.why());
        values.put("rationales", CexFacts.explanationsOfBrokenRules(cex).entrySet());
        values.put("about", CexFacts.footerFields(cex).entrySet());
    }

    /**
     * The link to a counterexample's page, for the report of the command that found the counterexample. Both pages are
     * in the same directory.
     */
    public static RunPage.CexLink link(Counterexample cex) {
        Divergence divergence = cex.divergence();
        // Name the broken rules. If the failure breaks no rule, name the kind of failure.
        String breaks =
                divergence.broken().isEmpty() ? divergence.failure().verdict() : String.join(", ", divergence.broken());
        return new RunPage.CexLink(
                cex.id() + ".html", cex.id(), cex.title(), cex.steps().size(), breaks);
    }
}
