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

/**
 * Chooses the presets on which a design (a scheme for managing memory tags) is tested, adapts them to the design, and
 * describes that choice for the report. A <i>preset</i> is a named machine configuration with a set of operations.
 */
public final class DesignPresets {
    private DesignPresets() {}

    /**
     * Returns the preset with the design's own <i>profile</i>: its settings for when tags are saved and zeroed.
     * pagetwin's reference implementation supports every profile, so its presets stay as they are.
     */
    public static Preset withProfileOfDesign(Preset preset, Design design) {
        Bounds bounds = preset.bounds();
        return preset.withBounds(bounds.withProfile(design.adaptProfile(bounds.profile())));
    }

    /**
     * The presets that apply to the design, which means that the design supports their features and sizes.
     *
     * @throws BadInput if no preset applies
     */
    public static List<Preset> supportedBy(List<Preset> presets, Design design) {
        List<Preset> supported =
                presets.stream().filter(preset -> appliesTo(preset, design)).toList();
        if (supported.isEmpty()) {
            throw new BadInput("design " + design.name() + ": no preset applies; "
                    + String.join("; ", skipLines(presets, design)));
        }
        return supported;
    }

    /**
     * Returns the notes for a report. There is one line for each reason to skip presets. Further lines name the CPU
     * variants, and say how many presets had to be adapted to the design.
     *
     * @throws BadInput if none of the presets applies to the design
     */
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
                    + " had to follow the design in when tags are saved and zeroed");
        }
        return notes;
    }

    /** Says on which CPU models the design is tested. {@link Cpu} explains how they differ. */
    private static String noteOnCpus(Design design) {
        String start = "contpte runs with and without hardware dirty management, ";
        if (design.cpus().equals(Cpu.ALL)) {
            return start + "at each level of break-before-make";
        }
        return start + "at break-before-make level 0, the strictest; the design never asks for the level";
    }

    /** The distinct reasons for which some of the presets do not apply to the design. */
    public static Set<String> skipReasons(List<Preset> presets, Design design) {
        return skippedByReason(presets, design).keySet();
    }

    private static boolean appliesTo(Preset preset, Design design) {
        return design.skipReason(preset.bounds()) == null;
    }

    /** The names of the presets that do not apply to the design, grouped by the reason. */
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

    /** One line for each reason to skip presets. The line names the first two presets that are skipped for it. */
    private static List<String> skipLines(List<Preset> presets, Design design) {
        List<String> lines = new ArrayList<>();
        skippedByReason(presets, design)
                .forEach((reason, names) -> lines.add("SKIP " + Phrases.first(2, names) + ": " + reason));
        return lines;
    }

    /**
     * Returns the presets, with added copies for the design's other CPU models. CPU models differ only in how they
     * treat contpte. So a preset is copied only if it has contpte, and is not tied to one CPU model already.
     */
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
