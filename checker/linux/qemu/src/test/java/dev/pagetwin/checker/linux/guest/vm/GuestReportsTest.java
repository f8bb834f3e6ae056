package dev.pagetwin.checker.linux.guest.vm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.pagetwin.checker.linux.guest.observe.Behaviour;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the plugin and the executor report about a call, on stock kernels. */
@Tag("qemu")
class GuestReportsTest {
    private static Program race(int cpus, int delay) {
        return Program.parse(
                "setup pages=64 cpus=" + cpus + "; sleep; mmap len=64 populate=yes race=1 delay=" + delay + "; sleep");
    }

    private static Trace run(Vm vm, Program program, boolean profile) {
        vm.reset();
        return vm.run(program, profile);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void theFirstInterruptFollowsTheDelayOfARace(int cpus) {
        VmConfig stock = SnapshotTest.stock();
        assumeTrue(cpus == 1 || stock.whyOnlyOneCpu() == null, "this QEMU does not repeat two CPUs");
        try (Vm vm = stock.boot(race(cpus, 0).setup())) {
            for (int delay : new int[] {3000, 9000}) {
                assertThat(run(vm, race(cpus, delay), /* profile= */ true).firstInterruptDelay(2))
                        .isBetween(delay - 1000, delay + 1000);
            }
            assertThat(run(vm, race(cpus, 3000), /* profile= */ false).firstInterruptDelay(2))
                    .isEqualTo(Trace.NO_INTERRUPT);
            assertThat(run(vm, Program.parse("setup; mmap"), /* profile= */ true)
                            .firstInterruptDelay(1))
                    .isEqualTo(Trace.NO_INTERRUPT);
        }
    }

    private static Map<String, Long> thpStatistics(Vm vm, String setup) {
        Program program = Program.parse("setup pages=16 " + setup + "; mmap len=16; store; observe view=system");
        Map<String, Long> counters =
                new HashMap<>(Behaviour.of(program, run(vm, program, /* profile= */ false), 1, Map.of())
                        .counters());
        assertThat(counters).containsKey("pgfault in vmstat");
        counters.keySet().removeIf(name -> !name.contains(" in hugepages-"));
        return counters;
    }

    @Test
    void observesOnlyTheThpSizesThatAreEnabled() {
        try (Vm vm = QemuBoot.boot(SnapshotTest.stock())) {
            assertThat(thpStatistics(vm, "order=0")).isEmpty();
            assertThat(thpStatistics(vm, "order=4"))
                    .containsEntry("anon_fault_alloc in hugepages-64kB", 1L)
                    .containsEntry("split in hugepages-64kB", 0L)
                    .doesNotContainKey("split in hugepages-32kB");
            assertThat(thpStatistics(vm, "order=4 smaller=yes")).containsKey("split in hugepages-32kB");
        }
    }

    @Test
    void aKernelWithoutThpStatisticsReportsTheRest() {
        try (Vm vm = QemuBoot.boot(SnapshotTest.stock("6.1"))) {
            assertThat(thpStatistics(vm, "order=9")).isEmpty();
        }
    }
}
