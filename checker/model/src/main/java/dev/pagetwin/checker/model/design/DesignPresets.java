package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Chooses and adapts the presets on which a design is tested, and describes that choice. */
public final class DesignPresets {
    private DesignPresets() {}

    /** The reference supports every profile, so its presets stay as they are. */
    public static Preset withProfileOfDesign(Preset preset, Design design) {
        Bounds bounds = preset.bounds();
        return preset.withBounds(bounds.withProfile(design.adaptProfile(bounds.profile())));
    }

    /** @throws BadInput if no preset applies */
    public static List<Preset> supportedBy(List<Preset> presets, Design design) {
        List<Preset> supported =
                presets.stream().filter(preset -> appliesTo(preset, design)).toList();
        if (supported.isEmpty()) {
            throw new BadInput("design " + design.name() + ": no preset applies; "
                    + String.join("; ", skipLines(presets, design)));
        }
        return supported;
    }

    /** @throws BadInput if none of the presets applies to the design */
    public static List<String> notes(List<Preset> presets, Design design) {
        List<String> notes = new ArrayList<>(skipLines(presets, design));
        long adaptedPresets = supportedBy(presets, design).stream()
                .filter(preset -> !withProfileOfDesign(preset, design).equals(preset))
                .count();
        boolean isRunOnSeveralCpus =
                design.cpus().size() > 1 && presets.stream().anyMatch(Preset::runsOnAnyCpu);
        if (isRunOnSeveralCpus) {
            notes.add(noteOnCpus(design));
        }
        if (adaptedPresets > 0) {
            // The report calls a preset a "small model".
            notes.add(Phrases.count(adaptedPresets, "small model")
                    + " ran with the design's own times for saving and zeroing tags");
        }
        return notes;
    }

    private static String noteOnCpus(Design design) {
        String start = "contpte runs with and without hardware dirty management, ";
        if (design.cpus().equals(Cpu.ALL)) {
            return start + "at each level of break-before-make";
        }
        return start + "at break-before-make level 0, the strictest; the design never asks for the level";
    }

    public static Set<String> skipReasons(List<Preset> presets, Design design) {
        return skippedByReason(presets, design).keySet();
    }

    private static boolean appliesTo(Preset preset, Design design) {
        return design.skipReason(preset.bounds()) == null;
    }

    private static Map<String, List<String>> skippedByReason(List<Preset> presets, Design design) {
        Map<String, List<String>> byReason = new TreeMap<>();
        for (Preset preset : presets) {
            String reason = design.skipReason(preset.bounds());
            if (reason != null) {
                byReason.computeIfAbsent(reason, _ -> new ArrayList<>()).add(preset.name());
            }
        }
        return byReason;
    }

    private static List<String> skipLines(List<Preset> presets, Design design) {
        List<String> lines = new ArrayList<>();
        skippedByReason(presets, design)
                .forEach((reason, names) -> lines.add("SKIP " + Phrases.first(2, names) + ": " + reason));
        return lines;
    }

    /** CPU models differ only in contpte, so only a preset with contpte and no fixed CPU is copied. */
    public static List<Preset> onEachCpu(List<Preset> presets, Design design) {
        List<Preset> expanded = new ArrayList<>();
        for (Preset preset : presets) {
            expanded.add(preset);
            if (preset.runsOnAnyCpu()) {
                // The preset itself covers the first CPU model.
                design.cpus().stream().skip(1).map(preset::restrictedToCpu).forEach(expanded::add);
            }
        }
        return expanded;
    }
}
