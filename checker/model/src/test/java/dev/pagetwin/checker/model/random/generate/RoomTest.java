package dev.pagetwin.checker.model.random.generate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Profile.SaveAt;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Mm;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Small presets can expose bugs between adjacent pages: a call that fails half-way, and two sets of saved tags at once.
 */
class RoomTest {
    private static final int WALKS = 400;

    private interface Sight {
        boolean is(Machine before, Op op, Outcome outcome);
    }

    /** Whether a random run in one of these small presets reaches the condition. */
    private static boolean happens(Predicate<Preset> where, Sight sight) {
        return Presets.exhaustible().stream().filter(where).anyMatch(preset -> {
            Generator generator = new Generator(preset);
            for (int seed = 0; seed < WALKS; seed++) {
                Machine m = Machine.boot(preset.bounds());
                for (Op op : generator.stepsOnSpecification(m, seed)) {
                    Outcome outcome = op.apply(m);
                    if (sight.is(m, op, outcome)) {
                        return true;
                    }
                    m = outcome.machine();
                }
            }
            return false;
        });
    }

    /** Whether a call that copies or moves PTEs is past the first one. */
    private static boolean isHalfWay(Mm mm) {
        return mm.call() instanceof Call.Forking f && mm.ptes().keys().indexOf(f.next()) > 0
                || mm.call() instanceof Call.Moving m
                        && !m.back()
                        && m.next() != null
                        && !m.next().equals(m.from());
    }

    @ParameterizedTest
    @CsvSource({"fork, fork.copy-pte", "mremap, mremap.move-pte"})
    @Tag("slow")
    void aCallThatGoesPteByPteFailsHalfWayWhileAPageIsInSwap(String path, String step) {
        Predicate<Preset> hasRoom = preset -> preset.bounds().vas() > 1
                && !preset.disabled().contains(path)
                && (Preset.CORE.contains(path) || preset.paths().contains(path));
        assertThat(happens(
                        hasRoom,
                        (before, op, outcome) -> outcome.result() instanceof Result.Failed
                                && Ops.kindOf(op).name().equals(step)
                                && before.slots().any(slot -> slot.state() == SlotState.IN_USE)
                                && before.mms().any(RoomTest::isHalfWay)))
                .isTrue();
    }

    @ParameterizedTest
    @EnumSource(SaveAt.class)
    void presetsCanSaveTheTagsOfTwoPagesAtOnce(SaveAt save) {
        Predicate<Preset> hasRoom = preset ->
                preset.bounds().slots() > 1 && preset.bounds().profile().save() == save;
        assertThat(happens(
                        hasRoom,
                        (before, _, _) -> before.slots().keys().stream()
                                        .filter(id -> before.tagStore().saved().has(id))
                                        .count()
                                > 1))
                .isTrue();
    }
}
