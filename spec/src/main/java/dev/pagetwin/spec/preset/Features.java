package dev.pagetwin.spec.preset;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The features of {@code features.txt}, such as swap and fork, and their combinations. Each combination is a generated
 * {@link Preset} with a name like {@code swap+fork}: a small model in which those features can act on the same page.
 * The features are then said to meet. Some pairs of features can never meet, and have no preset.
 */
public final class Features {
    private static final FeatureTable TABLE = FeatureTable.parse(TableText.read(FeatureTable.FILE));

    public static final List<Feature> ALL = TABLE.features();

    public static final List<String> NAMES = ALL.stream().map(Feature::name).toList();

    /** The features whose kernel code a user can replace with a mechanism of their own, to have it checked. */
    public static final List<String> SUBJECTS = List.of("swap", "tag-storage", "contpte");

    /** The features that copy, move, change or remove PTEs. Each of the {@link #SUBJECTS} must cope with them. */
    public static final List<String> PTE_CHANGES = List.of("fork", "mremap", "mprotect", "zap", "migration", "swapoff");

    private static final Map<List<String>, Preset> GENERATED = new ConcurrentHashMap<>();

    private Features() {}

    /**
     * The preset that combines these features, given in any order.
     *
     * @throws IllegalArgumentException if the list is empty, a name is unknown, or two features are incompatible
     */
    public static Preset preset(List<String> names) {
        if (names.isEmpty() || !NAMES.containsAll(names)) {
            throw new IllegalArgumentException("found " + names + ", expected some of " + NAMES);
        }
        String conflict = conflict(names);
        if (conflict != null) {
            throw new IllegalArgumentException(conflict);
        }
        return GENERATED.computeIfAbsent(inTableOrder(names), TABLE::generate);
    }

    /** A sentence that says why two of these features cannot meet on a page, or null if all can. */
    public static @Nullable String conflict(List<String> names) {
        for (List<String> pair : pairsOf(inTableOrder(names))) {
            String reason = TABLE.conflict(pair.get(0), pair.get(1));
            if (reason != null) {
                return pair.get(0) + " never meets " + pair.get(1) + ": " + reason;
            }
        }
        return null;
    }

    /**
     * Returns the features in a preset's name, without any prefix or suffix. For example,
     * {@code wide-3mms-swap+fork@linux-6.12} has swap and fork. The list is empty if the name is not a combination of
     * features.
     */
    public static List<String> namedInPreset(String presetName) {
        String combination = Widening.originalName(presetName).replaceFirst("@.*", "");
        List<String> names = List.of(combination.split("\\+", -1));
        return NAMES.containsAll(names) ? names : List.of();
    }

    static List<Preset> pairs(Predicate<List<String>> wanted) {
        return pairsOf(NAMES).stream()
                .filter(wanted)
                .filter(pair -> conflict(pair) == null)
                .map(Features::preset)
                .toList();
    }

    public static List<List<String>> incompatiblePairs() {
        return pairsOf(NAMES).stream().filter(pair -> conflict(pair) != null).toList();
    }

    /**
     * The presets of three features. First, each of the {@link #SUBJECTS} is combined with every pair of
     * {@link #PTE_CHANGES}. The triples that {@code features.txt} lists follow.
     */
    static List<Preset> triples() {
        List<Preset> triples = new ArrayList<>();
        for (String subject : SUBJECTS) {
            for (List<String> pair : pairsOf(PTE_CHANGES)) {
                triples.add(preset(List.of(subject, pair.get(0), pair.get(1))));
            }
        }
        TABLE.triples().forEach(triple -> triples.add(preset(triple)));
        return triples;
    }

    private static List<String> inTableOrder(List<String> names) {
        return NAMES.stream().filter(names::contains).toList();
    }

    private static List<List<String>> pairsOf(List<String> names) {
        List<List<String>> pairs = new ArrayList<>();
        for (int first = 0; first < names.size(); first++) {
            for (int second = first + 1; second < names.size(); second++) {
                pairs.add(List.of(names.get(first), names.get(second)));
            }
        }
        return pairs;
    }
}
