package dev.pagetwin.checker.model.random;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.coverage.Coverage;
import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The generator's coverage of the specification. */
class GeneratorReachTest {
    private static final int STEPS_PER_PRESET = 1000;

    @Test
    @Tag("slow")
    void reachesMostRejectionsAndRacesAndNoImpossibleOne() {
        Coverage coverage = new Coverage();
        Presets.forRandomTests().forEach(preset -> run(preset, coverage));
        int rejections = 0;
        for (OpKind kind : Ops.KINDS) {
            var reasons = coverage.operations().get(kind.name()).rejected().keySet();
            assertThat(reasons).as(kind.name()).isSubsetOf(kind.rejections());
            rejections += reasons.size();
        }
        assertThat(rejections).isGreaterThanOrEqualTo(390);
        assertThat(coverage.races().reached()).isGreaterThanOrEqualTo(1150);
        assertThat(coverage.races().reachedThoughImpossible()).isEmpty();
    }

    private static void run(Preset preset, Coverage coverage) {
        Generator generator = new Generator(preset);
        long end = coverage.steps() + STEPS_PER_PRESET;
        for (long seed = 0; coverage.steps() < end; seed++) {
            Generator.RandomRun run = generator.randomRun(seed);
            Machine machine = Machine.boot(preset.bounds());
            for (int i = 0; i < run.stepsFromBoot() && coverage.steps() < end; i++) {
                Op op = run.nextOrNearMiss(machine);
                Outcome outcome = op.apply(machine);
                coverage.onStep(machine, op, outcome.result());
                machine = outcome.machine();
            }
        }
    }
}
