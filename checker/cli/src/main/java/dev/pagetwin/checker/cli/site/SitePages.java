package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.report.BackLinks;
import dev.pagetwin.checker.common.report.Templates;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.report.diagram.Diagram;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

final class SitePages {
    private final Map<String, String> contentByPath = new TreeMap<>();
    private final Progress progress;

    private final boolean isComparedWithLinux;

    private final List<SearchEntry> searchEntries = new ArrayList<>();
    private final List<SourceEntry> sourceEntries = new ArrayList<>();

    /** A link, with its address relative to the top of the site. */
    record Link(String text, String address) {}

    private record SearchEntry(String name, String address, String function, String sentence) {}

    /** @param functions the kernel functions that the page names */
    private record SourceEntry(String name, String address, List<String> functions) {}

    SitePages(Progress progress, boolean isComparedWithLinux) {
        this.progress = progress;
        this.isComparedWithLinux = isComparedWithLinux;
    }

    void addFromTemplate(String page, String template, String title, Map<String, Object> content) {
        Map<String, Object> templateData = new HashMap<String, Object>(content);
        templateData.put("title", title);
        templateData.put("root", page.equals(SpecSite.INDEX) ? "" : "../");
        templateData.put("comparedWithLinux", isComparedWithLinux);
        templateData.put("menu", List.of(Diagram.values()));
        addHtml(page, Templates.page(SpecSite.class, template, templateData, /* script= */ ""));
    }

    /** Adds the page of a run. It has no menu, so its header gets links to the index and to what it belongs to. */
    void addRun(String page, String html, List<Link> owners) {
        BackLinks.Target index = oneUp(new Link("pagetwin specification", SpecSite.INDEX));
        addHtml(
                page,
                BackLinks.addTo(
                        html, index, owners.stream().map(SitePages::oneUp).toList()));
    }

    private static BackLinks.Target oneUp(Link link) {
        return new BackLinks.Target(link.text(), "../" + link.address());
    }

    private void addHtml(String page, String html) {
        contentByPath.put(page, html);
        // The total is not known in advance, so show only the number of pages so far.
        progress.at(Phrases.count(contentByPath.size(), "page"), /* done= */ 0, /* total= */ 0);
    }

    /** Lets the search find a place by its name, its kernel function (which may be empty) and its sentence. */
    void addToSearch(Link link, String function, String sentence) {
        searchEntries.add(new SearchEntry(link.text(), link.address(), function, sentence));
    }

    void addSourceToSearch(Link link, List<String> functions) {
        sourceEntries.add(new SourceEntry(link.text(), link.address(), functions));
    }

    /** The entries are part of the script, because a page that is opened as a file cannot fetch them. */
    String searchScript() {
        return Resource.text(SpecSite.class, "search.js") + "offerSearch(" + Templates.jsonForScript(searchEntries)
                + ", " + Templates.jsonForScript(sourceEntries) + ");\n";
    }

    void addAsset(String name, String text) {
        contentByPath.put("assets/" + name, text);
    }

    Map<String, String> contentByPath() {
        return contentByPath;
    }
}
