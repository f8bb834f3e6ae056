package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.cli.site.Flowcharts;
import dev.pagetwin.checker.common.report.Templates;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.diagram.Arrow;
import dev.pagetwin.checker.model.report.diagram.ArrowTraces;
import dev.pagetwin.checker.model.report.diagram.Diagram;
import dev.pagetwin.checker.model.report.diagram.Projection;
import dev.pagetwin.checker.model.report.diagram.SeenOnLinux;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Finishing;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeSet;

/** Renders the step-by-step page with its controls, and the part of them that depends on the current step. */
final class ServedPages {
    private record Drawing(String id, String title, List<String> mermaid) {}

    private record PageChoice(String name, boolean chosen) {}

    private record FailingEnding(String failure, String address) {}

    private final List<Drawing> drawings;

    ServedPages(Bounds bounds) {
        Flowcharts charts = new Flowcharts(ArrowTraces.recorded(), SeenOnLinux.recorded());
        List<Diagram> diagrams = new ArrayList<>(List.of(Diagram.SAVED_TAGS, Diagram.PTE, Diagram.PAGE, Diagram.SLOT));
        if (bounds.cont() > 0) {
            diagrams.add(0, Diagram.CONTPTE);
        }
        if (!bounds.regions().isEmpty()) {
            diagrams.add(0, Diagram.TAG_STORAGE);
        }
        drawings = diagrams.stream()
                .map(diagram -> new Drawing(
                        diagram.id(),
                        diagram.title(),
                        charts.mermaid(diagram).lines().toList()))
                .toList();
    }

    /** @param error why the run lacks some steps of its address; empty if it has all */
    String page(ChosenRun run, String error) {
        String controls = Templates.page(
                ServedPages.class, "controls", Map.<String, Object>of("drawings", drawings, "error", error), "");
        RecordedRun recording = run.recording();
        return run.hasFailed()
                ? CexPage.served(run.counterexample(), recording, controls)
                : CexPage.served(
                        run.opening().designName(), run.steps(), recording, history(run.ops(), recording), controls);
    }

    /** What each step does, and the arrows that it takes. */
    private static List<String> history(List<Op> ops, RecordedRun recording) {
        List<String> sentences = new ArrayList<>();
        Projection before = Projection.of(recording, 0);
        for (Op op : ops) {
            Projection after = Projection.of(recording, sentences.size() + 1);
            StringJoiner sentence = new StringJoiner(". ", "", ".").add(OpText.phrase(op));
            for (Arrow arrow : new TreeSet<>(before.arrowsTo(after))) {
                if (arrow.diagram() != Diagram.OVERVIEW) {
                    sentence.add(arrow.diagram().title() + ": " + arrow.label());
                }
            }
            sentences.add(sentence.toString());
            before = after;
        }
        return sentences;
    }

    /** What can follow the run, and where the chosen page is after it. */
    static String next(ChosenRun run, Surroundings near, StepQuery query) {
        Map<String, Object> model = new HashMap<>();
        model.put("failed", run.hasFailed());
        model.put("page", near.name());
        model.put(
                "pages",
                Surroundings.all(run.machine()).stream()
                        .map(page -> new PageChoice(page.name(), page.name().equals(near.name())))
                        .toList());
        model.put(
                "marks",
                Projection.ofPage(run.recording(), near.mm(), near.va()).entrySet());
        model.put("unfinished", String.join(", ", Finishing.unfinished(run.machine())));
        if (!run.hasFailed()) {
            model.put("next", NextSteps.of(near));
            ChosenRun ended = run.ended();
            model.put(
                    "failingEnding",
                    ended.hasFailed()
                            ? List.of(new FailingEnding(ended.failure(), query.addressOf(ended)))
                            : List.of());
        }
        return Templates.page(ServedPages.class, "next", model, "");
    }
}
