package dev.pagetwin.impl.path.shared;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.id.PfnNo;
import java.util.function.LongSupplier;

/**
 * Simulates a race in which two tasks initialise the memory tags of one page, without using a second thread. Each task
 * runs a <em>hook</em>, a method of the architecture's code for tags. For the task that loses, the race goes like this:
 *
 * <ol>
 *   <li>Its hook tests the page's tag flags, such as {@code PG_mte_tagged}, and finds them clear.
 *   <li>The hook is preempted, and the other task initialises the tags and sets the flags.
 *   <li>The hook goes on, and takes its first lock or makes its first write.
 * </ol>
 *
 * <p>Before step 3 the hook changes nothing, so it need not really start before step 2. Instead the model runs the
 * whole hook after step 2, and shows it <em>stale</em> flags: they read as clear until the hook takes a lock or writes.
 *
 * <p>Hooks access the page through {@link TagAccess}. That class calls {@link #readsStale} when a hook tests a tagged
 * page's {@code PG_mte_tagged}, and {@link #end} when it takes a lock or writes tags or tag flags.
 */
public final class StaleTagFlags {
    /**
     * The most stale reads that one hook gets. A hook that reads the flags more often is waiting in a loop for them to
     * change, and would hang if they stayed stale.
     */
    private static final int MAX_STALE_READS = 8;

    /** Computes a hash of the hooks' own fields and locks. Constant unless {@link #watch} replaces it. */
    private LongSupplier hookStateHash = () -> 0;

    /** The value of {@link #hookStateHash} when {@link #resume} began. */
    private long hashAtEntry;

    /** The page whose flags read as clear, or {@link Ids#NO_PFN}. */
    private @PfnNo int stalePage = Ids.NO_PFN;

    /** How often the running hook has read the page's flags. */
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

    /** Counts a read of the page's flags, and returns whether the hook must see them as clear. */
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

    /** Ends the stale reads. From now on the hook sees the real flags. */
    void end() {
        stalePage = Ids.NO_PFN;
    }
}
