package dev.pagetwin.checker.kernel.oracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.kernel.vm.FakeKernel;
import dev.pagetwin.spec.syscall.Program;
import java.util.List;
import org.junit.jupiter.api.Test;

class RunnerTest {
    private static List<Failure> after(String earlier) {
        try (Runner runner = new Runner(FakeKernel.parse("leak page tables on fork.idle"))) {
            return runner.check(
                            List.of(Program.parse("setup; " + earlier)),
                            Program.parse("setup; mmap"),
                            Runner.LEAK_READINGS)
                    .failures();
        }
    }

    @Test
    void manyChildrenInAnEarlierProgramMakeThePageTablesInexactToo() {
        assertThat(after("fork.idle")).extracting(Failure::title).containsExactly("leaked page tables");
        assertThat(after("fork.idle count=70")).isEmpty();
    }
}
