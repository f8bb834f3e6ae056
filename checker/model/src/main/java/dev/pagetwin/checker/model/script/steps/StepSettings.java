package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.cex.BoundsReader;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.CexPrinter;
import dev.pagetwin.checker.model.cex.Line;
import dev.pagetwin.checker.model.cex.ProfileReader;
import dev.pagetwin.checker.model.cex.Word;
import dev.pagetwin.checker.model.cex.WordCursor;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.swap.FlushSlot;
import dev.pagetwin.spec.preset.LinuxRelease;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Reads a {@link StepFile}'s optional {@code preset}, {@code bounds} and {@code profile} lines. {@link BoundsReader}
 * and {@link ProfileReader} need complete lines, so {@link #bounds} first adds defaults for what the file omits.
 */
final class StepSettings {
    static final Set<String> KEYWORDS = Set.of("preset", "bounds", "profile");

    private final String file;

    private final Map<String, Word> givenSizes = new HashMap<>();

    private final Map<String, Word> givenOptions = new TreeMap<>();

    private @Nullable Preset preset;

    StepSettings(String file) {
        this.file = file;
    }

    /**
     * On a {@code preset} or {@code bounds} line alike, a word with {@code =} is a size, and any other word names a
     * preset.
     */
    void read(Word keyword, WordCursor words) throws CexException {
        do {
            Word word = words.next();
            if (keyword.is("profile")) {
                word.parseKeyValueInto(givenOptions, ProfileReader.KEYS);
            } else if (word.text().contains("=")) {
                word.parseKeyValueInto(givenSizes, BoundsReader.SIZE_KEYS);
            } else {
                readPreset(word);
            }
        } while (words.hasMore());
    }

    private void readPreset(Word name) throws CexException {
        if (preset != null) {
            throw name.unexpected("only one preset");
        }
        preset = Presets.named(name.text());
        if (preset == null) {
            throw name.unexpected("a preset; see pagetwin list presets");
        }
    }

    /** What the file omits comes from the preset. Without one, the sizes are inferred from the steps. */
    Bounds bounds(List<WrittenLine> lines) throws CexException {
        Map<String, String> defaults = defaultValues(lines);
        try {
            return boundsWithDefaults(defaults);
        } catch (CexException refused) {
            throw atLastLineOfConflict(refused, lines);
        }
    }

    /** The parser refuses {@code order=2} if a later line has {@code pages=1}, but that line has made the conflict. */
    private CexException atLastLineOfConflict(CexException refused, List<WrittenLine> lines) {
        int culprit = givenValues()
                .map(given -> lineOf(given.getValue()))
                .distinct()
                .filter(line -> isValidWithout(line, lines))
                .max(Comparator.naturalOrder())
                .orElse(refused.line());
        if (culprit == refused.line()) {
            return refused;
        }
        String other = givenValues()
                .filter(given -> isPlaceOf(refused, given.getValue()))
                .map(given -> given.getKey() + "=" + given.getValue().text() + " in line " + refused.line())
                .findFirst()
                .orElse("the other settings");
        return new CexException(
                file, culprit, /* column= */ 1, "this line does not go with " + other + "; change one of them");
    }

    private Stream<Map.Entry<String, Word>> givenValues() {
        return Stream.concat(givenSizes.entrySet().stream(), givenOptions.entrySet().stream());
    }

    private static int lineOf(Word word) {
        return word.line().pieces().getFirst().lineNumber();
    }

    private static boolean isPlaceOf(CexException error, Word word) {
        CexException atWord = word.mistake(error.problem());
        return atWord.line() == error.line() && atWord.column() == error.column();
    }

    private boolean isValidWithout(int line, List<WrittenLine> lines) {
        StepSettings rest = new StepSettings(file);
        rest.preset = preset;
        rest.givenSizes.putAll(givenSizes);
        rest.givenOptions.putAll(givenOptions);
        rest.givenSizes.values().removeIf(word -> lineOf(word) == line);
        rest.givenOptions.values().removeIf(word -> lineOf(word) == line);
        try {
            Map<String, String> defaults = rest.defaultValues(lines);
            // The frames that the steps need may be too few for the regions.
            defaults.put("pages", String.valueOf(Pfn.MAX));
            rest.boundsWithDefaults(defaults);
            return true;
        } catch (CexException _) {
            return false;
        }
    }

    /** Takes the sizes that the file leaves open from {@code wanted}. */
    Bounds boundsLike(Bounds wanted) throws CexException {
        return boundsWithDefaults(sizesAndOptionsOf(preset == null ? wanted : preset.bounds()));
    }

    /** The sizes of a machine that the file leaves open, each as {@code key=value}. */
    List<String> openSizesOf(Bounds bounds) {
        return Stream.of(CexPrinter.formatBounds(bounds).split(" "))
                .filter(pair -> preset == null && !givenSizes.containsKey(pair.split("=")[0]))
                .toList();
    }

    private Bounds boundsWithDefaults(Map<String, String> defaults) throws CexException {
        WordCursor profileLine = SettingsText.lineWithDefaults(file, ProfileReader.KEYS, givenOptions, defaults);
        Profile profile = ProfileReader.read(profileLine);
        WordCursor boundsLine = SettingsText.lineWithDefaults(file, BoundsReader.SIZE_KEYS, givenSizes, defaults);
        Bounds bounds = BoundsReader.readBounds(boundsLine, profile);
        rejectScrubWithRegions(bounds);
        rejectClaimWithoutRegions(bounds);
        requireSlotCacheInRelease(profile);
        return bounds;
    }

    private Map<String, String> defaultValues(List<WrittenLine> lines) throws CexException {
        return preset == null ? defaultsWithoutPreset(lines) : sizesAndOptionsOf(preset.bounds());
    }

    private Map<String, String> defaultsWithoutPreset(List<WrittenLine> lines) throws CexException {
        Map<String, String> defaults = new HashMap<>();
        InferredBounds.infer(lines, givenSizes).forEach((name, size) -> defaults.put(name, size.toString()));
        defaults.putAll(optionsOf(Profile.DEFAULT));
        return defaults;
    }

    private static Map<String, String> sizesAndOptionsOf(Bounds bounds) {
        Map<String, String> values = SettingsText.parsePairs(CexPrinter.formatBounds(bounds));
        values.putAll(optionsOf(bounds.profile()));
        return values;
    }

    private static Map<String, String> optionsOf(Profile profile) {
        return SettingsText.parsePairs(CexPrinter.formatProfile(profile));
    }

    /**
     * With {@code regions=} a new page may have no storage for its tags, but {@code scrub=on} writes tags to every new
     * page.
     */
    private void rejectScrubWithRegions(Bounds bounds) throws CexException {
        Word errorPosition = givenOptions.containsKey("scrub") ? givenOptions.get("scrub") : givenSizes.get("regions");
        if (errorPosition == null) {
            return; // The file gives neither setting, and no preset has both.
        }
        BoundsReader.requireStorageForScrub(bounds, errorPosition);
    }

    /** {@code claim=} says when the RAM for a page's tags is reserved on demand, which needs {@code regions=}. */
    private void rejectClaimWithoutRegions(Bounds bounds) throws CexException {
        Word claim = givenOptions.get("claim");
        if (claim != null && bounds.regions().isEmpty()) {
            throw claim.mistake("claim= needs tag storage; put ratio= and regions= in the bounds");
        }
    }

    private void requireSlotCacheInRelease(Profile profile) throws CexException {
        LinuxRelease release = release();
        Word slotCache = givenOptions.get("slotcache");
        if (release != null && slotCache != null && profile.slotCache() && !hasSlotCache(release)) {
            throw slotCache.unexpected("off, since " + release.text() + " has no swap slot cache");
        }
    }

    private static boolean hasSlotCache(LinuxRelease release) {
        // A release has a slot cache if it has the step that flushes one.
        return release.supports(new FlushSlot(SlotId.of(0)));
    }

    boolean hasBounds() {
        return preset != null || !givenSizes.isEmpty();
    }

    /** The release in the preset's name, as in {@code swap+fork@linux-5.10}; or null. */
    @Nullable
    LinuxRelease release() {
        if (preset == null) {
            return null;
        }
        List<String> partsOfName = List.of(preset.name().split("@"));
        for (LinuxRelease release : LinuxRelease.values()) {
            if (partsOfName.contains(release.text())) {
                return release;
            }
        }
        return null;
    }

    List<String> optionsThatDifferIn(Profile actual) {
        Map<String, String> values = optionsOf(actual);
        // formatProfile omits the default CPU, but the file may name it.
        values.put("cpu", actual.cpu().text());
        List<String> missing = new ArrayList<>();
        givenOptions.forEach((key, given) -> {
            if (!given.text().equals(values.get(key))) {
                missing.add(key + "=" + given.text());
            }
        });
        return missing;
    }

    private static final class SettingsText {
        private SettingsText() {}

        static Map<String, String> parsePairs(String text) {
            Map<String, String> pairs = new HashMap<>();
            for (String pair : text.split(" ")) {
                int equals = pair.indexOf('=');
                pairs.put(pair.substring(0, equals), pair.substring(equals + 1));
            }
            return pairs;
        }

        /** If the parser refuses a value from the file, its error points into the file, not into this line. */
        static WordCursor lineWithDefaults(
                String file, List<String> keys, Map<String, Word> given, Map<String, String> defaults) {
            StringBuilder text = new StringBuilder();
            List<Line.Piece> pieces = new ArrayList<>();
            pieces.add(new Line.Piece(/* offset= */ 0, /* lineNumber= */ 1, /* charactersBefore= */ 0));
            for (String key : keys) {
                Word word = given.get(key);
                if (word != null) {
                    int charactersBeforeKey = word.offset() - (key + "=").length();
                    pieces.add(new Line.Piece(text.length(), lineOf(word), charactersBeforeKey));
                }
                String value = word == null ? defaults.get(key) : word.text();
                if (value != null) {
                    text.append(key).append('=').append(value).append(' ');
                }
            }
            return new Line(file, text.toString(), pieces).words();
        }
    }
}
