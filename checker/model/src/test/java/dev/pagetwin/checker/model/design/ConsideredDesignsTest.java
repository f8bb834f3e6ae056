package dev.pagetwin.checker.model.design;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.explore.Exploration;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.Question;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the alternatives discussed for the 2020 MTE series; {@link ConsideredDesignsLargeTest} uses larger presets. */
@Tag("slow")
class ConsideredDesignsTest {
    @ParameterizedTest
    @ValueSource(strings = "swap+mprotect+migration")
    void tagsMayGoBackToThePageInTheSwapCacheIfTheyAreSavedAgain(String preset) throws IOException {
        check(preset);
    }

    static void check(String preset) throws IOException {
        Question question = Question.all(
                Objects.requireNonNull(Presets.named(preset)), Mte2020Design.CACHED, /* symmetry= */ false);
        ExplorationResult explored = Exploration.of(question, Options.defaults());
        assertThat(explored.failing()).isNull();
        assertThat(explored.isExhausted()).isTrue();
    }
}
