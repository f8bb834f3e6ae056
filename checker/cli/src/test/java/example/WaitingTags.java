package example;

import dev.pagetwin.impl.arch.mte.MteSwapTags;
import java.util.concurrent.Semaphore;

/** A user's design that deadlocks by taking its lock twice. */
public class WaitingTags extends MteSwapTags {
    private final Semaphore lock = new Semaphore(1);

    @Override
    public void swapRestore(int slot, int pfn) {
        lock.acquireUninterruptibly();
        super.swapRestore(slot, pfn);
    }
}
