package dev.pagetwin.checker.csource.coverage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class SourceCoverageTest {
    @Test
    void aTrialLeavesNoTestOfACpuFeature() {
        SourceCoverage coverage = new SourceCoverage(List.of());
        coverage.recordFeatureTest("save", "MTE", true);

        coverage.runWithoutCoverage(() -> {
            coverage.recordFeatureTest("save", "MTE", false);
            coverage.recordFeatureTest("restore", "MTE", true);
            return true;
        });

        assertThat(coverage.report()).extracting("featureNotes").isEqualTo(List.of("save ran only with MTE"));
    }
}
