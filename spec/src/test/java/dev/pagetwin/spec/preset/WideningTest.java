package dev.pagetwin.spec.preset;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.op.Op;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WideningTest {
    private static List<Op> steps(Preset preset) {
        return preset.alphabet().stream().flatMap(List::stream).toList();
    }

    @Test
    void eachWidePresetHasEveryStepOfItsOriginal() {
        List<Preset> family = Presets.presetOrFamily("wide");
        assertThat(family).hasSizeGreaterThanOrEqualTo(50).doesNotHaveDuplicates();
        for (Preset wide : family) {
            Preset original = Presets.get(Widening.originalName(wide.name()));
            assertThat(steps(wide)).as(wide.name()).containsAll(steps(original));
            assertThat(wide.features()).isEqualTo(original.features());
        }
    }

    @Test
    void noDefaultHasAWidePreset() {
        assertThat(Presets.exhaustible()).allMatch(preset -> preset.widening() == null);
        assertThat(Presets.forRandomTests()).allMatch(preset -> preset.widening() == null);
    }

    @Test
    void anAddedAddressOnlyGetsAPageAndSwapsIt() {
        assertThat(Presets.get("wide-2slots-zap+adi").disabled())
                .contains("stg va=v1", "munmap va=v1", "munmap len=2", "mmap len=2")
                .doesNotContain("mmap va=v1", "fault va=v1", "reclaim.unmap va=v1", "swap-in.lookup va=v1");
    }

    @Test
    void aWidePresetTakesFeaturesInAnyOrderAndARelease() {
        assertThat(Presets.get("wide-3mms-zap+fork").name()).isEqualTo("wide-3mms-fork+zap");
        assertThat(Presets.get("wide-3mms-fork+zap@linux-7.3").widening()).isEqualTo(Widening.THREE_MMS);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "wide-2slots-fork+zap",
                "wide-2slots-swap+thp",
                "wide-3mms-swap+zap",
                "wide-3mms-tiny-unmap",
                "wide-3mms-wide-2slots-swap+fork",
                "wide-3mms-"
            })
    void thereIsNoWidePresetWhereTheRuleDoesNotApply(String name) {
        assertThat(Presets.presetOrFamily(name)).isEmpty();
    }
}
