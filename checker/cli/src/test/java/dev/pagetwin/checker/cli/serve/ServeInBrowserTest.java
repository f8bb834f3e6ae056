package dev.pagetwin.checker.cli.serve;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonPrimitive;
import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.cli.options.Interrupt;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.model.report.html.Browser;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Uses {@code pagetwin show --serve} in Chromium. */
@Tag("browser")
class ServeInBrowserTest {
    private static final Path EXAMPLES = Path.of(System.getProperty("pagetwin.root"), "checker", "example");

    private static final List<String> RUN = List.of(("mmap mte=yes; fault; stg tag=7; reclaim.add-to-swap; "
                    + "reclaim.unmap; reclaim.writeback; reclaim.end-writeback; reclaim.isolate; reclaim.drop; "
                    + "swapoff; finish")
            .split("; "));

    private static final String RESTORES = "if (saved.containsKey(slot) && env().tryTagLock(pfn)) {";
    private static final String NEVER_RESTORES = "if (slot < 0) {";

    @TempDir(cleanup = CleanupMode.NEVER)
    private static Path profile;

    private static Browser browser;

    @TempDir
    private Path temp;

    private final StringWriter output = new StringWriter();
    private final Interrupt interrupt = new Interrupt(new PrintWriter(output));
    private Thread command;

    @BeforeAll
    static void startBrowser() throws Exception {
        browser = Browser.start(System.getProperty("pagetwin.browser", "chromium"), profile);
        browser.size(1280, 800);
    }

    @AfterAll
    static void stopBrowser() {
        if (browser != null) {
            browser.close();
        }
    }

    @AfterEach
    void stopServer() throws InterruptedException {
        if (command.isAlive()) {
            interrupt.request();
            command.join();
        }
    }

    private void serve(Object... arguments) throws InterruptedException {
        String[] words = Stream.concat(Stream.of("show", "--serve"), Stream.of(arguments))
                .map(Object::toString)
                .toArray(String[]::new);
        PrintWriter out = new PrintWriter(output, true);
        command = Thread.ofPlatform().start(() -> CliRun.exitCode(out, out, interrupt, words));
        while (command.isAlive() && !output.toString().contains("Ctrl-C")) {
            Thread.sleep(50);
        }
        assertThat(output.toString()).startsWith("Open ");
        browser.open(output.toString().split(" ")[1]);
        awaitIdle();
    }

    private void serveSteps(List<String> lines) throws Exception {
        serve(Files.write(temp.resolve("a.steps"), lines));
    }

    private Path saveDesign(String restoreCondition) throws IOException {
        String source = Files.readString(EXAMPLES.resolve("src/main/java/example/BySlot.java"));
        assertThat(source).contains(RESTORES);
        return Files.writeString(temp.resolve("BySlot.java"), source.replace(RESTORES, restoreCondition));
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

    private static void click(String selector) throws InterruptedException {
        browser.click(selector);
        awaitIdle();
    }

    private static void enter(String... lines) throws InterruptedException {
        browser.click("#line");
        for (String line : lines) {
            browser.type(line);
            browser.press("Enter");
        }
        awaitIdle();
    }

    private static void reload() throws InterruptedException {
        browser.open(browser.eval("location.href").getAsString());
        awaitIdle();
    }

    private static void goBack(int linesThen) throws InterruptedException {
        browser.eval("history.back()");
        browser.await("document.querySelectorAll('#lines .row .text').length === " + linesThen);
        awaitIdle();
    }

    private static List<String> lines() {
        return browser
                .eval("[...document.querySelectorAll('#lines .row .text')].map(text => text.textContent)")
                .getAsJsonArray()
                .asList()
                .stream()
                .map(JsonElement::getAsString)
                .toList();
    }

    private Path download(String button, String extension) throws Exception {
        Path directory = Files.createTempDirectory(temp, "downloads");
        browser.downloadTo(directory);
        browser.click(button);
        for (int tries = 0; tries < 2_000; tries++) {
            File[] files = directory.toFile().listFiles((_, name) -> name.endsWith(extension));
            if (files.length > 0 && files[0].length() > 0) {
                return files[0].toPath();
            }
            Thread.sleep(50);
        }
        throw new AssertionError("no download");
    }

    @Test
    void laterStepsSurviveAnInsertionAReloadADownloadAndBack() throws Exception {
        serve();
        enter(RUN.toArray(String[]::new));
        click("#line-4 .pick");
        enter("fork");
        assertThat(lines()).containsSequence("stg tag=7", "fork", "reclaim.add-to-swap");
        reload();
        assertThat(browser.text("#h-next")).isEqualTo("Insert after line 5");
        enter("finish");
        List<String> shown = lines();
        assertThat(shown).hasSize(RUN.size() + 3).containsSubsequence(RUN);
        assertThat(Files.readAllLines(download("#download", ".steps"))).isEqualTo(shown);
        goBack(RUN.size() + 2);
        assertThat(browser.errors()).isEmpty();
    }

    @Test
    void anyLineCanBeRemovedOrChangedAndAnImpossibleOneSaysWhatItNeeds() throws Exception {
        serveSteps(RUN);
        click("#line-2 .pick");
        click("#line-2 .remove");
        assertThat(lines()).hasSize(RUN.size() - 1).endsWith("finish");
        assertThat(browser.text("#lines .marked")).contains("stg tag=7", "not possible", "add 'fault' before");
        assertThat(browser.accessibilityViolations()).isEmpty();
        goBack(RUN.size());

        browser.click("#line");
        press("Home", "ArrowDown", "ArrowDown", "ArrowDown", "F2");
        browser.type(" = ok");
        press("Enter");
        assertThat(lines().get(2)).isEqualTo("stg tag=7 = ok");
        press("Delete");
        assertThat(lines()).hasSize(RUN.size() - 1).doesNotContain("stg tag=7 = ok");
        assertThat(browser.text("h1")).startsWith("PASS");

        click("#line-2 .change");
        browser.type(" write=yes");
        press("Enter");
        assertThat(lines().get(1)).isEqualTo("fault write=yes");
    }

    @Test
    void aWrongResultFailsAsInReplay() throws Exception {
        List<String> file = List.of("mmap mte=yes", "fault", "stg tag=7", "ldg = 3", "fork", "finish");
        serveSteps(file);
        assertThat(browser.text("h1")).startsWith("FAIL line 4: ldg gives 7");
        assertThat(lines()).isEqualTo(file);
        CliRun replay = CliRun.of("replay", download("#download", ".steps"), "--out", temp);
        assertThat(replay.code()).isEqualTo(ExitCode.FAIL);
        assertThat(replay.words()).contains(browser.text("h1 span"));
    }

    @Test
    void theSearchFindsLostTagsFromAnEmptyMachineAndASaveRunsTheNewCode() throws Exception {
        serve("--design", saveDesign(NEVER_RESTORES));
        click("#search");
        awaitText("#news", "has found a failure");
        assertThat(browser.text("h1")).startsWith("FAIL");
        assertThat(browser.text("#source")).contains(NEVER_RESTORES);
        List<String> found = lines();
        assertThat(found).hasSizeLessThan(15);

        saveDesign(RESTORES);
        awaitText("h1", "PASS");
        assertThat(browser.text("#source")).contains(RESTORES);

        saveDesign("if (nonsense) {");
        awaitText("h1", "ERROR");
        assertThat(browser.text("header")).contains("nonsense");
        assertThat(browser.text("#news")).startsWith("The saved design has not run.");
        assertThat(lines()).isEqualTo(found);

        saveDesign(NEVER_RESTORES);
        reload();
        assertThat(browser.text("h1")).startsWith("FAIL");
        assertThat(browser.errors()).isEmpty();
    }

    @Test
    void aSaveOrAnEditThatMakesTheRunFailShowsTheFailingStep() throws Exception {
        serve(Files.write(temp.resolve("a.steps"), RUN), "--design", saveDesign(RESTORES));
        click("#line-1 .pick");
        saveDesign(NEVER_RESTORES);
        awaitText("h1", "FAIL");
        assertThat(browser.text("#lines .marked[aria-current]")).contains("unuse");
        assertThat(browser.text("#detail")).contains("Breaks");

        click("#line-3 .pick");
        press("Delete");
        assertThat(browser.text("h1")).startsWith("PASS");
        enter("stg tag=7");
        assertThat(browser.text("#detail")).contains("Breaks");
        assertThat(browser.text("#h-next")).isEqualTo("Insert after line 3");
    }

    @Test
    void aBareStepActsOnTheChosenPage() throws Exception {
        serve();
        enter("mmap mte=yes", "fault", "stg tag=7");
        browser.eval("(menu => { menu.value = 'A v5'; menu.dispatchEvent(new Event('change')); })"
                + "(document.getElementById('page'))");
        enter("ldg");
        assertThat(browser.text("#lines .marked")).contains("ldg mm=A va=v5", "is not possible");
        press("Delete");
        enter("stg");
        assertThat(browser.text("#lines .marked")).contains("stg mm=A va=v5", "tag=");
        press("Delete");
        enter("munmap");
        assertThat(browser.text("#lines .marked")).contains("munmap mm=A va=v5", "is not possible");
        press("Delete");
        enter("ldg va=v0 = 7");
        assertThat(browser.text("h1")).startsWith("PASS");
    }

    @Test
    void everyLineMeansWhatItDoesInAStepFile() throws Exception {
        serve();
        enter("mmap", "mmap va=1 len=1", "# a comment", "profile device=sync", "finsh");
        assertThat(browser.eval("document.querySelector('#steps').textContent").getAsString())
                .contains("mte=no")
                .doesNotContain("mte=yes");
        assertThat(lines()).containsSequence("profile device=sync", "mmap", "mmap va=1 len=1", "# a comment");
        assertThat(browser.text("#lines .marked")).contains("finsh", "finish?");
        press("Delete", "Delete", "Delete", "Delete", "Delete");

        String file = Files.readString(EXAMPLES.resolve("swapoff.steps"));
        browser.eval("(clipboardData => { clipboardData.setData('text/plain', " + new JsonPrimitive(file) + ");"
                + "document.getElementById('line').dispatchEvent(new ClipboardEvent('paste', {clipboardData})); })"
                + "(new DataTransfer())");
        enter("ldg = 7");
        assertThat(lines()).containsSequence(file.lines().toList()).endsWith("ldg = 7", "ldg = 7");
        assertThat(browser.text("h1")).startsWith("PASS").contains("still in progress: swapoff");
    }

    @Test
    void aDoubleClickIsOneStepAndOneEntryInTheHistory() throws Exception {
        serveSteps(List.of("mmap mte=yes", "fault"));
        int entries = browser.eval("navigation.entries().length").getAsInt();
        browser.doubleClick("#next [data-line^=ldg]");
        awaitIdle();
        assertThat(lines()).hasSize(3);
        assertThat(browser.eval("navigation.entries().length").getAsInt()).isEqualTo(entries + 1);
    }

    @Test
    void escapeCancelsASearchAndAStoppedServerLosesNothing() throws Exception {
        serve();
        for (int search = 0; search < 2; search++) {
            browser.click("#search");
            awaitText("#news", "Searching. No failure");
            press("Escape");
            awaitText("#news", "cancelled");
        }
        assertThat(lines()).hasSize(1);

        stopServer();
        enter("fork");
        assertThat(browser.text("#error")).startsWith("The server has stopped.");
        assertThat(browser.eval("document.getElementById('line').value").getAsString())
                .isEqualTo("fork");
    }

    @Test
    void aSeededBugWithAnInsertedForkDownloadsAsACounterexample() throws Exception {
        serve("unuse-forgets-restore");
        press("ArrowUp", "ArrowLeft");
        enter("fork", "fork.copy-pte");
        press("End");
        assertThat(browser.text("h1")).startsWith("FAIL");
        assertThat(browser.text("#detail .first")).contains("ProgramReadsItsTags");
        assertThat(browser.eval("document.body.scrollHeight").getAsInt()).isEqualTo(800);
        assertThat(browser.accessibilityViolations()).isEmpty();

        Path file = download("#download", ".cex");
        assertThat(file).content().contains("fork.copy-pte");
        assertThat(CliRun.of("replay", file).out()).contains("REPRODUCED");
        assertThat(browser.requests())
                .allMatch(request -> request.startsWith(output.toString().split(" ")[1]));
    }
}
