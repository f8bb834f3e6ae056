package dev.pagetwin.checker.linux.oracle.conform;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.linux.guest.vm.SnapshotTest;
import dev.pagetwin.checker.litmus.plan.UsualChoices;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.LinuxRelease;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Without an operation that Linux has, the search of a standard workload finds a difference. Linux 7.3 has them all.
 */
@Tag("qemu")
class WithdrawnOperationTest {
    private static ObservedKernel linux;

    @BeforeAll
    static void boot() {
        linux = ObservedKernel.boot(SnapshotTest.stock("7.3"));
    }

    @AfterAll
    static void shutDown() {
        linux.close();
    }

    @ParameterizedTest
    @CsvSource({
        "writable-swap-in, zram, load on swap-entry no-folio: +writable -read-only",
        "large-reuse, large-untagged, store on read-only anon: +large"
    })
    void findsTheDifference(String withdrawn, String workload, String title) {
        Predicate<Op> release = LinuxRelease.LINUX_7_3::supports;
        assertThat(newDifferences(workload, release)).isEmpty();
        assertThat(newDifferences(
                        workload, release.and(op -> !Ops.kindOf(op).name().equals(withdrawn))))
                .containsExactly(title);
    }

    private static List<String> newDifferences(String name, Predicate<Op> model) {
        KernelWorkload workload = KernelWorkload.standard().stream()
                .filter(standard -> standard.name().equals(name))
                .findFirst()
                .orElseThrow();
        Conformance conformance = new Conformance(linux, new UsualChoices(model, /* isLinux73= */ true), Progress.NONE);
        conformance.search(new KernelWorkload(
                name, workload.start(), workload.calls(), 3, workload.allowsEveryPolicy(), /* recorded= */ false));
        return ConformanceReport.of(conformance, LinuxRelease.LINUX_7_3).unexplainedTitles();
    }
}
