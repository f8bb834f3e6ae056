package dev.pagetwin.checker.linux.report;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProgramReportTest {
    private static final String GOOD_END = "good\n".repeat(30);

    @ParameterizedTest
    @ValueSource(
            strings = {
                "FAIL: page 3",
                "mmap failed: 0x1000",
                "not ok 2 fork",
                "# not ok 2 nested",
                "Error: no tag",
                "tag mismatch",
                "passed: 3, failed: 10"
            })
    void anEarlyFailureIsShownBeforeTheEnd(String failure) {
        assertThat(ProgramReport.excerpt(failure + "\ngood\ngood\n" + GOOD_END))
                .startsWith("  | " + failure, "  (2 lines left out)", "  | good")
                .hasSize(32);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"ok 1 mmap fails", "[PASS] error path", "3 passed, 0 failed", "# Totals: pass:3 fail:0 error:0"})
    void aSuccessIsNotTakenForAFailure(String success) {
        assertThat(ProgramReport.excerpt(success + "\n" + GOOD_END)).containsOnly("  | good");
    }

    @Test
    void onlyTheFirstFailuresAreShown() {
        assertThat(ProgramReport.excerpt("fail\n".repeat(25) + GOOD_END))
                .containsSequence("  | fail", "  (15 lines left out)", "  | good")
                .hasSize(41);
    }

    @Test
    void aShortOutputIsShownAsItIs() {
        assertThat(ProgramReport.excerpt("good\nfail\n")).containsExactly("  | good", "  | fail");
    }
}
