package dev.pagetwin.checker.litmus.syscall;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.litmus.plan.KnownOperations;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.List;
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
        List<OpKind> leftOut = RefinementSearch.leftOut(Presets.named(name));
        for (OpKind kind : leftOut) {
            System.out.println("SKIP in " + name + ": " + KnownOperations.whySkipped(kind));
        }
        // A new preset may be unable to map a page without its new operation.
        if (leftOut.isEmpty()) {
            assertThat(search.calls()).isNotEmpty();
        }
    }
}
