package dev.pagetwin.checker.litmus.syscall;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Searches every tiny preset, up to a number of states that fits the heap, and prints how far it got. */
@Tag("nightly")
class RefinementLargeTest {
    private static final int MAX_STATES = Integer.getInteger("pagetwin.refinement.states", 500_000);

    static Stream<String> presets() {
        return Presets.exhaustible().stream().map(Preset::name);
    }

    @ParameterizedTest
    @MethodSource("presets")
    void everyTinyPresetRefinesTheOracle(String name) {
        RefinementSearch search = RefinementSearch.of(Presets.named(name), MAX_STATES, Op::step);
        System.out.println(name + ": " + search);
        assertThat(search.calls()).isNotEmpty();
    }
}
