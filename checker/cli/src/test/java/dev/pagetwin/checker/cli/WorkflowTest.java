package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.cex.Counterexamples;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** What the GitHub workflow needs, and actionlint does not check. */
class WorkflowTest {
    private static final Path ROOT = Counterexamples.directory().resolveSibling("");

    /** The oldest version of each action that the workflow and the manual may name. */
    private static final Map<String, Integer> OLDEST = Map.of(
            "actions/checkout", 7,
            "actions/setup-java", 6,
            "actions/cache", 6,
            "actions/upload-artifact", 7,
            "gradle/actions/setup-gradle", 6);

    @Test
    void everyContainerGetsGitBeforeTheCheckout() throws IOException {
        String[] jobs =
                Files.readString(ROOT.resolve(".github/workflows/ci.yml")).split("\n  (?=[a-z]+:\\R)");
        assertThat(jobs)
                .filteredOn(job -> job.contains("container:"))
                .isNotEmpty()
                .allSatisfy(job -> assertThat(job).containsPattern("(?s)- [&*]git\\R.*actions/checkout@"));
    }

    @Test
    void noActionIsOutdated() throws IOException {
        for (String file :
                List.of(".github/workflows/ci.yml", ".github/actions/java/action.yml", "checker/docs/ci.md")) {
            assertThat(Pattern.compile("uses: (\\S+)@v(\\d+)")
                            .matcher(Files.readString(ROOT.resolve(file)))
                            .results())
                    .isNotEmpty()
                    .allSatisfy(use -> assertThat(Integer.parseInt(use.group(2)))
                            .as(use.group())
                            .isGreaterThanOrEqualTo(OLDEST.get(use.group(1))));
        }
    }
}
