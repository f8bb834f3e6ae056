package dev.pagetwin.impl.path.large;

import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.impl.path.swap.SwapIn;
import dev.pagetwin.impl.path.swap.SwapInFree;

/** The end of {@code do_swap_page} when it maps an exclusive page writable. */
public class WritableSwapIn extends KernelPath {
    private final SwapIn swapIn;
    private final LargeSwapIn largeSwapIn;
    private final SwapInFree swapInFree;

    public WritableSwapIn(Core k, SwapIn swapIn, LargeSwapIn largeSwapIn, SwapInFree swapInFree) {
        super(k);
        this.swapIn = swapIn;
        this.largeSwapIn = largeSwapIn;
        this.swapInFree = swapInFree;
    }

    /**
     * Ends the swap fault in progress. Fails with EAGAIN if the folio or PTE changed.
     *
     * @param large whether to map a whole large folio
     */
    public long writableSwapIn(int mm, boolean large) {
        if (large) {
            return largeSwapIn.finishFault(mm, /* writable= */ true);
        }
        boolean slotFreed = k.guards.requireCall(mm, CallKind.INSTALLING) == null;
        return slotFreed
                ? swapInFree.finishFault(mm, /* writable= */ true)
                : swapIn.finishFault(mm, /* writable= */ true);
    }
}
