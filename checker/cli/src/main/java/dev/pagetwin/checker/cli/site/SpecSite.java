package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.diagram.ArrowTraces;
import dev.pagetwin.checker.model.report.diagram.Diagram;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.spec.core.ContpteBlocks;
import dev.pagetwin.spec.core.DynamicTagStorage;
import dev.pagetwin.spec.core.TaggedSwap;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Generates the static web site of {@code pagetwin spec}. The site documents the specification, an executable model of
 * Linux's memory management. The index shows state diagrams, such as the diagram of a PTE's states, and links to these
 * directories:
 * <ul>
 *   <li>{@code arrows}: a page for each arrow of a diagram. An arrow is a change of state, and a run <em>takes</em> the
 *       arrow if it makes that change;
 *   <li>{@code rules}: a page with the code of each operation of the specification;
 *   <li>{@code traces}: for each arrow and each operation that causes it, a shortest run in which that operation takes
 *       the arrow;
 *   <li>{@code counterexamples}: for each property that pagetwin checks, a run that violates it. These runs come from
 *       <em>seeded bugs</em>, which are mistakes planted on purpose;
 *   <li>{@code source}: the specification's source files.
 * </ul>
 *
 * <p>This class generates the index and the counterexamples, starting at {@link #addIndex}. {@link DiagramPages}
 * generates the arrows and traces, and {@link RulePages} the rules and sources.
 */
public final class SpecSite {
    /** The first page. All others lie one directory below it. */
    public static final String INDEX = "index.html";

    private static final String TITLE = "The pagetwin specification";

    /** Draws the state diagrams, and knows which of their arrows each tested Linux kernel was seen to take. */
    private final Flowcharts charts;

    private final SitePages pages;
    private final RulePages rulePages;
    private final DiagramPages diagramPages;

    private SpecSite(Progress progress) {
        charts = new Flowcharts(ArrowTraces.readRecorded(), LinuxFindings.allRecordings());
        pages = new SitePages(
                progress, /* isComparedWithLinux= */ !charts.kernels().isEmpty());
        rulePages = new RulePages(pages, charts);
        diagramPages = new DiagramPages(pages, rulePages, charts);
    }

    /** Generates the site, and returns the content of each file by its relative path. The result is always the same. */
    public static Map<String, String> files(Progress progress) {
        SpecSite site = new SpecSite(progress);
        site.addIndex();
        site.pages.addAsset("mermaid.min.js", Flowcharts.mermaidScript());
        site.pages.addAsset("site.js", Resource.text(SpecSite.class, "site.js"));
        site.pages.addAsset(
                "site.css", Resource.text(SpecSite.class, "drawing.css") + Resource.text(SpecSite.class, "site.css"));
        return site.pages.contentByPath();
    }

    /** Whether a text is the {@link #INDEX} of this site, in any version. */
    public static boolean isIndex(String html) {
        return html.contains("<title>" + TITLE + "</title>");
    }

    /** Adds the index, and with it every page to which the index leads. */
    private void addIndex() {
        Map<String, Object> templateData = new HashMap<>();
        templateData.put(
                "diagrams",
                Stream.of(Diagram.values()).map(diagramPages::addDiagram).toList());
        // A chapter is a package of operations on one subject, such as swap.
        templateData.put(
                "chapters", Ops.CHAPTERS.stream().map(rulePages::addChapter).toList());
        // The core specifications: each is a small, separate model of one subject.
        for (Class<?> core : List.of(TaggedSwap.class, ContpteBlocks.class, DynamicTagStorage.class)) {
            rulePages.addSource(core.getSimpleName());
        }
        templateData.put("seen", diagramPages.seenOnLinuxTable());
        templateData.put("kernels", charts.kernels());
        // The shortest runs were found by a search that stopped after this many states on each size of the model.
        templateData.put("searched", Phrases.count(ArrowTraces.STATES_PER_PRESET, "state"));
        // The introductory example, which follows one page through swap: a table in the index, and a page of its own.
        templateData.put("example", SwapExample.table());
        diagramPages.addTrace("traces/example.html", "One page through swap", SwapExample.run(), Diagram.SAVED_TAGS);
        // The tables of the model's sizes that have been searched exhaustively. A preset is a named size.
        CheckedSizes sizes = new CheckedSizes();
        templateData.put("sizes", sizes.bySubject());
        templateData.put("presets", sizes.byPreset());
        addProperties(templateData);
        pages.addFromTemplate(INDEX, /* template= */ "index", TITLE, templateData);
    }

    /**
     * Puts two lists into the index's template data, and adds the pages of the counterexamples that the lists link to:
     * <ul>
     *   <li>{@code properties}: the properties that are checked on the model, each with a counterexample that breaks
     *       it;
     *   <li>{@code kernelRules}: the further properties that are checked on real kernels.
     * </ul>
     */
    private void addProperties(Map<String, Object> templateData) {
        Map<String, List<BrokenProperty>> propertiesByKind = BrokenProperty.byKind();
        List<LinuxFindings.Rule> kernelRules = new ArrayList<>();
        // The kernel rules come from the module of "pagetwin linux". A build without that module supplies none.
        LinuxFindings.supplied().forEach(findings -> kernelRules.addAll(findings.rules()));
        // The ids of the seeded bugs whose counterexamples need a page. A counterexample has the same id as its bug.
        Set<String> linkedBugs = new HashSet<>();
        for (List<BrokenProperty> properties : propertiesByKind.values()) {
            for (BrokenProperty property : properties) {
                linkedBugs.add(property.cex().id());
                // Do not list a property twice.
                kernelRules.removeIf(rule -> rule.name().equals(property.name()));
            }
        }
        // modelBug() is the id of a seeded bug that breaks the same rule in the model, or empty if there is none.
        kernelRules.forEach(rule -> linkedBugs.add(rule.modelBug()));
        for (Counterexample cex : BrokenProperty.counterexamplesOfSeededBugs().values()) {
            SeededBug bug = SeededBugs.named(cex.id());
            if (bug != null && linkedBugs.contains(cex.id())) {
                addCounterexample(cex, bug);
            }
        }
        templateData.put("properties", propertiesByKind.entrySet());
        templateData.put("kernelRules", kernelRules);
    }

    /** Adds the page that shows how a seeded bug violates a property. */
    private void addCounterexample(Counterexample cex, SeededBug bug) {
        RecordedRun run = RecordedRun.of(cex, bug.design());
        String replayCommand = "pagetwin replay " + cex.id();
        String html = CexPage.ofFailure(cex, run, bug.design(), replayCommand).html();
        pages.addHtml("counterexamples/" + cex.id() + ".html", html);
    }
}
