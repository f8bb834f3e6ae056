package dev.pagetwin.checker.model.explore.engine;

/** Stores the visited keys in sorted plain arrays, called runs, because a hash table would need spare room. */
final class SortedRuns {
    private SortedRuns() {}

    static int compare(long[] left, int leftOffset, long[] right, int rightOffset, int keyWords) {
        int leftHash = (int) KeyHash.ofKeyAt(left, leftOffset, keyWords);
        int rightHash = (int) KeyHash.ofKeyAt(right, rightOffset, keyWords);
        if (leftHash != rightHash) {
            return Integer.compareUnsigned(leftHash, rightHash);
        }
        if (left[leftOffset] != right[rightOffset] || keyWords == 1) {
            return Long.compare(left[leftOffset], right[rightOffset]);
        }
        return Long.compare(left[leftOffset + 1], right[rightOffset + 1]);
    }

    /** One step of insertion sort. The run must have room. */
    static void insert(long[] run, int keysInRun, long[] keys, int offset, int keyWords) {
        int index = keysInRun;
        while (index > 0 && compare(run, (index - 1) * keyWords, keys, offset, keyWords) > 0) {
            System.arraycopy(run, (index - 1) * keyWords, run, index * keyWords, keyWords);
            index--;
        }
        System.arraycopy(keys, offset, run, index * keyWords, keyWords);
    }

    /** Merges two runs that have no key in common. */
    static long[] merged(long[] left, long[] right, int keyWords) {
        long[] merged = new long[left.length + right.length];
        int leftOffset = 0;
        int rightOffset = 0;
        for (int offset = 0; offset < merged.length; offset += keyWords) {
            boolean takesLeft = rightOffset == right.length
                    || (leftOffset < left.length && compare(left, leftOffset, right, rightOffset, keyWords) < 0);
            if (takesLeft) {
                System.arraycopy(left, leftOffset, merged, offset, keyWords);
                leftOffset += keyWords;
            } else {
                System.arraycopy(right, rightOffset, merged, offset, keyWords);
                rightOffset += keyWords;
            }
        }
        return merged;
    }

    /** To keep the runs few, merges the last ones until each is more than twice as long as the next. */
    static long[][] withRunAppended(long[][] runs, long[] newRun, int keyWords) {
        long[] last = newRun;
        int keptRuns = runs.length;
        while (keptRuns > 0 && runs[keptRuns - 1].length <= 2 * (long) last.length) {
            keptRuns--;
            last = merged(runs[keptRuns], last, keyWords);
        }
        if (last.length == 0) {
            return runs;
        }
        long[][] extended = new long[keptRuns + 1][];
        System.arraycopy(runs, 0, extended, 0, keptRuns);
        extended[keptRuns] = last;
        return extended;
    }
}
