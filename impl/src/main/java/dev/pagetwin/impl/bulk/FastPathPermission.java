package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.path.shared.Core;

/** Decides whether {@link Bulk} may use its fast paths, or must take single steps of the simulated kernel. */
final class FastPathPermission {
    private final Core k;

    /**
     * Whether the fast paths are valid for this kernel. They imitate the standard steps, so they are not valid if a
     * step was replaced by a variant, such as a deliberate bug. Nor do they support dynamic tag storage, where the
     * kernel must reserve memory for a page's tags.
     */
    private final boolean areValidForKernel;

    /** @param referencePaths whether all steps are the standard ones, with none replaced by a variant */
    FastPathPermission(Core k, boolean referencePaths) {
        this.k = k;
        areValidForKernel = referencePaths && !k.storage.isDynamic();
    }

    /**
     * Whether the fast paths may be used now. They report no hardware events, such as PTE writes. So they must not run
     * while the checker has attached a listener for these events.
     */
    boolean isGranted() {
        return areValidForKernel && !k.frames.hasListener();
    }
}
