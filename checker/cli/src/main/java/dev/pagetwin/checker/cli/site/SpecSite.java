package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.report.Templates;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.diagram.Arrow;
import dev.pagetwin.checker.model.report.diagram.ArrowTrace;
import dev.pagetwin.checker.model.report.diagram.ArrowTraces;
import dev.pagetwin.checker.model.report.diagram.Diagram;
import dev.pagetwin.checker.model.report.diagram.Projection;
import dev.pagetwin.checker.model.report.diagram.SeenOnLinux;
import dev.pagetwin.checker.model.report.diagram.Sighting;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.checker.model.report.html.PassingRun;
import dev.pagetwin.spec.core.ContpteBlocks;
import dev.pagetwin.spec.core.DynamicTagStorage;
import dev.pagetwin.spec.core.TaggedSwap;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Generates the static web site of {@code pagetwin spec}. The site documents the specification, an executable model of
 * Linux's memory management. The index shows state diagrams, such as the diagram of a PTE's states, and links to these
 * directories:
 * <ul>
 *   <li>{@code arrows}: a page for each arrow. An arrow is a transition in a diagram, and a run <em>takes</em> the
 *       arrow if it makes that change of state;
 *   <li>{@code rules}: a page for each operation of the specification. The operation's code is called its
 *       <em>rule</em>;
 *   <li>{@code traces}: for each arrow and each operation that causes it, a <em>trace</em>, which is a shortest run
 *       that takes the arrow by that operation;
 *   <li>{@code counterexamples}: for each checked property, a run in which a seeded bug (a deliberate mistake) violates
 *       it;
 *   <li>{@code source}: the specification's source files.
 * </ul>
 *
 * <p>Generation starts at {@link #addIndex}. Each {@code add} method puts its pages into {@link #contentByPath}, and
 * some also return a view: a record with the data that the HTML templates read.
 */
public final class SpecSite {
    /** The first page. All others lie one directory below it. */
    public static final String INDEX = "index.html";

    private static final String TITLE = "The pagetwin specification";

    /** Stands for an operation's name when it does not matter which operation has taken an arrow. */
    private static final String ANY_OPERATION = Sighting.ANY;

    /**
     * Draws the diagrams. It also holds two kinds of recorded data: {@code traces()} has the traces of the model's
     * arrows, and {@code kernels()} has, for each tested Linux kernel, the arrows that it was seen to take.
     */
    private final Flowcharts charts = new Flowcharts(ArrowTraces.recorded(), LinuxFindings.allRecordings());
    /** The pages so far, by their relative paths. */
    private final Map<String, String> contentByPath = new TreeMap<>();
    /** The operations whose pages have been added. */
    private final Map<OpKind, RuleView> rules = new HashMap<>();
    /** The classes whose source pages have been added. */
    private final Set<String> sourceFiles = new HashSet<>();

    private final Progress progress;

    /** A diagram, with the lines of its introduction and of its source in the Mermaid language. */
    private record DiagramView(
            Diagram diagram, List<String> introduction, List<String> mermaid, List<ArrowView> arrows) {}

    /**
     * An arrow, with the operations that cause it.
     *
     * @param seen the Linux releases that were seen to take the arrow, such as "6.12, 7.3"; empty if there are none
     * @param evidence for each of those kernels, the system calls with which it took the arrow
     */
    private record ArrowView(Arrow arrow, String seen, List<LinuxCalls> evidence, List<OperationView> operations) {}

    /** The system calls with which a real kernel was seen to take an arrow. */
    private record LinuxCalls(String kernel, String calls) {}

    /**
     * An operation that takes an arrow.
     *
     * @param tracePage the path of the trace's page
     * @param steps the names of the trace's operations, in order
     * @param seen the Linux releases that were seen to take the arrow by this operation
     */
    private record OperationView(RuleView rule, ArrowTrace trace, String tracePage, List<String> steps, String seen) {}

    /**
     * The code of one operation.
     *
     * @param function the Linux function that the operation models
     * @param file the name of the operation's source file, without {@code .java}
     * @param spans the code, cut into pieces for syntax highlighting and links
     */
    private record RuleView(String name, String function, String comment, String file, List<RuleSource.Span> spans) {}

    /** A chapter, which is a package of operations on one subject. */
    private record ChapterView(String name, List<RuleView> rules) {}

    private SpecSite(Progress progress) {
        this.progress = progress;
    }

    /** Generates the site, and returns the content of each file by its relative path. The result is always the same. */
    public static Map<String, String> files(Progress progress) {
        SpecSite site = new SpecSite(progress);
        site.addIndex();
        site.contentByPath.put("assets/mermaid.min.js", Flowcharts.mermaidScript());
        site.contentByPath.put("assets/site.js", Resource.text(SpecSite.class, "site.js"));
        site.contentByPath.put(
                "assets/site.css",
                Resource.text(SpecSite.class, "drawing.css") + Resource.text(SpecSite.class, "site.css"));
        return site.contentByPath;
    }

    /** Whether a text is the {@link #INDEX} of this site, in any version. */
    public static boolean isIndex(String html) {
        return html.contains("<title>" + TITLE + "</title>");
    }

    /** Adds the index, and with it every page to which the index leads. */
    private void addIndex() {
        Map<String, Object> templateData = new HashMap<>();
        templateData.put(
                "diagrams", Stream.of(Diagram.values()).map(this::addDiagram).toList());
        templateData.put("chapters", Ops.CHAPTERS.stream().map(this::addChapter).toList());
        // The core specifications: each is a small, separate model of one subject.
        for (Class<?> core : List.of(TaggedSwap.class, ContpteBlocks.class, DynamicTagStorage.class)) {
            addSource(core.getSimpleName());
        }
        templateData.put("seen", seenOnLinux());
        templateData.put("kernels", charts.kernels());
        // How many states were searched for the traces, on each size of the model.
        templateData.put("searched", Phrases.count(ArrowTraces.STATES, "state"));
        // The introductory example, which follows one page through swap: a table in the index, and a page of its own.
        templateData.put("example", SwapExample.table());
        addTrace("traces/example.html", "One page through swap", SwapExample.run(), Diagram.SAVED_TAGS);
        // The tables of the model's sizes that have been searched exhaustively. A preset is a named size.
        CheckedSizes sizes = new CheckedSizes();
        templateData.put("sizes", sizes.bySubject());
        templateData.put("presets", sizes.byPreset());
        addProperties(templateData);
        addPage(INDEX, /* template= */ "index", TITLE, templateData);
    }

    /** Adds the rule pages of all operations in a chapter. */
    private ChapterView addChapter(String name) {
        return new ChapterView(
                name,
                Ops.KINDS.stream()
                        .filter(kind -> kind.chapter().equals(name))
                        .sorted(Comparator.comparing(OpKind::name))
                        .map(this::addRuleOnce)
                        .toList());
    }

    /** Builds the table that says, for each diagram, how many of its arrows each Linux release was seen to take. */
    private SpecTable seenOnLinux() {
        List<String> headings = new ArrayList<>(List.of("diagram", "arrows"));
        charts.kernels().forEach(kernel -> headings.add("seen on " + kernel.release()));
        List<List<String>> rows = new ArrayList<>();
        for (Diagram diagram : Diagram.values()) {
            List<Arrow> arrows = charts.traces().arrows(diagram);
            List<String> row = new ArrayList<>(List.of(diagram.title(), String.valueOf(arrows.size())));
            for (SeenOnLinux kernel : charts.kernels()) {
                long seen = arrows.stream()
                        .filter(arrow -> charts.seenOn(arrow, ANY_OPERATION).contains(kernel))
                        .count();
                // whyNotCompared() gives a reason only for a diagram that is never compared with real kernels.
                boolean isComparedWithLinux = diagram.whyNotCompared().isEmpty();
                row.add(isComparedWithLinux ? String.valueOf(seen) : "not compared");
            }
            rows.add(row);
        }
        return new SpecTable(headings, rows);
    }

    /**
     * Puts the lists of checked properties into the index's template data, and adds the counterexamples that they link
     * to. There are two lists. The first has the properties of the model, each with a counterexample that breaks it (a
     * {@link BrokenProperty}). The second has the further properties that are checked on real kernels. These are called
     * kernel rules, and have nothing to do with the rules of operations.
     */
    private void addProperties(Map<String, Object> index) {
        Map<String, List<BrokenProperty>> propertiesByKind = BrokenProperty.byKind();
        List<LinuxFindings.Rule> kernelRules = new ArrayList<>();
        // The kernel rules come from the module of "pagetwin linux". A build without that module supplies none.
        LinuxFindings.supplied().forEach(findings -> kernelRules.addAll(findings.rules()));
        // The ids of the seeded bugs to whose counterexamples the lists link. A counterexample has the id of its bug.
        Set<String> linkedBugs = new HashSet<>();
        for (List<BrokenProperty> properties : propertiesByKind.values()) {
            for (BrokenProperty property : properties) {
                linkedBugs.add(property.cex().id());
                // Do not list a property twice.
                kernelRules.removeIf(rule -> rule.name().equals(property.name()));
            }
        }
        // A kernel rule links to a seeded bug of the model that breaks the rule, if there is one.
        kernelRules.forEach(rule -> linkedBugs.add(rule.modelBug()));
        for (Counterexample cex : BrokenProperty.ofSeededBugs().values()) {
            SeededBug bug = SeededBugs.named(cex.id());
            if (bug != null && linkedBugs.contains(cex.id())) {
                addCounterexample(cex, bug);
            }
        }
        index.put("properties", propertiesByKind.entrySet());
        index.put("kernelRules", kernelRules);
    }

    /** Adds the page that shows how a seeded bug, a deliberately wrong kernel, violates a property. */
    private void addCounterexample(Counterexample cex, SeededBug bug) {
        RecordedRun run = RecordedRun.of(cex, bug.design());
        String replayCommand = "pagetwin replay " + cex.id();
        String html = CexPage.ofFailure(cex, run, bug.design(), replayCommand).html();
        add("counterexamples/" + cex.id() + ".html", html);
    }

    /** Adds a page for each arrow of a diagram. */
    private DiagramView addDiagram(Diagram diagram) {
        DiagramView view = new DiagramView(
                diagram,
                diagram.introduction().lines().toList(),
                charts.mermaid(diagram).lines().toList(),
                charts.traces().arrows(diagram).stream()
                        .map(this::addArrowTraces)
                        .toList());
        for (ArrowView arrowView : view.arrows()) {
            // The template gets the whole diagram as "view", and the page's own arrow as "shown".
            addPage(
                    "arrows/" + arrowView.arrow().id() + ".html",
                    /* template= */ "arrow",
                    diagram.title() + ": " + arrowView.arrow().label(),
                    Map.of("view", view, "shown", arrowView));
        }
        return view;
    }

    /** Adds the trace and the rule of each operation that causes an arrow. */
    private ArrowView addArrowTraces(Arrow arrow) {
        List<LinuxCalls> evidence = new ArrayList<>();
        for (SeenOnLinux linux : charts.kernels()) {
            // The shortest system calls that made this kernel take the arrow; null if it was never seen to take it.
            String calls = linux.programs().get(new Sighting(arrow, ANY_OPERATION));
            if (calls != null) {
                evidence.add(new LinuxCalls(linux.kernel(), calls));
            }
        }
        // ranked() gives one trace for each operation that causes the arrow, the most important first.
        return new ArrowView(
                arrow,
                charts.releases(arrow, ANY_OPERATION),
                evidence,
                charts.ranked(arrow).stream().map(this::addOperation).toList());
    }

    /** Adds the pages for one operation that causes an arrow: its shortest run, and its rule. */
    private OperationView addOperation(ArrowTrace trace) {
        Arrow arrow = trace.arrow();
        String name = trace.operation().name();
        String page = "traces/" + arrow.id() + "-" + name + ".html";
        addTrace(
                page,
                arrow.diagram().title() + ": " + arrow.label() + ", by " + name,
                PassingRun.of(trace.preset(), trace.steps()),
                arrow.diagram());
        List<String> steps =
                trace.steps().stream().map(op -> Ops.kindOf(op).name()).toList();
        return new OperationView(addRuleOnce(trace.operation()), trace, page, steps, charts.releases(arrow, name));
    }

    /** Adds the page of a run. Each step is annotated with the arrows that it takes in the diagram. */
    private void addTrace(String page, String title, PassingRun run, Diagram diagram) {
        Map<Integer, String> remarks = new TreeMap<>();
        for (int step = 1; step <= run.steps().size(); step++) {
            // A projection is the state of the model, reduced to the states that the diagrams show.
            Projection before = Projection.of(run.recording(), step - 1);
            Projection after = Projection.of(run.recording(), step);
            String arrows = before.arrowsTo(after).stream()
                    .filter(arrow -> arrow.diagram() == diagram)
                    .map(Arrow::label)
                    .collect(Collectors.joining("; "));
            if (!arrows.isEmpty()) {
                remarks.put(step, diagram.title() + ": " + arrows);
            }
        }
        add(page, run.html(title, remarks));
    }

    private RuleView addRuleOnce(OpKind operation) {
        return rules.computeIfAbsent(operation, this::addRule);
    }

    /** Adds the page of an operation, with its code and the arrows that it causes. */
    private RuleView addRule(OpKind operation) {
        RuleSource source = RuleSource.of(operation);
        addSource(source.file());
        RuleView rule = new RuleView(
                operation.name(),
                operation.kernelFunction(),
                source.comment(),
                source.file(),
                RuleSource.highlight(source.file(), source.code()));
        List<Arrow> arrows = charts.traces().all().stream()
                .filter(trace -> trace.operation() == operation)
                .map(ArrowTrace::arrow)
                .toList();
        addPage("rules/" + operation + ".html", "rule", operation.name(), Map.of("rule", rule, "arrows", arrows));
        return rule;
    }

    /** Adds the page of a source file, unless it exists. Then does the same for every file to which its code links. */
    private void addSource(String file) {
        // A span of code without a link has an empty file name.
        if (file.isEmpty() || !sourceFiles.add(file)) {
            return;
        }
        List<RuleSource.Span> spans = RuleSource.highlight(file, RuleSource.text(file));
        addPage("source/" + file + ".html", "source", file + ".java", Map.of("spans", spans));
        spans.forEach(span -> addSource(span.file()));
    }

    /** Fills a template with the content and with the data that every page needs, such as the menu. */
    private void addPage(String page, String template, String title, Map<String, Object> content) {
        Map<String, Object> templateData = new HashMap<String, Object>(content);
        templateData.put("title", title);
        // The relative path from this page to the top of the site.
        templateData.put("root", page.equals(INDEX) ? "" : "../");
        templateData.put("comparedWithLinux", !charts.kernels().isEmpty());
        templateData.put("menu", List.of(Diagram.values()));
        add(page, Templates.page(SpecSite.class, template, templateData, /* script= */ ""));
    }

    private void add(String page, String html) {
        contentByPath.put(page, html);
        // The total is not known in advance, so show only the number of pages so far.
        progress.at(Phrases.count(contentByPath.size(), "page"), /* done= */ 0, /* total= */ 0);
    }
}
