package dev.pagetwin.impl.path.shared;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.id.PfnNo;
import java.util.function.LongSupplier;

/**
 * Simulates a race in which two tasks initialise the tags of one page, without a second thread. For the task that
 * loses, the race goes like this:
 *
 * <ol>
 *   <li>Its hook tests the page's tag flags, such as {@code PG_mte_tagged}, and finds them clear.
 *   <li>The hook is preempted, and the other task initialises the tags and sets the flags.
 *   <li>The hook goes on, and takes its first lock or makes its first write.
 * </ol>
 *
 * <p>Before step 3 the hook changes nothing, so it need not really start before step 2. Instead the model runs the
 * whole hook after step 2, and shows it stale flags: they read as clear until the hook takes a lock or writes.
 */
public final class StaleTagFlags {
    /**
     * The most stale reads that one hook gets. A hook that reads the flags more often is waiting in a loop for them to
     * change, and would hang if they stayed stale.
     */
    private static final int MAX_STALE_READS = 8;

    private LongSupplier hookStateHash = () -> 0;

    private long hashAtEntry;

    /** The page whose flags read as clear, or {@link Ids#NO_PFN}. */
    private @PfnNo int stalePage = Ids.NO_PFN;

    private int reads;

    StaleTagFlags() {}

    /**
     * Sets the function that hashes the hooks' own fields and locks. A hook may use a Java lock of its own, which
     * {@link TagAccess} cannot see. So any change of this hash counts as taking a lock, and ends the stale reads.
     */
    public void watch(LongSupplier hash) {
        hookStateHash = hash;
    }

    /**
     * Runs the losing task's hooks in order. Each starts with stale flags for the page {@code pfn}, unless an earlier
     * hook has left {@link #hookStateHash} changed.
     */
    public void resume(@PfnNo int pfn, Runnable... hooks) {
        hashAtEntry = hookStateHash.getAsLong();
        try {
            for (Runnable hook : hooks) {
                stalePage = pfn;
                reads = 0;
                hook.run();
            }
        } finally {
            end();
        }
    }

    boolean readsStale(@PfnNo int pfn) {
        if (pfn != stalePage) {
            return false;
        }
        reads++;
        if (reads > MAX_STALE_READS || hookStateHash.getAsLong() != hashAtEntry) {
            end();
            return false;
        }
        return true;
    }

    void end() {
        stalePage = Ids.NO_PFN;
    }
}
