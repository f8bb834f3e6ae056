package dev.pagetwin.checker.cli.site;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jsoup.Jsoup;
import org.jsoup.nodes.Document;
import org.jsoup.nodes.Element;

/** The links between the pages of the browsable specification. */
public final class SiteLinks {
    private SiteLinks() {}

    /** Every link leads somewhere, every page is linked, and every page has its ways back. */
    public static void assertComplete(Map<String, String> files) {
        Set<String> linked = new HashSet<>();
        files.forEach((name, text) -> {
            if (name.endsWith(".html")) {
                Document document = Jsoup.parse(text);
                assertWaysBack(name, document, files);
                for (Element link : document.select("[href], [src]")) {
                    URI target = URI.create(name).resolve(link.attr("href") + link.attr("src"));
                    String anchor = target.getFragment() == null ? "" : "id=\"" + target.getFragment() + "\"";
                    String page = files.get(target.getPath());
                    assertThat(page != null && page.contains(anchor))
                            .as("%s links to %s", name, target)
                            .isTrue();
                    if (!target.getPath().equals(name)) {
                        linked.add(target.getPath());
                    }
                }
            }
        });
        assertThat(linked).isEqualTo(files.keySet());
    }

    /** A page links to the index, and a run also to each place that links to the run. */
    private static void assertWaysBack(String name, Document page, Map<String, String> files) {
        List<String> links = page.select("a").eachAttr("href");
        assertThat(links).as(name).contains(name.equals(SpecSite.INDEX) ? "index.html" : "../index.html");
        if (name.equals("traces/example.html")) {
            assertThat(links).contains("../index.html#example");
        } else if (name.startsWith("traces/")) {
            String arrow = page.expectFirst("#back a[href^='../arrows/']").attr("href");
            URI target = URI.create(name).resolve(arrow);
            assertThat(files.get(target.getPath())).contains("../" + name);
            assertThat(name).endsWith("-" + target.getFragment() + ".html");
            assertThat(links).as(name).contains("../rules/" + target.getFragment() + ".html");
        } else if (name.startsWith("examples/")) {
            assertThat(links).as(name).contains(name.replace("examples/", "../rules/"));
        } else if (name.equals(SpecSite.INDEX)) {
            for (Element property : page.select(".properties dt:has(a)")) {
                assertThat(files.get(property.expectFirst("a").attr("href")))
                        .contains("href=\"../index.html#" + property.id() + "\"");
            }
        }
    }
}
