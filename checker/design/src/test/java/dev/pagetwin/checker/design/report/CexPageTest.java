package dev.pagetwin.checker.design.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.report.Templates;
import dev.pagetwin.checker.common.text.Text;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.checker.model.report.html.Pages;
import dev.pagetwin.checker.model.twin.Design;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the HTML of a counterexample report. {@code PagesInBrowserTest} tests its behaviour. */
class CexPageTest {
    private static final int MAX_BYTES = 200_000;
    private static final Pattern TAG = Pattern.compile("</?([a-z0-9]+)\\b");

    private static int bytes(String page) {
        return page.getBytes(StandardCharsets.UTF_8).length;
    }

    @Test
    @Tag("slow")
    void everyReportIsSmallAndSelfContained() throws Exception {
        for (Counterexample cex : Pages.committed()) {
            String page = Pages.page(cex);
            assertThat(bytes(page)).as(cex.id()).isLessThan(MAX_BYTES);
            assertThat(page)
                    .as(cex.id())
                    .contains("id=\"step-1\"", "<div id=\"detail-" + cex.steps().size() + "\">")
                    .doesNotContain("://", " src=", "@import", "url(", "On replay");
        }
    }

    @Test
    void reportIsDeterministic() throws Exception {
        Counterexample cex = Pages.of("unuse-forgets-restore");
        assertThat(Pages.page(cex)).isEqualTo(Pages.page(cex));
    }

    @Test
    void theReportMatchesTheCounterexample() throws Exception {
        assertThat(Pages.page(Pages.of("unuse-forgets-restore")))
                .contains(
                        "swapoff maps a page again with tag 0 instead of the saved one",
                        ">pagetwin replay unuse-forgets-restore</code>",
                        "<b>page p0 / tags</b>: found <code class=\"impl\">0</code>, expected <code class=\"spec\">1</code>",
                        "Breaks <b>ProgramReadsItsTags</b>: ",
                        "[\"tags 1\",\"tags 0\"]",
                        "shortest possible")
                .containsOnlyOnce("class=\"fails\"");
    }

    @Test
    void aRunThatWasNotReplayedSaysSo() throws Exception {
        Counterexample cex = Pages.of("unuse-forgets-restore");
        RecordedRun ofReference = RecordedRun.of(cex, Designs.reference());
        assertThat(CexPage.ofFailure(cex, ofReference, null, "").html()).contains("Shown as recorded, not replayed");
        assertThat(CexPage.ofFailure(cex, ofReference, Designs.reference(), "").html())
                .contains("On replay, the implementation matches the specification.");
    }

    @Test
    void embedsTheLinesNearEachPlaceOrSaysWhyItCannot(@TempDir Path project) throws Exception {
        Design design = WrongDesign.TAG_STORAGE.compile(project);
        Path source = WrongDesign.TAG_STORAGE.source(project);
        Files.writeString(source, "\n".repeat(30) + "// far below", StandardOpenOption.APPEND);
        assertThat(WrongDesign.TAG_STORAGE.page(design))
                .contains("if (--users[block] &lt;&#x3D; 1) env.releaseBlock(block);", "--design example.CountedBlocks")
                .doesNotContain("far below");

        Files.writeString(source, "class CountedBlocks {}");
        assertThat(WrongDesign.TAG_STORAGE.page(design))
                .contains("CountedBlocks.java has no line 33. Compile it again.");

        Files.delete(source);
        assertThat(WrongDesign.TAG_STORAGE.page(design)).contains("Found no CountedBlocks.java near the class path");
    }

    @Test
    void aFailureOfTheReferenceShowsTheFileOfItsStep() throws Exception {
        Counterexample cex = Pages.of("unuse-forgets-restore").withBug(null);
        RecordedRun recording = RecordedRun.of(cex, Designs.reference());
        assertThat(CexPage.ofFailure(cex, recording, Designs.reference(), "").html())
                .contains("step 10 ran <button", "Unuse", "<code>package dev.pagetwin.impl");
    }

    // ---- bad text

    private static final String HOSTILE =
            "</script><script>alert(1)</script><img src=x onerror=alert(2)> \"'`&amp; {{title}} "
                    + "{{{style}}} \u05e9\u05dc\u05d5\u05dd \u0645\u0631\u062d\u0628\u0627 ]]> <!-- \\u003c";

    @Test
    void escapesTextFromTheCounterexample() throws Exception {
        Counterexample plain = Pages.of("unuse-forgets-restore");
        List<String> description = new ArrayList<>();
        for (int i = 0; i < 140; i++) {
            description.add((i + " <b>\"'&" + "x".repeat(90)).substring(0, 76));
        }
        Counterexample cex = Pages.described(plain, HOSTILE, description, HOSTILE);
        String page = Pages.page(cex);
        assertThat(String.join("", description)).hasSizeGreaterThan(10_000);
        assertThat(tags(page)).isEqualTo(tags(Pages.page(Pages.described(plain, "plain", List.of("plain"), "plain"))));
        assertThat(bytes(page)).isLessThan(MAX_BYTES);
    }

    /** Counts the start and end tags of each element. */
    private static Map<String, Long> tags(String page) {
        return TAG.matcher(page)
                .results()
                .collect(Collectors.groupingBy(m -> m.group(), TreeMap::new, Collectors.counting()));
    }

    @Test
    void bidiControlCharactersAreVisible() {
        assertThat(Text.escapeInvisible("a\u202eb\u200fc\u0007\n")).isEqualTo("a<U+202E>b<U+200F>c<U+0007><U+000A>");
        assertThat(Text.escapeInvisible("\u05e9\u05dc \ud83d\ude00")).isEqualTo("\u05e9\u05dc \ud83d\ude00");
    }

    @Test
    void onlyOurOwnTextIsUnescapedInTemplates() {
        Set<String> raw = new TreeSet<>();
        Set<String> common = Set.of("head", "run", "sections", "test", "tests", "verdict", "back");
        Stream.concat(Stream.of("cex", "piece"), common.stream()).forEach(name -> {
            Matcher triple = Pattern.compile("\\{\\{(\\{|&)\\s*([^}]*)}")
                    .matcher(
                            Resource.text(common.contains(name) ? Templates.class : CexPage.class, name + ".mustache"));
            while (triple.find()) {
                raw.add(triple.group(2));
            }
        });
        assertThat(raw).containsExactly("controls", "data", "plot", "script", "style");
    }

    // ---- large machines, long runs

    @Test
    @Tag("slow")
    void largestMachineIsStillASmallPage() throws Exception {
        Counterexample small = Pages.of("unuse-forgets-restore");
        String text = Counterexamples.print(small)
                .replaceFirst(
                        "(?m)^bounds .*$",
                        "bounds   tiny-unuse mms=26 vas=1024 pages=1024 slots=1024 granules=256 tags=16 data=2");
        String page = Pages.page(Counterexamples.parse("large.cex", text));
        assertThat(bytes(page)).isLessThan(MAX_BYTES);
        assertThat(page).contains("\"name\":\"p0\"").doesNotContain("\"name\":\"p1\"");
    }
}
