package dev.pagetwin.checker.model.coverage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Race coverage reports both uncovered races and races wrongly declared impossible. */
class RaceCoverageTest {
    private static final Preset PRESET = Objects.requireNonNull(Presets.named("tiny-swap"));

    private static final Machine IDLE = Machine.boot(PRESET.bounds());

    private static OpKind kind(String name) {
        return Ops.KINDS.stream()
                .filter(kind -> kind.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private static InFlight inFlight(String name) {
        return InFlight.ALL.stream()
                .filter(i -> i.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private static Machine inSwapoff() {
        return new Swapoff().apply(IDLE).machine();
    }

    @Test
    void nothingIsReachedBeforeAnythingIsCounted() {
        RaceCoverage empty = new RaceCoverage();
        assertThat(empty.reached()).isZero();
        assertThat(empty.reachedThoughImpossible()).isEmpty();
        assertThat(empty.neverReached()).isNotEmpty().allMatch(race -> ImpossibleRaces.whyImpossible(race) == null);
    }

    @Test
    void aRaceThatRanIsCovered() {
        RaceCoverage.Race unuse = new RaceCoverage.Race(inFlight("swapoff"), kind("unuse"));
        RaceCoverage races = new RaceCoverage();
        assertThat(races.neverReached()).contains(unuse);
        races.count(inSwapoff(), kind("unuse"));
        assertThat(races.neverReached()).doesNotContain(unuse);
        assertThat(races.reached()).isOne();
    }

    @Test
    void withNothingInFlightThereIsNoRace() {
        RaceCoverage races = new RaceCoverage();
        Ops.KINDS.forEach(kind -> races.count(IDLE, kind));
        assertThat(races.reached()).isZero();
    }

    @Test
    void reportsImpossibleRacesThatOccur() {
        RaceCoverage races = new RaceCoverage();
        RaceCoverage.Race wrong = new RaceCoverage.Race(inFlight("swapoff"), kind("flush-slot"));
        assertThat(ImpossibleRaces.whyImpossible(wrong)).isNotNull();
        races.count(inSwapoff(), kind("flush-slot"));
        assertThat(races.reachedThoughImpossible()).isEqualTo(List.of(wrong));
    }

    @Test
    void countsOfTwoSearchesAddUp() {
        RaceCoverage first = new RaceCoverage();
        RaceCoverage other = new RaceCoverage();
        first.count(inSwapoff(), kind("unuse"));
        other.count(inSwapoff(), kind("unuse"));
        other.count(inSwapoff(), kind("load"));
        first.add(other);
        int swapoff = InFlight.ALL.indexOf(inFlight("swapoff"));
        assertThat(first.timesOccurred(swapoff, Ops.KINDS.indexOf(kind("unuse"))))
                .isEqualTo(2);
        assertThat(first.reached()).isEqualTo(2);
    }
}
