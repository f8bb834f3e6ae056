package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.TableEntry;
import java.util.HashMap;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What a design's static field holds if no JUnit test has set it. Objects of classes from different loaders are never
 * {@code equals}, so values are compared by {@link PortableHash}.
 */
interface StaticFieldDefault {
    boolean matches(@Nullable Object value);

    /**
     * {@code initial} and {@code afterUse} differ if the design fills the field itself.
     *
     * @param isUsedAsCache whether the design has used the field, and only through {@code computeIfAbsent}
     */
    static StaticFieldDefault of(@Nullable Object initial, @Nullable Object afterUse, boolean isUsedAsCache) {
        if (isUsedAsCache && initial instanceof Map<?, ?> map && map.isEmpty() && afterUse != null) {
            return new Cache(Cache.entryHashes(afterUse));
        }
        return new EitherValue(PortableHash.of(initial), PortableHash.of(afterUse));
    }

    record EitherValue(long initialHash, long hashAfterUse) implements StaticFieldDefault {
        @Override
        public boolean matches(@Nullable Object value) {
            long hash = PortableHash.of(value);
            return hash == initialHash || hash == hashAfterUse;
        }
    }

    /**
     * A test may add other keys to a cache than pagetwin's run did, so only common keys are compared. That is safe: if
     * the reloaded design later adds such a key, {@link StaticStateCheck} refuses it.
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

        private static Map<Long, Long> entryHashes(Object map) {
            Map<Long, Long> hashes = new HashMap<>();
            for (TableEntry entry : TableEntry.entriesOf(map)) {
                hashes.put(PortableHash.of(entry.key()), PortableHash.of(entry.value()));
            }
            return hashes;
        }
    }
}
