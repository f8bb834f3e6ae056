package dev.pagetwin.checker.linux.search;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.NonNull;

/** Counts how often each choice was tried, so that the choices get equal turns. */
public final class TryCounts<T extends @NonNull Object> {
    private final Map<T, Integer> tries = new HashMap<>();

    /** Earlier choices win ties. */
    public List<T> takeLeastTried(List<T> choices, int count) {
        List<T> chosen = choices.stream()
                .sorted(Comparator.comparingInt(choice -> tries.getOrDefault(choice, 0)))
                .limit(count)
                .toList();
        chosen.forEach(choice -> tries.merge(choice, 1, Integer::sum));
        return chosen;
    }
}
