package dev.pagetwin.impl;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;

class SparseIntArrayTest {
    private static final int N = 50;
    private static final int DEFAULT = -1;

    @Test
    void behavesLikeADenseArray() {
        Random random = new Random(2);
        SparseIntArray array = new SparseIntArray(N, DEFAULT, /* sparse= */ false);
        SparseIntArray map = new SparseIntArray(N, DEFAULT, /* sparse= */ true);
        for (int step = 0; step < 100_000; step++) {
            int at = random.nextInt(N);
            int count = random.nextInt(N / 2);
            int from = random.nextInt(N - count);
            switch (random.nextInt(20)) {
                case 0 -> {
                    array.clear(from, count);
                    map.clear(from, count);
                }
                case 1 -> {
                    boolean inPlace = random.nextBoolean() || from + count > N - count;
                    int to = inPlace ? from : from + count;
                    array.copy(from, to, to == from ? 0 : count);
                    map.copy(from, to, to == from ? 0 : count);
                }
                default -> {
                    int value = random.nextInt(5) + DEFAULT;
                    array.set(at, value);
                    map.set(at, value);
                }
            }
            assertThat(map.isAllDefault())
                    .isEqualTo(saved(map).equals(saved(new SparseIntArray(N, DEFAULT, /* sparse= */ true))));
            assertThat(array.isAllDefault()).isEqualTo(map.isAllDefault());
            assertThat(saved(map)).isEqualTo(saved(array));
        }
        SparseIntArray other = new SparseIntArray(N, DEFAULT, /* sparse= */ true);
        other.load(new Snapshot.Reader(saved(array)));
        assertThat(saved(other)).isEqualTo(saved(array));
        SparseIntArray dense = new SparseIntArray(N, DEFAULT, /* sparse= */ false);
        SparseIntArray sparse = new SparseIntArray(N, DEFAULT, /* sparse= */ true);
        sparse.set(0, DEFAULT + 1);
        dense.load(new Snapshot.Reader(saved(sparse)));
        assertThat(dense.isAllDefault()).as("the array is empty").isFalse();
        dense.load(new Snapshot.Reader(saved(new SparseIntArray(N, DEFAULT, /* sparse= */ true))));
        assertThat(dense.isAllDefault()).as("the array is empty").isTrue();
    }

    private static Snapshot saved(SparseIntArray ints) {
        Snapshot.Writer out = new Snapshot.Writer();
        ints.save(out);

        return out.take();
    }
}
