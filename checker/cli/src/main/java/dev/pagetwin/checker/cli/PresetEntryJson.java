package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.preset.Preset;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The JSON form of a preset, for {@code pagetwin list presets --json}. A preset is a named configuration of the model:
 * its size, and the operations that may run.
 *
 * @param theme a one-line description
 * @param bounds the sizes of the model, such as the number of processes
 * @param profile the settings of the modelled kernel
 * @param frozen the operations that the preset disables
 */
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

    /** The sizes of the model, by their JSON keys. The last three are left out at their minimum. */
    private static Map<String, Integer> boundsByName(Bounds bounds) {
        Map<String, Integer> numbers = new LinkedHashMap<>();
        numbers.put("mms", bounds.mms()); // processes
        numbers.put("vas", bounds.vas()); // virtual pages of a process
        numbers.put("pages", bounds.pages()); // page frames
        numbers.put("slots", bounds.slots()); // swap slots
        numbers.put("granules", bounds.granules()); // parts of a page that each have their own memory tag
        numbers.put("tags", bounds.tags()); // different values of a memory tag
        numbers.put("data", bounds.data()); // different values of a page's contents
        // The number of swap devices.
        if (bounds.devices() > 1) {
            numbers.put("devices", bounds.devices());
        }
        // The number of pages in the shmem file.
        if (bounds.offsets() > 0) {
            numbers.put("offsets", bounds.offsets());
        }
        // The number of PTEs in a contiguous block (arm64's contiguous bit).
        if (bounds.cont() > 0) {
            numbers.put("cont", bounds.cont());
        }
        return numbers;
    }

    /**
     * The kernel settings of a preset, by their JSON keys: when tags are saved, whether freed swap slots pass through a
     * cache, the kind of swap device, and whether every zeroed page also gets zero tags (scrubbing).
     */
    private static Map<String, String> settingsByName(Profile profile) {
        Map<String, String> settings = new TreeMap<>();
        settings.put("save", ValueText.text(profile.save()));
        settings.put("slotcache", profile.slotCache() ? "on" : "off");
        settings.put("device", ValueText.text(profile.device()));
        settings.put("scrub", profile.scrub() ? "on" : "off");
        return settings;
    }

    /** The operations that the preset disables, sorted. */
    static List<String> disabledOperations(Preset preset) {
        return preset.disabled().stream().sorted().toList();
    }
}
