package dev.pagetwin.checker.model.design;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.explore.Exploration;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The tag storage series' divergences from the specification, and their shortest lengths. */
@Tag("slow")
class TagStorageDesignTest {
    private static @Nullable Integer divergesAfter(Design design, String preset) throws IOException {
        ExplorationSettings question = ExplorationSettings.wholePreset(
                Objects.requireNonNull(Presets.named(preset)), design, /* symmetry= */ true);
        ExplorationResult explored = Exploration.run(question, Options.defaults());
        List<?> failing = explored.failingSteps();
        return failing == null ? null : failing.size();
    }

    @ParameterizedTest
    @CsvSource({
        "tiny-storage-large, 2",
        "tiny-storage-order, 2",
        "tiny-storage-odd, 2",
        "tiny-storage-start, 2",
        "tag-storage+mprotect+migration, 5",
        "tag-storage+mprotect+ptrace, 5"
    })
    void v2Diverges(String preset, int steps) throws IOException {
        assertThat(divergesAfter(TagStorageDesign.V2, preset)).isEqualTo(steps);
    }

    @ParameterizedTest
    @CsvSource({"tiny-storage-order, 2", "tiny-storage-odd, 2", "tiny-storage-start, 2", "tiny-storage-swap, 9"})
    void v3Diverges(String preset, int steps) throws IOException {
        assertThat(divergesAfter(TagStorageDesign.V3, preset)).isEqualTo(steps);
    }

    @Test
    void v3IsRightWhereAFolioNeedsOneBlock() throws IOException {
        assertThat(divergesAfter(TagStorageDesign.V3, "tiny-storage-large")).isNull();
    }

    @Test
    @Tag("nightly")
    void v2AndV3HaveNoEffectWithFixedTagStorage() throws IOException {
        assertThat(divergesAfter(TagStorageDesign.V2, "contpte+mremap")).isNull();
        assertThat(divergesAfter(TagStorageDesign.V3, "contpte+mremap")).isNull();
    }
}
