package dev.pagetwin.checker.reviews.policy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.reviews.policy.PolicyMeasurement.Failure;
import dev.pagetwin.checker.reviews.policy.PolicyMeasurement.Figures;
import dev.pagetwin.checker.reviews.policy.WorkloadSimulation.WrongResult;
import dev.pagetwin.impl.manager.Config;
import dev.pagetwin.impl.manager.Manager;
import dev.pagetwin.impl.manager.VmEvent;
import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.Memory.Refused;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The manual's answers on a machine of 64 MiB, and the checks of a run. */
@Tag("slow")
class PolicyComparisonTest {
    private static final PolicyComparison RAN = compare(new WorkloadSize(16_384, 32, 1, 16_384), /* seed= */ 1);

    private static PolicyComparison compare(WorkloadSize size, long seed) {
        return PolicyComparison.runAll(size, seed, Progress.NONE, Stop.NEVER, (_, _) -> {});
    }

    private static Figures figures(Workload workload, Policy policy) {
        return (Figures) RAN.rows(workload).get(policy.ordinal()).outcome();
    }

    private static long swappedOut(Workload workload, Policy policy) {
        return figures(workload, policy).count(VmEvent.SWAP_OUT);
    }

    @Test
    void allPoliciesPassExceptTheCpulessNode() {
        assertThat(RAN.isComplete()).isTrue();
        assertThat(RAN.passed()).isTrue();
        assertThat(RAN.rows()).filteredOn(row -> !row.passed()).isNotEmpty().allSatisfy(row -> {
            assertThat(row.policy()).isEqualTo(Policy.NUMA);
            assertThat(((Failure) row.outcome()).reason()).contains("is tag storage");
        });
    }

    @Test
    void anUnexpectedFailureFailsTheComparison() {
        PolicyMeasurement row =
                new PolicyMeasurement(Policy.NUMA, Workload.CHURN, 0, new Failure("leak", /* isExpected= */ false));
        assertThat(new PolicyComparison(RAN.size(), 1, List.of(row)).passed()).isFalse();
    }

    @Test
    void aRunReclaimsAndUsesLargeFoliosPinsAndTheDevice() {
        Figures figures = figures(Workload.ADOPTION, Policy.CMA_SHARED);
        assertThat(List.of(
                        VmEvent.LARGE_FOLIO,
                        VmEvent.SWAP_IN,
                        VmEvent.MIGRATION_FOR_TAGS,
                        VmEvent.MIGRATION_FOR_PIN,
                        VmEvent.MIGRATION_FOR_DEVICE))
                .allMatch(event -> figures.count(event) > 0);
    }

    @Test
    void oneTaggedServiceMakesFirstMteAsCostlyAsCarvedOut() {
        Figures carvedOut = figures(Workload.SERVICES, Policy.CARVED_OUT);
        assertThat(carvedOut.data()).isZero();
        assertThat(carvedOut.withheld()).isGreaterThan(0.5);
        assertThat(figures(Workload.SERVICES, Policy.FIRST_MTE).data()).isZero();
        assertThat(figures(Workload.ADOPTION, Policy.FIRST_MTE).data()).isPositive();
        assertThat(swappedOut(Workload.SERVICES, Policy.FIRST_MTE))
                .isGreaterThan(2 * swappedOut(Workload.SERVICES, Policy.CMA_SHARED));
    }

    @Test
    void excludingTaggedPagesFromCmaSwapsFarMore() {
        assertThat(swappedOut(Workload.EVERYTHING, Policy.CMA_SEPARATE))
                .isGreaterThan(5 * swappedOut(Workload.EVERYTHING, Policy.CMA_SHARED));
    }

    @Test
    void separateFreeListsMigrateLess() {
        assertThat(figures(Workload.CHURN, Policy.FREE_LISTS).migrationsPerTaggedPage())
                .isLessThan(figures(Workload.CHURN, Policy.CMA_SHARED).migrationsPerTaggedPage() / 2);
    }

    @Test
    void putBackSearchesItsList() {
        assertThat(figures(Workload.SERVICES, Policy.CMA_PUT_BACK).mostLooked()).isGreaterThan(1);
    }

    @Test
    void resultsDependOnlyOnTheSeed() {
        WorkloadSize size = new WorkloadSize(1024, 32, 2, 500);
        assertThat(compare(size, 3).rows())
                .isEqualTo(compare(size, 3).rows())
                .isNotEqualTo(compare(size, 4).rows());
    }

    @ParameterizedTest
    @CsvSource({"32, 32, 4, 40", "33, 5, 3, 40", "769, 4, 4, 5000", "1001, 5, 3, 5000", "769, 32, 1, 1"})
    void oddMachinesPass(int pages, int ratio, int block, int ticks) {
        PolicyComparison comparison = compare(new WorkloadSize(pages, ratio, block, ticks), /* seed= */ 0);
        assertThat(comparison.passed()).as("%s", comparison.rows()).isTrue();
        assertThat(comparison.steps() > 0).isEqualTo(pages <= 768);
    }

    @Test
    void aStopEndsTheRunInProgress() {
        AtomicBoolean hasTicked = new AtomicBoolean();
        WorkloadSize endless = new WorkloadSize(1024, 32, 1, 100_000_000);
        PolicyComparison stopped =
                PolicyComparison.runAll(endless, 0, (_, _, _) -> hasTicked.set(true), hasTicked::get, (_, _) -> {});
        assertThat(stopped.rows()).isEmpty();
    }

    @Test
    void readingBackFindsALostByteAndALostTag() {
        Manager manager = new Manager(Config.ofFrames(32));
        SimulatedProgram program = new SimulatedProgram(manager, /* pid= */ 1, /* pages= */ 4);
        program.start(/* pagesWithTags= */ 2);
        program.populate(4);
        program.readBack();

        manager.dontNeed(1, /* page= */ 3, 1);
        assertThatThrownBy(program::readBack)
                .isInstanceOf(WrongResult.class)
                .hasMessage("page 3 of process 1 holds 0, expected 4");
        manager.stg(1, Memory.pointer(/* page= */ 1, 0, /* tag= */ 0));
        assertThatThrownBy(program::readBack).isInstanceOf(Refused.class).hasMessageContaining("tag");
    }

    @ParameterizedTest
    @CsvSource({
        "31, 8, 1, 1, pages=31 is not 32 to 1048576", "1048577, 8, 1, 1, pages=1048577 is not 32 to 1048576",
        "64, 3, 1, 1, ratio=3 is not 4 to 32", "64, 33, 1, 1, ratio=33 is not 4 to 32",
        "64, 8, 0, 1, block=0 is not 1 to 4", "64, 8, 5, 1, block=5 is not 1 to 4",
        "64, 8, 1, 0, ticks=0 is not 1 to 100000000"
    })
    void sizesAreBounded(int pages, int ratio, int block, int ticks, String message) {
        assertThatThrownBy(() -> new WorkloadSize(pages, ratio, block, ticks)).hasMessage(message);
    }
}
