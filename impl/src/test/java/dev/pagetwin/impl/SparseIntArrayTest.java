package dev.pagetwin.impl;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class SparseIntArrayTest {
    private static final int N = 50;
    private static final int DEFAULT = -1;

    @ParameterizedTest
    @EnumSource(Thresholds.class)
    void behavesLikeAnArray(Thresholds thresholds) {
        Random random = new Random(2);
        SparseIntArray sparse = new SparseIntArray(N, DEFAULT, thresholds);
        SparseIntArray loaded = new SparseIntArray(N, DEFAULT, thresholds);
        int[] plain = IntStream.generate(() -> DEFAULT).limit(N).toArray();
        for (int step = 0; step < 5_000; step++) {
            int count = random.nextInt(N / 2);
            int from = random.nextInt(N / 2 - count);
            int to = N / 2 + random.nextInt(N / 2 - count + 1);
            switch (random.nextInt(8)) {
                case 0 -> {
                    sparse.clear(from, to - from + count);
                    Arrays.fill(plain, from, to + count, DEFAULT);
                }
                case 1 -> {
                    sparse.copy(from, to, count);
                    System.arraycopy(plain, from, plain, to, count);
                }
                default -> {
                    int at = random.nextInt(N);
                    plain[at] = random.nextInt(3) + DEFAULT;
                    sparse.set(at, plain[at]);
                }
            }
            loaded.load(new Snapshot.Reader(saved(sparse)));

            assertThat(IntStream.range(0, N).map(loaded::get).toArray()).isEqualTo(plain);
            assertThat(sparse.isAllDefault()).isEqualTo(Arrays.stream(plain).allMatch(value -> value == DEFAULT));
            assertThat(sparse.nextNonDefault(from, to))
                    .isEqualTo(IntStream.range(from, to)
                            .filter(i -> plain[i] != DEFAULT)
                            .findFirst()
                            .orElse(to));
        }
    }

    private static Snapshot saved(SparseIntArray ints) {
        Snapshot.Writer out = new Snapshot.Writer();
        ints.save(out);

        return out.take();
    }
}
