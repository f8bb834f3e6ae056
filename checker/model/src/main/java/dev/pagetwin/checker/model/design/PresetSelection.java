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
 * Finds presets by the names that users give on the command line or in a test. A preset is a small machine
 * configuration with a set of operations. A name may be that of one preset, of a family of presets, or a list of
 * features such as {@code swap+fork}.
 */
public final class PresetSelection {
    private PresetSelection() {}

    /**
     * The preset with this name.
     *
     * @param optionName the option or parameter, for the error message
     * @throws BadInput if there is none
     */
    public static Preset presetNamed(String optionName, String name) {
        Preset preset = Presets.named(name);
        if (preset != null) {
            return preset;
        }
        // A widened preset is a larger variant of another one, which the messages call its twin.
        boolean namesWidenedPreset = Widening.in(name) != null;
        boolean isFeatureList = name.contains("+") && !name.contains("@") && !namesWidenedPreset;
        if (isFeatureList) {
            return ofFeatures(optionName, name);
        }
        if (namesWidenedPreset) {
            throw new BadInput(
                    optionName + ": found '" + name + "', expected the twin of a preset that swaps to one slot "
                            + "or forks once; see pagetwin list presets");
        }
        throw BadInput.unknown(optionName, name, "a preset", Presets.names(), "list presets");
    }

    /**
     * Expands names of presets and families; no names mean {@link Presets#forRandomTests}.
     *
     * @throws BadInput if a name is unknown
     */
    public static List<Preset> expandNames(String optionName, List<String> names) {
        List<Preset> presets = new ArrayList<>();
        for (String name : names) {
            List<Preset> family = Presets.family(name);
            presets.addAll(family.isEmpty() ? List.of(presetNamed(optionName, name)) : family);
        }
        return names.isEmpty()
                ? Presets.forRandomTests()
                : presets.stream().distinct().toList();
    }

    /**
     * The preset of features that are separated by commas or plus signs.
     *
     * @throws BadInput if one is unknown, or two are incompatible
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
