package dev.pagetwin.spec.preset;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.Profile.Device;
import dev.pagetwin.spec.Profile.SaveAt;
import dev.pagetwin.spec.tagstorage.Region;
import dev.pagetwin.spec.tagstorage.RegionText;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** Reads {@code presets.txt}, whose first comment describes the format. */
final class PresetTable {
    private static final String FILE = "presets.txt";

    /** The values of the {@code swap} column. "Direct" means that there is no swap slot cache. */
    private static final Map<String, Profile> PROFILES = Map.of(
            "async", new Profile(SaveAt.WRITEBACK, /* slotCache= */ true, Device.ASYNC),
            "sync", new Profile(SaveAt.WRITEBACK, /* slotCache= */ true, Device.SYNC),
            "sync-direct", new Profile(SaveAt.WRITEBACK, /* slotCache= */ false, Device.SYNC),
            "unmap", new Profile(SaveAt.UNMAP, /* slotCache= */ true, Device.SYNC),
            "unmap-direct", new Profile(SaveAt.UNMAP, /* slotCache= */ false, Device.ASYNC),
            "sparc", new Profile(SaveAt.UNMAP, /* slotCache= */ false, Device.SYNC, /* scrub= */ true));

    /** Data pages per page of tag storage, scaled down from {@link Region#RATIO}. */
    static final int RATIO = 4;

    private static final Pattern SPACES = Pattern.compile(" +");

    private final Map<String, String> groups = new HashMap<>();
    private final Map<String, String> aliases = new HashMap<>();
    private final List<Preset> presets = new ArrayList<>();
    private final List<String> twins = new ArrayList<>();

    private PresetTable() {}

    static PresetTable read() {
        return parse(TableText.read(FILE));
    }

    /** @throws IllegalArgumentException with the line, if one is malformed */
    static PresetTable parse(String text) {
        PresetTable table = new PresetTable();
        TableText.forEachLine(FILE, text, table::add);
        return table;
    }

    List<Preset> presets() {
        return List.copyOf(presets);
    }

    /** The names of the members of the family wide. */
    List<String> twins() {
        return List.copyOf(twins);
    }

    /** The name that an alias stands for; any other name stands for itself. */
    String resolve(String name) {
        return aliases.getOrDefault(name, name);
    }

    private void add(String line) {
        if (line.startsWith("group ")) {
            String[] words = SPACES.split(line, 3);
            groups.put(words[1], words[2]);
        } else if (line.startsWith("alias ")) {
            String[] words = SPACES.split(line);
            aliases.put(words[1], words[2]);
        } else if (line.startsWith("twins ")) {
            String[] words = SPACES.split(line, 3);
            for (String original : words[2].split(", ")) {
                twins.add(words[1] + original);
            }
        } else if (line.startsWith(" ")) {
            String[] words = SPACES.split(line.strip(), 2);
            presets.add(with(presets.remove(presets.size() - 1), words[0], words[1]));
        } else {
            String[] row = SPACES.split(line);
            presets.add(new Preset(row[0], "", bounds(row), Set.of()));
        }
    }

    private Preset with(Preset p, String key, String value) {
        return switch (key) {
            case "about" -> new Preset(p.name(), value, p.bounds(), p.paths(), p.frozen());
            case "on" -> new Preset(p.name(), p.theme(), p.bounds(), paths(value), p.frozen());
            case "off" -> new Preset(p.name(), p.theme(), p.bounds(), p.paths(), disabled(value, p.bounds()));
            default -> throw new IllegalArgumentException("found " + key + ", expected about, on or off");
        };
    }

    private static Bounds bounds(String[] row) {
        int[] n = new int[7];
        for (int i = 0; i < n.length; i++) {
            n[i] = Integer.parseInt(row[i + 1]);
        }
        Profile profile = TableText.require(PROFILES.get(row[8]), "unknown swap profile " + row[8]);
        Bounds bounds = new Bounds(n[0], n[1], n[2], n[3], n[4], n[5], n[6], profile);
        for (int i = 9; i < row.length; i++) {
            String[] pair = row[i].split("=");
            bounds = with(bounds, pair[0], pair[1]);
        }
        return bounds;
    }

    private static Bounds with(Bounds b, String key, String value) {
        return switch (key) {
            case "offsets" -> b.withOffsets(Integer.parseInt(value));
            case "order" -> b.withOrder(Integer.parseInt(value));
            case "devices" -> b.withDevices(Integer.parseInt(value));
            case "cont" -> b.withCont(Integer.parseInt(value));
            case "regions" ->
                b.withRegions(TableText.require(RegionText.parse(value, RATIO, b.pages()), "malformed regions"));
            case "claim" -> {
                Claim claim = Claim.valueOf(value.toUpperCase(Locale.ROOT).replace('-', '_'));
                yield b.withProfile(b.profile().withClaim(claim));
            }
            default -> throw new IllegalArgumentException("unknown bound " + key);
        };
    }

    private static Set<String> paths(String list) {
        Set<String> paths = list.equals("ALL") ? Preset.MORE : Set.of(list.split(", "));
        if (!Preset.MORE.containsAll(paths)) {
            throw new IllegalArgumentException("unknown kernel path");
        }
        return paths;
    }

    /** Expands groups and lists of values to the format of {@link Preset#frozen}. */
    private Set<String> disabled(String list, Bounds bounds) {
        Set<String> expanded = new HashSet<>();
        for (String item : list.split(", ")) {
            String group = groups.get(item);
            expanded.addAll(group == null ? TableText.disabled(item, bounds) : disabled(group, bounds));
        }
        return Set.copyOf(expanded);
    }
}
