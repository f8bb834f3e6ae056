package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.cli.site.RulePages.RuleView;
import dev.pagetwin.checker.cli.site.SitePages.Link;
import dev.pagetwin.checker.model.report.diagram.Arrow;
import dev.pagetwin.checker.model.report.diagram.ArrowTrace;
import dev.pagetwin.checker.model.report.diagram.Diagram;
import dev.pagetwin.checker.model.report.diagram.Projection;
import dev.pagetwin.checker.model.report.diagram.SeenOnLinux;
import dev.pagetwin.checker.model.report.diagram.Sighting;
import dev.pagetwin.checker.model.report.html.PassingRun;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Generates a page for each arrow of the state diagrams, and for each trace: a shortest run in which one operation
 * takes that arrow, as a {@link TaggedExample}. The views are records that the HTML templates read.
 */
final class DiagramPages {
    private final SitePages pages;
    private final RulePages rulePages;

    private final RecordedArrows recorded;

    record DiagramView(Diagram diagram, List<String> introduction, List<String> mermaid, List<ArrowView> arrows) {}

    /** {@code seen} lists the Linux releases that took the arrow, such as "6.12, 7.3", and may be empty. */
    record ArrowView(Arrow arrow, String seen, List<LinuxCalls> evidence, List<OperationView> operations) {}

    record LinuxCalls(String kernel, String calls) {}

    record OperationView(RuleView rule, ArrowTrace trace, RulePages.ExampleView example, String seen) {}

    DiagramPages(SitePages pages, RulePages rulePages, RecordedArrows recorded) {
        this.pages = pages;
        this.rulePages = rulePages;
        this.recorded = recorded;
    }

    DiagramView addDiagram(Diagram diagram) {
        List<ArrowView> arrowViews = new ArrayList<>();
        for (Arrow arrow : recorded.traces().arrows(diagram)) {
            arrowViews.add(addOperationsOf(arrow));
        }
        List<String> introduction = diagram.introduction().lines().toList();
        pages.addToSearch(
                new Link(diagram.title(), SpecSite.INDEX + "#" + diagram.id()),
                /* function= */ "",
                String.join(" ", introduction));
        List<String> mermaid = new Flowcharts(recorded).mermaid(diagram).lines().toList();
        DiagramView view = new DiagramView(diagram, introduction, mermaid, List.copyOf(arrowViews));
        for (ArrowView arrowView : arrowViews) {
            // These are lists, because Mustache turns any other value into a string to see whether it is empty.
            pages.addFromTemplate(
                    pageOf(arrowView.arrow()),
                    /* template= */ "arrow",
                    titleOf(arrowView.arrow()),
                    Map.of("view", List.of(view), "shown", List.of(arrowView)));
        }
        return view;
    }

    private static String pageOf(Arrow arrow) {
        return "arrows/" + arrow.id() + ".html";
    }

    private static String titleOf(Arrow arrow) {
        return arrow.diagram().title() + ": " + arrow.label();
    }

    private ArrowView addOperationsOf(Arrow arrow) {
        List<OperationView> operations = new ArrayList<>();
        for (ArrowTrace trace : recorded.tracesByImportance(arrow)) {
            operations.add(addOperation(trace));
        }
        return new ArrowView(arrow, recorded.releasesThatTook(arrow, Sighting.ANY), linuxCallsOf(arrow), operations);
    }

    private List<LinuxCalls> linuxCallsOf(Arrow arrow) {
        List<LinuxCalls> evidence = new ArrayList<>();
        for (SeenOnLinux linux : recorded.kernels()) {
            String calls = linux.programs().get(new Sighting(arrow, Sighting.ANY));
            if (calls != null) {
                evidence.add(new LinuxCalls(linux.kernel(), calls));
            }
        }
        return evidence;
    }

    private OperationView addOperation(ArrowTrace trace) {
        Arrow arrow = trace.arrow();
        String name = trace.operation().name();
        String page = "traces/" + arrow.id() + "-" + name + ".html";
        RuleView rule = rulePages.addRuleOnce(trace.operation());
        List<Link> owners = List.of(new Link(titleOf(arrow), pageOf(arrow) + "#" + name), rule.link());
        TaggedExample example = TaggedExample.of(
                trace.preset(),
                trace.steps(),
                (run, step) -> arrowsOf(run, step).contains(arrow));
        addTrace(page, titleOf(arrow) + ", by " + name, example.run(), arrow.diagram(), owners);
        RulePages.ExampleView view = RulePages.ExampleView.of(page, example);
        rulePages.offerExample(trace, view);
        return new OperationView(rule, trace, view, recorded.releasesThatTook(arrow, name));
    }

    void addTrace(String page, String title, PassingRun run, Diagram diagram, List<Link> owners) {
        Map<Integer, String> remarks = new TreeMap<>();
        for (int step = 1; step <= run.steps().size(); step++) {
            String arrows = arrowsTakenBy(run, step, diagram);
            if (!arrows.isEmpty()) {
                remarks.put(step, diagram.title() + ": " + arrows);
            }
        }
        pages.addRun(page, run.html(title, remarks), owners);
    }

    private static List<Arrow> arrowsOf(PassingRun run, int step) {
        return Projection.of(run.recording(), step - 1).arrowsTo(Projection.of(run.recording(), step));
    }

    private static String arrowsTakenBy(PassingRun run, int step, Diagram diagram) {
        return arrowsOf(run, step).stream()
                .filter(arrow -> arrow.diagram() == diagram)
                .map(Arrow::label)
                .collect(Collectors.joining("; "));
    }

    SpecTable seenOnLinuxTable() {
        List<String> headings = new ArrayList<>(List.of("diagram", "arrows"));
        recorded.kernels().forEach(kernel -> headings.add("seen on " + kernel.release()));
        List<List<String>> rows = new ArrayList<>();
        for (Diagram diagram : Diagram.values()) {
            List<Arrow> arrows = recorded.traces().arrows(diagram);
            List<String> row = new ArrayList<>(List.of(diagram.title(), String.valueOf(arrows.size())));
            for (SeenOnLinux kernel : recorded.kernels()) {
                row.add(recorded.hasLinuxData(diagram) ? String.valueOf(countSeenOn(kernel, arrows)) : "not compared");
            }
            rows.add(row);
        }
        return new SpecTable(headings, rows);
    }

    private long countSeenOn(SeenOnLinux kernel, List<Arrow> arrows) {
        return arrows.stream()
                .filter(arrow -> recorded.kernelsThatTook(arrow, Sighting.ANY).contains(kernel))
                .count();
    }
}
