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
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Generates the pages of the {@link SpecSite} that explain its state diagrams, such as the diagram of a PTE's states.
 * An <em>arrow</em> in a diagram is a change of state. A run <em>takes</em> the arrow if it makes that change. Each
 * arrow gets a page.
 *
 * <p>Several operations may take the same arrow. For each of them there is a <em>trace</em>: a shortest run in which
 * that operation takes the arrow. Each trace gets a page too.
 *
 * <p>Each {@code add} method adds pages to the site. Some also return a view: a record that the HTML templates read.
 */
final class DiagramPages {
    private final SitePages pages;
    /** Adds the page with an operation's source code, which the site calls its rule. */
    private final RulePages rulePages;

    /** Has all traces, and says which arrows each tested Linux kernel was seen to take. */
    private final RecordedArrows recorded;

    /** A diagram, with the lines of its introduction and of its source in the Mermaid language. */
    record DiagramView(Diagram diagram, List<String> introduction, List<String> mermaid, List<ArrowView> arrows) {}

    /**
     * An arrow, with the operations that take it.
     *
     * @param seen the Linux releases that were seen to take the arrow, such as "6.12, 7.3"; empty if there are none
     * @param evidence for each of those kernels, the system calls with which it took the arrow
     */
    record ArrowView(Arrow arrow, String seen, List<LinuxCalls> evidence, List<OperationView> operations) {}

    /** The system calls with which a real kernel was seen to take an arrow. */
    record LinuxCalls(String kernel, String calls) {}

    /**
     * An operation that takes an arrow.
     *
     * @param rule the operation's source code
     * @param tracePage the path of the trace's page
     * @param steps the names of the trace's operations, in order
     * @param seen the Linux releases that were seen to take the arrow by this operation
     */
    record OperationView(RuleView rule, ArrowTrace trace, String tracePage, List<String> steps, String seen) {}

    DiagramPages(SitePages pages, RulePages rulePages, RecordedArrows recorded) {
        this.pages = pages;
        this.rulePages = rulePages;
        this.recorded = recorded;
    }

    /** Adds a page for each arrow of a diagram. */
    DiagramView addDiagram(Diagram diagram) {
        List<ArrowView> arrowViews = new ArrayList<>();
        for (Arrow arrow : recorded.traces().arrows(diagram)) {
            arrowViews.add(addOperationsOf(arrow));
        }
        List<String> introduction = diagram.introduction().lines().toList();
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

    /** Adds the pages of each operation that takes an arrow, and returns the view of the arrow. */
    private ArrowView addOperationsOf(Arrow arrow) {
        List<OperationView> operations = new ArrayList<>();
        for (ArrowTrace trace : recorded.tracesByImportance(arrow)) {
            operations.add(addOperation(trace));
        }
        return new ArrowView(arrow, recorded.releasesThatTook(arrow, Sighting.ANY), linuxCallsOf(arrow), operations);
    }

    /** For each kernel that was seen to take an arrow, the shortest recorded system calls that made it do so. */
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

    /** Adds the two pages for one operation that takes an arrow: its trace, and its source code. */
    private OperationView addOperation(ArrowTrace trace) {
        Arrow arrow = trace.arrow();
        String name = trace.operation().name();
        String page = "traces/" + arrow.id() + "-" + name + ".html";
        RuleView rule = rulePages.addRuleOnce(trace.operation());
        List<Link> owners = List.of(new Link(titleOf(arrow), pageOf(arrow) + "#" + name), rule.link());
        PassingRun run = PassingRun.of(trace.preset(), trace.steps());
        addTrace(page, titleOf(arrow) + ", by " + name, run, arrow.diagram(), owners);
        List<String> steps =
                trace.steps().stream().map(op -> Ops.kindOf(op).name()).toList();
        return new OperationView(rule, trace, page, steps, recorded.releasesThatTook(arrow, name));
    }

    /** Adds the page of a run. Each step is annotated with the arrows that it takes in the diagram. */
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

    /** The labels of the diagram's arrows that one step of a run takes; empty if it takes none. */
    private static String arrowsTakenBy(PassingRun run, int step, Diagram diagram) {
        // A projection is the state of the model, reduced to the states that the diagrams show.
        Projection before = Projection.of(run.recording(), step - 1);
        Projection after = Projection.of(run.recording(), step);
        return before.arrowsTo(after).stream()
                .filter(arrow -> arrow.diagram() == diagram)
                .map(Arrow::label)
                .collect(Collectors.joining("; "));
    }

    /** Builds the table that says, for each diagram, how many of its arrows each Linux release was seen to take. */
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
