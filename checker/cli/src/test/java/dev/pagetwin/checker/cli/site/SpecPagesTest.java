package dev.pagetwin.checker.cli.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.model.report.diagram.ArrowTraces;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jsoup.Jsoup;
import org.jsoup.nodes.Document;
import org.jsoup.nodes.Element;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The site without the second program, as far as it needs no browser. */
class SpecPagesTest {

    @Test
    void theExampleReadsItsTagBackAndFreesTheSavedTagsLast() {
        List<List<String>> rows = SwapExample.table().rows();
        assertThat(rows)
                .extracting(row -> row.get(1))
                .filteredOn(operation -> operation.contains("="))
                .containsExactly("ldg = 1");
        assertThat(rows.getLast()).endsWith("free", "no saved tags");
    }

    @Test
    void theSearchKnowsTheKernelFunctionsThatOnlyACommentNames() {
        assertThat(RuleSource.kernelNamesIn("Mapping")).contains("arch_swap_restore", "set_pte_at");
    }

    @Test
    void everyOperationHasItsCommentAndRule() {
        for (OpKind operation : Ops.KINDS) {
            RuleSource rule = RuleSource.of(operation);
            assertThat(rule.comment()).as("%s", operation).endsWith(".").doesNotContain("@");
            assertThat(rule.code())
                    .as("%s", operation)
                    .contains(" guard(", " step(")
                    .endsWith("\n}");
        }
    }

    @Test
    @Tag("slow")
    void theSiteIsLinkedAndClaimsNothingAboutLinux() {
        Map<String, String> files = SpecSite.files(Progress.NONE);

        SiteLinks.assertComplete(files);
        assertClaimsNothingAboutLinux(files);
        assertEachExampleBreaksItsProperty(files);
        assertEachOperationHasAnExample(files);
        assertATagComesBack(files);
        assertThat(Jsoup.parse(files.get("source/Fork.html")).selectFirst("pre").wholeText())
                .isEqualTo(RuleSource.fileText("Fork"));
    }

    @Test
    void aPartWithoutAnEndDoesNotSwallowTheTextAfterIt() {
        assertThatThrownBy(
                        () -> SpecMarkdown.updated("<!-- generated: overview -->\nprose\n", ArrowTraces.readRecorded()))
                .hasMessageContaining("no place for the diagram");
    }

    @Test
    void anotherSiteIsNotOverwritten(@TempDir Path directory) throws IOException {
        Path index = Files.writeString(directory.resolve(SpecSite.INDEX), "<title>Mine</title>");
        CliRun result = CliRun.of("spec", directory);
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.err()).hasLineCount(1).contains("is not pagetwin's unchanged output");
        assertThat(index).hasContent("<title>Mine</title>");
    }

    @Test
    @Tag("slow")
    void anEditedPageIsNotOverwritten(@TempDir Path directory) throws IOException {
        assertThat(CliRun.of("spec", directory).code()).isZero();
        Path page = directory.resolve("traces/example.html");
        Files.writeString(page, Files.readString(page).replace("<body", "<!-- mine --><body"));
        Files.delete(directory.resolve(SpecSite.INDEX));
        assertThat(CliRun.of("spec", directory).err()).hasLineCount(1).contains("example.html: exists");
        assertThat(directory.resolve(SpecSite.INDEX)).doesNotExist();
        assertThat(page).content().contains("<!-- mine -->");
    }

    private static void assertEachExampleBreaksItsProperty(Map<String, String> files) {
        List<Element> links = Jsoup.parse(files.get(SpecSite.INDEX)).select(".properties dt a");
        assertThat(links).hasSize(Invariants.ALL.size() + Monitors.ALL.size() + Liveness.values().length);
        for (Element link : links) {
            assertThat(Jsoup.parse(files.get(link.attr("href"))).text())
                    .contains("Breaks " + link.text())
                    .doesNotContain("On replay,");
        }
    }

    private static URI exampleOf(String operation, Map<String, String> files) {
        String page = "rules/" + operation + ".html";
        Element link = Jsoup.parse(files.get(page)).selectFirst("a.trace");
        assertThat(link).as("the example of %s; see OperationTraces", operation).isNotNull();
        return URI.create(page).resolve(link.attr("href"));
    }

    private static void assertEachOperationHasAnExample(Map<String, String> files) {
        for (OpKind operation : Ops.KINDS) {
            URI example = exampleOf(operation.name(), files);
            Document page = Jsoup.parse(files.get(example.getPath()));
            assertThat(page.expectFirst("#" + example.getFragment() + " .op").text())
                    .isEqualTo(operation.name());
            assertThat(page.expectFirst("#steps").text()).as("%s", example).doesNotContain("rejected");
        }
    }

    private static void assertATagComesBack(Map<String, String> files) {
        Stream<String> examples = Stream.of(
                        "unuse", "shmem.unuse", "swap-in.map", "shmem.swap-in", "migrate.remap", "cow.copy")
                .map(operation -> exampleOf(operation, files).getPath());
        Stream<String> otherTraces =
                files.keySet().stream().filter(name -> name.matches("traces/(tags|pte|saved)_.*-unuse.html"));
        Stream.concat(examples, otherTraces)
                .forEach(name -> assertThat(Jsoup.parse(files.get(name))
                                .expectFirst("#steps")
                                .text())
                        .as(name)
                        .containsPattern("stg .*tag=1 .* ldg .* = 1$"));
    }

    private static void assertClaimsNothingAboutLinux(Map<String, String> files) {
        assertThat(files)
                .containsKeys(SpecSite.INDEX, "arrows/pte_swap-pte_present.html", "arrows/pte_none-pte_migration.html");
        files.forEach((name, text) -> {
            if (name.equals(SpecSite.INDEX) || name.startsWith("arrows/")) {
                Document page = Jsoup.parse(text);
                assertThat(page.select(".diagram").eachAttr("data-mermaid"))
                        .as("%s has no dotted arrow", name)
                        .isNotEmpty()
                        .noneMatch(diagram -> diagram.contains("-.->"));
                assertThat(page.text())
                        .as(name)
                        .doesNotContainIgnoringCase(
                                "seen on", "not seen", "not compared", "real kernels", "pagetwin linux");
            }
        });
    }
}
