package dev.pagetwin.checker.linux.run.tree;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.search.FakeSearch;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SymptomTest {
    private static final Capabilities KERNEL = new Capabilities("6.12", 4096, Map.of(), true);

    @Test
    void anEarlierPatchIsBlamedOnlyForTheSameFailureAtBoot() {
        Capabilities less = FakeSearch.without(KERNEL, Feature.ZSWAP, "EINVAL");
        TestResult lost =
                VerdictTable.judge(ComparisonEvidence.ofFeatures(KERNEL, less).get(0));
        TestResult crash = TestResult.of("boot", Verdict.FAIL, "panic");
        assertThat(Stream.of(KERNEL, less).map(kernel -> Symptom.showsAtBoot(lost, KERNEL, kernel)))
                .containsExactly(false, true);
        assertThat(Stream.of(KERNEL, less).map(kernel -> Symptom.showsAtBoot(crash, KERNEL, kernel)))
                .containsExactly(false, false);
    }
}
