package dev.pagetwin.spec.preset;

import dev.pagetwin.spec.id.Cpu;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Presets by name: those generated from {@link Features}, their twins by {@link Widening}, and hand-written ones. In a
 * counterexample the preset name is informational; the bounds beside it are authoritative.
 */
public final class Presets {
    private static final PresetTable TABLE = PresetTable.read();

    /** The presets of {@code presets.txt}, in its order. */
    public static final List<Preset> HAND_WRITTEN = TABLE.presets();

    /** A class of its own, so that a search of one preset does not generate these. */
    private static final class ForRandomTests {
        static final List<Preset> PRESETS = Stream.of(
                        HAND_WRITTEN,
                        Features.pairs(pair -> hasSubject(pair) || pair.contains("fork")),
                        Features.triples())
                .flatMap(List::stream)
                .toList();
    }

    private Presets() {}

    /**
     * The presets of random tests: the hand-written ones, each pair with fork or one of the {@link Features#SUBJECTS},
     * and the triples. Other pairs would only take their time, since the medium presets have all operations.
     */
    public static List<Preset> forRandomTests() {
        return ForRandomTests.PRESETS;
    }

    private static boolean hasSubject(List<String> features) {
        return !Collections.disjoint(features, Features.SUBJECTS);
    }

    /** The presets that are exhausted by default: the families pairs, triples and tiny. */
    public static List<Preset> exhaustible() {
        return Stream.of("pairs", "triples", "tiny")
                .flatMap(family -> members(family).stream())
                .toList();
    }

    /** The presets of {@code model-checked.tsv}: the {@link #exhaustible} ones, and then the family wide. */
    public static List<Preset> modelChecked() {
        return Stream.concat(exhaustible().stream(), members(Widening.FAMILY).stream())
                .toList();
    }

    /** The names of families, features and hand-written presets, for suggestions. */
    public static List<String> names() {
        List<String> names = new ArrayList<>(List.of("pairs", "triples", "core", Widening.FAMILY));
        names.addAll(Features.NAMES);
        HAND_WRITTEN.forEach(preset -> names.add(preset.name()));
        return names;
    }

    /**
     * The preset with this name, or null. Suffixes choose a release ({@code @linux-6.12}) and a CPU ({@code @bbml3}).
     */
    public static @Nullable Preset named(String name) {
        int at = name.lastIndexOf('@');
        if (at < 0) {
            return withoutRelease(TABLE.resolve(name));
        }
        Preset generic = named(name.substring(0, at));
        if (generic == null) {
            return null;
        }
        Cpu cpu = Cpu.named(name.substring(at + 1));
        if (cpu != null) {
            return generic.runsOnAnyCpu() ? generic.onlyOn(cpu) : null;
        }
        return generic.name().contains("@linux") ? null : LinuxRelease.held(generic, name.substring(at + 1));
    }

    private static @Nullable Preset withoutRelease(String name) {
        List<String> features = Features.in(name);
        if (!features.isEmpty()) {
            if (Features.conflict(features) != null) {
                return null;
            }
            Preset generated = Features.preset(features);
            Widening widening = Widening.in(name);
            return widening == null ? generated : widening.twinOf(generated);
        }
        return HAND_WRITTEN.stream()
                .filter(p -> p.name().equals(name))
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

    /** The presets that a name means: itself, or all members of a family. */
    public static List<Preset> family(String name) {
        Preset exact = named(name);
        String family = name.replaceFirst("@.*", "");
        return exact != null
                ? List.of(exact)
                : members(family).stream()
                        .flatMap(p -> Stream.ofNullable(named(p.name() + name.substring(family.length()))))
                        .toList();
    }

    /** The members of a family, even if one of them has the name of the family; empty for an unknown name. */
    public static List<Preset> members(String family) {
        return switch (family) {
            case "pairs" -> Features.pairs(pair -> true);
            case "core" ->
                Features.pairs(pair ->
                        hasSubject(pair) && (Features.PTE_CHANGES.contains(pair.get(1)) || pair.contains("shmem")));
            case "triples" -> Features.triples();
            case Widening.FAMILY -> TABLE.twins().stream().map(Presets::get).toList();
            default ->
                HAND_WRITTEN.stream().filter(p -> p.family().equals(family)).toList();
        };
    }
}
