package dev.pagetwin.checker.linux.search.translate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.SnapshotTest;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.FeatureProbe;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.model.report.diagram.ArrowTrace;
import dev.pagetwin.checker.model.report.diagram.ArrowTraces;
import java.util.LinkedHashSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A search chooses the traces of the state diagrams, and they are committed. So none may harm a released kernel. Traces
 * that user space cannot cause on demand, such as races, are not run.
 */
@Tag("qemu")
class PublishedTracesTest {
    @ParameterizedTest
    @ValueSource(strings = {"6.1", "6.12", "7.3"})
    void noTraceShowsAPossibleSecurityBug(String version) {
        try (Runner runner = new Runner(SnapshotTest.stock(version))) {
            Set<Program> programs = programs(FeatureProbe.features(runner));
            assertThat(programs).hasSizeGreaterThan(20);
            assertThat(programs)
                    .allSatisfy(program ->
                            assertThat(runner.run(program).allFailures()).noneMatch(Failure::mayBeSecurityBug));
        }
    }

    private static Set<Program> programs(Capabilities kernel) {
        Set<Program> programs = new LinkedHashSet<>();
        for (ArrowTrace trace : ArrowTraces.readRecorded().all()) {
            try {
                programs.add(Translator.script(trace.preset().bounds(), trace.steps(), kernel)
                        .program());
            } catch (Untranslatable noProgram) {
                // The caller requires enough of the others.
            }
        }
        return programs;
    }
}
