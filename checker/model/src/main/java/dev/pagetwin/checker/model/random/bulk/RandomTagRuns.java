package dev.pagetwin.checker.model.random.bulk;

import dev.pagetwin.impl.bulk.TagPattern;
import java.util.SplittableRandom;

/**
 * Pseudo-random tags, different in each page. Runs of one granule do not compress, and a run as long as the page makes
 * the page uniform.
 *
 * @param runLength the number of adjacent granules that share a tag
 */
record RandomTagRuns(int runLength, int seed) implements TagPattern {
    @Override
    public int tag(int page, int granule) {
        return new SplittableRandom((long) seed << 32 | page << 16 | granule / runLength).nextInt(16);
    }

    @Override
    public String toString() {
        return "run-length=" + runLength + " seed=" + seed;
    }
}
