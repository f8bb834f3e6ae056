package dev.pagetwin.checker.reviews.policy;

/** Counts the page allocations of one simulated workload. A tagged allocation is one for a PROT_MTE VMA. */
final class AllocationCounts {
    private long tagged;
    private long failedTagged;
    private long untagged;
    private long failedUntagged;

    /** The most free frames that the allocation policy has looked at for one allocation. */
    private int maxFramesScanned;

    void countAttempt(boolean isTagged, int framesScanned) {
        maxFramesScanned = Math.max(maxFramesScanned, framesScanned);
        if (isTagged) {
            tagged++;
        } else {
            untagged++;
        }
    }

    /** Notes that an attempt, which is already counted, has failed. */
    void countFailure(boolean isTagged) {
        if (isTagged) {
            failedTagged++;
        } else {
            failedUntagged++;
        }
    }

    long tagged() {
        return tagged;
    }

    long failedTagged() {
        return failedTagged;
    }

    long untagged() {
        return untagged;
    }

    long failedUntagged() {
        return failedUntagged;
    }

    int maxFramesScanned() {
        return maxFramesScanned;
    }
}
