package dev.pagetwin.checker.model.harm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class HarmTest {
    private static final int WALKS = 12;

    @Test
    void aCorrectStateHasNoHarmOrRisk() {
        for (Preset preset : Presets.forRandomTests()) {
            if (preset.isTiny()) {
                Generator generator = new Generator(preset);
                for (int seed = 0; seed < WALKS; seed++) {
                    Machine m = Machine.boot(preset.bounds());
                    Generator.RandomRun randomRun = generator.randomRun(seed);
                    for (int i = 0; i < randomRun.stepsFromBoot(); i++) {
                        Machine before = m;
                        Op op = randomRun.next(m);
                        m = op.apply(m).machine();
                        Accounting accounting = Accounting.of(m);
                        assertThat(HarmFinder.findHarm(m, List.of(), m, accounting, new StoreHistory()))
                                .as("%s %d %s", preset.name(), seed, op)
                                .isNull();
                        assertThat(RiskFinder.findRisk(
                                        before, m, m, accounting, new StoreHistory(), /* sameResult= */ true))
                                .as("%s %d %s", preset.name(), seed, op)
                                .isNull();
                    }
                }
            }
        }
    }
}
