package dev.pagetwin.spec.preset;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.op.Op;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class LinuxReleaseTest {
    private static List<Op> operations(Preset preset) {
        return preset.alphabet().stream().flatMap(List::stream).toList();
    }

    @ParameterizedTest
    @EnumSource
    void aReleaseDisablesExactlyTheOperationsThatItLacks(LinuxRelease release) {
        Preset real = Objects.requireNonNull(Presets.named("real"));
        Preset held = Objects.requireNonNull(Presets.named("real@" + release.text()));
        List<Op> taken = operations(real).stream().filter(release::supports).toList();
        assertThat(operations(held))
                .isEqualTo(taken)
                .hasSizeLessThan(operations(real).size());
    }

    @Test
    void onlySomeReleasesHaveASwapSlotCache() {
        assertThat(Presets.presetOrFamily("tiny@linux-7.3"))
                .noneMatch(held -> held.bounds().profile().slotCache());
        assertThat(Presets.presetOrFamily("tiny@linux-6.12"))
                .anyMatch(held -> held.bounds().profile().slotCache());
    }

    @Test
    void anUnknownReleaseIsNoPreset() {
        assertThat(Presets.presetOrFamily("tiny-sync@linux-5.4")).isEmpty();
        assertThat(Presets.presetOrFamily("tiny@linux-5.4")).isEmpty();
    }
}
