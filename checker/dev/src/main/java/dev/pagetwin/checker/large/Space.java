package dev.pagetwin.checker.large;

/** An address space of the background workload: one VMA whose data and tags are a function of the page index. */
final class Space {
    /** The number of consecutive pages with the same data. */
    static final int CHUNK = 256;

    final int mm;
    final int len;
    final boolean tagged;
    final long salt;
    final Run run;
    boolean writable = true;

    /** The VMA's first page. mremap moves it to the other half of the address space. */
    int at;

    /** The pages that are swapped out. */
    int swappedFrom;

    int swappedLen;
    int swapDevice = -1;

    /** A contiguous range of page frames, and the number of address spaces that map it. */
    static final class Run {
        final int first;
        int holders = 1;

        Run(int first) {
            this.first = first;
        }
    }

    Space(int mm, int len, boolean tagged, long salt, Run run) {
        this.mm = mm;
        this.len = len;
        this.tagged = tagged;
        this.salt = salt;
        this.run = run;
    }

    /** The child's copy after fork. */
    Space forked(int child) {
        Space copy = new Space(child, len, tagged, salt, run);
        copy.writable = writable;
        copy.at = at;
        copy.swappedFrom = swappedFrom;
        copy.swappedLen = swappedLen;
        copy.swapDevice = swapDevice;
        run.holders++;
        return copy;
    }

    boolean alone() {
        return run.holders == 1;
    }

    boolean isSwapped(int page) {
        return page >= swappedFrom && page < swappedFrom + swappedLen;
    }

    /** The expected data of a page. */
    int data(int page) {
        return (int) mix(salt + page / CHUNK) & 15;
    }

    /** The expected tag of a granule. */
    int tag(int page, int granule) {
        return (int) (mix(salt ^ (long) page << 20) >>> ((granule & 15) << 2)) & 15;
    }

    private static long mix(long seed) {
        long z = seed * 0x9E3779B97F4A7C15L;
        z = (z ^ (z >>> 30)) * 0xBF58476D1CE4E5B9L;
        return z ^ (z >>> 27);
    }
}
