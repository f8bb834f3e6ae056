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
        for (int width : List.of(1280, 700)) {
            browser.size(width, HEIGHT);
            String address = open(wrong.name(), page, "");
            browser.picture(pictures().resolve(wrong.name().toLowerCase(Locale.ROOT) + "-" + width + ".png"));
            assertIsOneScreen(width);
            for (String part : List.of("h1", "#replay", ".fails[aria-current] a", ".excerpt .evidence")) {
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
        assertThat(browser.text("#state .differs")).contains("p0", "tags 0", "expected: tags 7 0");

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
        assertThat(browser.text("#state del")).startsWith("PTE -> p0 rw");
        assertThat(browser.text("#state ins")).startsWith("PTE -> swap s0");

        browser.press("Home");
        browser.press("ArrowUp");
        assertThat(selected()).isEqualTo("1");
        browser.open(address + "#step-3");
        assertThat(browser.text("#state ins")).startsWith("tags 7");
        assertThat(browser.errors()).isEmpty();
    }

    private static void openCommitted(String bug) throws Exception {
        browser.size(1280, HEIGHT);
        open(bug, Pages.page(Pages.of(bug)), "");
        browser.picture(pictures().resolve(bug + ".png"));
    }

    /** The text of an object's rows in a table of the state, or empty if the table lacks the object. */
    private static String rows(String table, String object) {
        return browser.eval("[...document.querySelectorAll('#state " + table + " tbody')]"
                        + ".filter(rows => rows.querySelector('th')?.firstChild.textContent === '" + object + "')"
                        + ".map(rows => rows.innerText).join()")
                .getAsString();
    }

    @Test
    void aSlotHoldsDataAndTheTagStoreHoldsTheTags() throws Exception {
        openCommitted("unuse-forgets-restore");
        assertThat(rows(".failure", "p0")).contains("tags 0", "expected: tags 1");
        for (int step = 6; step <= 9; step++) {
            browser.click("#step-" + step + " a");
            assertThat(rows("table", "s0")).contains("swap slot", "data 0").doesNotContain("tags");
            assertThat(rows("table", "s0 tag buffer")).contains("in the tag store", "tags 1");
            assertThat(rows(".expected", "A v0")).contains("data 0, tags 1");
            assertThat(rows("table:not(.expected)", "A v0")).doesNotContain("tags 1");
        }
        openCommitted("save-never-stores");
        assertThat(rows(".failure", "s0 tag buffer")).contains("none", "expected: present, tags 1");
        assertThat(rows("table", "s0")).contains("swap slot").doesNotContain("tags");
        assertThat(browser.text("#detail .first")).contains("saved tags of slot s0: found none, expected 1");
        assertThat(browser.errors()).isEmpty();
    }

    @Test
    void aLeakedBufferIsMarked() throws Exception {
        openCommitted("swap-range-free-forgets-invalidate");
        assertThat(browser.text("#state .failure mark")).isEqualTo("present, tags 0");
        assertThat(rows(".failure", "s0 tag buffer")).contains("present, tags 0", "expected: none");
        assertThat(rows(".unchanged", "s0 tag buffer")).isEmpty();
        assertThat(browser.errors()).isEmpty();
    }

    @Test
    void aBrokenContpteBlockHasFoundAndExpected() throws Exception {
        openCommitted("set-keeps-cont");
        assertThat(browser.text("#detail .first"))
                .contains("found PTE_CONT only in v2, expected PTE_CONT in 2 valid PTEs, or in none");
        assertThat(rows(".failure", "A v2-v3 contpte")).contains("no PTE_CONT", "PTE_CONT only in v2");
        assertThat(browser.accessibilityViolations()).isEmpty();
        browser.click("#step-2 a");
        assertThat(count("#state .failure")).isZero();
        assertThat(browser.errors()).isEmpty();
    }

    @Test
    void theStepsAfterTheFailureHaveTheDesignsResultsAndStates() throws Exception {
        openCommitted("tagstorage-v3-blocks");
        browser.click("#step-4 a");
        assertThat(rows(".changes", "A v0")).contains("PTE -> p0", "no PTE");
        browser.click("#step-6 a");
        assertThat(browser.text("#detail-6"))
                .contains(
                        "found ok, expected rejected holds-tags",
                        "process A would read tag f at v8",
                        "tags of A v8: found f, expected 0");
        assertThat(rows(".failure", "A v0")).contains("PTE -> p18 ro", "expected: no PTE");
        assertThat(rows("table", "p18 refcount")).isNotEmpty().doesNotContain("counter");
        assertThat(browser.accessibilityViolations()).isEmpty();
        assertThat(browser.errors()).isEmpty();
    }

    @Test
    void noRowIsRedBeforeTheFailureOrContradictsIt() throws Exception {
        openCommitted("fold-ignores-folios");
        browser.click("#step-1 a");
        assertThat(count("#state .differs")).isZero();
        assertThat(browser.text("#state")).doesNotContain("PTE_CONT");

        openCommitted("fold-accepts-prot-none");
        assertThat(rows("table", "A v0")).contains("PTE -> p0 none", "PTE_CONT").doesNotContain("no PTE_CONT");
        assertThat(browser.errors()).isEmpty();
    }

    @Test
    void aLeakedObjectIsShownFromItsAllocationOn() throws Exception {
        openCommitted("adi-zap-leaks-tags");
        String descriptor = "descriptor 0 of process A";
        assertThat(rows(".failure", descriptor)).contains("for v0, user count 1");
        browser.click("#step-4 a");
        assertThat(rows(".changes", descriptor)).contains("none", "for v0, user count 1");
        browser.click("#step-3 a");
        assertThat(rows("table", descriptor)).isEmpty();
        assertThat(browser.errors()).isEmpty();
    }

    @Test
    void theTagsOfTwoGranulesAreKeptApart(@TempDir Path project) throws Exception {
        browser.size(1280, HEIGHT);
        open(WrongDesign.SWAP, project);
        assertThat(browser.text("#detail .first")).contains("found 0 0, expected 7 0");
        browser.click("#step-3 a");
        assertThat(browser.text("#state ins")).isEqualTo("tags 7 0");
        browser.click("#step-6 a");
        assertThat(browser.text("#detail-6")).contains("packed=tags 7 0", "saved[0]: none -> tags 7 0");
        assertThat(browser.eval("document.querySelector('#detail').textContent").getAsString())
                .doesNotContainPattern("\\b(70|07|00)\\b");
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
        assertThat(browser.text("#detail")).contains("zapPte(", "not implemented", "PTE -> swap s0", "no PTE");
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
