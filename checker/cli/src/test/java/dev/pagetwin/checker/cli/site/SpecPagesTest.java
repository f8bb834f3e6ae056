package dev.pagetwin.checker.cli.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.model.report.diagram.ArrowTraces;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jsoup.Jsoup;
import org.jsoup.nodes.Element;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The manual's diagram, and the site as far as it needs no browser. */
class SpecPagesTest {
    private static final Path ROOT = Path.of(System.getProperty("pagetwin.root"));

    @Test
    void theManualsDiagramIsCurrent() throws IOException {
        String page = Files.readString(ROOT.resolve(SpecMarkdown.PAGE));
        String damaged = page.replace("tags_in_page", "stale");
        assertThat(page)
                .as("%s is stale; run checker/pagetwin spec --update", SpecMarkdown.PAGE)
                .isNotEqualTo(damaged)
                .isEqualTo(SpecMarkdown.updated(damaged, ArrowTraces.recorded()));
    }

    @Test
    void theExampleReadsItsTagBackAndFreesTheSavedTagsLast() {
        List<List<String>> rows = SwapExample.table().rows();
        assertThat(rows)
                .extracting(row -> row.get(1))
                .filteredOn(operation -> operation.contains("="))
                .containsExactly("ldg = 1");
        assertThat(rows.get(rows.size() - 1)).endsWith("free", "no saved tags");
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
    void everyLinkLeadsSomewhereAndEveryPageIsLinked() {
        Map<String, String> files = SpecSite.files(Progress.NONE);
        Set<String> linked = new HashSet<>();
        files.forEach((name, text) -> {
            if (name.endsWith(".html")) {
                for (Element link : Jsoup.parse(text).select("[href], [src]")) {
                    URI target = URI.create(name).resolve(link.attr("href") + link.attr("src"));
                    String anchor = target.getFragment() == null ? "" : "id=\"" + target.getFragment() + "\"";
                    String page = files.get(target.getPath());
                    assertThat(page != null && page.contains(anchor))
                            .as("%s links to %s", name, target)
                            .isTrue();
                    if (!target.getPath().equals(name)) {
                        linked.add(target.getPath());
                    }
                }
            }
        });
        assertThat(linked).isEqualTo(files.keySet());
        assertThat(SpecSite.isIndex(files.get(SpecSite.INDEX))).isTrue();
        assertThat(files.get("arrows/block_tags-block_free.html"))
                .contains("Not compared with Linux")
                .doesNotContainIgnoringCase("not seen");
        assertThat(Jsoup.parse(files.get("source/Fork.html")).selectFirst("pre").wholeText())
                .isEqualTo(RuleSource.text("Fork"));
    }

    @Test
    void aPartWithoutAnEndDoesNotSwallowTheTextAfterIt() {
        assertThatThrownBy(() -> SpecMarkdown.updated("<!-- generated: overview -->\nprose\n", ArrowTraces.recorded()))
                .hasMessageContaining("no place for the diagram");
    }

    @Test
    void anotherSiteIsNotOverwritten(@TempDir Path directory) throws IOException {
        Path index = Files.writeString(directory.resolve(SpecSite.INDEX), "<title>Mine</title>");
        CliRun result = CliRun.of("spec", directory);
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.err()).hasLineCount(1).contains("was not written by pagetwin spec");
        assertThat(index).hasContent("<title>Mine</title>");
    }
}
