package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.monitor.MmuEvent.Stored;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Checks the two rules about dirty bits that can be decided from a single store to a page table. */
final class DirtyBitChecks {
    private final MmuChecks checks;
    private final SuspectedBreaches suspects;

    DirtyBitChecks(MmuChecks checks, SuspectedBreaches suspects) {
        this.checks = checks;
        this.suspects = suspects;
    }

    void check(Stored store) {
        checkNoLostDirtyBit(store);
        checkDirtyForHardware(store);
    }

    /** Hardware can make a clean, writable PTE dirty at any time. A plain store might overwrite that dirty bit. */
    private void checkNoLostDirtyBit(Stored store) {
        Descriptor was = store.was();
        Descriptor now = store.now();
        if (was == null || !was.writable() || was.dirty()) {
            return;
        }
        MmuRule rule = MmuRule.NO_LOST_DIRTY_BIT;
        if (store.atomic() || isSafeWithoutAtomics(was, now)) {
            checks.countReached(rule);
        } else if (now != null) {
            checks.expect(rule, new Breach(rule, store, null, null, null));
        } else {
            // A teardown may clear PTEs with plain stores, so the verdict has to wait.
            checks.countReached(rule);
            suspects.add(new Breach(rule, store, null, null, null));
        }
    }

    /** Whether the new PTE is dirty anyway, or the store is that of {@code MADV_FREE}, which may lose a write. */
    private boolean isSafeWithoutAtomics(Descriptor was, @Nullable Descriptor now) {
        if (now == null) {
            return false;
        }
        return now.dirty() || (was.withoutAgeAndSoftwareDirty().equals(now) && checks.tryExempt(Exemption.LAZY_FREE));
    }

    private void checkDirtyForHardware(Stored store) {
        Descriptor now = store.now();
        if (now != null && now.writable() && now.softwareDirty()) {
            MmuRule rule = MmuRule.DIRTY_FOR_HARDWARE;
            checks.expect(rule, now.dirty() ? null : new Breach(rule, store, null, null, null));
        }
    }
}
