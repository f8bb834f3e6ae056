package dev.pagetwin.spec.state;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** The interned ids of one type. */
final class Universe<K extends Id> {
    private final K[] ids;

    /** The cached results of {@link #first}. Each is a copy, because iterating over a sublist is slower. */
    private final AtomicReferenceArray<List<K>> firsts;

    @SuppressWarnings("unchecked") // an array of a type variable cannot be made; this one never leaves the class
    Universe(int count, IntFunction<K> id) {
        ids = (K[]) IntStream.range(0, count).mapToObj(id).toArray(Id[]::new);
        firsts = new AtomicReferenceArray<>(count + 1);
    }

    K of(int index) {
        return ids[index];
    }

    /** The first {@code count} ids, in order: the same list each time. */
    List<K> first(int count) {
        List<K> known = firsts.get(count);
        if (known == null) {
            known = List.copyOf(Arrays.asList(ids).subList(0, count));
            firsts.set(count, known);
        }
        return known;
    }
}
