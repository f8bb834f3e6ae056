package dev.pagetwin.checker.audit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.search.CoveragePoints;
import dev.pagetwin.checker.search.CoveragePoints.Group;
import dev.pagetwin.checker.search.GeneratorCoverage;
import dev.pagetwin.checker.search.pair.CoverageModel;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** What the random search reaches has a target, and what it never does is named. */
class BlindSpotsTest {
    private static final Preset TINY = Objects.requireNonNull(Presets.named("tiny-reuse"));

    private static final int REJECTIONS = 390;
    private static final int RACES = 1150;
    private static final int PAIRS = 2000;
    private static final int TRIPLES = 350;

    /** A few spots of each group. */
    private static CoveragePoints few(int from, int to) {
        CoveragePoints spots = new CoveragePoints();
        for (Group group : Group.values()) {
            CoveragePoints.open(group).subList(from, to).forEach(spots::count);
        }
        return spots;
    }

    private static BlindSpots report(CoveragePoints random, boolean targets, List<CoverageModel.Reachable> explored) {
        return new BlindSpots(1, 10, 0, random, targets, explored);
    }

    /** The random search of all presets, from seed 0: as much as this has to be reached with so few steps. */
    @Test
    void inAThousandStepsOfEachPresetMostIsReached() {
        CoveragePoints met = new CoveragePoints();
        for (Preset preset : Presets.ALL) {
            GeneratorCoverage runs = new GeneratorCoverage(preset);
            runs.run(0, 1000);
            assertThat(runs.steps()).isEqualTo(1000);
            met.add(runs.spots());
        }
        BlindSpots report = new BlindSpots(Presets.ALL.size(), 1000L * Presets.ALL.size(), 0, met, false, List.of());
        assertThat(report.inSpite()).isEmpty();
        assertThat(report.met(Group.REJECTIONS)).isGreaterThanOrEqualTo(REJECTIONS);
        assertThat(report.met(Group.RACES)).isGreaterThanOrEqualTo(RACES);
        assertThat(report.met(Group.PAIRS)).isGreaterThanOrEqualTo(PAIRS);
        assertThat(met.paths().count()).isGreaterThanOrEqualTo(TRIPLES);
        assertThat(report.missed()).isEmpty();
    }

    @Test
    void eachThreePathsAreTogetherInSomePreset() {
        assertThat(PathTriples.of(Presets.ALL).apart()).isEmpty();
        PathTriples tiny = PathTriples.of(Presets.family("tiny"));
        assertThat(tiny.apart()).hasSize(tiny.all() - tiny.small()).contains("ksm with mremap and pmd");
    }

    @Test
    void aTargetThatIsMissedIsNamed() {
        BlindSpots report = report(few(0, 20), true, List.of());
        assertThat(report.missed()).hasSize(3).allMatch(missed -> missed.contains(": 20 of "));
        assertThat(report.sentence()).startsWith("INCONCLUSIVE: ");
        assertThat(report(few(0, 20), false, List.of()).missed()).isEmpty();
    }

    @Test
    void reportsPointsThatOnlyExhaustiveSearchReaches() {
        CoverageModel.Reachable met = new CoverageModel.Reachable(TINY, few(10, 30), 5, true);
        BlindSpots report = report(few(0, 20), false, List.of(met));
        for (Group group : Group.values()) {
            assertThat(report.known(group)).isEqualTo(20);
            assertThat(report.blind(group))
                    .isEqualTo(CoveragePoints.open(group).subList(20, 30).stream()
                            .map(CoveragePoints::name)
                            .toList());
        }
        assertThat(report.never(Group.REJECTIONS))
                .hasSize(CoveragePoints.open(Group.REJECTIONS).size() - 30);
        assertThat(report.never(Group.PAIRS)).isEmpty();
        assertThat(report.sentence()).startsWith("PASS: ").contains("reaches 30 that it does not");
        assertThat(report(few(0, 20), true, List.of(met)).missed())
                .anyMatch(missed -> missed.contains("50.0% of what the exhaustive search reaches"));
    }

    @Test
    void reportsHitsOfImpossiblePoints() {
        CoveragePoints wrong = new CoveragePoints();
        int closed = 0;
        while (CoveragePoints.isOpen(closed)) {
            closed++;
        }
        wrong.count(closed);
        assertThat(report(wrong, false, List.of()).missed())
                .containsExactly(CoveragePoints.name(closed) + " should be impossible");
    }
}
