package dev.pagetwin.checker.model.explore.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class SearchTest {
    private static final Options OPTIONS = Options.defaults().withMemory(64 << 20);

    private static SearchResult run(Model model, int workers) {
        return new Search(model, OPTIONS.withWorkers(workers)).run();
    }

    @ParameterizedTest
    @EnumSource(Dials.Form.class)
    void countsTheStatesOfTheDialsModel(Dials.Form form) {
        Dials dials = new Dials(4, 9, form);
        SearchResult found = run(dials, 2);
        assertThat(found.status()).isEqualTo(SearchResult.Status.EXHAUSTED);
        assertThat(found.distinctStates()).isEqualTo(dials.states());
        assertThat(found.transitions()).isEqualTo(4 * dials.states());
        assertThat(found.newStatesByDepth()).hasSize(dials.levels());
        assertThat(found.counters()).containsExactly(4 * dials.states() / 9);
        SearchResult.Coverage first = found.actions().get(0);
        SearchResult.Coverage others = found.actions().get(1);
        assertThat(List.of(first.enabled(), first.taken())).containsOnly(dials.states());
        assertThat(others.enabled()).isEqualTo(dials.states());
        assertThat(others.taken()).isEqualTo(3 * dials.states());
        assertThat(first.fresh() + others.fresh()).isEqualTo(dials.states() - 1);
        assertThat(found.collisionOdds() == 0).isEqualTo(dials.keys() == Model.Keys.EXACT);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 5, 100})
    void resultDoesNotDependOnTheWorkerCount(int workers) {
        for (Model model : List.of(new Tangle(30_000, 3, 7), new Dials(5, 6, Dials.Form.VARIABLE, 7000, Dials.NEVER))) {
            SearchResult alone = run(model, 1);
            assertThat(run(model, workers)).hasToString(alone.toString());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 5, 12, 20})
    void aBadStateIsFoundByAShortestTrace(int depth) {
        int[] position = new int[4];
        for (int i = 0; i < depth; i++) {
            position[i % 4]++;
        }
        long bad = ((position[0] * 6L + position[1]) * 6 + position[2]) * 6 + position[3];
        for (int workers : new int[] {1, 2, 3, 5}) {
            SearchResult found = run(new Dials(4, 6, Dials.Form.FIXED, bad, Dials.NEVER), workers);
            assertThat(found.status()).isEqualTo(SearchResult.Status.VIOLATED);
            assertThat(found.newStatesByDepth()).hasSize(depth + 1);
            ShortestTrace trace = found.violation().trace();
            assertThat(trace.length()).isEqualTo(depth);
            long[] last =
                    depth == 0 ? trace.initial() : trace.steps().get(depth - 1).state();
            assertThat(last).containsExactly(position[0], position[1], position[2], position[3]);
        }
    }

    @Test
    void aBadTransitionAddsOneStepToTheTrace() {
        SearchResult found = run(new Dials(3, 5, Dials.Form.KEY_ONLY, Dials.NEVER, 2 * 25 + 1), 2);
        assertThat(found.violation().property()).isEqualTo("bad step");
        assertThat(found.violation().trace().length()).isEqualTo(4);
        assertThat(found.violation().trace().steps().get(3).action()).isEqualTo(1);
        assertThat(found.violation().trace().steps().get(3).ordinal()).isEqualTo(1);
    }

    @Test
    void aBadStateBeatsABadStepFromItsLevel() {
        SearchResult found = run(new Dials(3, 5, Dials.Form.KEY_ONLY, 3, 2 * 25 + 1), 2);
        assertThat(found.violation().property()).isEqualTo("bad");
        assertThat(found.violation().trace().length()).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void matchesANaiveSearchOnRandomGraphs(long seed) {
        Tangle tangle = new Tangle(5000, 2, seed);
        List<Long> levels = new ArrayList<>();
        Set<Integer> seen = new HashSet<>(List.of(0, 1));
        long transitions = 0;
        for (List<Integer> level = List.of(1, 0); !level.isEmpty(); ) {
            levels.add((long) level.size());
            List<Integer> next = new ArrayList<>();
            for (int node : level) {
                List<Integer> to = tangle.successors(node);
                transitions += to.size();
                to.stream().filter(seen::add).forEach(next::add);
            }
            level = next;
        }
        SearchResult found = run(tangle, 2);
        assertThat(found.distinctStates()).isEqualTo(seen.size());
        assertThat(found.newStatesByDepth()).isEqualTo(levels);
        assertThat(found.transitions()).isEqualTo(transitions);
    }

    @Test
    void progressIsReportedFromTheStart() {
        List<SearchProgress> reports = new ArrayList<>();
        Dials dials = new Dials(4, 9, Dials.Form.FIXED);
        new Search(dials, OPTIONS.withObserver(reports::add)).run();
        assertThat(reports).hasSizeGreaterThan(dials.levels());
        assertThat(reports.get(0).depth()).isZero();
        assertThat(reports.getLast().queue()).isZero();
        assertThat(reports.getLast().distinct()).isEqualTo(dials.states());
        assertThat(reports.get(reports.size() / 2).memory()).isPositive();
        assertThat(reports.get(reports.size() - 2).left()).isBetween(0L, 10L);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 7, 40})
    void anInterruptedSearchReportsItsFinishedLevels(int polls) {
        Model model = new Dials(4, 9, Dials.Form.FIXED);
        AtomicLong left = new AtomicLong(polls);
        SearchResult stopped = new Search(model, OPTIONS.withStop(() -> left.getAndDecrement() <= 0)).run();
        assertThat(stopped.status()).isEqualTo(SearchResult.Status.INCOMPLETE);
        assertThat(stopped.reason()).isEqualTo("interrupted");
        assertThat(run(model, 1).newStatesByDepth())
                .startsWith(stopped.newStatesByDepth().toArray(Long[]::new));
    }

    @Test
    void anInterruptDoesNotLoseAViolationThatWasMet() {
        Model model = new Dials(3, 5, Dials.Form.KEY_ONLY, Dials.NEVER, 0);
        AtomicLong polls = new AtomicLong();
        SearchResult found =
                new Search(model, OPTIONS.withWorkers(1).withStop(() -> polls.incrementAndGet() > 1)).run();
        assertThat(found.status()).isEqualTo(SearchResult.Status.VIOLATED);
    }

    @Test
    void fullMemoryIsIncompleteAndNamesSpark() {
        Options fullHeap = OPTIONS.withStop(() -> {
            throw new OutOfMemoryError();
        });
        for (Options options : List.of(OPTIONS.withMemory(10_000), fullHeap)) {
            SearchResult found = new Search(new Dials(4, 9, Dials.Form.FIXED), options).run();
            assertThat(found.status()).isEqualTo(SearchResult.Status.INCOMPLETE);
            assertThat(found.reason()).contains("do not fit in a heap", "--engine spark");
        }
    }
}
