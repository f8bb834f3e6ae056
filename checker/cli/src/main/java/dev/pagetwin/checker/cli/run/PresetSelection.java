package dev.pagetwin.checker.cli.run;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.List;

/** Presets by name. */
public final class PresetSelection {
    private PresetSelection() {}

    /** The preset with this name. */
    public static Preset one(String name) {
        Preset preset = Presets.named(name);
        if (preset == null) {
            throw unknown(name);
        }
        return preset;
    }

    /** Expands preset and family names; no names mean all presets. */
    public static List<Preset> of(List<String> names) {
        List<Preset> presets = new ArrayList<>();
        for (String name : names) {
            List<Preset> family = Presets.family(name);
            if (family.isEmpty()) {
                throw unknown(name);
            }
            presets.addAll(family);
        }
        return names.isEmpty() ? Presets.ALL : presets.stream().distinct().toList();
    }

    private static BadInput unknown(String name) {
        return BadInput.unknown(
                "--preset",
                name,
                "a preset",
                Presets.ALL.stream().map(Preset::name).toList(),
                "list presets");
    }
}
