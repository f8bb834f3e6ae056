package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.common.report.RunPage;
import dev.pagetwin.checker.common.report.Templates;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.report.CexText;
import dev.pagetwin.checker.model.report.Lane;
import dev.pagetwin.checker.model.report.Lanes;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.StepsText;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.Thrown;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Renders a counterexample as a self-contained HTML report, readable offline and without JavaScript. The script adds
 * stepping, driven by the embedded JSON.
 */
public final class CexPage {
    /** The number of final steps in the static HTML; the script renders earlier ones. */
    static final int WINDOW = 80;

    /** More would push the steps out of view. The table of the state has all. */
    private static final int DIFFERENCES_SHOWN = 4;

    private final CexReportData report;
    private final int last;
    private final int first;

    /** The step of the first recorded state. */
    private final int statesFrom;

    private CexPage(CexReportData report) {
        this.report = report;
        this.last = report.steps();
        this.statesFrom = report.recording().firstStep();
        this.first = Math.max(Math.max(1, Math.min(last, statesFrom + 1)), last - WINDOW + 1);
    }

    /**
     * Renders the HTML report. Deterministic.
     *
     * @throws IllegalArgumentException if the data has no counterexample
     */
    public static String of(CexReportData report) {
        CexPage page = new CexPage(report);
        Counterexample cex = report.cex();
        if (cex == null) {
            throw new IllegalArgumentException("the run has no failure");
        }
        return page.render(page.failure(cex));
    }

    /** Renders a run without a failure. */
    static String ofTrace(CexReportData report, String title, Map<String, String> about) {
        return new CexPage(report)
                .render(Map.of(
                        "failure",
                        false,
                        "design",
                        "the reference implementation",
                        "title",
                        title,
                        "about",
                        about.entrySet()));
    }

    /** Renders a failure for a server, which adds the HTML of its controls. */
    public static String served(Counterexample cex, RecordedRun recording, String controls) {
        CexPage page = new CexPage(CexReportData.served(cex, cex.steps(), recording, List.of()));
        Map<String, Object> model = page.failure(cex);
        model.put("controls", controls);
        return page.render(model);
    }

    /**
     * Renders steps that pass for a server, which adds the HTML of its controls.
     *
     * @param history a sentence for each step
     */
    public static String served(
            String design,
            List<Counterexample.Step> steps,
            RecordedRun recording,
            List<String> history,
            String controls) {
        List<History.Sentence> sentences = new ArrayList<>();
        history.forEach(text -> sentences.add(new History.Sentence(sentences.size() + 1, text)));
        Map<String, Object> model = new HashMap<>();
        model.put("failure", false);
        model.put("design", design);
        model.put(
                "title", steps.isEmpty() ? "An empty machine" : "No failure in " + Phrases.count(steps.size(), "step"));
        model.put(
                "about",
                CexText.aboutMachine(
                                "by-hand", recording.after(0).spec().machine().bounds())
                        .entrySet());
        model.put("controls", controls);
        return new CexPage(CexReportData.served(null, steps, recording, sentences)).render(model);
    }

    private Map<String, Object> failure(Counterexample cex) {
        Map<String, Object> model = new HashMap<>();
        model.put("failure", true);
        model.put("title", cex.isUntitled() ? "A failure of " + cex.design() : cex.title());
        model.put("id", cex.id());
        model.put("verdict", verdict(cex));
        List<Difference> differences = cex.divergence().differences();
        int moreDifferences = differences.size() - DIFFERENCES_SHOWN;
        model.put(
                "differences",
                differences.stream()
                        .limit(DIFFERENCES_SHOWN)
                        .map(Difference::brief)
                        .toList());
        model.put("moreDifferences", moreDifferences > 0 ? Phrases.count(moreDifferences, "more difference") : "");
        model.put("where", Objects.requireNonNullElse(Thrown.where(cex.divergence()), ""));
        model.put("hasTrace", statesFrom > 0 || !report.recording().calls().isEmpty());
        model.put("trace", StepsText.lines(cex, report.recording()));
        model.put("why", cex.why());
        model.put("expected", CexText.sentences(cex).entrySet());
        model.put("rationales", CexText.rationales(cex).entrySet());
        model.put("description", paragraphs(cex));
        model.put("again", replayNote(cex));
        model.put("about", CexText.about(cex).entrySet());
        model.put("found", report.found().stream().map(OpText::of).toList());
        model.put("removed", report.found().isEmpty() ? "" : removed(cex));
        model.put("minimal", cex.minimal().text());
        model.put("involved", String.join(", ", History.involved(cex)));
        return model;
    }

    private String render(Map<String, Object> heading) {
        Map<String, Object> model = new HashMap<String, Object>(heading);
        model.put("last", last);
        model.put("first", first);
        model.put("cut", first > statesFrom + 1);
        model.put("lanesLeftOut", Lanes.leftOut(report.recording(), report.hiddenLanes()));
        int moreFields = report.states().leftOut();
        model.put("moreFields", moreFields > 0 ? Phrases.count(moreFields, "more field") : "");
        model.put(
                "history",
                report.history().stream()
                        .filter(sentence -> sentence.step() >= first)
                        .toList());
        model.put("steps", steps());
        model.put("lanes", lanes());
        model.put("changed", parts(true));
        model.put("unchanged", parts(false));
        model.put("whole", report.states().whole());
        List<List<EnabledOps>> enabled = report.possible();
        model.put("enabled", enabled.isEmpty() ? List.of() : enabled.get(enabled.size() - 1));
        model.put("counted", !report.possible().isEmpty());
        model.put("most", EnabledOps.MAX);
        model.put("properties", properties());
        model.put("unexercised", report.unexercised());
        model.put("data", Templates.data(CexReportJson.of(report)));
        return Templates.page(CexPage.class, "cex", model, "cex.js");
    }

    private static String verdict(Counterexample cex) {
        Divergence end = cex.divergence();
        String atStep = end.failure() == FailureClass.INVARIANT ? " an invariant at step " : " at step ";
        String breaks = end.broken().isEmpty() ? "" : " and breaks " + String.join(", ", end.broken());
        // A bug of the specification ends a run as an internal error, and gets no page.
        return "The implementation is wrong: it " + (end.failure() == FailureClass.REPRESENTATION ? "is " : "")
                + end.failure().verdict() + atStep + end.step() + breaks;
    }

    /** A warning if the replay differs from the recorded failure; otherwise empty. */
    private String replayNote(Counterexample cex) {
        Divergence now = report.recording().divergence();
        if (CexReportJson.matchesRecording(cex, report.recording())) {
            return "";
        }
        return "On replay, " + (now == null ? "the implementation matches the specification" : "it " + now.summary())
                + ".";
    }

    // ---- steps and timelines

    private List<Map<String, Object>> steps() {
        List<Map<String, Object>> rows = new ArrayList<>();
        for (int step = first; step <= last; step++) {
            Counterexample.Step taken = report.taken().get(step - 1);
            Map<String, Object> row = new HashMap<>();
            row.put("n", step);
            row.put("op", Ops.kindOf(taken.op()).name());
            row.put("args", OpText.args(taken.op()));
            row.put("result", taken.result().text());
            Counterexample cex = report.cex();
            row.put("impl", cex != null && step == last ? cex.divergence().implResult("") : "");
            rows.add(row);
        }
        return rows;
    }

    private List<Map<String, Object>> lanes() {
        List<Map<String, Object>> rows = new ArrayList<>();
        for (Lane lane : report.lanes()) {
            Map<Integer, Lane.Change> changes = new LinkedHashMap<>();
            lane.changes().forEach(change -> changes.put(change.step(), change));
            List<Map<String, Object>> cells = new ArrayList<>();
            int gap = 0;
            for (int step = first; step <= last; step++) {
                Lane.Change change = changes.get(step);
                if (change == null) {
                    gap++;
                    continue;
                }
                gap(gap, cells);
                gap = 0;
                cells.add(Map.of("gap", false, "attributes", change.attributes()));
            }
            gap(gap, cells);
            rows.add(Map.of("name", lane.name(), "kind", lane.kind().words(), "cells", cells));
        }
        return rows;
    }

    private static void gap(int columns, List<Map<String, Object>> cells) {
        if (columns > 0) {
            cells.add(Map.of("gap", true, "span", columns));
        }
    }

    // ---- the last step's state

    /** The state fields that changed or differ at the last step, or all others. */
    private List<Map<String, Object>> parts(boolean changed) {
        States.StepState now = report.states().stepStates().get(last - statesFrom);
        States.StepState before = report.states().stepStates().get(Math.max(0, last - statesFrom - 1));
        List<Map<String, Object>> rows = new ArrayList<>();
        for (String path : report.states().paths()) {
            Map<String, String> other = now.impl();
            String spec = now.spec().get(path);
            String impl = other == null ? "cannot be read" : other.get(path);
            boolean split = !Objects.equals(spec, impl);
            boolean moved = !Objects.equals(before.spec().get(path), spec);
            boolean present = spec != null || (other != null && impl != null);
            if (present && changed == (split || moved)) {
                Map<String, Object> row = new HashMap<>();
                row.put("path", path);
                row.put("before", orNone(before.spec().get(path)));
                row.put("spec", orNone(spec));
                row.put("impl", split ? orNone(impl) : "the same");
                row.put("word", now.words().getOrDefault(path, ""));
                row.put("split", split);
                row.put("moved", moved);
                rows.add(row);
            }
        }
        return rows;
    }

    private static String orNone(@Nullable String text) {
        return text == null ? "none" : text;
    }

    // ---- enabled operations and property results

    private List<Map<String, Object>> properties() {
        List<Map<String, Object>> rows = new ArrayList<>();
        for (Marks row : report.exercised()) {
            List<Map<String, Object>> marks = new ArrayList<>();
            for (Marks.Mark mark : row.marks().subList(first - statesFrom, last - statesFrom + 1)) {
                marks.add(Map.of("sign", mark.shown, "class", mark.name().toLowerCase(Locale.ROOT)));
            }
            rows.add(Map.of("property", row, "marks", marks));
        }
        return rows;
    }

    /** Joins consecutive description lines into paragraphs. */
    private static List<String> paragraphs(Counterexample cex) {
        String text = cex.description().stream().map(String::strip).collect(Collectors.joining("\n"));
        return List.of(text.strip().replaceAll("(?<=.)\n(?=.)", " ").split("\n+"));
    }

    /** Lists how many operations of each kind shrinking removed. */
    private String removed(Counterexample cex) {
        Map<String, Integer> counts = new TreeMap<>();
        report.found().forEach(op -> counts.merge(Ops.kindOf(op).name(), 1, Integer::sum));
        cex.ops().forEach(op -> counts.merge(Ops.kindOf(op).name(), -1, Integer::sum));
        return counts.entrySet().stream()
                .filter(e -> e.getValue() > 0)
                .map(e -> e.getValue() + " " + e.getKey())
                .collect(Collectors.joining(", "));
    }

    /** The link from a run's report to that of a counterexample in the same directory. */
    public static RunPage.Found link(Counterexample cex) {
        Divergence divergence = cex.divergence();
        String breaks =
                divergence.broken().isEmpty() ? divergence.failure().verdict() : String.join(", ", divergence.broken());
        return new RunPage.Found(
                cex.id() + ".html", cex.id(), cex.title(), cex.steps().size(), breaks);
    }
}
