package dev.pagetwin.spec.preset;

import java.util.List;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** All presets. In a counterexample the preset name is informational; the bounds beside it are authoritative. */
public final class Presets {
    /** In the order of {@code presets.txt}, which defines them. */
    public static final List<Preset> ALL = PresetTable.read();

    private Presets() {}

    /** The preset with this name and optional release suffix ({@code @linux-6.12}), or null. */
    public static @Nullable Preset named(String name) {
        String plain = name.replaceFirst("@.*", "");
        Preset any =
                ALL.stream().filter(p -> p.name().equals(plain)).findFirst().orElse(null);
        return any == null || plain.equals(name) ? any : LinuxRelease.held(any, name.substring(plain.length() + 1));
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
                : ALL.stream()
                        .filter(p -> p.family().equals(family))
                        .flatMap(p -> Stream.ofNullable(named(p.name() + name.substring(family.length()))))
                        .toList();
    }
}
