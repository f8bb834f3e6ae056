package dev.pagetwin.spec.state;

import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Creates and caches the ids of one type, such as all {@link Pfn}s. Only the low ids are cached, since nearly all
 * models are small.
 */
final class Universe<K extends Id> {
    private static final int INTERNED = 4096;

    private final IntFunction<K> factory;
    private final K[] interned;

    /** The cached results of {@link #first}. Each is a copy, because iterating over a sublist is slower. */
    private final AtomicReferenceArray<List<K>> firsts;

    @SuppressWarnings("unchecked") // an array of a type variable cannot be made; this one never leaves the class
    Universe(int count, IntFunction<K> factory) {

        this.factory = factory;
        interned = (K[])
                IntStream.range(0, Math.min(count, INTERNED)).mapToObj(factory).toArray(Id[]::new);
        firsts = new AtomicReferenceArray<>(count + 1);
    }

    /** Any index is valid, so that the end of a range may lie after the last id. */
    K of(int index) {
        return index < interned.length ? interned[index] : factory.apply(index);
    }

    /** The first {@code size} ids, in order: the same list each time. */
    List<K> first(int size) {
        List<K> known = firsts.get(size);
        if (known == null) {
            known = List.copyOf(IntStream.range(0, size).mapToObj(this::of).toList());
            firsts.set(size, known);
        }
        return known;
    }
}
