package dev.pagetwin.checker.model.random;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.coverage.Coverage;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.checker.model.random.generate.StressSize;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class RandomSearchTest {
    /**
     * A default check covers every stress run, every operation and every property's precondition, so no check is
     * vacuous.
     */
    @Test
    void everyOperationAndEveryPreconditionIsReachedOverThePresets() {
        RunSchedule schedule =
                new RunSchedule(Designs.reference(), Compare.STATE, Presets.forRandomTests(), SeededBugRun.committed());
        RandomSearch search = new RandomSearch(schedule, BatchWorkers.threads(1));
        assertThat(search.run(0, Limit.ofSteps(schedule.defaultSteps()), Progress.NONE))
                .isNull();
        assertThat(search.rows()).filteredOn(PresetRow::isStress).hasSameSizeAs(StressSize.ofLap(0));
        Coverage total = search.coverage();
        assertThat(total.operations())
                .allSatisfy((name, counts) -> assertThat(counts.completed() + counts.failed())
                        .as(name)
                        .isPositive());
        assertThat(total.preconditions())
                .allSatisfy((name, reached) -> assertThat(reached).as(name).isPositive());
    }

    @Test
    void sameSeedGivesTheSameTraceAndAnotherSeedAnother() {
        for (Preset preset : Presets.forRandomTests()) {
            Machine boot = Machine.boot(preset.bounds());
            List<Op> trace = new Generator(preset).stepsOnSpecification(boot, 7);
            assertThat(new Generator(preset).stepsOnSpecification(boot, 7)).isEqualTo(trace);
            assertThat(new Generator(preset).stepsOnSpecification(boot, 8)).isNotEqualTo(trace);
        }
    }

    /** Two bugs change the state but rarely a result; the third leaks tag storage. */
    @ParameterizedTest
    @ValueSource(strings = {"move-forgets-slot", "mremap-loses-dirty", "adi-zap-leaks-tags"})
    void aDivergenceInResultsReproduces(String id) {
        SeededBug bug = Objects.requireNonNull(SeededBugs.named(id));
        Preset preset = Objects.requireNonNull(Presets.named(bug.preset()));
        RandomSearch search = new RandomSearch(preset, bug.design(), Compare.RESULTS);
        for (int i = 0; i < 200; i++) {
            RandomSearch.FailingRun found = search.run(1, Limit.ofSteps(100), Progress.NONE);
            if (found != null) {
                Run again = Run.of(preset.bounds(), bug.design(), Compare.RESULTS, found.ops());
                assertThat(again.divergence()).isEqualTo(found.divergence());
            }
        }
    }

    @Test
    void mostStepsAreEnabled() {
        for (Preset preset : Presets.forRandomTests()) {
            Machine boot = Machine.boot(preset.bounds());
            Generator generator = new Generator(preset);
            int rejected = 0;
            int steps = 0;
            for (int seed = 0; seed < 25; seed++) {
                Machine m = boot;
                Generator.RandomRun randomRun = generator.randomRun(seed);
                for (int i = 0; i < randomRun.stepsFromBoot(); i++) {
                    Outcome outcome = randomRun.next(m).apply(m);
                    rejected += outcome.result() instanceof Result.Rejected ? 1 : 0;
                    steps++;
                    m = outcome.machine();
                }
            }
            assertThat(rejected).as(preset.name()).isLessThan(steps / 5);
        }
    }
}
