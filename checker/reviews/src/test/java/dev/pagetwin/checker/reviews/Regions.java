package dev.pagetwin.checker.reviews;

import dev.pagetwin.spec.tagstorage.Region;

/** Regions for tests. */
final class Regions {
    private Regions() {}

    /** Data pages from a start on, and behind them just the blocks for their tags. */
    static Region region(int start, int pages, int block) {
        int tagPages = roundUp(Math.ceilDiv(pages, Region.RATIO), block);
        return new Region(start, pages, start + pages, tagPages, block, Region.RATIO);
    }

    static int roundUp(int number, int to) {
        return Math.ceilDiv(number, to) * to;
    }
}
