package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.cli.site.SitePages.Link;
import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.report.diagram.ArrowTraces;
import dev.pagetwin.checker.model.report.diagram.Diagram;
import dev.pagetwin.spec.core.ContpteBlocks;
import dev.pagetwin.spec.core.DynamicTagStorage;
import dev.pagetwin.spec.core.TaggedSwap;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Generates the static web site of {@code pagetwin spec}. The site documents the specification, an executable model of
 * Linux's memory management. The index shows state diagrams, such as the diagram of a PTE's states, and the other pages
 * are in these directories:
 * <ul>
 *   <li>{@code arrows}: a page for each arrow of a diagram, which is a change of state ({@link DiagramPages});
 *   <li>{@code traces}: for each arrow, the shortest runs that make that change ({@link DiagramPages});
 *   <li>{@code rules}: a page with the code of each operation of the specification ({@link RulePages});
 *   <li>{@code examples}: a run for each operation that takes no arrow ({@link RulePages});
 *   <li>{@code source}: the source files of the cores and operations, and those they link to ({@link RulePages});
 *   <li>{@code counterexamples}: runs that violate the properties that pagetwin checks ({@link PropertyPages}).
 * </ul>
 */
public final class SpecSite {
    /** The first page. All others lie one directory below it. */
    public static final String INDEX = "index.html";

    private static final String TITLE = "The pagetwin specification";

    private final RecordedArrows recorded;
    private final SitePages pages;
    private final RulePages rulePages;
    private final DiagramPages diagramPages;

    private final Map<String, Object> indexData = new HashMap<>();

    private SpecSite(Progress progress) {
        recorded = new RecordedArrows(ArrowTraces.readRecorded(), LinuxFindings.allRecordings());
        boolean isComparedWithLinux = !recorded.kernels().isEmpty();
        pages = new SitePages(progress, isComparedWithLinux);
        rulePages = new RulePages(pages, recorded);
        diagramPages = new DiagramPages(pages, rulePages, recorded);
    }

    /** The content of each file by its relative path. The result is always the same. */
    public static Map<String, String> files(Progress progress) {
        SpecSite site = new SpecSite(progress);
        site.addDiagrams();
        site.addSpecificationCode();
        site.addSwapExample();
        site.addSearchedSizes();
        site.addProperties();
        site.pages.addFromTemplate(INDEX, /* template= */ "index", TITLE, site.indexData);
        site.addAssets();
        return site.pages.contentByPath();
    }

    private void addDiagrams() {
        indexData.put(
                "diagrams",
                Stream.of(Diagram.values()).map(diagramPages::addDiagram).toList());
        indexData.put("seen", diagramPages.seenOnLinuxTable());
        indexData.put("kernels", recorded.kernels());
        // The shortest runs were found by a search that expanded at most this many states of each preset.
        indexData.put("searched", Phrases.count(ArrowTraces.STATES_PER_PRESET, "state"));
    }

    private void addSpecificationCode() {
        indexData.put(
                "chapters", Ops.CHAPTERS.stream().map(rulePages::addChapter).toList());
        for (Class<?> core : List.of(TaggedSwap.class, ContpteBlocks.class, DynamicTagStorage.class)) {
            rulePages.addSource(core.getSimpleName());
        }
    }

    private void addSwapExample() {
        indexData.put("example", SwapExample.table());
        Link table = new Link("One page through swap", INDEX + "#example");
        diagramPages.addTrace(
                "traces/example.html", table.text(), SwapExample.run(), Diagram.SAVED_TAGS, List.of(table));
    }

    private void addSearchedSizes() {
        CheckedSizes sizes = new CheckedSizes();
        indexData.put("sizes", sizes.bySubject());
        indexData.put("presets", sizes.byPreset());
    }

    private void addProperties() {
        PropertyPages properties = new PropertyPages(pages);
        indexData.put("kinds", properties.addModelProperties());
        indexData.put("kernelRules", properties.addKernelRules());
        properties.addCounterexamples();
    }

    private void addAssets() {
        pages.addAsset("mermaid.min.js", Flowcharts.mermaidScript());
        pages.addAsset("search.js", pages.searchScript());
        pages.addAsset("site.js", Resource.text(SpecSite.class, "site.js"));
        pages.addAsset(
                "site.css", Resource.text(SpecSite.class, "drawing.css") + Resource.text(SpecSite.class, "site.css"));
    }
}
