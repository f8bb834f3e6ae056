package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.monitor.HardwareRules;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The sources and harms of hardware rules in the model's reports, and the rules that only ask for review. */
class HardwareRulesTest {
    @TempDir
    Path out;

    @Test
    void everyMonitorIsListedWithItsRationale() {
        String listed = CliRun.of("list", "invariants").words();

        for (Monitor monitor : Monitors.DECLARED) {
            assertThat(listed).contains(HardwareRules.rationale(monitor.name()).lines());
        }
        assertThat(listed).containsOnlyOnce("asks for review").doesNotContain("{0}", "{1}");
    }

    @Test
    void aCounterexampleIsShownWithTheHarmAndSource() {
        List<String> rationale = HardwareRules.explain("ContpteBlockIsUniform");
        assertThat(CliRun.of("show", "wrprotect-keeps-cont").words()).contains(rationale);
        Path page = out.resolve("page.html");
        CliRun.of("show", "wrprotect-keeps-cont", "--html", page);
        assertThat(page).content().contains(rationale);
    }

    @ParameterizedTest
    @ValueSource(strings = {"check --steps=3000", "explore --depth=4"})
    void aDesignThatBreaksARuleWithoutAHarmGetsANote(String command) {
        String[] words = command.split(" ");
        CliRun run = CliRun.of(
                words[0], words[1], "--features=contpte,fork", "--design=outside.ProtectsBeforeFlush", "--out", out);
        assertThat(run.words())
                .contains("BlockFlushedBeforeSet is broken, which needs review")
                .doesNotContain("FAIL");
    }
}
