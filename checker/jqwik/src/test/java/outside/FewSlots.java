package outside;

import dev.pagetwin.impl.arch.mte.MteSwapTags;

/** Fails only with more slots than a small preset has. */
public class FewSlots extends MteSwapTags {
    @Override
    public void swapRestore(int slot, int pfn) {
        assert slot < 32;
        super.swapRestore(slot, pfn);
    }
}
