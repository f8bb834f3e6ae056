package dev.pagetwin.checker.linux.triage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.linux.oracle.LinuxCounterexamples;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BaselineCheckTest {
    @ParameterizedTest
    @ValueSource(strings = {"lost tags with fork, prot=ro", "WARNING: demo returned with locks held", "wrong data"})
    void acceptsWhatARunRecords(String line) {
        BaselineCheck.check(line);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "lost tags with frok",
                "lost tags with prot=wo",
                "leaked pages with fork,ksm",
                "lost tags with frok, prot=ro",
                "NoLostTags with frok"
            })
    void refusesAnUnknownPrerequisite(String line) {
        assertThatThrownBy(() -> BaselineCheck.check(line)).hasMessageContaining("expected a prerequisite");
    }

    @Test
    void theCommittedBaselinesAreValid() {
        assertThat(Directories.filesBelow(LinuxCounterexamples.directory().resolve("known")))
                .isNotEmpty()
                .allSatisfy(file ->
                        assertThat(Baseline.read(file, BaselineCheck::check)).isEqualTo(Baseline.read(file)));
    }
}
