package dev.pagetwin.checker.model.explore.engine;

/**
 * MurmurHash3 (x64, 128), for a state that is too large to be its own key. Two states that differ in only one word
 * never collide, because each round is a bijection. One instance is reused, to avoid allocation.
 */
public final class Fingerprint {
    private static final long C1 = 0x87C37B91114253D5L;
    private static final long C2 = 0x4CF5AD432745937FL;

    private long hi;
    private long lo;

    /** Hashes those words; {@link #hi()} and {@link #lo()} hold the result until the next call. */
    public void compute(long[] words, int from, int length) {
        long a = 0;
        long b = 0;
        int end = from + length;
        for (int i = from; i < end; i += 2) {
            long next = i + 1 < end ? words[i + 1] : 0;
            a ^= Long.rotateLeft(words[i] * C1, 31) * C2;
            a = (Long.rotateLeft(a, 27) + b) * 5 + 0x52DCE729;
            b ^= Long.rotateLeft(next * C2, 33) * C1;
            b = (Long.rotateLeft(b, 31) + a) * 5 + 0x38495AB5;
        }
        a = (a ^ length) + (b ^ length);
        b = (b ^ length) + a;
        a = finalMix(a);
        b = finalMix(b);
        hi = a + b;
        lo = b + hi;
    }

    public long hi() {
        return hi;
    }

    public long lo() {
        return lo;
    }

    /** The probability that two of the states share a fingerprint, which makes the search miss one of them. */
    public static double collisionOdds(long states) {
        return Math.min(1, Math.scalb((double) states * states, -129));
    }

    private static long finalMix(long h) {
        long x = (h ^ h >>> 33) * 0xFF51AFD7ED558CCDL;
        x = (x ^ x >>> 33) * 0xC4CEB9FE1A85EC53L;
        return x ^ x >>> 33;
    }
}
