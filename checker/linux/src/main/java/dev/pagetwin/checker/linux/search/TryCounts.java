package dev.pagetwin.checker.linux.search;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.NonNull;

/** Counts how often things were tried, so that they get equal turns. */
public final class TryCounts {
    private final Map<Object, Map<Object, Integer>> byContext = new HashMap<>();

    /** Chooses and counts up to so many of those that were tried least in a context. Of equals it takes the first. */
    public <T extends @NonNull Object> List<T> least(Object context, List<T> all, int count) {
        Map<Object, Integer> counts = byContext.computeIfAbsent(context, any -> new HashMap<>());
        List<T> chosen = all.stream()
                .sorted(Comparator.comparingInt(one -> counts.getOrDefault(one, 0)))
                .limit(count)
                .toList();
        chosen.forEach(one -> counts.merge(one, 1, Integer::sum));
        return chosen;
    }
}
