package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.ExitCode;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code check} has one rule for {@code --steps} and {@code --for}. */
class BudgetTest {
    @TempDir
    private Path temp;

    private CliRun check(String budget) {
        return CliRun.of("check", "--design=mte-slab", budget, "--verbose", "--out", temp);
    }

    @ParameterizedTest
    @ValueSource(strings = {"--steps=100", "--for=1ms"})
    void aShortSearchEndsAtItsBudget(String budget) {
        CliRun result = check(budget);
        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(result.words()).contains("; use the default budget").doesNotContain("steps past the budget");
    }

    @Test
    @Tag("nightly")
    void theAdvisedStepsPass() {
        String needed = check("--steps=10000").words().split(", or at least --steps ")[1];
        CliRun advised = check("--steps=" + needed.strip());
        assertThat(advised.code()).as("%s", advised).isEqualTo(ExitCode.PASS);
    }
}
