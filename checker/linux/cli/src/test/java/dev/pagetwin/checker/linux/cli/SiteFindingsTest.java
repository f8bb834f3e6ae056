package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.site.SiteLinks;
import dev.pagetwin.checker.cli.site.SpecSite;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.linux.oracle.RuleRow;
import java.util.Map;
import org.jsoup.Jsoup;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the second program adds to the browsable specification. */
@Tag("slow")
class SiteFindingsTest {
    private static Map<String, String> files;

    @BeforeAll
    static void makeSite() {
        files = SpecSite.files(Progress.NONE);
    }

    private static String text(String page) {
        return Jsoup.parse(files.get(page)).text();
    }

    @Test
    void everyLinkLeadsSomewhereAndEveryPageIsLinked() {
        SiteLinks.assertComplete(files);
    }

    @Test
    void anArrowSaysWhetherLinuxTookIt() {
        assertThat(text("arrows/pte_swap-pte_present.html")).contains("Seen on Linux 6.12, 7.3");
        assertThat(text("arrows/pte_none-pte_migration.html")).contains("Not seen on Linux");
        assertThat(Jsoup.parse(files.get("arrows/pte_none-pte_migration.html"))
                        .select(".diagram")
                        .attr("data-mermaid"))
                .contains("-.->");
        assertThat(files.get("arrows/block_tags-block_free.html"))
                .contains("Not compared with Linux")
                .doesNotContainIgnoringCase("not seen");
    }

    @Test
    void theIndexHasEveryRuleForKernels() {
        assertThat(text(SpecSite.INDEX))
                .contains("Further rules for real kernels")
                .contains(RuleRow.ALL.stream().map(RuleRow::name).toList());
    }
}
