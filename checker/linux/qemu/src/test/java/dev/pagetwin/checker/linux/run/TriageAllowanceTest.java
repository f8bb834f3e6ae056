package dev.pagetwin.checker.linux.run;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.linux.run.SearchDriver.TriageAllowance;
import dev.pagetwin.checker.linux.search.SearchBudget;
import org.junit.jupiter.api.Test;

class TriageAllowanceTest {
    @Test
    void aBugOfTheBaseDoesNotUseUpTheDefaultSearch() {
        TriageAllowance allowance = new TriageAllowance(Budget.DEFAULT);
        assertThat(allowance.payAndReturnUnpaidSteps(100, /* runHasFailed= */ true))
                .isEqualTo(100);
        assertThat(allowance.payAndReturnUnpaidSteps(SearchBudget.FOR_PATCH.extended() - 40, /* runHasFailed= */ false))
                .isZero();
        assertThat(allowance.payAndReturnUnpaidSteps(100, /* runHasFailed= */ false))
                .isEqualTo(60);
        assertThat(new TriageAllowance(new Budget(null, 500L)).payAndReturnUnpaidSteps(100, /* runHasFailed= */ false))
                .isEqualTo(100);
    }
}
