package dev.pagetwin.impl.arch.mte.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.Thresholds;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SlotIndexTest {
    private static final int STEPS = 300_000;

    /** A random key on one of two devices, close to one of four offsets that lie far apart. */
    private static long key(Random random) {
        long device = (long) (random.nextBoolean() ? 0 : 28) << 58;
        long place = switch (random.nextInt(4)) {
            case 0 -> 0;
            case 1 -> 100_000;
            case 2 -> (1L << 23) - 64;
            default -> 1L << 26;
        };
        return device | place + random.nextInt(200);
    }

    @Test
    void behavesLikeAMapForDenseAndSparseKeys() {
        Random random = new Random(3);
        SlotIndex index = new SlotIndex(Thresholds.REAL);
        Map<Long, Long> expected = new HashMap<>();
        for (int i = 0; i < STEPS; i++) {
            long key = key(random);
            long old = expected.getOrDefault(key, 0L);
            int choice = random.nextInt(3 * STEPS);
            if (choice == 0) {
                index.clear();
                expected.clear();
            } else if (choice % 3 == 0) {
                long value = 1 + random.nextInt(9);
                assertThat(index.put(key, value)).isEqualTo(old);
                expected.put(key, value);
            } else if (choice % 3 == 1) {
                assertThat(index.remove(key)).isEqualTo(old);
                expected.remove(key);
            } else {
                assertThat(index.get(key)).isEqualTo(old);
            }
            assertThat(index.size()).isEqualTo(expected.size());
        }
        for (long key : expected.keySet().toArray(new Long[0])) {
            index.remove(key);
        }
        assertThat(index.size()).isZero();
        assertThat(index.nodes()).isZero();
    }
}
