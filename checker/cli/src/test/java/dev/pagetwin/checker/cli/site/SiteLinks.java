package dev.pagetwin.checker.cli.site;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jsoup.Jsoup;
import org.jsoup.nodes.Element;

/** The links between the pages of the browsable specification. */
public final class SiteLinks {
    private SiteLinks() {}

    /** Every link leads somewhere, and every page is linked. */
    public static void assertComplete(Map<String, String> files) {
        Set<String> linked = new HashSet<>();
        files.forEach((name, text) -> {
            if (name.endsWith(".html")) {
                for (Element link : Jsoup.parse(text).select("[href], [src]")) {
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
}
