package dev.pagetwin.checker.cli.serve;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.model.fixture.Needs;
import dev.pagetwin.checker.model.report.html.Browser;
import dev.pagetwin.checker.model.twin.Compare;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Uses the live page in Chromium, mostly by keyboard. */
@Needs("chromium")
@Tag("slow")
class ServeInBrowserTest {
    @TempDir(cleanup = CleanupMode.NEVER)
    private static Path profile;

    private static Browser browser;

    private StepServer server;

    @BeforeAll
    static void startBrowser() throws Exception {
        browser = Browser.start("chromium", profile);
        browser.size(1280, 800);
    }

    @AfterAll
    static void stopBrowser() {
        if (browser != null) {
            browser.close();
        }
    }

    @AfterEach
    void stopServer() {
        server.close();
    }

    private void open(Path file) throws InterruptedException {
        server = StepServer.start(ServedModelLoader.openFile(file, null, Compare.STATE));
        browser.open(server.address());
        awaitIdle();
    }

    private static void awaitIdle() throws InterruptedException {
        browser.await("document.querySelector('#next[aria-busy=false]') !== null");
    }

    private static void awaitText(String selector, String text) throws InterruptedException {
        browser.await("document.querySelector('" + selector + "').innerText.includes('" + text + "')");
        awaitIdle();
    }

    private static void press(String... keys) throws InterruptedException {
        Stream.of(keys).forEach(browser::press);
        awaitIdle();
    }

    private static void enter(String line) throws InterruptedException {
        browser.type(line);
        press("Enter");
    }

    @Test
    void forksDuringSwapoffSearchesAndDownloadsTheFailure(@TempDir Path downloads) throws Exception {
        open(Path.of("unuse-forgets-restore"));
        press("ArrowUp", "ArrowLeft");
        enter("fork");
        enter("fork.copy-pte");
        assertThat(browser.text("h1")).startsWith("No failure in 10 steps");
        assertThat(browser.text("#state")).contains("B v0", "-> swap s0");
        assertThat(browser.accessibilityViolations()).isEmpty();

        browser.click("#search");
        awaitText("#news", "the nearest failure from step 10 is at step 12.");
        assertThat(browser.text("#step-11")).startsWith("swapoff, from step 8, goes on:");
        assertThat(browser.text("#detail .first")).contains("ProgramReadsItsTags");
        assertThat(browser.eval("document.body.scrollHeight").getAsInt()).isEqualTo(800);

        browser.downloadTo(downloads);
        browser.click("#download");
        Path file = null;
        for (int tries = 0; tries < 2_000 && (file == null || Files.size(file) == 0); tries++) {
            Thread.sleep(50);
            File[] files = downloads.toFile().listFiles((_, name) -> name.endsWith(".cex"));
            file = files.length == 0 ? null : files[0].toPath();
        }
        assertThat(file).content().contains("fork.copy-pte");
        CliRun replay = CliRun.of("replay", file);
        assertThat(replay.out()).contains("REPRODUCED");
        assertThat(replay.code()).isZero();
        assertThat(browser.errors()).isEmpty();
        assertThat(browser.requests()).allMatch(request -> request.startsWith(server.address()));

        browser.eval("history.go(-3)");
        awaitText("#h-next", "after step 8?");
        assertThat(browser.text("#step-10")).contains("unuse", "fails");

        browser.click("#line");
        enter("munmap");
        enter("zap");
        assertThat(browser.text("#state table")).contains("s0 tag buffer", "present, tags 1", "none");
        browser.click("#resume");
        awaitText("#error", " is not possible");
    }

    @Test
    void survivesReloadABadStepACancelledSearchAndAStoppedServer() throws Exception {
        open(null);
        browser.type("mmap");
        press("ArrowDown", "Enter");
        enter("fault");
        enter("stg tag=7");
        browser.open(browser.eval("location.href").getAsString());
        awaitIdle();
        assertThat(browser.text("#step-3")).contains("tag=7");

        enter("fork");
        browser.click("#next [data-line=finish]");
        awaitText("#h-next", "after step 5?");
        assertThat(browser.text("#next")).doesNotContain("In progress");

        enter("unuse");
        assertThat(browser.text("#error")).startsWith("unuse mm=A va=v0 is not possible: ");

        browser.click("#search");
        press("Escape");
        awaitText("#news", "cancelled");

        server.close();
        press("n");
        enter("fork");
        assertThat(browser.text("#error")).startsWith("The server has stopped.");
    }
}
