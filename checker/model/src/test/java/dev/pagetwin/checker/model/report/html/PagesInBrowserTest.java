package dev.pagetwin.checker.model.report.html;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.report.RunPage;
import dev.pagetwin.checker.model.cex.Counterexample;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests HTML reports in a real browser. Runs only in the {@code browser} Maven profile. */
@Tag("browser")
class PagesInBrowserTest {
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

    @ParameterizedTest
    @ValueSource(strings = {"unuse-forgets-restore", "adi-save-does-nothing", "cow-map-forgets-pte-same"})
    void readerStepsFollowsALinkFindsAndReadsBothValues(String bug) throws Exception {
        Counterexample cex = Pages.of(bug);
        int last = cex.steps().size();
        browser.size(1280, 900);
        String address = open(bug, Pages.page(cex), "");
        assertThat(browser.text("#at")).isEqualTo("step " + last + " of " + last);

        browser.press("ArrowLeft");
        browser.press("ArrowLeft");
        assertThat(browser.text("#at")).isEqualTo("step " + (last - 2) + " of " + last);
        assertThat(browser.text("#steps [aria-current=step] .n")).isEqualTo(String.valueOf(last - 2));
        assertThat(browser.text("#lanes th[aria-current=step] .n")).isEqualTo(String.valueOf(last - 2));
        browser.await("location.hash === '#step-" + (last - 2) + "'");
        browser.press("ArrowRight");
        assertThat(browser.text("#at")).isEqualTo("step " + (last - 1) + " of " + last);

        browser.eval("location.hash = '#step-2'");
        browser.await("document.querySelector('#at').innerText === 'step 2 of " + last + "'");
        browser.open(address + "#step-3");
        assertThat(browser.text("#at")).isEqualTo("step 3 of " + last);

        String op = browser.text("#step-" + last + " .op");
        browser.press("/");
        browser.type(op);
        assertThat(browser.eval(
                                "[...document.querySelectorAll('#steps li:not([hidden]) .op')].every(e => e.innerText === "
                                        + "'" + op + "')")
                        .getAsBoolean())
                .isTrue();
        assertThat(browser.text("#found")).endsWith(" found");
        browser.press("Enter");
        assertThat(browser.text("#steps [aria-current=step] .op")).isEqualTo(op);
        browser.press("Escape");
        assertThat(browser.eval("document.querySelectorAll('#steps li[hidden]').length")
                        .getAsInt())
                .isZero();

        browser.eval("location.hash = '#step-" + last + "'");
        browser.await("document.querySelector('#at').innerText.startsWith('step " + last + " ')");
        var difference = cex.divergence().differences().get(0);
        assertThat(browser.text(".first .split .spec")).isEqualToIgnoringCase("spec " + difference.spec());
        assertThat(browser.text(".first .split .impl")).isEqualToIgnoringCase("impl " + difference.impl());
        assertThat(browser.eval("document.querySelectorAll('#changed tr.differs').length")
                        .getAsInt())
                .isPositive();

        assertThat(browser.requests()).containsOnly(address);
        assertThat(browser.errors()).isEmpty();
    }

    @Test
    void laneCellShowsBothValues() throws Exception {
        open("split", Pages.page(Pages.of("unuse-forgets-restore")), "");
        assertThat(browser.text("#lanes td .split .spec")).isEqualToIgnoringCase("spec tags 1");
        assertThat(browser.text("#lanes td .split .impl")).isEqualToIgnoringCase("impl tags 0");
    }

    @ParameterizedTest
    @CsvSource({"1280", "400"})
    void pageIsAccessibleInBothSchemesAndFitsItsWidth(int width) throws Exception {
        browser.size(width, 900);
        for (String scheme : SCHEMES) {
            browser.scheme(scheme);
            open("accessible", Pages.page(Pages.of("unuse-forgets-restore")), "#step-6");
            browser.eval("document.querySelectorAll('details').forEach(d => { d.open = true; })");
            assertThat(browser.accessibilityViolations())
                    .as("%s, %d", scheme, width)
                    .isEmpty();
            assertThat(browser.eval("document.documentElement.scrollWidth").getAsInt())
                    .isLessThanOrEqualTo(width);
            browser.eval("document.querySelectorAll('details').forEach(d => { d.open = false; }); scrollTo(0, 0)");
            browser.picture(pictures().resolve("cex-" + width + "-" + scheme + ".png"));
        }
        browser.scheme("light");
    }

    /** The timelines grow with the run and scroll to the selected step. */
    @ParameterizedTest
    @ValueSource(strings = {"unuse-forgets-restore", "adi-save-does-nothing", "convert-forgets-dirty"})
    void differencesFitAPhoneScreen(String bug) throws Exception {
        browser.size(400, 900);
        open("small-" + bug, Pages.page(Pages.of(bug)), "");
        String seen = "(e => { const r = e.getBoundingClientRect(); return r.left >= 0 && r.right <= 400 "
                + "&& e.scrollWidth <= e.clientWidth + 1; })";
        assertThat(browser.eval("document.querySelectorAll('.split, tr.differs td').length")
                        .getAsInt())
                .isPositive();
        assertThat(browser.eval("[...document.querySelectorAll('.first, .split, #changed td')].filter(e => !" + seen
                                + "(e)).map(e => e.outerHTML).join()")
                        .getAsString())
                .isEmpty();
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
    void theScriptRendersTheSameAsTheTemplate() throws Exception {
        browser.size(1280, 900);
        String page = Pages.page(Pages.of("unuse-forgets-restore"));
        browser.scripts(false);
        open("still", page, "");
        List<String> parts = List.of("#changed", "#unchanged", "#possible");
        List<String> still = parts.stream().map(PagesInBrowserTest::rows).toList();
        assertThat(browser.eval("document.querySelector('.bar').hidden").getAsBoolean())
                .isTrue();
        assertThat(browser.text("main")).contains("p0 is exclusive", "reclaim.writeback", "ProgramReadsItsTags");
        browser.scripts(true);
        open("still", page, "");
        assertThat(parts.stream().map(PagesInBrowserTest::rows).toList()).isEqualTo(still);
    }

    private static String rows(String part) {
        return browser.eval("[...document.querySelectorAll('" + part + " tr')].map(tr => [...tr.cells].map(c => "
                        + "c.textContent).join('|')).join('\\n')")
                .getAsString();
    }

    @Test
    void hostileTextIsEscaped() throws Exception {
        String hostile = "<img src=x onerror=\"document.title='run'\"> </script><script>document.title='run'</script>"
                + " '\"`& \u05e9\u05dc\u05d5\u05dd";
        Counterexample cex = Pages.described(
                Pages.of("unuse-forgets-restore"), hostile, Collections.nCopies(120, "<b>" + "y".repeat(90)), hostile);
        String address = open("hostile", Pages.page(cex), "");
        browser.press("ArrowLeft");
        assertThat(browser.text("h1")).isEqualTo(hostile);
        assertThat(browser.eval("document.title").getAsString()).isEqualTo(hostile);
        assertThat(browser.eval("document.querySelectorAll('img, b b, h1 *, .description b').length")
                        .getAsInt())
                .isZero();
        assertThat(browser.text(".description")).hasSizeGreaterThan(10_000);
        assertThat(browser.eval("document.documentElement.scrollWidth").getAsInt())
                .isLessThanOrEqualTo(1280);
        assertThat(browser.requests()).containsOnly(address);
        assertThat(browser.errors()).isEmpty();
    }

    @Test
    void readerStepsThroughALongRun() throws Exception {
        browser.size(1280, 900);
        Counterexample cex = Pages.longRun(2000);
        int last = cex.steps().size();
        open("long", Pages.page(cex), "");
        int presses = 20;
        for (int i = 0; i < presses; i++) {
            browser.press("ArrowLeft");
        }
        assertThat(browser.text("#at")).isEqualTo("step " + (last - presses) + " of " + last);
        browser.eval("location.hash = '#step-7'");
        browser.await("document.querySelector('#at').innerText === 'step 7 of " + last + "'");
        assertThat(browser.text("#steps [aria-current=step] .n")).isEqualTo("7");
        assertThat(browser.errors()).isEmpty();
    }
}
