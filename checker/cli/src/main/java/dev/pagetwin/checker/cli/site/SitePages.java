package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.common.report.Templates;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.report.diagram.Diagram;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Collects the files of the {@link SpecSite} while they are generated, and reports how many pages there are. */
final class SitePages {
    private final Map<String, String> contentByPath = new TreeMap<>();
    private final Progress progress;

    /** Whether the site has recordings of real kernels to compare the model with. */
    private final boolean isComparedWithLinux;

    SitePages(Progress progress, boolean isComparedWithLinux) {
        this.progress = progress;
        this.isComparedWithLinux = isComparedWithLinux;
    }

    /** Fills a template with the content and with the data that every page needs, such as the menu. */
    void addFromTemplate(String page, String template, String title, Map<String, Object> content) {
        Map<String, Object> templateData = new HashMap<String, Object>(content);
        templateData.put("title", title);
        // The relative path from this page to the top of the site.
        templateData.put("root", page.equals(SpecSite.INDEX) ? "" : "../");
        templateData.put("comparedWithLinux", isComparedWithLinux);
        templateData.put("menu", List.of(Diagram.values()));
        addHtml(page, Templates.page(SpecSite.class, template, templateData, /* script= */ ""));
    }

    void addHtml(String page, String html) {
        contentByPath.put(page, html);
        // The total is not known in advance, so show only the number of pages so far.
        progress.at(Phrases.count(contentByPath.size(), "page"), /* done= */ 0, /* total= */ 0);
    }

    /** Adds a script or a stylesheet. */
    void addAsset(String name, String text) {
        contentByPath.put("assets/" + name, text);
    }

    /** The files so far, by their relative paths. */
    Map<String, String> contentByPath() {
        return contentByPath;
    }
}
