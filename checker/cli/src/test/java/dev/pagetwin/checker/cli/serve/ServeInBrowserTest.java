package dev.pagetwin.checker.cli.serve;

import static java.nio.charset.StandardCharsets.UTF_8;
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
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

    /** The server keeps no state, so each test that needs no design or file of its own uses this one. */
    private static Server shared;

    @TempDir
    private Path temp;

    private Server own;

    private static final class Server {
        private final StringWriter output = new StringWriter();
        private final Interrupt interrupt = new Interrupt(new PrintWriter(output));
        private final Thread command;

        Server(Object... arguments) throws InterruptedException {
            String[] words = Stream.concat(Stream.of("show", "--serve"), Stream.of(arguments))
                    .map(Object::toString)
                    .toArray(String[]::new);
            PrintWriter out = new PrintWriter(output, true);
            command = Thread.ofPlatform().start(() -> CliRun.exitCode(out, out, interrupt, words));
            while (command.isAlive() && !output.toString().contains("Ctrl-C")) {
                Thread.sleep(50);
            }
            assertThat(output.toString()).startsWith("Open ");
        }

        String address() {
            return output.toString().split(" ")[1];
        }

        void stop() throws InterruptedException {
            if (command.isAlive()) {
                interrupt.request();
                command.join();
            }
        }
    }

    @BeforeAll
    static void start() throws Exception {
        browser = Browser.start(System.getProperty("pagetwin.browser", "chromium"), profile);
        browser.size(1280, 800);
        shared = new Server();
    }

    @AfterAll
    static void stop() throws InterruptedException {
        if (browser != null) {
            browser.close();
        }
        if (shared != null) {
            shared.stop();
        }
    }

    @AfterEach
    void stopOwnServer() throws InterruptedException {
        if (own != null) {
            own.stop();
        }
    }

    private void serve(Object... arguments) throws InterruptedException {
        own = new Server(arguments);
        open(own.address());
    }

    private static void open(String address) throws InterruptedException {
        browser.open(address);
        awaitIdle();
    }

    private static void openSteps(List<String> lines) throws InterruptedException {
        open(shared.address() + "?steps=" + URLEncoder.encode(String.join("\n", lines), UTF_8));
    }

    /** From now on, the page gets no answer but that of its poll until the test lets it through. */
    private static void holdAnswers() {
        browser.eval("""
                window.held = [];
                window.fetchAtOnce = window.fetch;
                window.fetch = (url, options) => url === './version' ? fetchAtOnce(url, options)
                    : new Promise(release => held.push({url, release})).then(() => fetchAtOnce(url, options));
                0""");
    }

    private static void awaitHeld(String urlStart) throws InterruptedException {
        browser.await("held.some(request => request.url.startsWith('" + urlStart + "'))");
    }

    private static void releaseHeld(String urlStart) throws InterruptedException {
        awaitHeld(urlStart);
        browser.eval(
                "held.splice(held.findIndex(request => request.url.startsWith('" + urlStart + "')), 1)[0].release()");
    }

    private static void stopHolding() throws InterruptedException {
        browser.eval("window.fetch = fetchAtOnce; held.forEach(request => request.release())");
        awaitIdle();
    }

    private static void choosePage(String page) {
        browser.eval("(menu => { menu.value = '" + page + "'; menu.dispatchEvent(new Event('change')); })"
                + "(document.getElementById('page'))");
    }

    private static void paste(String text) {
        browser.eval("(clipboardData => { clipboardData.setData('text/plain', " + new JsonPrimitive(text) + ");"
                + "document.activeElement.dispatchEvent(new ClipboardEvent('paste', {clipboardData})); })"
                + "(new DataTransfer())");
    }

    private static String valueOf(String id) {
        return browser.eval("document.getElementById('" + id + "').value").getAsString();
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
        for (String line : lines) {
            enterWithoutWaiting(line);
            awaitIdle();
        }
    }

    private static void enterWithoutWaiting(String... lines) {
        browser.click("#line");
        for (String line : lines) {
            browser.type(line);
            browser.press("Enter");
        }
    }

    private static void removeSelectedLine() throws InterruptedException {
        click("#lines [aria-current] .remove");
    }

    private static void reload() throws InterruptedException {
        open(browser.eval("location.href").getAsString());
    }

    private static void goBack(int linesThen) throws InterruptedException {
        browser.eval("history.back()");
        awaitLines(linesThen);
        awaitIdle();
    }

    private static void awaitLines(int count) throws InterruptedException {
        browser.await("document.querySelectorAll('#lines .row .text').length === " + count);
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
        return awaitFile(directory, extension);
    }

    private static Path awaitFile(Path directory, String extension) throws InterruptedException {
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
    @Tag("nightly")
    void laterStepsSurviveAnInsertionAReloadADownloadAndBack() throws Exception {
        open(shared.address());
        enterWithoutWaiting(RUN.toArray(String[]::new));
        awaitIdle();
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
    @Tag("nightly")
    void anyLineCanBeRemovedOrChangedAndAnImpossibleOneSaysWhatItNeeds() throws Exception {
        openSteps(RUN);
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
        removeSelectedLine();
        assertThat(lines()).hasSize(RUN.size() - 1).doesNotContain("stg tag=7 = ok");
        assertThat(browser.text("h1")).startsWith("PASS");

        click("#line-2 .change");
        browser.type(" write=yes");
        press("Enter");
        assertThat(lines().get(1)).isEqualTo("fault write=yes");
    }

    @Test
    @Tag("nightly")
    void aWrongResultFailsAsInReplay() throws Exception {
        List<String> file = List.of("mmap mte=yes", "fault", "stg tag=7", "ldg = 3", "fork", "finish");
        openSteps(file);
        assertThat(browser.text("h1")).startsWith("FAIL line 4: ldg gives 7");
        assertThat(lines()).isEqualTo(file);
        CliRun replay = CliRun.of("replay", download("#download", ".steps"), "--out", temp);
        assertThat(replay.code()).isEqualTo(ExitCode.FAIL);
        assertThat(replay.words()).contains(browser.text("h1 span"));
    }

    @Test
    @Tag("nightly")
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
        assertThat(browser.text("#lines .substep.marked")).contains("unuse");
        assertThat(browser.text("#h-next")).isEqualTo("Insert after line 1");
        assertThat(browser.text("#detail")).contains("Breaks");

        click("#line-3 .pick");
        press("Delete");
        assertThat(browser.text("h1")).startsWith("PASS");
        enter("stg tag=7");
        assertThat(browser.text("#detail")).contains("Breaks");
        assertThat(browser.text("#h-next")).isEqualTo("Insert after line 3");
    }

    @Test
    void deleteRemovesTheLineThatWasClickedWhileTheDesignLoaded() throws Exception {
        serve(Files.write(temp.resolve("a.steps"), RUN), "--design", saveDesign(RESTORES));
        holdAnswers();
        saveDesign(NEVER_RESTORES);
        awaitHeld("./?");
        browser.click("#line-3 .pick");
        stopHolding();
        assertThat(browser.text("h1")).startsWith("FAIL");
        press("Delete");
        assertThat(lines()).hasSize(RUN.size() - 1).doesNotContain("stg tag=7");
    }

    @Test
    void offersForAnotherLineAreDimmedUntilTheAnswerComes() throws Exception {
        String opacity = "getComputedStyle(document.getElementById('next')).opacity";
        openSteps(List.of("mmap", "fault"));
        holdAnswers();
        browser.click("#line-1 .pick");
        browser.await(opacity + " < 1");
        stopHolding();
        assertThat(browser.eval(opacity).getAsString()).isEqualTo("1");
    }

    /** The setting goes to the top, and so gives each line another number. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void deleteRemovesTheLineThatWasClickedWhileAnEditWasUnderWay(int answersBeforeDelete) throws Exception {
        openSteps(List.of("mmap", "fault", "load # first", "load # second"));
        holdAnswers();
        enterWithoutWaiting("profile device=sync");
        browser.click("#line-3 .pick");
        if (answersBeforeDelete > 0) {
            releaseHeld("./insert");
            awaitHeld("./?");
        }
        if (answersBeforeDelete > 1) {
            releaseHeld("./?");
            awaitHeld("./next");
        }
        browser.press("Delete");
        stopHolding();
        assertThat(lines()).containsExactly("profile device=sync", "mmap", "fault", "load # second");
        assertThat(browser.errors()).isEmpty();
    }

    @Test
    void linesThatTheServerHasNotSeenCanBeChangedRemovedAndFollowed() throws Exception {
        openSteps(List.of("mmap", "fault"));
        holdAnswers();
        enterWithoutWaiting("bounds tags=4", "load # a", "load # b", "load # c");
        browser.click("#line-3 .pick");
        browser.press("Delete");
        browser.click("#line-4 .pick");
        browser.press("F2");
        browser.type("2");
        browser.press("Enter");
        browser.click("#line-2 .pick");
        browser.click("#next [data-line^=store]");
        List<String> seen = lines();
        assertThat(seen).hasSize(6).endsWith("load # a", "load # b2", "load # c");
        assertThat(seen.get(2)).startsWith("store");
        Path directory = Files.createTempDirectory(temp, "downloads");
        browser.downloadTo(directory);
        browser.click("#download");
        enterWithoutWaiting("# later");
        stopHolding();
        assertThat(lines()).containsSubsequence(seen).hasSize(7);
        assertThat(Files.readAllLines(awaitFile(directory, ".steps"))).isEqualTo(seen);
    }

    @Test
    void anAnswerDoesNotScrollBackToTheSelection() throws Exception {
        openSteps(Collections.nCopies(60, "# a line"));
        holdAnswers();
        enterWithoutWaiting("mmap");
        browser.eval("document.getElementById('lines').scrollTop = 0");
        stopHolding();
        assertThat(browser.eval("document.getElementById('lines').scrollTop").getAsInt())
                .isZero();
    }

    @Test
    void changedPastedAndUnreachedLinesActOnThePageThatWasChosenThen() throws Exception {
        open(shared.address());
        enter("fork", "finish", "mmap mte=yes");
        holdAnswers();
        choosePage("B v0");
        browser.press("F2");
        browser.press("Enter");
        paste("fault\nstg tag=7\n");
        choosePage("A v1");
        stopHolding();
        assertThat(lines()).endsWith("mmap mm=B va=v0 mte=yes", "fault mm=B va=v0", "stg mm=B va=v0 tag=7");
        assertThat(valueOf("page")).isEqualTo("A v1");

        enter("finsh");
        reload();
        assertThat(valueOf("page")).isEqualTo("A v1");
        choosePage("B v0");
        enter("ldg");
        assertThat(lines()).endsWith("finsh", "ldg mm=B va=v0");
    }

    @Test
    void backBeforeAnAnswerUndoesOneEditAndForwardRepeatsIt() throws Exception {
        open(shared.address());
        choosePage("A v1");
        enter("mmap");
        holdAnswers();
        enterWithoutWaiting("fault", "load");
        browser.eval("history.back()");
        awaitLines(3);
        stopHolding();
        assertThat(lines()).hasSize(3).endsWith("mmap mm=A va=v1", "fault mm=A va=v1");
        browser.eval("history.forward()");
        awaitText("#lines", "load mm=A va=v1");
        goBack(3);
        goBack(2);
    }

    @Test
    void whatIsTypedOrPastedAfterAClickOnALineGoesToTheField() throws Exception {
        openSteps(List.of("mmap", "# end"));
        click("#line-1 .pick");
        press("m", "u", "n", "m", "a", "p", "Enter");
        assertThat(lines()).containsExactly("mmap", "munmap", "# end");
        click("#line-1 .pick");
        paste("fault");
        press("Enter");
        assertThat(lines()).containsExactly("mmap", "fault", "munmap", "# end");
    }

    @Test
    void theAdvisedStepGoesBeforeTheRefusedLineAndTheHintWorks() throws Exception {
        open(shared.address());
        enter("mmap mte=yes", "stg tag=7");
        assertThat(browser.text("#lines .marked")).contains("add 'fault' before");
        assertThat(browser.text("#h-next")).isEqualTo("Insert before line 3");
        assertThat(browser.text("#next [data-line^=fault]")).contains("fault mm=A va=v0");
        enter("fault", "ldg = 7");
        assertThat(lines()).endsWith("mmap mte=yes", "fault", "stg tag=7", "ldg = 7");

        open(shared.address());
        String hint =
                browser.eval("document.getElementById('line').placeholder").getAsString();
        enter(hint.split(": ")[1].split(", "));
        assertThat(browser.text("h1")).startsWith("PASS");
    }

    @Test
    void deleteInTheEmptyFieldAndEscapeDuringASearchLoseNothing() throws Exception {
        openSteps(List.of("mmap", "fault"));
        browser.click("#line");
        press("Delete");
        assertThat(lines()).hasSize(2);

        holdAnswers();
        browser.click("#search");
        awaitHeld("./search");
        browser.click("#line");
        browser.type("stg");
        press("Escape");
        assertThat(browser.text("#news")).contains("cancelled");
        assertThat(valueOf("line")).isEqualTo("stg");
        stopHolding();
    }

    @Test
    void whatASearchFindsGoesWhereItBeganAndLeavesTheSelection() throws Exception {
        serve("unuse-forgets-restore");
        List<String> before = lines();
        int last = before.size();
        click("#line-" + (last - 1) + " .pick");
        holdAnswers();
        browser.click("#search");
        browser.click("#line-" + last + " .pick");
        stopHolding();
        awaitText("#news", "has found a failure");
        assertThat(lines()).hasSizeGreaterThan(last).endsWith(before.getLast());
        assertThat(lines().subList(0, last - 1)).isEqualTo(before.subList(0, last - 1));
        assertThat(browser.text("#h-next")).isEqualTo("Insert after line " + lines().size());
    }

    @Test
    void theLineThatIsWrongIsMarked() throws Exception {
        open(shared.address());
        enter("mmap", "fault", "madvise advice=pageout", "load");
        assertThat(browser.text("h1")).startsWith("INCONCLUSIVE");
        assertThat(browser.text("#lines .marked")).contains("madvise", "no effect", "changes nothing");
        assertThat(browser.text("#line-5")).contains("gives 0");
        assertThat(browser.accessibilityViolations()).isEmpty();

        enter("lgd");
        assertThat(browser.text("#line-6.marked")).contains("ldg?");
        removeSelectedLine();
        click("#line-0 .pick");
        enter("bounds pages=1");
        assertThat(browser.text("#lines .marked")).contains("bounds pages=1", "order=2 in line 1");
    }

    @Test
    @Tag("nightly")
    void aBareStepActsOnTheChosenPage() throws Exception {
        open(shared.address());
        enter("mmap mte=yes", "fault", "stg tag=7");
        choosePage("A v5");
        enter("ldg");
        assertThat(browser.text("#lines .marked")).contains("ldg mm=A va=v5", "is not possible");
        removeSelectedLine();
        enter("stg");
        assertThat(browser.text("#lines .marked")).contains("stg mm=A va=v5", "tag=");
        removeSelectedLine();
        enter("munmap");
        assertThat(browser.text("#lines .marked")).contains("munmap mm=A va=v5", "is not possible");
        removeSelectedLine();
        enter("ldg va=v0 = 7");
        assertThat(browser.text("h1")).startsWith("PASS");
    }

    @Test
    @Tag("nightly")
    void everyLineMeansWhatItDoesInAStepFile() throws Exception {
        open(shared.address());
        enter("mmap", "mmap va=1 len=1", "# a comment", "profile device=sync", "finsh");
        assertThat(browser.eval("document.querySelector('#steps').textContent").getAsString())
                .contains("mte=no")
                .doesNotContain("mte=yes");
        assertThat(lines()).containsSequence("profile device=sync", "mmap", "mmap va=1 len=1", "# a comment");
        assertThat(browser.text("#lines .marked")).contains("finsh", "finish?");
        click("#lines .marked .pick");
        press("Delete", "Delete", "Delete", "Delete", "Delete");

        String file = Files.readString(EXAMPLES.resolve("swapoff.steps"));
        paste(file);
        enter("ldg = 7");
        assertThat(lines()).containsSequence(file.lines().toList()).endsWith("ldg = 7", "ldg = 7");
        assertThat(browser.text("h1")).startsWith("PASS").contains("still in progress: swapoff");
    }

    @Test
    @Tag("nightly")
    void aDoubleClickIsOneStepAndOneEntryInTheHistory() throws Exception {
        openSteps(List.of("mmap mte=yes", "fault"));
        int entries = browser.eval("navigation.entries().length").getAsInt();
        browser.doubleClick("#next [data-line^=ldg]");
        awaitIdle();
        assertThat(lines()).hasSize(3);
        assertThat(browser.eval("navigation.entries().length").getAsInt()).isEqualTo(entries + 1);
    }

    @Test
    @Tag("nightly")
    void escapeCancelsASearchAndAStoppedServerLosesNothing() throws Exception {
        serve();
        for (int search = 0; search < 2; search++) {
            browser.click("#search");
            awaitText("#news", "Searching. No failure");
            press("Escape");
            awaitText("#news", "cancelled");
        }
        assertThat(lines()).hasSize(1);

        own.stop();
        enter("fork");
        assertThat(browser.text("#error")).startsWith("The server has stopped.");
        assertThat(valueOf("line")).isEqualTo("fork");
    }

    @Test
    @Tag("nightly")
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
        assertThat(browser.requests()).allMatch(request -> request.startsWith(own.address()));
    }
}
