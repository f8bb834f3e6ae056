package dev.pagetwin.impl.arch.mte.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** All stores behave alike, report their size correctly, and restore without allocating. */
class SavedTagStoreTest {
    private static final int[] SIZES = {1, 2, 3, 8, 128, 512, 2048};

    static Stream<Arguments> stores() {
        return Stream.of(
                store("map", MapTagStore::new),
                store("slab", SlabTagStore::new),
                store("compressed", CompressedTagStore::new),
                store("spilled, all", size -> new SpillingTagStore(new SlabTagStore(size), size, 0)),
                store("spilled, all but one", size -> new SpillingTagStore(new SlabTagStore(size), size, size)),
                store("spilled, all but 50", size -> new SpillingTagStore(new SlabTagStore(size), size, 50L * size)),
                store(
                        "compressed and spilled",
                        size -> new SpillingTagStore(new CompressedTagStore(size), size, 20L * size)));
    }

    private static Arguments store(String name, IntFunction<SavedTagStore> maker) {
        return Arguments.of(name, maker);
    }

    /** Tags with few runs or many, so that every encoding is used. */
    private static byte[] tags(Random random, int size) {
        byte[] packed = new byte[size];
        int borders = 1 << random.nextInt(9);
        // Fill from the end, so that each byte is written once.
        for (int i = 0, end = size; i < borders; i++) {
            int from = random.nextInt(size);
            if (from >= end) {
                continue;
            }
            int pair = random.nextInt(3) == 0 ? 0 : random.nextInt(16) * 0x11;
            Arrays.fill(packed, from, end, (byte) (random.nextInt(20) == 0 ? random.nextInt() : pair));
            end = from;
        }
        return packed;
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("stores")
    void behavesLikeAMap(String name, IntFunction<SavedTagStore> maker) {
        for (int size : SIZES) {
            Random random = new Random(size);
            SavedTagStore tagStore = maker.apply(size);
            Map<Long, byte[]> expected = new HashMap<>();
            byte[] out = new byte[size];
            for (int step = 0; step < 20_000; step++) {
                long key = (long) random.nextInt(3) << 58 | random.nextInt(150);
                switch (random.nextInt(5)) {
                    case 0, 1 -> {
                        byte[] packed = tags(random, size);
                        assertThat(tagStore.put(key, packed)).isTrue();
                        expected.put(key, packed);
                    }
                    case 2 -> {
                        tagStore.remove(key);
                        expected.remove(key);
                    }
                    case 3 -> {
                        tagStore.stage(key);
                        byte[] want = expected.get(key);
                        assertThat(tagStore.get(key, out)).isEqualTo(want != null);
                        assertThat(want == null || Arrays.equals(want, out)).isTrue();
                    }
                    default -> tagStore.unstage(other -> other % 2 == key % 2);
                }
                if (step % 5000 == 4999) {
                    expected.forEach((k, want) -> {
                        assertThat(tagStore.read(k, out)).isTrue();
                        assertThat(out).isEqualTo(want);
                    });
                    assertThat(tagStore.size()).isEqualTo(expected.size());
                }
            }
            tagStore.clear();
            assertThat(tagStore.size()).isZero();
            assertThat(tagStore.payloadBytes()).isZero();
            assertThat(tagStore.read(0, out)).isFalse();
        }
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("stores")
    void aRestoreAllocatesNothing(String name, IntFunction<SavedTagStore> maker) {
        var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
        SavedTagStore tagStore = maker.apply(128);
        Random random = new Random(1);
        int pages = 1000;
        for (int page = 0; page < pages; page++) {
            tagStore.put(page, tags(random, 128));
        }
        for (int page = 0; page < pages; page++) {
            tagStore.stage(page);
        }
        byte[] out = new byte[128];
        // The JVM itself allocates in this thread now and then, as when it hands a method to the compiler.
        long least = Long.MAX_VALUE;
        for (int attempt = 0; attempt < 20; attempt++) {
            long before = threads.getCurrentThreadAllocatedBytes();
            int found = restores(tagStore, pages, out);
            least = Math.min(least, threads.getCurrentThreadAllocatedBytes() - before);
            assertThat(found).isEqualTo(2 * pages);
        }
        assertThat(least).isZero();
    }

    private static int restores(SavedTagStore tagStore, int pages, byte[] out) {
        int found = 0;
        for (int round = 0; round < 2; round++) {
            for (int page = 0; page < pages; page++) {
                found += tagStore.get(page, out) ? 1 : 0;
            }
        }
        return found;
    }

    // ---- the account

    /** The bytes of a store's fixed overhead: buffers and coding tables. */
    private static final long OWN = 9_000;

    @ParameterizedTest(name = "{0}")
    @MethodSource("stores")
    void reportedSizeMatchesTheArraysHeld(String name, IntFunction<SavedTagStore> maker) {
        SavedTagStore tagStore = maker.apply(128);
        Random random = new Random(2);
        for (int page = 0; page < 20_000; page++) {
            tagStore.put(page, tags(random, 128));
        }
        for (int page = 0; page < 20_000; page += 3) {
            tagStore.remove(page);
        }
        long reachable = arrays(tagStore, Collections.newSetFromMap(new IdentityHashMap<>()));
        assertThat(tagStore.bytes()).isBetween(reachable - OWN, reachable);
        assertThat(tagStore.bytes()).isGreaterThan(tagStore.payloadBytes());
    }

    /** The arrays that can be reached through objects of this house and of the collections. */
    private static long arrays(Object object, Set<Object> seen) {
        if (!seen.add(object)) {
            return 0;
        }
        Class<?> type = object.getClass();
        if (type.isArray()) {
            return array(object, seen);
        }
        if (!type.getName().startsWith("dev.pagetwin.") && !type.getName().startsWith("org.eclipse.collections.")) {
            return 0;
        }
        long sum = 0;
        for (Class<?> at = type; at != Object.class; at = at.getSuperclass()) {
            for (Field field : at.getDeclaredFields()) {
                if (!field.getType().isPrimitive() && !Modifier.isStatic(field.getModifiers())) {
                    sum += value(field, object, seen);
                }
            }
        }
        return sum;
    }

    private static long value(Field field, Object holder, Set<Object> seen) {
        try {
            field.setAccessible(true);
            Object value = field.get(holder);
            return value == null ? 0 : arrays(value, seen);
        } catch (IllegalAccessException e) {
            throw new AssertionError(e);
        }
    }

    private static long array(Object array, Set<Object> seen) {
        int length = Array.getLength(array);
        if (array instanceof byte[]) {
            return ArrayBytes.array(length, 1);
        }
        if (array instanceof long[]) {
            return ArrayBytes.array(length, 8);
        }
        if (array instanceof int[]) {
            return ArrayBytes.array(length, 4);
        }
        assertThat(array).isInstanceOf(Object[].class);
        long sum = ArrayBytes.references(length);
        for (Object element : (Object[]) array) {
            sum += element == null ? 0 : arrays(element, seen);
        }
        return sum;
    }

    @Test
    void compressedSizesStayWithinTheirBounds() {
        SavedTagStore even = new CompressedTagStore(128);
        SavedTagStore wild = new CompressedTagStore(128);
        Random random = new Random(3);
        byte[] packed = new byte[128];
        int pages = 20_000;
        for (int page = 0; page < pages; page++) {
            Arrays.fill(packed, (byte) (page % 16 * 0x11));
            even.put(page, packed);
            random.nextBytes(packed);
            wild.put(page, packed);
        }
        assertThat(even.bytes() / pages).isLessThanOrEqualTo(16);
        assertThat(wild.bytes() / pages).isLessThanOrEqualTo(128 + 16);
    }
}
