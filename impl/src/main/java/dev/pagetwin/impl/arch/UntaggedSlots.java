package dev.pagetwin.impl.arch;

import dev.pagetwin.spec.id.SlotNo;

/**
 * A store that lets the fast loop of swap-in skip slots. Only the reference's own stores run under the fast loops, so
 * this is no hook of a design.
 */
public interface UntaggedSlots {
    /**
     * The number of consecutive slots from {@code slot} known to have no saved tags, for which
     * {@link ArchHooks#swapRestore} and {@link ArchHooks#swapInvalidatePage} may be skipped. Returns 0 if unknown.
     */
    int untaggedSlots(@SlotNo int slot);
}
