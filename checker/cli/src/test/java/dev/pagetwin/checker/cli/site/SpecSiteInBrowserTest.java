package dev.pagetwin.checker.cli.site;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.model.report.diagram.ArrowTrace;
import dev.pagetwin.checker.model.report.diagram.ArrowTraces;
import dev.pagetwin.checker.model.report.html.Browser;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Reads the site from files in a real browser. The tests that wait for Mermaid to draw run at night. */
@Tag("browser")
public class SpecSiteInBrowserTest {
    protected static final String SWAP_IN = "arrows/pte_swap-pte_present.html";
    private static final String DRAWN = "document.querySelector('body.drawn') !== null";

    @TempDir(cleanup = CleanupMode.NEVER)
    private static Path profile;

    @TempDir
    private static Path site;

    protected static Browser browser;

    @BeforeAll
    protected static void start() throws Exception {
        SpecSite.files(Progress.NONE).forEach((name, text) -> Output.write(site.resolve(name), text));
        browser = Browser.start(System.getProperty("pagetwin.browser", "chromium"), profile);
    }

    @AfterAll
    protected static void stop() {
        if (browser != null) {
            browser.close();
        }
    }

    @BeforeEach
    protected void useADesktopScreen() {
        browser.size(1280, 900);
    }

    protected static void open(String page) throws InterruptedException {
        browser.open(site.toUri() + page);
        browser.await(DRAWN);
    }

    private static void follow(String selector, String directory) throws InterruptedException {
        browser.follow(selector);
        assertThat(browser.eval("location.pathname").getAsString()).contains("/" + directory + "/");
    }

    @Test
    @Tag("nightly")
    protected void anArrowOpensItsRuleFunctionAndTrace() throws Exception {
        open(SpecSite.INDEX);
        follow("svg a[href='" + SWAP_IN + "'] p", "arrows");
        browser.await(DRAWN);
        assertThat(browser.text("h1")).isEqualTo("PTE: swap entry → present");

        String unuse = ".operation:has(#unuse)";
        // The first operation is open from the start.
        browser.eval("document.querySelector('" + unuse + "').open = false");
        browser.click(unuse + " > summary");
        assertThat(browser.text(unuse)).contains("unuse_pte()", "public record Unuse(");

        follow(unuse + " .trace", "traces");
        assertThat(browser.text("#steps [aria-current=step] .op")).isEqualTo("unuse");
        assertThat(browser.text("#detail")).contains("swap entry → present");
        browser.press("ArrowLeft");
        assertThat(browser.text("#steps [aria-current=step] .n")).isEqualTo("7");
        assertThat(browser.accessibilityViolations()).isEmpty();
        follow("#back a:last-child", "rules");
        assertThat(browser.text("h1")).isEqualTo("unuse");
        assertThat(browser.errors()).isEmpty();
        assertThat(browser.requests()).allMatch(address -> address.startsWith("file:"));
    }

    @Test
    @Tag("nightly")
    protected void everyArrowHasALabelThatNothingCovers() throws Exception {
        open(SpecSite.INDEX);
        int clickable = browser.eval("""
                [...document.querySelectorAll('svg a p')].filter(label => {
                  label.scrollIntoView({block: 'center'});
                  const box = label.getBoundingClientRect();
                  return document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2) === label;
                }).length
                """).getAsInt();
        assertThat(clickable)
                .isEqualTo(ArrowTraces.readRecorded().all().stream()
                        .map(ArrowTrace::arrow)
                        .distinct()
                        .count());
    }

    @Test
    @Tag("nightly")
    protected void anInvariantOpensACounterexample() throws Exception {
        open(SpecSite.INDEX);
        String invariant = browser.text(".properties a");
        follow(".properties a", "counterexamples");
        assertThat(browser.text("#detail .first")).contains("Breaks " + invariant);
    }

    @Test
    @Tag("nightly")
    protected void aSearchLeadsToTheLeakOfSavedTagsAndALinkLeadsBack() throws Exception {
        browser.open(site.toUri() + "rules/fork.html");
        search("saved tags OWNER");
        assertThat(browser.text("#found li")).contains("NoLeakedTagStorage", "All saved tags have an owner.");
        browser.follow("#found a");
        browser.await(DRAWN);

        follow("dt:target a", "counterexamples");
        assertThat(browser.text("h1")).contains("saved tags leak", "slot");
        assertThat(browser.text("#detail")).contains("Breaks NoLeakedTagStorage");

        browser.follow("#back a:last-child");
        browser.await(DRAWN);
        assertThat(browser.text("dt:target")).isEqualTo("NoLeakedTagStorage");
        assertThat(browser.errors()).isEmpty();
        assertThat(browser.requests()).allMatch(address -> address.startsWith("file:"));
    }

    @Test
    @Tag("nightly")
    protected void theSearchFindsKernelFunctionsAndWorksByKeyboard() throws Exception {
        open(SpecSite.INDEX);
        search("<b>[nothing");
        assertThat(browser.text("#found")).startsWith("No operation");
        browser.press("Escape");
        assertThat(browser.eval("document.getElementById('found').hidden").getAsBoolean())
                .isTrue();

        browser.type("unuse_pte()");
        assertThat(browser.text("#found a")).isEqualTo("unuse");
        browser.press("Escape");

        browser.type("arch_swap_restore");
        assertThat(browser.text("#found")).contains("Mapping.java", "TaggedSwap.java");
        browser.press("Escape");

        browser.type("CallsFinish");
        browser.press("Enter");
        browser.await("location.hash === '#CallsFinish' && document.getElementById('found').hidden");
    }

    @ParameterizedTest
    @CsvSource({
        "break-before-make, BreakBeforeMake",
        "no stale translation, NoStaleTranslation",
        "swapoff unuse, unuse",
        "swapoff, swapoff",
        "shmem unuse, shmem.unuse",
        "fork copy pte, fork.copy-pte",
        "swapin map, swap-in.map",
        "dynamic tag storage, Dynamic tag storage"
    })
    protected void theBestMatchComesFirstHoweverItIsSpelled(String words, String name) throws Exception {
        browser.open(site.toUri() + "rules/fork.html");
        search(words);
        assertThat(browser.text("#found a")).isEqualTo(name);
    }

    @Test
    protected void theArrowKeysChooseAMatchWhoseExampleReadsItsTagBack() throws Exception {
        browser.open(site.toUri() + "rules/fork.html");
        search("unus");
        browser.press("ArrowDown");
        browser.press("e");
        assertThat(browser.eval("document.activeElement.value").getAsString()).isEqualTo("unuse");

        Stream.of("ArrowDown", "ArrowDown").forEach(browser::press);
        assertThat(browser.text(":focus")).isEqualTo(browser.text("#found li:nth-child(2) a"));
        browser.press("ArrowUp");
        browser.pressAndLoad("Enter");
        assertThat(browser.text("h1")).isEqualTo("unuse");

        follow(".trace", "traces");
        assertThat(browser.text("#steps [aria-current=step] .op")).isEqualTo("unuse");
        assertThat(browser.text("#steps li:last-child")).contains("ldg", "= 1");
        assertThat(browser.errors()).isEmpty();
    }

    private static void search(String words) {
        browser.click("#search input");
        browser.type(words);
    }

    @ParameterizedTest
    @CsvSource({"1280, light", "400, dark"})
    @Tag("nightly")
    protected void pagesAreAccessibleAndFitTheirWidth(int width, String scheme) throws Exception {
        browser.size(width, 900);
        browser.scheme(scheme);
        for (String page : List.of(SpecSite.INDEX, SWAP_IN)) {
            open(page);
            search("swap");
            assertThat(browser.accessibilityViolations()).as(page).isEmpty();
            assertThat(browser.eval("document.documentElement.scrollWidth").getAsInt())
                    .as(page)
                    .isLessThanOrEqualTo(width);
        }
    }
}
