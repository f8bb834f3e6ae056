package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.cex.BoundsReader;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.CexPrinter;
import dev.pagetwin.checker.model.cex.Line;
import dev.pagetwin.checker.model.cex.Word;
import dev.pagetwin.checker.model.cex.WordCursor;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.swap.FlushSlot;
import dev.pagetwin.spec.preset.LinuxRelease;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.SlotId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Reads the settings at the top of a {@link StepFile} (a file of hand-written steps), and turns them into the
 * configuration of a machine. There are three kinds of line, all optional:
 *
 * <ul>
 *   <li>{@code bounds} gives sizes of the machine, such as {@code pages=4};
 *   <li>{@code profile} gives options of the kernel, such as {@code slotcache=off};
 *   <li>{@code preset} names a predefined set of sizes and options.
 * </ul>
 *
 * <p>{@link BoundsReader} parses such lines for counterexample files, but needs them complete. So {@link #bounds} first
 * builds complete lines, with defaults for what the file omits.
 */
final class StepSettings {
    static final Set<String> KEYWORDS = Set.of("preset", "bounds", "profile");

    private final String file;

    /** The given sizes by name. A {@link Word} knows its place in the file, for error messages. */
    private final Map<String, Word> sizes = new HashMap<>();

    /** The given options by name. */
    private final Map<String, Word> profile = new TreeMap<>();

    private @Nullable Preset preset;

    StepSettings(String file) {
        this.file = file;
    }

    /**
     * Reads the words after one of the {@link #KEYWORDS}. A {@code preset} line and a {@code bounds} line are read
     * alike: a word with {@code =} is a size, and any other word is the name of a preset.
     */
    void read(Word keyword, WordCursor words) throws CexException {
        do {
            Word word = words.next();
            if (keyword.is("profile")) {
                word.parseKeyValueInto(profile, BoundsReader.PROFILE_KEYS);
            } else if (word.text().contains("=")) {
                word.parseKeyValueInto(sizes, BoundsReader.SIZE_KEYS);
            } else if (preset != null) {
                throw word.unexpected("only one preset");
            } else {
                preset = Presets.named(word.text());
                if (preset == null) {
                    throw word.unexpected("a preset; see pagetwin list presets");
                }
            }
        } while (words.hasMore());
    }

    /**
     * The machine's sizes and options. What the file omits comes from the preset. Without a preset, the sizes are
     * inferred from the steps, and the options have their defaults.
     */
    Bounds bounds(List<WrittenLine> lines) throws CexException {
        Preset base = preset;
        Map<String, String> defaults = new HashMap<>();
        if (base == null) {
            InferredBounds.infer(lines, sizes).forEach((name, size) -> defaults.put(name, size.toString()));
        } else {
            defaults.putAll(parsePairs(CexPrinter.formatBounds(base.bounds())));
        }
        Profile baseProfile = base == null ? Profile.DEFAULT : base.bounds().profile();
        defaults.putAll(parsePairs(CexPrinter.formatProfile(baseProfile)));
        Profile fullProfile = BoundsReader.readProfile(completedLine(BoundsReader.PROFILE_KEYS, profile, defaults));
        Bounds bounds = BoundsReader.readBounds(completedLine(BoundsReader.SIZE_KEYS, sizes, defaults), fullProfile);
        requireConsistent(bounds, fullProfile);
        return bounds;
    }

    /** Refuses settings that are valid alone but not together. */
    private void requireConsistent(Bounds bounds, Profile fullProfile) throws CexException {
        // scrub=on gives every new page zero tags. regions= makes tag storage dynamic, so that a new page may have no
        // storage for tags. The two conflict. No preset has both, so the file gave at least one: point the error there.
        Word scrubOrRegions = profile.containsKey("scrub") ? profile.get("scrub") : sizes.get("regions");
        if (scrubOrRegions != null) {
            BoundsReader.requireStorageForScrub(bounds, scrubOrRegions);
        }
        // claim= says when dynamic tag storage is taken back from ordinary data, so it needs regions=.
        Word claim = profile.get("claim");
        if (claim != null && bounds.regions().isEmpty()) {
            throw claim.mistake("claim= needs tag storage; put ratio= and regions= in the bounds");
        }
        LinuxRelease release = release();
        Word slotCache = profile.get("slotcache");
        if (release != null && slotCache != null && fullProfile.slotCache() && !hasSlotCache(release)) {
            throw slotCache.unexpected("off, since " + release.text() + " has no swap slot cache");
        }
    }

    private static boolean hasSlotCache(LinuxRelease release) {
        // A release has a slot cache if it has the step that flushes one.
        return release.takes(new FlushSlot(SlotId.of(0)));
    }

    /** Whether the file says anything about the size of the machine. */
    boolean hasBounds() {
        return preset != null || !sizes.isEmpty();
    }

    /** The release in the preset's name, as in {@code swap+fork@linux-5.10}; or null. */
    @Nullable
    LinuxRelease release() {
        Preset base = preset;
        for (LinuxRelease release : LinuxRelease.values()) {
            if (base != null && List.of(base.name().split("@")).contains(release.text())) {
                return release;
            }
        }
        return null;
    }

    /** The options on the file's profile line that have another value in {@code actual}, each as {@code key=value}. */
    List<String> missingFrom(Profile actual) {
        Map<String, String> values = parsePairs(CexPrinter.formatProfile(actual));
        // formatProfile omits the default CPU, but the file may name it.
        values.put("cpu", actual.cpu().text());
        List<String> missing = new ArrayList<>();
        profile.forEach((key, given) -> {
            if (!given.text().equals(values.get(key))) {
                missing.add(key + "=" + given.text());
            }
        });
        return missing;
    }

    /** Parses text such as {@code mms=2 vas=4}. */
    private static Map<String, String> parsePairs(String text) {
        Map<String, String> pairs = new HashMap<>();
        for (String pair : text.split(" ")) {
            int equals = pair.indexOf('=');
            pairs.put(pair.substring(0, equals), pair.substring(equals + 1));
        }
        return pairs;
    }

    /**
     * Builds a line with {@code key=value} for each key: the value that the file gives, or else the default.
     *
     * <p>The parser's errors must point into the file, not into this new line. So each value from the file gets a
     * {@link Line.Piece}, which maps its offset in the new line to its line and column in the file.
     */
    private WordCursor completedLine(List<String> keys, Map<String, Word> given, Map<String, String> defaults) {
        StringBuilder text = new StringBuilder();
        List<Line.Piece> pieces = new ArrayList<>(
                List.of(new Line.Piece(/* offset= */ 0, /* lineNumber= */ 1, /* charactersBefore= */ 0)));
        for (String key : keys) {
            Word word = given.get(key);
            if (word != null) {
                int lineNumber = word.line().pieces().get(0).lineNumber();
                int keyColumn = word.offset() - (key + "=").length();
                pieces.add(new Line.Piece(text.length(), lineNumber, keyColumn));
            }
            String value = word == null ? defaults.get(key) : word.text();
            if (value != null) {
                text.append(key).append('=').append(value).append(' ');
            }
        }
        return new Line(file, text.toString(), pieces).words();
    }
}
