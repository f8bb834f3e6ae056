package dev.pagetwin.checker.linux.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.search.Scheduler.Share;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SchedulerTest {
    private static final long STEPS = 100 * SearchBudget.STEPS_PER_JOB;

    /** Never runs out of jobs. */
    private static final Source ENDLESS =
            () -> worker -> worker.count(Counter.STEPS, SearchBudget.STEPS_PER_JOB - SearchBudget.JOB_OVERHEAD);

    private record Surroundings(long triage, boolean more, boolean shouldStop) implements Scheduler.Listener {
        @Override
        public long take(Strategy strategy, JobResult result) {
            return triage;
        }

        @Override
        public void progress(long spent, long budget) {}

        @Override
        public boolean wantsMore(Corpus corpus) {
            return more;
        }
    }

    @ParameterizedTest
    @CsvSource({"0, false, false, 100", "0, true, false, 200", "1, false, false, 50", "0, true, true, 0"})
    void theBudgetCountsTriageAndIsExtendedOnlyOnRequest(long triage, boolean more, boolean stop, long jobs) {
        FakeSearch search = FakeSearch.of("", null);
        new Scheduler(search.corpus, List.of(new Share(Strategy.RANDOM, 1, ENDLESS)))
                .run(
                        new Engine.Threads(search.corpus.kernels(), 1, Stop.NEVER),
                        new SearchBudget(STEPS, 2 * STEPS),
                        new Surroundings(triage * SearchBudget.STEPS_PER_JOB, more, stop));
        assertThat(search.count(Counter.STEPS)).isEqualTo(jobs * SearchBudget.STEPS_PER_JOB);
    }

    @Test
    void eachStrategyGetsItsShare() {
        List<Share> shares = List.of(
                new Share(Strategy.DIRECTED, 6, ENDLESS),
                new Share(Strategy.REPLAY, 5, () -> null),
                new Share(Strategy.RACES, 2, ENDLESS),
                new Share(Strategy.RACES, 2, ENDLESS));
        assertThat(FakeSearch.of("", null).run(SearchBudget.of(STEPS), shares).rows())
                .extracting(row -> 100 * row.cost() / STEPS)
                .containsExactly(60L, 0L, 40L);
    }

    @Test
    void aSourceThatDoesNotSteerRunsOnTopOfTheBudgetAndUnseenByTheOthers() {
        List<Long> alone = new ArrayList<>();
        List<Long> accompanied = new ArrayList<>();
        Source aside = new Source() {
            @Override
            public Job next() {
                return ENDLESS.next();
            }

            @Override
            public boolean steersSearch() {
                return false;
            }
        };
        FakeSearch first = FakeSearch.of("", null);
        FakeSearch second = FakeSearch.of("", null);

        first.run(SearchBudget.of(STEPS), List.of(watching(first, alone)));
        second.run(
                SearchBudget.of(STEPS), List.of(watching(second, accompanied), new Share(Strategy.RACES, 10, aside)));

        assertThat(accompanied).isEqualTo(alone);
        assertThat(second.count(Counter.STEPS)).isEqualTo(STEPS + STEPS / 10);
    }

    /** A share whose source notes the steps that the corpus knows of at each of its jobs. */
    private static Share watching(FakeSearch search, List<Long> seen) {
        return new Share(Strategy.RANDOM, 1, () -> {
            seen.add(search.count(Counter.STEPS));
            return ENDLESS.next();
        });
    }

    @Test
    @Tag("slow")
    void theBudgetBoundsAllStrategiesAndEachHasRun() {
        FakeSearch search = FakeSearch.of("", "", CallType.COLD)
                .replaying(FakeSearch.input("one", "setup; mmap; madvise.cold; read"))
                .check(STEPS, Strategy.values());
        long longest = search.results.stream().mapToLong(JobResult::steps).max().orElseThrow();
        // The rules on reclaim and mlock add 2 %, and may end with a whole job.
        assertThat(search.count(Counter.STEPS)).isBetween(STEPS, STEPS * 102 / 100 + 2 * longest);
        assertThat(search.rows()).allMatch(row -> row.testsRun() > 0);
        assertThat(search.bugs()).isEmpty();
    }

    @Test
    void aHunkThatManyTransitionsRunDoesNotCrowdOutARareOne() {
        FakeSearch search = FakeSearch.of("", null, CallType.COLD, CallType.MLOCK);
        Dimension.VALUES.stream()
                .map(value -> search.corpus.validStartStates().nearestWith(StartState.DEFAULT, List.of(value)))
                .forEach(start -> search.make(TransitionChecks.READ_BACK_IF_PATCH_RAN, start + "; madvise.cold"));
        search.make(TransitionChecks.READ_BACK_IF_PATCH_RAN, "default; mlock", "default; fork");
        List<CallType> turns = new CorpusQueue(search.corpus, Integer.MAX_VALUE, _ -> true)
                .nextTransitions(100).stream()
                        .map(transition -> transition.move().type())
                        .toList();
        assertThat(turns).containsOnly(CallType.COLD, CallType.MLOCK);
        assertThat(Collections.frequency(turns, CallType.MLOCK)).isBetween(20, 80);
    }

    @Test
    void anyCallIsWorthWorkUntilEachChangedFunctionHasRun() {
        FakeSearch search = FakeSearch.of("", null, CallType.COLD, CallType.MLOCK);
        search.make(TransitionChecks.READ_BACK_IF_PATCH_RAN, "default; mlock");
        assertThat(search.corpus.maxUsefulDistance()).isEqualTo(Corpus.Distance.ELSEWHERE);
        // If an error path were enough, the strategies that start from plain calls would have none.
        search.make(TransitionChecks.READ_BACK_IF_PATCH_RAN, "default; madvise.cold fail-nth=1");
        assertThat(search.corpus.maxUsefulDistance()).isEqualTo(Corpus.Distance.IN_CHANGED_FUNCTION);
        search.make(TransitionChecks.READ_BACK_IF_PATCH_RAN, "default; madvise.cold");
        assertThat(search.corpus.maxUsefulDistance()).isEqualTo(Corpus.Distance.AT_PATCH);
    }
}
