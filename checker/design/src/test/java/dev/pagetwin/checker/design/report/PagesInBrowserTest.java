package dev.pagetwin.checker.design.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.report.RunPage;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.html.Browser;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.checker.model.report.html.Pages;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests HTML reports in a real browser. Runs only in the {@code browser} Maven profile. */
@Tag("browser")
class PagesInBrowserTest {
    private static final int HEIGHT = 800;
    private static final List<String> SCHEMES = List.of("light", "dark");

    @TempDir(cleanup = CleanupMode.NEVER)
    private static Path profile;

    @TempDir
    private static Path pages;

    private static Browser browser;

    @BeforeAll
    static void start() throws Exception {
        browser = Browser.start(System.getProperty("pagetwin.browser", "chromium"), profile);
    }

    @AfterAll
    static void stop() {
        if (browser != null) {
            browser.close();
        }
    }

    private static String open(String name, String html, String fragment) throws Exception {
        Path file = Files.writeString(pages.resolve(name + ".html"), html);
        browser.open(file.toUri() + fragment);
        return file.toUri().toString();
    }

    private static String open(WrongDesign wrong, Path project) throws Exception {
        return open(wrong.name(), wrong.page(wrong.compile(project)), "");
    }

    private static String selected() {
        return browser.text("#steps [aria-current=step] .n");
    }

    private static int count(String selector) {
        return browser.eval("document.querySelectorAll('" + selector + "').length")
                .getAsInt();
    }

    /** Whether a reader sees the element without scrolling: no pane clips it, and nothing covers it. */
    private static boolean isInView(String element) {
        return browser.eval("(e => { const box = e.getBoundingClientRect();"
                        + " return e.contains(document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2)); })("
                        + element + ")")
                .getAsBoolean();
    }

    private static void assertIsOneScreen(int width) {
        assertThat(browser.eval("[document.body.scrollWidth, document.body.scrollHeight].join('x')")
                        .getAsString())
                .isEqualTo(width + "x" + HEIGHT);
    }

    @ParameterizedTest
    @EnumSource
    void theFirstScreenHasTheVerdictTheFailingStepAndTheWrongLine(WrongDesign wrong, @TempDir Path project)
            throws Exception {
        String page = wrong.page(wrong.compile(project));
        // The long run breaks the design's own invariant. No write is evidence of that, so the failing hook is shown.
        String markedLine = wrong == WrongDesign.LONG_RUN ? ".excerpt .shown" : ".excerpt .evidence";
        for (int width : List.of(1280, 700)) {
            browser.size(width, HEIGHT);
            String address = open(wrong.name(), page, "");
            browser.picture(pictures().resolve(wrong.name().toLowerCase(Locale.ROOT) + "-" + width + ".png"));
            assertIsOneScreen(width);
            for (String part : List.of("h1", "#replay", ".fails[aria-current] a", markedLine)) {
                assertThat(isInView("document.querySelector('" + part + "')"))
                        .as("%s at %d", part, width)
                        .isTrue();
            }
            String wrongLine =
                    "[...document.querySelectorAll('.excerpt code')].find(line => line.textContent.trim() === '"
                            + wrong.wrongLine + "')";
            assertThat(width < 1280 || isInView(wrongLine)).as(wrong.wrongLine).isTrue();
            assertThat(browser.requests()).containsOnly(address);
            assertThat(browser.errors()).isEmpty();
        }
    }

    @Test
    void callsStateAndSourceFollowTheSelection(@TempDir Path project) throws Exception {
        browser.size(1280, HEIGHT);
        String address = open(WrongDesign.SWAP, project);
        assertThat(selected()).isEqualTo("10");
        assertThat(browser.text("#state .differs")).contains("p0", "tags 0", "spec: tags 7");

        Stream.of("ArrowUp", "ArrowLeft", "ArrowUp", "ArrowUp", "ArrowUp", "ArrowDown")
                .forEach(browser::press);
        assertThat(selected()).isEqualTo("6");
        assertThat(browser.text("#detail"))
                .contains("prepareToSwap(pfn=p0, slot=s0)", "saved[0]: none")
                .doesNotContain("swapRestore");
        assertThat(browser.text(".excerpt .shown")).contains("env().tagged(pfn)");
        assertThat(count("#state .differs")).isZero();
        browser.await("location.hash === '#step-6'");

        browser.click("#detail-6 li:nth-child(4) button");
        assertThat(browser.text(".excerpt .shown")).contains("env().readTags(pfn, tags);");

        browser.click("#step-5 a");
        assertThat(browser.text("#state del")).startsWith("-> p0 rw");
        assertThat(browser.text("#state ins")).startsWith("-> swap s0");

        browser.press("Home");
        browser.press("ArrowUp");
        assertThat(selected()).isEqualTo("1");
        browser.open(address + "#step-3");
        assertThat(browser.text("#state ins")).startsWith("tags 7");
        assertThat(browser.errors()).isEmpty();
    }

    @Test
    void theStepsOfTheProgressCheckFollowTheFailingStep(@TempDir Path classes) throws Exception {
        CompiledDesigns.compile(classes, Map.of("ByAddress", CompiledDesigns.example("ByAddress")));
        Design design = UserDesign.load("example.ByAddress", List.of(classes));
        Counterexample cex = CompiledDesigns.run(design, Compare.PROGRESS, CompiledDesigns.SWAP_OUT);
        browser.size(1280, HEIGHT);
        open(
                "progress",
                CexPage.ofFailure(cex, RecordedRun.of(cex, design), design, "a command")
                        .html(),
                "");
        assertThat(browser.text(".fails + li")).startsWith("The check of progress goes on:");
        browser.eval("[...document.querySelectorAll('#steps .op')].find(op => op.innerText === 'zap').click()");
        browser.picture(pictures().resolve("progress.png"));
        assertThat(browser.text("#detail")).contains("zapPte(", "not implemented", "Recorded only for steps 1 to ");
        browser.click("#copy");
        assertThat(browser.eval("getSelection().toString()").getAsString()).isEqualTo("a command");
        assertThat(browser.errors()).isEmpty();
    }

    @Test
    void thePtesOfABlockAreFoldedUntilAClick(@TempDir Path project) throws Exception {
        browser.size(1280, HEIGHT);
        open(WrongDesign.CONTPTE, project);
        browser.press("ArrowUp");
        assertThat(browser.text("#state .fold button")).isEqualTo("15 more like it, A v1 to A v15");
        assertThat(browser.text("#state")).contains("in folio p0", "14 more like it, p2 to p15");
        int folded = count("#state .changed");
        browser.click("#state .fold button");
        assertThat(count("#state .changed")).isEqualTo(folded + 15);
    }

    @ParameterizedTest
    @CsvSource({"1280, light", "700, dark", "400, light"})
    void pageIsAccessible(int width, String scheme, @TempDir Path project) throws Exception {
        browser.size(width, HEIGHT);
        browser.scheme(scheme);
        open(WrongDesign.SWAP, project);
        browser.picture(pictures().resolve("swap-" + width + "-" + scheme + ".png"));
        assertThat(browser.accessibilityViolations()).isEmpty();
        assertIsOneScreen(width);
        open("seeded", Pages.page(Pages.of("unuse-forgets-restore")), "");
        browser.picture(pictures().resolve("seeded-" + width + "-" + scheme + ".png"));
        assertThat(browser.accessibilityViolations()).isEmpty();
        browser.scheme("light");
    }

    @ParameterizedTest
    @CsvSource({"1280", "400"})
    void pagesOfRunsAreAccessibleInBothSchemesAndFitTheirWidth(int width) throws Exception {
        browser.size(width, 900);
        for (RunPage run : List.of(Pages.hunt(), Pages.check())) {
            for (String scheme : SCHEMES) {
                browser.scheme(scheme);
                String address = open("run-" + run.command(), run.html(), "");
                browser.eval("document.querySelectorAll('details').forEach(d => { d.open = true; })");
                assertThat(browser.eval("document.documentElement.scrollWidth").getAsInt())
                        .isLessThanOrEqualTo(width);
                dropRepeatedCells();
                assertThat(browser.accessibilityViolations())
                        .as("%s, %s, %d", run.command(), scheme, width)
                        .isEmpty();
                browser.picture(pictures().resolve("run-" + run.command() + "-" + width + "-" + scheme + ".png"));
                assertThat(browser.requests()).containsOnly(address);
                assertThat(browser.errors()).isEmpty();
            }
        }
        browser.scheme("light");
    }

    /** The matrix of races has thousands of cells and rows that look alike, and axe takes minutes for them all. */
    private static void dropRepeatedCells() {
        browser.eval("""
                document.querySelectorAll('svg, tbody').forEach(parent => {
                    const seen = {};
                    for (const child of [...parent.children]) {
                        const kind = child.tagName + child.classList;
                        seen[kind] = (seen[kind] ?? 0) + 1;
                        if (seen[kind] > 20) child.remove();
                    }
                })
                """);
    }

    private static Path pictures() {
        return Path.of(System.getProperty("pagetwin.screenshots", "target/screenshots"));
    }

    @Test
    void hostileTextIsEscaped() throws Exception {
        String hostile = "<img src=x onerror=\"document.title='run'\"> </script><script>document.title='run'</script>"
                + " '\"`& \u05e9\u05dc\u05d5\u05dd";
        Counterexample cex = Pages.described(
                Pages.of("unuse-forgets-restore"), hostile, Collections.nCopies(120, "<b>" + "y".repeat(90)), hostile);
        browser.size(1280, HEIGHT);
        String address = open("hostile", Pages.page(cex), "");
        browser.press("ArrowLeft");
        assertThat(browser.text("#subject")).isEqualTo(hostile);
        assertThat(browser.eval("document.title").getAsString()).isNotEqualTo("run");
        assertThat(count("img, b b, #subject *, #description *")).isZero();
        assertThat(browser.text("#description")).hasSizeGreaterThan(10_000);
        assertIsOneScreen(1280);
        assertThat(browser.requests()).containsOnly(address);
        assertThat(browser.errors()).isEmpty();
    }

    @Test
    void readerStepsThroughALongRun() throws Exception {
        browser.size(1280, HEIGHT);
        Counterexample cex = Pages.longRun(2000);
        open("long", Pages.page(cex), "");
        int presses = 40;
        for (int i = 0; i < presses; i++) {
            browser.press("ArrowUp");
        }
        assertThat(selected()).isEqualTo(String.valueOf(cex.steps().size() - presses));
        assertThat(isInView("document.querySelector('[aria-current]')")).isTrue();
        browser.eval("location.hash = '#step-7'");
        browser.await("document.querySelector('[aria-current]').id === 'step-7'");
        assertThat(isInView("document.querySelector('[aria-current]')")).isTrue();
        assertThat(browser.errors()).isEmpty();
    }
}
