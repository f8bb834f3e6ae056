package dev.pagetwin.impl.path.shared;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.id.PfnNo;
import java.util.function.LongSupplier;

/**
 * Models a hook that is preempted between its test of a page's tag flags and its first lock or write, without using a
 * thread. Up to that point the hook has only read. So the whole hook can run later, if those reads return the earlier
 * state: neither flag set.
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
    public void resume(@PfnNo int pfn, Runnable... hooks) {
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

    /** Ends the stale reads, because the hook takes a lock or writes. */
    void end() {
        page = Ids.NO_PFN;
    }
}
