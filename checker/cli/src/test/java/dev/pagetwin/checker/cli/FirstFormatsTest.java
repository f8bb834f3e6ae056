package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.ExitCode;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Opens files as they were written at the first commit of their format. Never regenerate them. */
class FirstFormatsTest {
    private static final Path FILES =
            Path.of(System.getProperty("pagetwin.root"), "checker/cli/src/test/resources/first-formats");

    /** Together they have each name that has changed since. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "unuse-forgets-restore.cex",
                "fork-keeps-exclusive.cex",
                "fold-ignores-siblings.cex",
                "mremap-loses-dirty.cex",
                "restore-waits-for-entry.cex",
                "allocation-ignores-priority.cex",
                "swapoff-looks-at-first-area.cex"
            })
    void counterexampleRuns(String name) {
        CliRun result = CliRun.of("replay", FILES.resolve(name), "--design", "mte");
        assertThat(result.words()).contains("PASS: 1 test passed");
        assertThat(result.code()).isEqualTo(ExitCode.PASS);
    }

    @Test
    void counterexampleReproducesItsSeededBug() {
        CliRun result = CliRun.of("replay", FILES.resolve("unuse-forgets-restore.cex"));
        assertThat(result.words()).contains("the tags of page p0 are 0, but must be 1", "PASS: 1 seeded");
    }

    @Test
    void stepFileRuns() {
        CliRun result = CliRun.of("replay", FILES.resolve("swapoff.steps"));
        assertThat(result.words()).contains("PASS: 1 test passed");
    }

    @Test
    void baselineStillKnowsItsFailure() {
        CliRun result = CliRun.of(
                "replay",
                FILES.resolve("unuse-forgets-restore.cex"),
                "--design",
                ForgetfulDesign.class.getName(),
                "--baseline",
                FILES.resolve("baseline.txt"));
        assertThat(result.words()).contains("PASS: 1 FAIL (1 known)");
        assertThat(result.code()).isEqualTo(ExitCode.PASS);
    }
}
