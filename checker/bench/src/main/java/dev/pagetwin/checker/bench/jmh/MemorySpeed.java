package dev.pagetwin.checker.bench.jmh;

import java.util.Arrays;
import java.util.random.RandomGenerator;

/** Measures the host's memory bandwidth and latency, as a baseline. */
final class MemorySpeed {
    private static final int BYTES = 1 << 28;
    private static final int ROUNDS = 7;

    private MemorySpeed() {}

    /** Single-threaded copy bandwidth beyond the caches, in bytes read and written per nanosecond. */
    static double copied() {
        long[] from = new long[BYTES / Long.BYTES];
        long[] to = new long[BYTES / Long.BYTES];
        Arrays.fill(from, 1);
        double best = 0;
        for (int i = 0; i < ROUNDS; i++) {
            long startNanos = System.nanoTime();
            System.arraycopy(from, 0, to, 0, from.length);
            best = Math.max(best, 2.0 * BYTES / (System.nanoTime() - startNanos));
        }
        return best;
    }

    /** Latency of a dependent random load that misses all caches, in nanoseconds. */
    static double missed() {
        int[] next = new int[BYTES / Integer.BYTES];
        for (int i = 0; i < next.length; i++) {
            next[i] = i;
        }
        RandomGenerator random = RandomGenerator.of("L64X128MixRandom");
        for (int i = next.length - 1; i > 0; i--) {
            int other = random.nextInt(i);
            int swapped = next[i];
            next[i] = next[other];
            next[other] = swapped;
        }
        int reads = 1 << 22;
        double best = Double.MAX_VALUE;
        int at = 0;
        for (int i = 0; i < ROUNDS; i++) {
            long startNanos = System.nanoTime();
            for (int j = 0; j < reads; j++) {
                at = next[at];
            }
            best = Math.min(best, (System.nanoTime() - startNanos) / (double) reads);
        }
        // Use the result, or the JIT compiler would drop the loads.
        if (at < 0) {
            throw new IllegalStateException();
        }
        return best;
    }
}
