package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.spec.preset.Features;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.preset.Widening;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Finds presets by name: {@code tiny-swap}, a family such as {@code pairs} or {@code tiny}, or features such as
 * {@code swap+fork}.
 */
public final class PresetSelection {
    private PresetSelection() {}

    /** @throws BadInput if no preset has this name */
    public static Preset presetNamed(String optionName, String name) {
        Preset preset = Presets.named(name);
        if (preset != null) {
            return preset;
        }
        // Find out what kind of unknown name this is, to give the most helpful error.
        boolean namesWidenedPreset = Widening.in(name) != null;
        // A suffix that begins with @ also asks for a variant, for example with another CPU model.
        boolean isFeatureList = name.contains("+") && !name.contains("@") && !namesWidenedPreset;
        if (isFeatureList) {
            return ofFeatures(optionName, name);
        }
        if (namesWidenedPreset) {
            throw new BadInput(
                    optionName + ": found '" + name + "', expected wide-2slots- before a preset with one swap slot, "
                            + "or wide-3mms- before one that forks once; see pagetwin list presets");
        }
        throw BadInput.unknown(optionName, name, "a preset", Presets.names(), "list presets");
    }

    /**
     * An empty list gives the default presets of random tests.
     *
     * @throws BadInput if a name is unknown
     */
    public static List<Preset> expandNames(String optionName, List<String> names) {
        if (names.isEmpty()) {
            return Presets.forRandomTests();
        }
        List<Preset> presets = new ArrayList<>();
        for (String name : names) {
            List<Preset> family = Presets.presetOrFamily(name);
            presets.addAll(family.isEmpty() ? List.of(presetNamed(optionName, name)) : family);
        }
        return presets.stream().distinct().toList();
    }

    /**
     * The features are separated by commas or plus signs.
     *
     * @throws BadInput if a feature is unknown, or two features are incompatible
     */
    public static Preset ofFeatures(String optionName, String list) {
        List<String> features =
                Stream.of(list.split("[,+]", -1)).map(String::strip).toList();
        for (String feature : features) {
            if (!Features.NAMES.contains(feature)) {
                throw BadInput.unknown(optionName, feature, "a feature", Features.NAMES, "list features");
            }
        }
        String conflict = Features.conflict(features);
        if (conflict != null) {
            throw new BadInput(optionName + ": the features '" + list + "' do not go together; " + conflict);
        }
        return Features.preset(features);
    }
}
