package example;

import dev.pagetwin.impl.arch.mte.MteSwapTags;

/** A user's design with an out-of-bounds index. */
public class BeyondTags extends MteSwapTags {
    private final int[] restored = new int[1];

    @Override
    public void swapRestore(int slot, int pfn) {
        restored[5]++;
    }
}
