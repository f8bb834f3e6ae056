package dev.pagetwin.checker.linux.oracle.finding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.vm.FakeKernel;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Program;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * One program is run in the three {@link Disturbance#FEW} variants, which sleep for 300, 1,700 and 2,900 microseconds.
 */
class NoiseTest {
    private static final Program PROGRAM = Program.parse("setup; mmap; store data=1; load");

    private int runs;

    private Noise.Sighting losesData(String kernel, Disturbance disturbance) {
        runs++;
        Outcome outcome = new Runner(FakeKernel.parse(kernel)).run(disturbance.delay(PROGRAM));
        return outcome.hasCrashed() ? Noise.Sighting.UNKNOWN : Noise.Sighting.of(outcome.failure() != null);
    }

    private Noise.Decision<Disturbance> decide(String patched, String base, int repeats, Stop stop) {
        return Noise.decide(
                Disturbance.FEW.stream(),
                variant -> losesData(base, variant),
                variant -> losesData(patched, variant) == Noise.Sighting.SHOWN,
                repeats,
                stop);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            steady                 | lost-data on load                       | ''                                 | 3 | PATCH   | 6
            often enough           | lost-data on load unless sleep wait=300 | ''                                 | 2 | PATCH   | 6
            once is enough         | ''                                      | ''                                 | 0 | PATCH   | 3
            flaky                  | lost-data on load unless sleep wait=300 | ''                                 | 3 | CHANCE  | 4
            flaky on the base      | lost-data on load                       | lost-data on sleep wait=1700, load | 3 | BASE    | 2
            flaky on both          | lost-data on sleep wait=300, load       | lost-data on sleep wait=2900, load | 3 | BASE    | 3
            the base crashes first | lost-data on load                       | panic f on sleep wait=1700         | 3 | UNKNOWN | 2
            """)
    void decidesWithTheFewestRuns(
            String scenario, String patched, String base, int repeats, Noise.Cause cause, int expectedRuns) {
        assertThat(decide(patched, base, repeats, Stop.NEVER).cause()).isEqualTo(cause);
        assertThat(runs).isEqualTo(expectedRuns);
    }

    @Test
    void namesTheVariantInWhichTheBaseFails() {
        assertThat(decide("", "lost-data on sleep wait=1700, load", 0, Stop.NEVER)
                        .witness())
                .isEqualTo(Disturbance.FEW.get(1));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2, 5})
    void anInterruptBlamesNobody(int runsBeforeInterrupt) {
        assertThat(decide("lost-data on load", "", 3, () -> runs >= runsBeforeInterrupt)
                        .cause())
                .isEqualTo(Noise.Cause.UNKNOWN);
    }
}
