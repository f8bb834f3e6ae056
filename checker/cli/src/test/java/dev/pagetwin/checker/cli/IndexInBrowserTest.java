package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.model.report.html.Browser;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Reads the pages of {@code --html} in Chromium. */
@Tag("browser")
class IndexInBrowserTest {
    private static final String FAILS_ON_IMPLICIT = "swap-free-before-restore";
    private static final String PASSES_ON_IMPLICIT = "unuse-forgets-restore";
    private static final int HEIGHT = 800;

    @TempDir(cleanup = CleanupMode.NEVER)
    private static Path profile;

    @TempDir
    private static Path passing;

    @TempDir
    private static Path failing;

    private static Browser browser;

    @BeforeAll
    static void start() throws Exception {
        assertThat(CliRun.of("replay", PASSES_ON_IMPLICIT, FAILS_ON_IMPLICIT, "--html", passing)
                        .code())
                .isZero();
        assertThat(CliRun.of(
                                "replay",
                                PASSES_ON_IMPLICIT,
                                FAILS_ON_IMPLICIT,
                                "--design=mte-implicit",
                                "--html",
                                failing)
                        .code())
                .isEqualTo(ExitCode.FAIL);
        browser = Browser.start(System.getProperty("pagetwin.browser", "chromium"), profile);
    }

    @AfterAll
    static void stop() {
        if (browser != null) {
            browser.close();
        }
    }

    @BeforeEach
    void useADesktopScreen() {
        browser.size(1280, HEIGHT);
    }

    private static void openIndex(Path directory) throws InterruptedException {
        browser.open(directory.resolve("index.html").toUri().toString());
    }

    private static int selectedStep() {
        return Integer.parseInt(browser.text("#steps [aria-current=step] .n"));
    }

    private static double measure(String selector, String side) {
        return browser.eval("document.querySelector('" + selector + "').getBoundingClientRect()." + side)
                .getAsDouble();
    }

    @Test
    void aFailingIndexLeadsToEachReportAndBack() throws Exception {
        openIndex(failing);
        assertThat(browser.text("h1")).contains("FAIL: 1 of 2 tests failed");
        assertThat(browser.text("#failures")).contains(FAILS_ON_IMPLICIT).doesNotContain(PASSES_ON_IMPLICIT, "None");
        assertThat(measure("#failures a", "top")).isLessThan(measure("#others a", "top"));
        assertThat(browser.accessibilityViolations()).isEmpty();

        browser.follow("#failures a");
        assertThat(browser.text("h1")).contains("FAIL", "process A reads tag 0");
        assertThat(browser.text("#replay")).contains(FAILS_ON_IMPLICIT).endsWith("--design mte-implicit");
        assertThat(browser.accessibilityViolations()).isEmpty();
        browser.follow("#back a");

        browser.follow("#others a");
        assertThat(browser.text("h1")).startsWith("No failure in ").endsWith(" of mte-implicit");
        browser.follow("#back a");
        assertThat(browser.text("h1")).contains("FAIL: 1 of 2 tests failed");
        assertThat(browser.errors()).isEmpty();
    }

    @Test
    void aPassingIndexLeadsToAReportAndBack() throws Exception {
        openIndex(passing);
        assertThat(browser.text("#failures")).contains("None.");
        assertThat(browser.text("#others summary")).isEqualTo("2 REPRODUCED");

        browser.follow("#others a");
        assertThat(browser.text("#replay")).contains(PASSES_ON_IMPLICIT);
        browser.follow("#back a");
        assertThat(browser.text("h1")).contains("PASS: 2 seeded");
        assertThat(browser.errors()).isEmpty();
    }

    @Test
    void theKeysSelectAStepAfterAClickInAPane() throws Exception {
        openIndex(passing);
        browser.follow("#others a");
        for (String pane : List.of("#detail", "#source .pane", "#replay")) {
            browser.click("#step-3 a");
            browser.click(pane);
            browser.press("ArrowDown");
            assertThat(selectedStep()).as(pane).isEqualTo(4);
            browser.press("ArrowUp");
            assertThat(selectedStep()).as(pane).isEqualTo(3);
            browser.press("Home");
            assertThat(selectedStep()).as(pane).isOne();
        }
    }

    @Test
    void aboutThisRunFoldsOnAPhone() throws Exception {
        for (int width : List.of(390, 844)) {
            browser.size(width, HEIGHT);
            openIndex(failing);
            assertThat(browser.eval("document.documentElement.scrollWidth").getAsInt())
                    .isLessThanOrEqualTo(width);
            browser.follow("#others a");
            assertThat(measure("#source", "height")).isLessThan(HEIGHT / 10.0);
            assertThat(measure("#source", "bottom")).isEqualTo(HEIGHT);

            browser.click("#about summary");
            assertThat(browser.text("#about")).contains("page frames");
            assertThat(measure("#about", "bottom")).isLessThanOrEqualTo(HEIGHT);
            browser.click("#about summary");
        }
        // A wide screen has no summary to click.
        browser.size(1280, HEIGHT);
        browser.await("document.getElementById('about').open");
    }
}
