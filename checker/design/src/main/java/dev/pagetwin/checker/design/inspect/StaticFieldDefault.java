package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.TableEntry;
import java.util.HashMap;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What a static field of a design (the implementation under test) holds if no JUnit test has set it.
 *
 * <p>pagetwin reloads the design's classes in order to instrument them, which loses any value that a test has put in a
 * static field. {@link TestStaticsCheck} detects such a value by comparing the test's field with this default.
 *
 * <p>The default comes from two other class loaders. In the first nothing has run, and in the second pagetwin has run
 * the design. Objects of classes from different loaders are never {@code equals}, so values are compared by a
 * {@link PortableHash} of their contents.
 */
interface StaticFieldDefault {
    /** Whether the value counts as the default. If not, the test must have set the field. */
    boolean matches(@Nullable Object value);

    /**
     * Derives the default of a field from two of its values. These differ if the design fills the field itself.
     *
     * @param initial the value that the class's initialiser gives the field
     * @param afterUse the value after the design has run
     * @param isUsedAsCache whether the design has used the field, and only through {@code computeIfAbsent}
     */
    static StaticFieldDefault of(@Nullable Object initial, @Nullable Object afterUse, boolean isUsedAsCache) {
        if (isUsedAsCache && initial instanceof Map<?, ?> map && map.isEmpty() && afterUse != null) {
            return new Cache(Cache.entryHashes(afterUse));
        }
        return new EitherValue(PortableHash.of(initial), PortableHash.of(afterUse));
    }

    /** The default of an ordinary field: its initial value, or its value after the design has run. */
    record EitherValue(long initialHash, long hashAfterUse) implements StaticFieldDefault {
        @Override
        public boolean matches(@Nullable Object value) {
            long hash = PortableHash.of(value);
            return hash == initialHash || hash == hashAfterUse;
        }
    }

    /**
     * The default of a cache. A test fills the cache simply by running the design, and may thus add other keys than
     * pagetwin's run of the design did. So only the keys that both caches have are compared.
     *
     * <p>A key that only the test's cache has is safe to ignore. If the reloaded design never looks that key up, its
     * value does not matter. If the design looks it up later, the cache gains an entry. A separate check,
     * {@link StaticStateCheck}, then refuses the design: once that check has seen a static field, it must not change.
     *
     * @param knownEntries the {@link #entryHashes} of the cache after pagetwin has run the design
     */
    record Cache(Map<Long, Long> knownEntries) implements StaticFieldDefault {
        @Override
        public boolean matches(@Nullable Object cache) {
            if (cache == null) {
                return false;
            }
            for (Map.Entry<Long, Long> entry : entryHashes(cache).entrySet()) {
                Long knownValue = knownEntries.get(entry.getKey());
                if (knownValue != null && !knownValue.equals(entry.getValue())) {
                    return false;
                }
            }
            return true;
        }

        /** The hash of each value of a map, by the hash of its key. */
        private static Map<Long, Long> entryHashes(Object map) {
            Map<Long, Long> hashes = new HashMap<>();
            for (TableEntry entry : TableEntry.entriesOf(map)) {
                hashes.put(PortableHash.of(entry.key()), PortableHash.of(entry.value()));
            }
            return hashes;
        }
    }
}
