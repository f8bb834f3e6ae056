package dev.pagetwin.checker.kernel.search;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.NonNull;

/** Counts how often things were tried, so that they get equal turns. */
public final class Tally {
    private final Map<Object, Integer> counts = new HashMap<>();

    int get(Object key) {
        return counts.getOrDefault(key, 0);
    }

    void add(Object key) {
        counts.merge(key, 1, Integer::sum);
    }

    /** Chooses and counts up to so many of those that were tried least in a context. Of equals it takes the first. */
    public <T extends @NonNull Object> List<T> least(Object context, List<T> all, int count) {
        int[] tried = all.stream().mapToInt(one -> get(List.of(context, one))).toArray();
        List<T> chosen = IntStream.range(0, tried.length)
                .boxed()
                .sorted(Comparator.comparingInt(i -> tried[i]))
                .limit(count)
                .map(all::get)
                .toList();
        chosen.forEach(one -> add(List.of(context, one)));
        return chosen;
    }
}
