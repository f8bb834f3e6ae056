package dev.pagetwin.checker.reviews.policy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.reviews.report.PoliciesReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The tag storage policies in a small machine, with pinned results. */
@Tag("slow")
class PolicyComparisonTest {
    private static final WorkloadSize SMALL = new WorkloadSize(48, 4, 1, 40);
    private static final PolicyComparison RAN =
            PolicyComparison.runAll(SMALL, 1, (_, _, _) -> {}, Stop.NEVER, (_, _) -> {});

    private static PolicyMeasurement row(Workload workload, String policy) {
        return RAN.rows(workload).stream()
                .filter(row -> row.policy().equals(policy))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void allPoliciesPassExceptTheCpulessNode() {
        assertThat(RAN.passed()).isTrue();
        assertThat(RAN.rows()).hasSize(Workload.values().length * Policies.ALL.size());
        assertThat(RAN.rows().stream().filter(row -> !row.passed()).map(PolicyMeasurement::policy))
                .isNotEmpty()
                .containsOnly("numa");
    }

    @Test
    void theNodeWithoutCpusTakesTagStorageForTagsWhenTheRestIsFull() {
        PolicyMeasurement row = row(Workload.SERVICES, "numa");
        Divergence wrong = Objects.requireNonNull(row.divergence());
        assertThat(wrong.failure()).isEqualTo(FailureClass.DIVERGENCE);
        assertThat(wrong.differences().get(0).path()).isEqualTo("result");
        assertThat(wrong.differences().get(0).spec()).isEqualTo("rejected not-taggable");
        assertThat(wrong.differences().get(0).impl()).isEqualTo("ok");
        assertThat(row.divergingStep()).startsWith("fault ");
        assertThat(row(Workload.SERVICES, "migrate-type").passed())
                .as("which differs in nothing else")
                .isTrue();
    }

    @Test
    void onlyClaimingAllStorageWithholdsMuchMemoryFromData() {
        for (PolicyMeasurement row : RAN.rows()) {
            boolean whole = row.policy().equals("first-mte") || row.policy().equals("carved-out");
            assertThat(row.unavailableFraction() > 0.05)
                    .as("%s in %s", row.policy(), row.workload())
                    .isEqualTo(whole);
        }
        assertThat(row(Workload.SERVICES, "carved-out").dataFraction()).isZero();
    }

    @Test
    void excludingTaggedPagesFromCmaFailsMoreAllocations() {
        assertThat(row(Workload.EVERYTHING, "cma-separate").failedTaggedAllocations())
                .isGreaterThan(row(Workload.EVERYTHING, "cma-shared").failedTaggedAllocations());
    }

    @Test
    void onlyPutBackScansMoreThanOneFrame() {
        for (PolicyMeasurement row : RAN.rows()) {
            assertThat(row.maxFramesScanned())
                    .isLessThanOrEqualTo(row.policy().equals("cma-put-back") ? SMALL.totalPages() : 1);
        }
        assertThat(row(Workload.EVERYTHING, "cma-put-back").maxFramesScanned()).isGreaterThan(1);
    }

    @Test
    void resultsDependOnlyOnTheSeed() {
        WorkloadSize tiny = new WorkloadSize(32, 4, 2, 10);
        assertThat(text(tiny, 3)).isEqualTo(text(tiny, 3)).isNotEqualTo(text(tiny, 4));
    }

    private static String text(WorkloadSize size, long seed) {
        PoliciesReport report =
                new PoliciesReport(PolicyComparison.runAll(size, seed, (_, _, _) -> {}, Stop.NEVER, (_, _) -> {}));
        List<String> lines = new ArrayList<>(report.workloadLines(Workload.SERVICES, Colours.PLAIN));
        lines.add(Json.of(report.json())
                .toString()
                .replace("\"seed\":" + seed, "")
                .replace("Seed " + seed, ""));
        return String.join("\n", lines).replace("Seed " + seed, "");
    }

    @Test
    void eachPolicyHasANameAndASentence() {
        assertThat(Policies.ALL.stream().map(policy -> policy.get().name()))
                .doesNotHaveDuplicates()
                .hasSize(9);
        assertThat(Policies.ALL.stream()
                        .map(policy -> policy.get())
                        .filter(Policy::allowsTaggedPageInStorage)
                        .map(Policy::name))
                .containsExactly("numa");
    }

    @ParameterizedTest
    @CsvSource({
        "31, 8, 1, 1, pages=31 is not 32 to 768", "769, 8, 1, 1, pages=769 is not 32 to 768",
        "64, 3, 1, 1, ratio=3 is not 4 to 32", "64, 33, 1, 1, ratio=33 is not 4 to 32",
        "64, 8, 0, 1, block=0 is not 1 to 4", "64, 8, 5, 1, block=5 is not 1 to 4",
        "64, 8, 1, 0, ticks=0 is not 1 to 100000"
    })
    void sizesAreBounded(int pages, int ratio, int block, int ticks, String message) {
        assertThatThrownBy(() -> new WorkloadSize(pages, ratio, block, ticks)).hasMessage(message);
    }

    @ParameterizedTest
    @CsvSource({"32, 32, 4", "768, 4, 4", "33, 5, 3", "768, 32, 1"})
    void extremeSizesGiveValidMachines(int pages, int ratio, int block) {
        WorkloadSize size = new WorkloadSize(pages, ratio, block, 1);
        assertThat(size.bounds(dev.pagetwin.spec.Profile.Claim.ON_DEMAND).pages())
                .isEqualTo(size.totalPages());
        for (Workload workload : Workload.values()) {
            int max = 0;
            for (int program = 0; program < WorkloadSize.PROGRAMS; program++) {
                max = Math.max(max, workload.workingSetPages(program, size));
            }
            assertThat(max).isBetween(1, size.vmaPages());
        }
    }
}
