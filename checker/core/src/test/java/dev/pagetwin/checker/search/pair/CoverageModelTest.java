package dev.pagetwin.checker.search.pair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.engine.Options;
import dev.pagetwin.checker.search.CoveragePoints;
import dev.pagetwin.checker.search.GeneratorCoverage;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.OpKind;
import dev.pagetwin.spec.op.Ops;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Random testing hits no coverage point that the exhaustive search misses. */
class CoverageModelTest {
    private static final Preset PRESET = Objects.requireNonNull(Presets.named("tiny-reuse"));

    private static CoverageModel.Reachable met;

    @BeforeAll
    static void explore() throws IOException {
        met = CoverageModel.met(PRESET, Question.ANY, Options.defaults());
    }

    @Test
    void theSameStatesAndRejectionsAreMetAsByAnExploration() throws IOException {
        ExplorationResult explored = Exploration.of(Question.all(PRESET, null, true), Options.defaults());
        assertThat(met.exhausted()).isTrue();
        assertThat(met.states()).isEqualTo(explored.outcome().distinct());
        Set<String> given = new TreeSet<>();
        explored.coverageCounts().forEach((name, n) -> {
            if (n > 0 && name.startsWith("rejected ")) {
                given.add(name.substring("rejected ".length()));
            }
        });
        Set<String> spots = new TreeSet<>();
        for (OpKind kind : Ops.KINDS) {
            for (Rejection reason : Rejection.values()) {
                int spot = CoveragePoints.rejection(CoveragePoints.place(kind), reason);
                if (met.spots().has(spot)) {
                    spots.add(CoveragePoints.name(spot));
                }
            }
        }
        assertThat(spots).isEqualTo(given);
    }

    @Test
    void theRandomSearchMeetsNothingElse() {
        GeneratorCoverage walks = new GeneratorCoverage(PRESET);
        walks.run(0, 20_000);
        int both = 0;
        for (int spot = 0; spot < CoveragePoints.ALL; spot++) {
            if (CoveragePoints.group(spot) != CoveragePoints.Group.PAIRS
                    && walks.spots().has(spot)) {
                assertThat(met.spots().has(spot)).as(CoveragePoints.name(spot)).isTrue();
                both++;
            }
        }
        assertThat(both).isGreaterThan(100);
    }

    @Test
    void withLessDepthThereIsLessToMeet() throws IOException {
        CoverageModel.Reachable near = CoverageModel.met(PRESET, 3, Options.defaults());
        assertThat(near.exhausted()).isFalse();
        assertThat(near.states()).isLessThan(met.states());
        int fewer = 0;
        for (int spot = 0; spot < CoveragePoints.ALL; spot++) {
            assertThat(met.spots().has(spot) || !near.spots().has(spot))
                    .as(CoveragePoints.name(spot))
                    .isTrue();
            fewer += met.spots().has(spot) && !near.spots().has(spot) ? 1 : 0;
        }
        assertThat(fewer).isPositive();
    }
}
