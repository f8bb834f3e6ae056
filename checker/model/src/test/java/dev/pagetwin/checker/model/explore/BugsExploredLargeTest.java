package dev.pagetwin.checker.model.explore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.explain.ExhaustiveTraceSimplifier;
import dev.pagetwin.checker.model.twin.Compare;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Simplifies the traces of {@link BugsExploredTest} as for a counterexample file. */
@Tag("nightly")
class BugsExploredLargeTest {
    @ParameterizedTest
    @MethodSource("dev.pagetwin.checker.model.explore.BugsExploredTest#tiny")
    void aPlainRunIsAsShortAndShowsTheBug(SeededBug bug) throws IOException {
        Counterexample plain = ExhaustiveTraceSimplifier.toCounterexample(
                bug.design(), Compare.STATE, bug, BugsExploredTest.preset(bug), BugsExploredTest.found(bug));
        assertThat(plain.steps()).hasSize(bug.shortest());
        assertThat(plain.minimal().text()).isEqualTo(bug.shortest() + " steps, shortest possible");
        assertThat(bug.isShownBy(plain.divergence())).isTrue();
    }
}
