package dev.pagetwin.checker.linux.triage.debug;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.vm.Hooks;
import dev.pagetwin.checker.linux.guest.vm.SnapshotTest;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("qemu")
class RecorderTest {
    @ParameterizedTest
    @ValueSource(strings = {"", " cpus=2"})
    void recordsTheLogAndThePreemptionOfARaceWithoutMovingIt(String cpus) {
        Program race = Program.parse(
                "setup" + cpus + "; mmap; store data=1; madvise.pageout race=1 delay=3000; mlock; swapoff");
        try (Runner runner = new Runner(SnapshotTest.stock("6.12"))) {
            runner.reset(race.setup());
            Recorder recorder = new Recorder(runner);
            Recording recording = recorder.record(List.of(race));
            assertThat(recorder.functionsRunBy(List.of(race))).isNotEmpty();
            assertThat(recording.log())
                    .anyMatch(line -> line.call() == 5 && line.text().startsWith("Adding "));
            assertThat(recorder.preemption(List.of(race), 3).frames())
                    .extracting(Preemption.Frame::function)
                    .contains("__arm64_sys_madvise")
                    .doesNotContain("__schedule", "el1h_64_irq_handler");

            runner.reset(race.setup());
            Trace hooked = runner.vm()
                    .run(
                            race,
                            new Hooks(recorder.hookPoints(
                                    Map.of("prb_reserve", Hooks.Kind.RESERVE, "prb_final_commit", Hooks.Kind.COMMIT))));
            Trace plain = runner.run(race).trace();
            assertThat(plain.interruptedStacks()).isEmpty();
            assertThat(plain.completion(4).start())
                    .isLessThan(plain.completion(3).end());
            assertThat(hooked.completion(4)).isEqualTo(plain.completion(4));
            assertThat(hooked.instructionCount()).isEqualTo(plain.instructionCount());
        }
    }
}
