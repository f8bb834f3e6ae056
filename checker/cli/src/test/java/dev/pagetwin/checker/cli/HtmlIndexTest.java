package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jsoup.Jsoup;
import org.jsoup.nodes.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The index of {@code --html}, for each command that writes one. */
class HtmlIndexTest {
    private static final Path ROOT = Path.of(System.getProperty("pagetwin.root"));
    private static final String BUG = "unuse-forgets-restore";
    private static final String BROKEN = ForgetfulDesign.class.getName();

    @TempDir
    private Path temp;

    /** Also checks what every index must do: list the failures of its own data first, and link both ways. */
    private Document indexOf(Object... command) throws IOException {
        CliRun run = CliRun.of(Stream.concat(
                        Stream.of(command), Stream.of("--html", temp.resolve("html"), "--out", temp.resolve("out")))
                .toArray());
        Document index = page("index.html");
        assertThat(index.expectFirst("main > section").id()).isEqualTo("failures");

        JsonArray tests = JsonParser.parseString(index.expectFirst("#data").data())
                .getAsJsonObject()
                .getAsJsonArray("tests");
        List<String> failed = tests.asList().stream()
                .map(JsonElement::getAsJsonObject)
                .filter(test -> test.get("verdict").getAsString().equals("fail"))
                .map(test -> test.get("name").getAsString())
                .toList();
        assertThat(index.select("#failures tbody th a").eachText())
                .as(run.err())
                .containsExactlyInAnyOrderElementsOf(failed);
        assertThat(index.select("#failures p").text()).isEqualTo(failed.isEmpty() ? "None." : "");
        assertThat(index.select(".tests tbody tr")).hasSize(tests.size());

        List<String> reports = index.select(".tests th a").eachAttr("href");
        assertThat(reports).doesNotHaveDuplicates();
        for (String report : reports) {
            assertThat(page(report).select("#back a").eachAttr("href")).containsExactly("index.html");
        }
        index.select(".tests td a")
                .forEach(link -> assertThat(file(link.attr("href"))).isNotEmptyFile());
        return index;
    }

    private Path file(String address) {
        return temp.resolve("html").resolve(URI.create(address).getPath());
    }

    private Document page(String address) throws IOException {
        return Jsoup.parse(file(address).toFile());
    }

    private Document firstFailure(Document index) throws IOException {
        return page(index.expectFirst("#failures th a").attr("href"));
    }

    @Test
    @Tag("slow")
    void everyReplayedFileHasAReportAndTheCountsAreThoseOfTheRows() throws IOException {
        Document index = indexOf("replay", ROOT.resolve("counterexamples/mte/swap"), "--design=mte-implicit");

        int failed = index.select("#failures tbody tr").size();
        int passed = index.select("#others tbody tr").size();
        assertThat(failed).isPositive();
        assertThat(index.expectFirst("h1").text()).endsWith(failed + " of " + (failed + passed) + " tests failed");
        assertThat(index.expectFirst("#others summary").text()).isEqualTo(passed + " PASS");
        assertThat(index.select(".tests th a")).hasSize(failed + passed);
        assertThat(firstFailure(index).expectFirst("#about").text()).contains("design mte-implicit");
    }

    @Test
    void filesWhoseNamesLookAlikeKeepTheirOwnReports() throws IOException {
        Path tests = Files.createDirectories(temp.resolve("d".repeat(250)));
        List<String> names = List.of("a b.steps", "a#b.steps", "A<b.steps");
        for (int i = 0; i < names.size(); i++) {
            Files.writeString(tests.resolve(names.get(i)), "mmap mte=yes\nfault\nstg tag=" + (i + 1) + "\n");
        }
        for (int round = 0; round < 2; round++) {
            Document index = indexOf("replay", tests);
            assertThat(index.select("#others th a")).hasSameSizeAs(names).allSatisfy(link -> {
                int tag = names.indexOf(Path.of(link.text()).getFileName().toString()) + 1;
                assertThat(page(link.attr("href")).expectFirst("#steps").text()).contains("tag=" + tag);
            });
            assertThat(temp.resolve("html").toFile().list()).hasSize(names.size() + 1);
        }
    }

    @Test
    void aWrongResultInAStepFileHasAReportOfItsText() throws IOException {
        Path steps = Files.writeString(temp.resolve("<b>.steps"), "mmap mte=yes\nfault\nstg tag=7\nldg = 3\n");
        Document report = firstFailure(indexOf("replay", steps));

        assertThat(report.expectFirst("#text").text()).contains("ldg", "= 3");
        assertThat(file(report.expectFirst("#file").attr("href"))).content().contains("= 3");
        assertThat(report.select("b")).isEmpty();
    }

    @Test
    void aKnownFailureIsListedToo() throws IOException {
        Document index = indexOf("replay", BUG, "--design", BROKEN, "--record-baseline", temp.resolve("known"));
        assertThat(index.expectFirst("h1").text()).contains("PASS");
        assertThat(index.expectFirst("#failures td").text()).startsWith("FAIL (known)");
    }

    @Test
    @Tag("slow")
    void aFailedCheckHasNoChartThatLeavesItsFailureOut() throws IOException {
        Document index = indexOf("check", "--design", BROKEN);
        assertThat(firstFailure(index).expectFirst("h1").text()).contains("process A reads");
        assertThat(index.select("svg")).isEmpty();
        assertThat(index.body().text()).doesNotContain("never");
    }

    @Test
    @Tag("slow")
    void aCheckWithoutAFailureHasItsChartsAndSaysWhatIsMissing() throws IOException {
        Document index = indexOf("check", "--design=mte", "--preset=tiny-swap", "--steps=10");
        assertThat(index.select("h2").eachText())
                .containsSubsequence("Failures", "Inconclusive or refused", "Properties reached", "Race coverage");
    }

    @Test
    void aFailedExploreCountsOnlyItsStates() throws IOException {
        Document index = indexOf("explore", "--bug", BUG);
        assertThat(firstFailure(index).select("#steps .fails")).hasSize(1);
        assertThat(index.select("h2").eachText()).contains("States").doesNotContain("Properties reached");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    @Needs("cc")
    void aFailureOfMemoryLinksToItsCallsAndItsCFile() throws IOException {
        // The first bug of that file hides a hole.
        String compiler = "cc -Wl,--wrap=syscall -DBUGS=1 " + ROOT.resolve("checker/cli/src/test/c/wrong-kernel.c");
        Document index = indexOf("memory", "--cc", compiler, "--steps=3000");
        Document report = firstFailure(index);

        assertThat(index.select("#others"))
                .as("no PASS for the chains that have failed")
                .isEmpty();
        assertThat(report.expectFirst("#text").text()).containsPattern("1 +\\w+\\(");
        assertThat(file(report.expectFirst("#file").attr("href"))).content().contains("int main(");
    }
}
