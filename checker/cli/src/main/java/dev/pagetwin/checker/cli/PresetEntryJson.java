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
 * A preset, which is a named size of the model, as {@code pagetwin list --json} prints it.
 *
 * @param frozen the operations that the preset disables
 */
record PresetEntryJson(
        String name, String theme, Map<String, Integer> bounds, Map<String, String> profile, List<String> frozen) {
    static PresetEntryJson of(Preset preset) {
        return new PresetEntryJson(
                preset.name(),
                preset.theme(),
                boundsByName(preset.bounds()),
                settingsByName(preset.bounds().profile()),
                disabledOperations(preset));
    }

    /**
     * The sizes of the model, by their JSON keys. {@code mms} counts processes, {@code vas} the virtual pages of a
     * process, {@code pages} page frames, {@code slots} swap slots, and {@code granules} the tagged units of a page.
     * {@code tags} and {@code data} count the different values of a memory tag and of a page's contents. The size of an
     * optional feature is left out if the feature is unused.
     */
    private static Map<String, Integer> boundsByName(Bounds bounds) {
        Map<String, Integer> numbers = new LinkedHashMap<>();
        numbers.put("mms", bounds.mms());
        numbers.put("vas", bounds.vas());
        numbers.put("pages", bounds.pages());
        numbers.put("slots", bounds.slots());
        numbers.put("granules", bounds.granules());
        numbers.put("tags", bounds.tags());
        numbers.put("data", bounds.data());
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

    /** The operations that the preset disables, sorted. {@code Preset} and the JSON output call them frozen. */
    static List<String> disabledOperations(Preset preset) {
        return preset.frozen().stream().sorted().toList();
    }
}
