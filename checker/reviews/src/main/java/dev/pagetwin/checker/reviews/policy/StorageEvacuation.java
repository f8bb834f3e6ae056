package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.state.Pfn;

/**
 * Plays the kernel's part for an allocation policy that reserves all <em>tag storage</em> (the memory for MTE tags) as
 * soon as the first VMA becomes PROT_MTE. Until then the storage is lent out for data, which must now migrate away.
 */
final class StorageEvacuation {
    private final PolicyTwin twin;
    private final FaultHandler faults;
    private boolean isDone;

    StorageEvacuation(PolicyTwin twin, FaultHandler faults) {
        this.twin = twin;
        this.faults = faults;
    }

    /** Called whenever a VMA becomes PROT_MTE. Acts only the first time, and only under such a policy. */
    void onMteEnabled() {
        if (isDone || twin.machine().bounds().profile().claim() != Claim.WHEN_TAGGED) {
            return;
        }
        isDone = true;
        for (Pfn frame : twin.machine().bounds().pfns()) {
            boolean isTagStorage = twin.machine().blockAround(frame) != null;
            if (isTagStorage && !twin.machine().free(frame)) {
                faults.migrateOutOfFrame(frame);
            }
        }
    }
}
