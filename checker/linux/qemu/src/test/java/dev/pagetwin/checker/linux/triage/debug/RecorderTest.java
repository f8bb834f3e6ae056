package dev.pagetwin.checker.linux.triage.debug;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.vm.Hooks;
import dev.pagetwin.checker.linux.guest.vm.SnapshotTest;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("qemu")
class RecorderTest {
    @ParameterizedTest
    @ValueSource(strings = {"", " cpus=2"})
    void recordsEachThreadOfARaceWithoutMovingIt(String cpus) {
        Program race = Program.parse(
                "setup" + cpus + "; mmap; store data=1; madvise.pageout race=1 delay=3000; mlock; swapoff");
        try (Runner runner = new Runner(SnapshotTest.stock("6.12"))) {
            runner.reset(race.setup());
            Recorder recorder = new Recorder(runner);
            Set<Integer> functions = recorder.functions(List.of(race));
            Recording recording = recorder.record(List.of(race), functions);
            assertThat(callsThatEnter("try_to_unmap_one", recording)).containsExactly(3);
            assertThat(callsThatEnter("do_mlock", recording)).containsExactly(4);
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
                            new Hooks(functions.stream()
                                    .collect(Collectors.toMap(start -> start, start -> Hooks.Kind.ENTRY))));
            Trace plain = runner.run(race).trace();
            assertThat(plain.entries()).isEmpty();
            assertThat(plain.completion(4).start())
                    .isLessThan(plain.completion(3).end());
            assertThat(hooked.completion(4)).isEqualTo(plain.completion(4));
            assertThat(hooked.instructions()).isEqualTo(plain.instructions());
        }
    }

    @Test
    void leavesOutWhatAHiddenFunctionCalls() {
        List<Program> programs = List.of(Program.parse("setup; mmap; store data=1; madvise.pageout"));
        try (Runner runner = new Runner(SnapshotTest.stock("6.12"))) {
            runner.reset(programs.get(0).setup());
            Recorder recorder = new Recorder(runner);
            Set<Integer> hidden =
                    recorder.points(Map.of("try_to_unmap", Hooks.Kind.ENTRY)).keySet();
            Recording recording = recorder.record(programs, recorder.functions(programs), hidden);
            assertThat(callsThatEnter("shrink_folio_list", recording)).containsExactly(3);
            assertThat(callsThatEnter("try_to_unmap_one", recording)).isEmpty();
        }
    }

    private static Stream<Integer> callsThatEnter(String function, Recording recording) {
        return recording.stacks().keySet().stream()
                .filter(call -> recording.stacks().get(call).stream()
                        .anyMatch(stack -> stack.contains(function) && !stack.contains(CallTree.ELSEWHERE)));
    }
}
