package dev.pagetwin.spec.preset;

import dev.pagetwin.spec.id.Cpu;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds presets by name. There are three sorts of preset:
 *
 * <ul>
 *   <li>generated from a combination of {@link Features}, such as {@code swap+fork};
 *   <li>enlarged from a generated preset by {@link Widening}, such as {@code wide-3mms-swap+fork};
 *   <li>written by hand in {@code presets.txt}, such as {@code tiny-swap}.
 * </ul>
 *
 * <p>A family is a named group of presets. The families {@code pairs} and {@code triples} combine two or three
 * features, {@code core} has some of the pairs, and {@code wide} has the enlarged presets. A hand-written preset
 * belongs to the family with which its name begins, such as {@code tiny} or {@code medium}.
 */
public final class Presets {
    private static final PresetTable TABLE = PresetTable.read();

    /** Without the family bulk, whose few operations only set up states for the bulk calls. */
    public static final List<Preset> HAND_WRITTEN =
            TABLE.presets().stream().filter(preset -> !preset.triesBulkCalls()).toList();

    /** A holder class, so that these presets are generated only when they are needed. */
    private static final class ForRandomTests {
        static final List<Preset> PRESETS = Stream.of(
                        HAND_WRITTEN,
                        Features.pairs(pair -> hasReplaceableFeature(pair) || pair.contains("fork")),
                        Features.triples())
                .flatMap(List::stream)
                .toList();
    }

    private Presets() {}

    /**
     * The presets of random tests: the hand-written presets, some of the pairs, and the triples. A pair is included if
     * it has fork, swap, tag-storage or contpte. The other pairs would only add run time, since the hand-written
     * {@code medium} presets enable all operations anyway.
     */
    public static List<Preset> forRandomTests() {
        return ForRandomTests.PRESETS;
    }

    /** The presets that are searched exhaustively by default: the families pairs, triples and tiny. */
    public static List<Preset> exhaustible() {
        return Stream.of("pairs", "triples", "tiny")
                .flatMap(family -> members(family).stream())
                .toList();
    }

    /** The presets of {@code model-checked.tsv}: {@link #exhaustible}, and the families wide and bulk. */
    public static List<Preset> modelChecked() {
        return Stream.of(exhaustible(), members(Widening.FAMILY), members(Preset.BULK))
                .flatMap(List::stream)
                .toList();
    }

    /** The names of generated families, features and hand-written presets, to suggest after a typing error. */
    public static List<String> names() {
        List<String> names = new ArrayList<>(List.of("pairs", "triples", "core", Widening.FAMILY, Preset.BULK));
        names.addAll(Features.NAMES);
        TABLE.presets().forEach(preset -> names.add(preset.name()));
        return names;
    }

    /**
     * The preset with this name, or null. A suffix restricts the preset to a Linux release ({@code @linux-6.12}) or to
     * a model of CPU ({@code @bbml3}). A name may have both suffixes.
     */
    public static @Nullable Preset named(String name) {
        int suffixStart = name.lastIndexOf('@');
        if (suffixStart < 0) {
            return namedWithoutSuffix(TABLE.resolveAlias(name));
        }
        Preset unrestricted = named(name.substring(0, suffixStart));
        if (unrestricted == null) {
            return null;
        }
        return restrict(unrestricted, name.substring(suffixStart + 1));
    }

    private static @Nullable Preset restrict(Preset preset, String suffix) {
        Cpu cpu = Cpu.named(suffix);
        if (cpu != null) {
            // A CPU can be chosen only once, and only for a preset with contpte.
            return preset.runsOnAnyCpu() ? preset.restrictedToCpu(cpu) : null;
        }
        // The suffix is no CPU, so it must be a release. A preset can have only one release.
        boolean hasRelease = preset.name().contains("@linux");
        return hasRelease ? null : LinuxRelease.restrict(preset, suffix);
    }

    private static @Nullable Preset namedWithoutSuffix(String name) {
        List<String> features = Features.namedInPreset(name);
        if (!features.isEmpty()) {
            if (Features.conflict(features) != null) {
                return null;
            }
            Preset generated = Features.preset(features);
            Widening widening = Widening.in(name);
            return widening == null ? generated : widening.enlarge(generated);
        }
        return TABLE.presets().stream()
                .filter(preset -> preset.name().equals(name))
                .findFirst()
                .orElse(null);
    }

    /**
     * The preset of a name that is known to be valid.
     *
     * @throws IllegalArgumentException if there is none
     */
    public static Preset get(String name) {
        Preset preset = named(name);
        if (preset == null) {
            throw new IllegalArgumentException("no preset " + name);
        }
        return preset;
    }

    /** Returns the preset of this name if there is one, and otherwise all members of the family of this name. */
    public static List<Preset> presetOrFamily(String name) {
        Preset exact = named(name);
        if (exact != null) {
            return List.of(exact);
        }
        // A suffix such as @linux-6.12 is applied to each member. Members that cannot have it are left out.
        String family = name.replaceFirst("@.*", "");
        String suffix = name.substring(family.length());
        return members(family).stream()
                .flatMap(member -> Stream.ofNullable(named(member.name() + suffix)))
                .toList();
    }

    public static List<Preset> members(String family) {
        return switch (family) {
            case "pairs" -> Features.pairs(_ -> true);
            case "core" -> Features.pairs(Presets::isCorePair);
            case "triples" -> Features.triples();
            case Widening.FAMILY ->
                TABLE.widenedNames().stream().map(Presets::get).toList();
            default ->
                TABLE.presets().stream()
                        .filter(preset -> preset.family().equals(family))
                        .toList();
        };
    }

    /** Whether the pair joins a replaceable feature with shmem, or with a feature that changes PTEs, such as fork. */
    private static boolean isCorePair(List<String> pair) {
        String second = pair.get(1); // a replaceable feature always comes first in its pair
        return hasReplaceableFeature(pair) && (Features.PTE_CHANGES.contains(second) || pair.contains("shmem"));
    }

    private static boolean hasReplaceableFeature(List<String> features) {
        return !Collections.disjoint(features, Features.SUBJECTS);
    }
}
