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
 * Parses {@code presets.txt}, which has the hand-written presets.
 *
 * <p>Each preset is a row with its name, sizes and kernel configuration, followed by indented lines:
 *
 * <pre>
 * # name       mms vas pages slots granules tags data  swap
 * tiny-mremap    1   3     2     1        1    2    1  sync-direct
 *     about  mremap racing with swap-out and swap-in
 *     on     mremap
 *     off    SWAPOFF, madvise, mmap mte=no
 * </pre>
 *
 * <p>{@code on} enables kernel paths. {@code off} disables single operations or argument values.
 *
 * <p>There are three other kinds of line. {@code group} gives a name, such as SWAPOFF above, to a list of operations.
 * {@code alias} gives an old name of a preset. {@code widen} names enlarged copies of presets, which {@link Widening}
 * derives.
 */
final class PresetTable {
    private static final String FILE = "presets.txt";

    /**
     * The kernel configurations that a row can name: when tags are saved, whether there is a swap slot cache ("direct"
     * means there is none), and the kind of swap device. With {@code scrub}, as on SPARC, a zeroed page gets zero tags.
     */
    private static final Map<String, Profile> PROFILES = Map.of(
            "async", new Profile(SaveAt.WRITEBACK, /* slotCache= */ true, Device.ASYNC),
            "sync", new Profile(SaveAt.WRITEBACK, /* slotCache= */ true, Device.SYNC),
            "sync-direct", new Profile(SaveAt.WRITEBACK, /* slotCache= */ false, Device.SYNC),
            "unmap", new Profile(SaveAt.UNMAP, /* slotCache= */ true, Device.SYNC),
            "unmap-direct", new Profile(SaveAt.UNMAP, /* slotCache= */ false, Device.ASYNC),
            "sparc", new Profile(SaveAt.UNMAP, /* slotCache= */ false, Device.SYNC, /* scrub= */ true));

    /**
     * How many data pages have their tags in one page of tag storage. The ratio of real hardware, {@link Region#RATIO},
     * is too large for a small model.
     */
    static final int RATIO = 4;

    /** The position in a row of the name of its profile, after the preset's name and seven sizes. */
    private static final int PROFILE_COLUMN = 8;

    private static final Pattern SPACES = Pattern.compile(" +");

    private final Map<String, String> groups = new HashMap<>();
    private final Map<String, String> aliases = new HashMap<>();

    private final List<Preset> presets = new ArrayList<>();
    private final List<String> widenedNames = new ArrayList<>();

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

    List<String> widenedNames() {
        return List.copyOf(widenedNames);
    }

    String resolveAlias(String name) {
        return aliases.getOrDefault(name, name);
    }

    private void add(String line) {
        if (line.startsWith("group ")) {
            String[] words = SPACES.split(line, 3);
            groups.put(words[1], words[2]); // group NAME operation, operation...
        } else if (line.startsWith("alias ")) {
            String[] words = SPACES.split(line);
            aliases.put(words[1], words[2]); // alias OLD NEW
        } else if (line.startsWith("widen ")) {
            String[] words = SPACES.split(line, 3);
            // The line is "widen PREFIX NAME, NAME...". Each name gets the prefix, such as wide-3mms-.
            for (String original : words[2].split(", ")) {
                widenedNames.add(words[1] + original);
            }
        } else if (line.startsWith(" ")) {
            String[] words = SPACES.split(line.strip(), 2);
            // An indented line belongs to the last preset. Presets are immutable, so replace it.
            Preset current = presets.removeLast();
            presets.add(withProperty(current, words[0], words[1]));
        } else {
            String[] row = SPACES.split(line);
            presets.add(new Preset(row[0], /* description= */ "", bounds(row), /* disabled= */ Set.of()));
        }
    }

    private Preset withProperty(Preset preset, String key, String value) {
        return switch (key) {
            case "about" -> new Preset(preset.name(), value, preset.bounds(), preset.paths(), preset.disabled());
            case "on" ->
                new Preset(preset.name(), preset.description(), preset.bounds(), paths(value), preset.disabled());
            case "off" ->
                new Preset(
                        preset.name(),
                        preset.description(),
                        preset.bounds(),
                        preset.paths(),
                        disabled(value, preset.bounds()));
            default -> throw new IllegalArgumentException("found " + key + ", expected about, on or off");
        };
    }

    /** Parses a row: the name, seven sizes, a key of {@link #PROFILES}, and optional bounds as {@code key=value}. */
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
            case "thresholds" -> bounds.withThresholds(Integer.parseInt(value));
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

    private static Set<String> paths(String list) {
        Set<String> paths = list.equals("ALL") ? Preset.OPTIONAL_PATHS : Set.of(list.split(", "));
        if (!Preset.OPTIONAL_PATHS.containsAll(paths)) {
            throw new IllegalArgumentException("unknown kernel path");
        }
        return paths;
    }

    /**
     * Parses an {@code off} line to the set of what it disables ({@link Preset#disabled}). A group is replaced by its
     * operations. An item such as {@code mmap len=1|3} becomes {@code mmap len=1} and {@code mmap len=3}.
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
