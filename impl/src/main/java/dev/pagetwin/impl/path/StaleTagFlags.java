package dev.pagetwin.impl.path;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.id.PfnNo;
import java.util.function.LongSupplier;

/**
 * Suspends a hook between its test of a page's tag flags and its first lock or write, without a thread. Up to there the hook has only read.
 * So it can run later as a whole, provided that those reads give what they would have given at the time: neither flag is set.
 */
public final class StaleTagFlags {
    /** A hook that reads the flags more often than this is polling them, and must see them change. */
    private static final int MAX_READS = 8;

    private LongSupplier designState = () -> 0;
    private long stateAtEntry;
    private @PfnNo int page = Ids.NO_PFN;
    private int reads;

    StaleTagFlags() {}

    /** Sets a hash of the design's fields and locks. A hook that changes it may have taken a lock of its own. */
    public void watch(LongSupplier hash) {
        designState = hash;
    }

    /** Runs hooks, each as if it had begun while the page was untagged. */
    void resume(@PfnNo int pfn, Runnable... hooks) {
        stateAtEntry = designState.getAsLong();
        try {
            for (Runnable hook : hooks) {
                page = pfn;
                reads = 0;
                hook.run();
            }
        } finally {
            end();
        }
    }

    /** Counts a read of the page's flags, and returns whether it came before the hook was suspended. */
    boolean readsStale(@PfnNo int pfn) {
        if (pfn == page && (++reads > MAX_READS || designState.getAsLong() != stateAtEntry)) {
            end();
        }
        return pfn == page;
    }

    /** The hook locks or writes, so all that it reads from now on is current. */
    void end() {
        page = Ids.NO_PFN;
    }
}
