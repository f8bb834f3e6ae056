package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.site.SpecSiteInBrowserTest;
import org.junit.jupiter.api.Test;

/** The site has more text and dotted arrows with the second program, so the inherited tests run here too. */
class SiteFindingsInBrowserTest extends SpecSiteInBrowserTest {
    @Test
    void anArrowNamesTheCallsThatTookItOnLinux() throws Exception {
        open(SWAP_IN);

        assertThat(browser.text(".linux")).contains("Seen on Linux 6.12, 7.3", "madvise.pageout");
        assertThat(browser.text(".operation:has(#unuse)")).contains("seen on 6.12");
    }

    @Test
    void anArrowThatNeedsARaceIsNotSeen() throws Exception {
        open("arrows/pte_none-pte_migration.html");
        assertThat(browser.text(".linux")).startsWith("Not seen on Linux");
        assertThat(browser.text("[aria-current]:has(.edge-pattern-dotted) p")).contains("fork.copy-pte");
    }
}
