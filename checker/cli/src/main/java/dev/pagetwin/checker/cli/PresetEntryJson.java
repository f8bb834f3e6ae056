package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.preset.Preset;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A preset in JSON. {@code theme} is its description, and {@code frozen} lists the operations that it disables. */
record PresetEntryJson(
        String name, String theme, Map<String, Integer> bounds, Map<String, String> profile, List<String> frozen) {
    static PresetEntryJson of(Preset preset) {
        return new PresetEntryJson(
                preset.name(),
                preset.description(),
                boundsByName(preset.bounds()),
                settingsByName(preset.bounds().profile()),
                disabledOperations(preset));
    }

    private static Map<String, Integer> boundsByName(Bounds bounds) {
        Map<String, Integer> numbers = new LinkedHashMap<>();
        numbers.put("mms", bounds.mms());
        numbers.put("vas", bounds.vas());
        numbers.put("pages", bounds.pages());
        numbers.put("slots", bounds.slots());
        numbers.put("granules", bounds.granules()); // per page
        numbers.put("tags", bounds.tags()); // distinct tag values
        numbers.put("data", bounds.data()); // distinct page contents
        if (bounds.devices() > 1) {
            numbers.put("devices", bounds.devices());
        }
        // Pages in the shmem file.
        if (bounds.offsets() > 0) {
            numbers.put("offsets", bounds.offsets());
        }
        // PTEs in a contpte block.
        if (bounds.cont() > 0) {
            numbers.put("cont", bounds.cont());
        }
        if (bounds.thresholds() > 0) {
            numbers.put("thresholds", bounds.thresholds());
        }
        return numbers;
    }

    private static Map<String, String> settingsByName(Profile profile) {
        Map<String, String> settings = new TreeMap<>();
        settings.put("save", ValueText.text(profile.save()));
        settings.put("slotcache", profile.slotCache() ? "on" : "off");
        settings.put("device", ValueText.text(profile.device()));
        settings.put("scrub", profile.scrub() ? "on" : "off");
        return settings;
    }

    static List<String> disabledOperations(Preset preset) {
        return preset.disabled().stream().sorted().toList();
    }
}
