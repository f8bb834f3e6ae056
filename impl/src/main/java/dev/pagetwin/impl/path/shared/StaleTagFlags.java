package dev.pagetwin.impl.path.shared;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.id.PfnNo;
import java.util.function.LongSupplier;

/**
 * Simulates, without a second thread, a hook that loses the race to initialise a page's tags. The race is:
 *
 * <ol>
 *   <li>The hook tests the page's tag flags and finds them clear.
 *   <li>The hook is preempted, and another task initialises the tags.
 *   <li>The hook goes on, and takes its first lock or makes its first write.
 * </ol>
 *
 * <p>Until step 3 the hook has only read. So the model runs the whole hook after step 2, and gives it <em>stale</em>
 * flags ("not tagged") until it takes a lock or writes. {@link TagAccess} asks this class at each such call.
 */
public final class StaleTagFlags {
    /** A hook that reads the flags more often than this is polling them, and must see them change. */
    private static final int MAX_READS = 8;

    private LongSupplier designState = () -> 0;

    /** The hash of the design's state before the hooks ran. */
    private long stateAtEntry;

    /** The page whose flags read as clear, or {@link Ids#NO_PFN}. */
    private @PfnNo int page = Ids.NO_PFN;

    /** How often the running hook has read the page's flags. */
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

    /** Counts a read of the page's flags, and returns whether it must see them as clear. */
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
