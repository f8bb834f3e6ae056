// SPDX-License-Identifier: Apache-2.0
package dev.pagetwin.checker.linux.search.strategy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.FakeSearch;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PagingChecksTest {
    private static final String KEEPS_PAGES = "unreclaimable on load";

    /** Bit 3 of kpageflags is uptodate. The fake has no page that is mlocked. */
    private static final String FORGETS_MLOCK = "page-flag 3 on mlock";

    private static FakeSearch search(String patched, String base) {
        FakeSearch search = FakeSearch.of(patched, base, CallType.LOAD)
                .make(TransitionChecks.READ_BACK_IF_PATCH_RAN, "default; load");
        return search.run(Strategy.DIRECTED, new PagingChecks(search.corpus));
    }

    private static long count(FakeSearch search, Counter counter) {
        return search.corpus.total().statistics().get(counter);
    }

    @Test
    void aCorrectKernelPasses() {
        FakeSearch search = search("", "");

        assertThat(search.bugs()).isEmpty();
        assertThat(count(search, Counter.CHECKED_FOR_PAGING)).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({KEEPS_PAGES + ", mapped page not reclaimed", FORGETS_MLOCK + ", page not mlocked"})
    void aPatchFailsIfItsBaseKeepsTheRule(String bug, String title) {
        assertThat(search(bug, "").bugs()).singleElement().satisfies(found -> {
            assertThat(found.isNew()).isTrue();
            assertThat(found.finding().failure().title()).isEqualTo(title);
            assertThat(found.finding().failure().mayBeSecurityBug()).isFalse();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {KEEPS_PAGES, FORGETS_MLOCK})
    void aPatchIsNotHeldToARuleThatItsBaseBreaks(String bug) {
        FakeSearch search = search(bug, bug);

        assertThat(search.bugs()).isEmpty();
        assertThat(count(search, Counter.PAGING_BROKEN_ON_BASE)).isEqualTo(1);
    }

    @Test
    void aKernelWithoutABaseIsHeldToTheRules() {
        assertThat(search(KEEPS_PAGES, null).bugs()).singleElement().matches(Bug::isNew);
    }

    @Test
    void eachStateWhosePagesDifferIsHeldToTheRules() {
        String patched = "page-flag 4 on madvise.cold; unreclaimable on setup zswap=yes, madvise.cold";
        FakeSearch search = FakeSearch.of(patched, "", CallType.COLD)
                .make(TransitionChecks.COMPARE, "default; madvise.cold", "zswap=on; madvise.cold", "default; load");
        Source checks = new PagingChecksOfDifferences(search.corpus);
        assertThat(checks.testsLeftOut().values()).containsExactly(2L);

        search.run(Strategy.DIRECTED, checks);

        assertThat(search.blamed().failure().title()).isEqualTo("mapped page not reclaimed");
        assertThat(checks.testsLeftOut().values()).containsExactly(0L);
    }

    @Test
    void aCheckHoldsMostDifferingStatesToTheRules() {
        FakeSearch search = FakeSearch.of("page-flag 4 on madvise.cold", "", CallType.COLD)
                .make(TransitionChecks.COMPARE, "default; madvise.cold")
                .check(3_000, Strategy.DIRECTED);

        assertThat(count(search, Counter.CHECKED_FOR_PAGING))
                .isGreaterThan(search.corpus.differingStates().countWaitingForPagingRules());
    }

    @Test
    void aLockedStateIsJudgedWithoutAFurtherMlock() {
        State state = State.parse("default; mlock; load");

        assertThat(PagingJob.programsFor(FakeSearch.FEATURES, state.beforeLastMove(), state.lastMove()))
                .anySatisfy(program -> assertThat(program.calls())
                        .extracting(Call::type)
                        .containsOnlyOnce(CallType.MLOCK)
                        .doesNotContain(CallType.MUNLOCK));
    }
}
