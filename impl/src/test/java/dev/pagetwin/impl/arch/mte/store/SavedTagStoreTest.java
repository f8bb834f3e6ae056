package dev.pagetwin.impl.arch.mte.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** All stores behave alike, leak nothing, and restore without allocating. */
class SavedTagStoreTest {
    private static final int[] SIZES = {1, 2, 3, 8, 128, 512, 2048};

    static Stream<Arguments> stores() {
        return Stream.of(
                store("map", MapTagStore::new),
                store("slab", SlabTagStore::new),
                store("compressed", CompressedTagStore::new),
                store("spilled, all", size -> new SpillingTagStore(new SlabTagStore(size), size, 0)),
                store("spilled, all but one", size -> new SpillingTagStore(new SlabTagStore(size), size, 1)),
                store("spilled, all but 50", size -> new SpillingTagStore(new SlabTagStore(size), size, 50)),
                store("compressed and spilled", size -> new SpillingTagStore(new CompressedTagStore(size), size, 20)));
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
    @Tag("slow")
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
                        assertThat(tagStore.put(key, packed))
                                .as("the save succeeds")
                                .isTrue();
                        expected.put(key, packed);
                    }
                    case 2 -> {
                        tagStore.remove(key);
                        expected.remove(key);
                    }
                    case 3 -> {
                        tagStore.prefetch(key);
                        byte[] want = expected.get(key);
                        assertThat(tagStore.get(key, out)).isEqualTo(want != null);
                        assertThat(want == null || Arrays.equals(want, out)).isTrue();
                    }
                    default -> tagStore.endPrefetches(other -> other % 2 == key % 2);
                }
                if (step % 5000 == 4999) {
                    expected.forEach((k, want) -> {
                        assertThat(tagStore.getEvenFromFile(k, out))
                                .as("the store has the tags")
                                .isTrue();
                        assertThat(out).isEqualTo(want);
                    });
                    assertThat(tagStore.size()).isEqualTo(expected.size()).isEqualTo(tagStore.allocated());
                }
            }
            tagStore.clear();
            assertThat(tagStore.size()).isZero();
            assertThat(tagStore.allocated()).isZero();
            assertThat(tagStore.getEvenFromFile(0, out))
                    .as("the store has the tags")
                    .isFalse();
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
            tagStore.prefetch(page);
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
}
