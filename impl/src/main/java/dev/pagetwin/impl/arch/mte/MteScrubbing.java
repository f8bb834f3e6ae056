package dev.pagetwin.impl.arch.mte;

import dev.pagetwin.spec.id.PfnNo;

/**
 * A variant of {@link MteSwapTags} that gives every zeroed page zero tags, even outside tagged VMAs. This is a subclass
 * and not an option, because overriding {@link #prepNewPage} gives up guarantees that the bulk calls rely on.
 */
public final class MteScrubbing extends MteSwapTags {
    @Override
    public boolean scrubs() {
        return true;
    }

    @Override
    public void prepNewPage(@PfnNo int pfn, boolean zero, boolean zeroTags) {
        super.prepNewPage(pfn, zero, zero || zeroTags);
    }
}
