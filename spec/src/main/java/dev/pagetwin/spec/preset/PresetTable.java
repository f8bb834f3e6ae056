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

/**
 * Parses {@code presets.txt}, which has the hand-written presets. Its first comment describes the format. A preset is a
 * row with its name and bounds, followed by indented {@code about}, {@code on} and {@code off} lines. Other lines
 * define a {@code group} (a name for a list of operations), an {@code alias} (an old name of a preset), or
 * {@code twins} (presets derived by {@link Widening}).
 */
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

    private static final int PROFILE_COLUMN = 8;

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

    /** The names of the presets that {@code twins} lines define. They form the family {@code wide}. */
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
            // The line is "twins PREFIX NAME, NAME...". Each name gets the prefix, such as wide-3mms-.
            for (String original : words[2].split(", ")) {
                twins.add(words[1] + original);
            }
        } else if (line.startsWith(" ")) {
            String[] words = SPACES.split(line.strip(), 2);
            Preset current = presets.remove(presets.size() - 1);
            presets.add(withProperty(current, words[0], words[1]));
        } else {
            String[] row = SPACES.split(line);
            presets.add(new Preset(row[0], /* theme= */ "", bounds(row), /* frozen= */ Set.of()));
        }
    }

    /** Applies an indented line to the preset above it. */
    private Preset withProperty(Preset preset, String key, String value) {
        return switch (key) {
            case "about" -> new Preset(preset.name(), value, preset.bounds(), preset.paths(), preset.frozen());
            case "on" -> new Preset(preset.name(), preset.theme(), preset.bounds(), paths(value), preset.frozen());
            case "off" ->
                new Preset(
                        preset.name(),
                        preset.theme(),
                        preset.bounds(),
                        preset.paths(),
                        disabled(value, preset.bounds()));
            default -> throw new IllegalArgumentException("found " + key + ", expected about, on or off");
        };
    }

    /** Parses a row: the name, seven sizes, the swap profile, and any number of further bounds as {@code key=value}. */
    private static Bounds bounds(String[] row) {
        int mms = Integer.parseInt(row[1]);
        int vas = Integer.parseInt(row[2]);
        int pages = Integer.parseInt(row[3]);
        int slots = Integer.parseInt(row[4]);
        int granules = Integer.parseInt(row[5]);
        int tags = Integer.parseInt(row[6]);
        int data = Integer.parseInt(row[7]);
        String profileName = row[PROFILE_COLUMN];
        Profile profile = TableText.require(PROFILES.get(profileName), "unknown swap profile " + profileName);
        Bounds bounds = new Bounds(mms, vas, pages, slots, granules, tags, data, profile);
        for (int i = PROFILE_COLUMN + 1; i < row.length; i++) {
            String[] keyAndValue = row[i].split("=");
            bounds = withOptionalBound(bounds, keyAndValue[0], keyAndValue[1]);
        }
        return bounds;
    }

    private static Bounds withOptionalBound(Bounds bounds, String key, String value) {
        return switch (key) {
            case "offsets" -> bounds.withOffsets(Integer.parseInt(value));
            case "order" -> bounds.withOrder(Integer.parseInt(value));
            case "devices" -> bounds.withDevices(Integer.parseInt(value));
            case "cont" -> bounds.withCont(Integer.parseInt(value));
            case "regions" ->
                bounds.withRegions(
                        TableText.require(RegionText.parse(value, RATIO, bounds.pages()), "malformed regions"));
            case "claim" -> {
                Claim claim = Claim.valueOf(value.toUpperCase(Locale.ROOT).replace('-', '_'));
                yield bounds.withProfile(bounds.profile().withClaim(claim));
            }
            default -> throw new IllegalArgumentException("unknown bound " + key);
        };
    }

    /** Parses an {@code on} line: the kernel paths, such as {@code mremap}, to enable beyond {@link Preset#CORE}. */
    private static Set<String> paths(String list) {
        Set<String> paths = list.equals("ALL") ? Preset.MORE : Set.of(list.split(", "));
        if (!Preset.MORE.containsAll(paths)) {
            throw new IllegalArgumentException("unknown kernel path");
        }
        return paths;
    }

    /**
     * Parses an {@code off} line to the format of {@link Preset#frozen}. A group is replaced by its operations, and a
     * list of argument values by one entry for each value.
     */
    private Set<String> disabled(String list, Bounds bounds) {
        Set<String> expanded = new HashSet<>();
        for (String item : list.split(", ")) {
            String group = groups.get(item);
            expanded.addAll(group == null ? TableText.disabled(item, bounds) : disabled(group, bounds));
        }
        return Set.copyOf(expanded);
    }
}
