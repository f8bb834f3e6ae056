package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.path.shared.Core;

/** Decides whether {@link Bulk} may use its fast paths, or must take single steps. */
final class FastPathPermission {
    private final Core k;
    private final boolean referencePaths;

    /** @param referencePaths whether no step is replaced by a variant, which the fast paths would not imitate */
    FastPathPermission(Core k, boolean referencePaths) {
        this.k = k;
        this.referencePaths = referencePaths;
    }

    /** The fast paths report no hardware events, so they must not run while the checker listens. */
    boolean isGrantedEvenWithoutTagStorage() {
        return referencePaths && !k.frames.hasListener();
    }

    /** The fast paths of mprotect and mremap do not know that a page may lack tag storage. */
    boolean isGranted() {
        return isGrantedEvenWithoutTagStorage() && !k.storage.isDynamic();
    }
}
