package outside;

import dev.pagetwin.checker.jqwik.Breakpoint;
import dev.pagetwin.impl.arch.mte.MteSwapTags;

/** A correct design with a breakpoint in the hook that saves tags. */
public class Watched extends MteSwapTags {
    @Override
    public boolean prepareToSwap(int pfn, int slot) {
        Breakpoint.hit();
        return super.prepareToSwap(pfn, slot);
    }
}
