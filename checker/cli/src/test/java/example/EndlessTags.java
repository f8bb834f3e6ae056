package example;

import dev.pagetwin.impl.arch.mte.MteSwapTags;

/** A user's design with an infinite loop. */
public class EndlessTags extends MteSwapTags {
    @Override
    public void swapRestore(int slot, int pfn) {
        while (!env().tagged(pfn)) {
            Thread.onSpinWait();
        }
    }
}
