package dev.pagetwin.checker.model.explain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HarmSearchTest {
    private static Counterexample withHarm(String id, long steps) throws IOException, CexException {
        SeededBug bug = SeededBugs.ALL.stream()
                .filter(candidate -> candidate.id().equals(id))
                .findFirst()
                .orElseThrow();
        Preset preset = Objects.requireNonNull(Presets.named(bug.preset()));
        Counterexample found = Counterexamples.load(bug.file()).withImpact(null);
        return HarmSearch.withHarm(found, bug.design(), preset, Limit.ofSteps(steps));
    }

    @Test
    void findsTheUserVisibleEffectOfADivergence() throws IOException, CexException {
        Counterexample.Impact impact =
                Objects.requireNonNull(withHarm("fork-keeps-exclusive", 20_000).impact());
        assertThat(impact.steps()).isNotEmpty();
        assertThat(impact.harm().words()).contains("tags");
    }

    /** A premature VMA or a stale PTE in these bugs has no user-visible effect, however long the run. */
    @ParameterizedTest
    @ValueSource(strings = {"allocation-ignores-priority", "ptep-get-forgets-young", "reference-clears-one"})
    @Tag("slow")
    void anInvisibleDifferenceDoesNoHarm(String id) throws IOException, CexException {
        assertThat(withHarm(id, 20_000).impact()).isNull();
    }
}
