package dev.pagetwin.checker.linux.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.vm.FakeKernel;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Program;
import org.junit.jupiter.api.Test;

class MeteredKernelTest {
    private static long stepsOfObserving(Program earlier) {
        String prefix = "setup; mmap" + "; store data=1".repeat(30);
        try (Runner runner = new Runner(FakeKernel.CORRECT)) {
            MeteredKernel kernel = new MeteredKernel(runner, _ -> {});
            kernel.observe(earlier, Program.parse(prefix), Program.parse(prefix + "; load"));
            return kernel.steps() - MeteredKernel.costToSteps(runner.cost());
        }
    }

    @Test
    void aPrefixCostsTheSameAfterAnEarlierProgram() {
        assertThat(stepsOfObserving(Program.parse("setup; mmap"))).isPositive().isEqualTo(stepsOfObserving(null));
    }
}
