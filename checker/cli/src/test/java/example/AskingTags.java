package example;

import dev.pagetwin.impl.arch.mte.MteSwapTags;

/** A user's design that allocates memory under a spinlock. */
public class AskingTags extends MteSwapTags {
    @Override
    public void swapRestore(int slot, int pfn) {
        if (env().allocTagBuffer()) {
            super.swapRestore(slot, pfn);
        }
    }
}
