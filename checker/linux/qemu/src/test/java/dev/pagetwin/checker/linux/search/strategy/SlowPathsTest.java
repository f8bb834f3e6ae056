// SPDX-License-Identifier: Apache-2.0
package dev.pagetwin.checker.linux.search.strategy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.FakeSearch;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.strategy.slow.SlowPaths;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SlowPathsTest {

    /** Searches a patch to one file and one call, after other strategies have taken so many steps. */
    private static FakeSearch search(String bug, String file, CallType changed, long spent) {
        FakeSearch search = FakeSearch.of(bug, "", changed)
                .make(TransitionChecks.READ_BACK_IF_PATCH_RAN, "folio=hugetlb-contpte; mprotect");
        search.corpus.total().statistics().add(Counter.STEPS, spent);
        return search.run(Strategy.SLOW_PATHS, new SlowPaths(search.corpus, List.of(file), /* asked= */ false));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            arch/arm64/kernel/mte.c | lost-data on setup hugetlb=4, hibernate, read | lost data
            kernel/power/swap.c     | leak pages on hibernate no-room=yes           | leaked pages
            kernel/power/swap.c     | wrong-result on hibernate                     | EINVAL from hibernate
            mm/hugetlb.c            | lost-data on setup hugetlb=13, mprotect, read | lost data
            """)
    void patchingASlowPathsFilesRunsThatPath(String file, String bug, String title) {
        assertThat(search(bug, file, CallType.MPROTECT, SearchBudget.BEFORE_SLOW_PATHS)
                        .blamed()
                        .failure()
                        .title())
                .contains(title);
    }

    @Test
    void anUnrelatedPatchSkipsSlowPathsAndSaysSo() {
        FakeSearch search = search("", "mm/mprotect.c", CallType.MPROTECT, SearchBudget.FOR_PATCH.extended());
        assertThat(search.count(Counter.SLOW_PROGRAMS)).isZero();
        assertThat(search.rows().get(0).leftOut().get("hibernations, since the patch is elsewhere"))
                .isPositive();
    }

    @Test
    void aKernelThatDoesNotResumeIsNotAskedAgain() {
        FakeSearch search = FakeSearch.of("wrong-result on hibernate", null);
        search.run(Strategy.SLOW_PATHS, new SlowPaths(search.corpus, List.of(), /* asked= */ true));
        assertThat(search.rows().get(0).leftOut().get("hibernations, since the kernel did not resume"))
                .isPositive();
    }

    @Test
    void aShallowFailureDoesNotWaitForSlowPaths() {
        assertThat(search("", "mm/hugetlb.c", CallType.MPROTECT, 0).count(Counter.SLOW_PROGRAMS))
                .isZero();
    }

    @Test
    void codeThatNothingHasRunGetsOneTrialOfEachPath() {
        long spent = SearchBudget.FOR_PATCH.extended();
        assertThat(search("", "kernel/other.c", CallType.COMPACT, spent).count(Counter.SLOW_PROGRAMS))
                .isEqualTo(2);
        assertThat(search("leak pages on hibernate no-room=yes", "kernel/other.c", CallType.HIBERNATE, spent)
                        .bugs())
                .isNotEmpty();
    }
}
