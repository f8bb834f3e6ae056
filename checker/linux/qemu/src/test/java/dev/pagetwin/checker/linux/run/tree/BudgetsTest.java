package dev.pagetwin.checker.linux.run.tree;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.linux.run.tree.Budgets.Purpose;
import java.util.EnumSet;
import org.junit.jupiter.api.Test;

class BudgetsTest {
    @Test
    void stepsBoundAllSearchesTogether() {
        Budgets budgets = new Budgets(new Budget(null, 6000L), EnumSet.allOf(Purpose.class));
        long deleted = budgets.forSearchOfUnreachedCode(Purpose.DELETED_LINES, 2)
                        .steps()
                + budgets.forSearchFromKnownCalls(Purpose.DELETED_LINES, 2).steps();
        assertThat(budgets.forFirstSearch().steps()
                        + deleted
                        + budgets.forSearchFromKnownCalls(Purpose.LOCKDEP, 1).steps())
                .isEqualTo(6000);
    }

    @Test
    void aSingleSearchGetsAllSteps() {
        assertThat(new Budgets(new Budget(null, 777L), EnumSet.of(Purpose.FIRST))
                        .forFirstSearch()
                        .steps())
                .isEqualTo(777);
    }

    @Test
    void byDefaultFurtherSearchesTakeNothingFromTheFirst() {
        assertThat(new Budgets(Budget.DEFAULT, EnumSet.allOf(Purpose.class)).forFirstSearch())
                .isEqualTo(Budget.DEFAULT);
    }
}
