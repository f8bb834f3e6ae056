package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.monitor.MmuEvent.Stored;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks {@link MmuRule#DIRTY_STATE_IS_KEPT}: when the kernel rewrites a dirty PTE, the new PTE or the folio must be
 * dirty.
 *
 * <p>A new entry counts as the rewrite of an old one if the same thread maps the same frame before it drops a spinlock.
 * An entry that is written after the unlock does not count, since it may come from a new page fault. If a rewrite turns
 * a dirty entry into a clean one, the violation is only noted as pending. It is reported once a
 * {@link MmuEvent.CleanFolio} event shows that the folio is clean too.
 */
final class Rewrites {
    private final MmuChecks checks;

    /** For each thread, its stores since it last dropped a spinlock. */
    private final Map<Long, CriticalSection> sections = new HashMap<>();

    /** The threads in a call that takes only write access away, as {@code MADV_FREE} does. */
    private final Set<Long> revokingWrites = new HashSet<>();

    Rewrites(MmuChecks checks) {
        this.checks = checks;
    }

    void apply(MmuEvent event) {
        if (event instanceof Stored store) {
            sections.computeIfAbsent(store.thread(), unused -> new CriticalSection())
                    .store(store);
        } else if (event instanceof MmuEvent.CleanFolio clean) {
            CriticalSection section = sections.get(clean.thread());
            Breach lost = section == null ? null : section.pendingBreaches.remove(clean.frame());
            if (lost != null) {
                checks.add(lost);
            }
        } else if (event instanceof MmuEvent.Unlocked unlock) {
            sections.remove(unlock.thread());
        } else if (event instanceof MmuEvent.Returned returned) {
            sections.remove(returned.thread());
            revokingWrites.remove(returned.thread());
        } else if (event instanceof MmuEvent.Revoking call && !call.reads()) {
            revokingWrites.add(call.thread());
        }
    }

    /** The stores of one thread since it last dropped a spinlock. */
    private final class CriticalSection {
        /** The stores that removed an entry, by the entry's first frame. */
        private final Map<Long, Stored> removed = new HashMap<>();

        /** For each frame whose entry lost its dirty state, the violation to report if the folio is clean too. */
        private final Map<Long, Breach> pendingBreaches = new HashMap<>();

        /** The size in pages of the largest removed entry. */
        private long largestPages = 1;

        void store(Stored store) {
            Descriptor was = store.was();
            Descriptor now = store.now();
            // Tables and special pages, such as the zero page, have no dirty state to keep.
            if (was != null && !was.table() && !was.special()) {
                removed.put(was.frame(), store);
                largestPages = Math.max(largestPages, store.entry().pages());
            }
            if (now != null && !now.table()) {
                Stored old = findRemovalOf(now.frame());
                Descriptor oldDescriptor = old == null ? null : old.was();
                // The entry is either changed in place by this store, or was cleared by an earlier one.
                if (old != null && oldDescriptor != null && (old == store || old.now() == null)) {
                    checkRewrite(old, oldDescriptor, store, now);
                }
            }
        }

        /**
         * Returns the store that removed the mapping of this frame, or null if there is none. The removed entry may be
         * a huge mapping that contained the frame.
         */
        private @Nullable Stored findRemovalOf(long frame) {
            if (removed.containsKey(frame)) {
                return removed.get(frame);
            }
            // Round down to the first frame of a huge mapping. largestPages is a power of two.
            long alignedFrame = frame & -largestPages;
            Stored hugeEntry = removed.get(alignedFrame);
            return hugeEntry != null && hugeEntry.entry().pages() == largestPages ? hugeEntry : null;
        }

        /** Notes a pending violation if the rewrite loses the dirty state, and drops it if the new entry is dirty. */
        private void checkRewrite(Stored old, Descriptor was, Stored store, Descriptor now) {
            boolean inPlace =
                    old.entry().equals(store.entry()) && was.hasSameMappingAs(now) && was.hasSamePermissionsAs(now);
            // MADV_FREE clears the young and the dirty bit, in either order. So the PTE is either old by now, or the
            // thread is in a call that revokes write access.
            boolean isMadvFree = inPlace && (!now.young() || revokingWrites.contains(store.thread()));
            if (was.isPteDirty()) {
                checks.countReached(MmuRule.DIRTY_STATE_IS_KEPT);
            }
            if (now.isPteDirty()) {
                pendingBreaches.remove(now.frame());
            } else if (was.isPteDirty() && !(isMadvFree && checks.exempts(Exemption.LAZY_FREE))) {
                Breach breach =
                        new Breach(MmuRule.DIRTY_STATE_IS_KEPT, old, /* shortfall= */ null, /* flush= */ null, store);
                pendingBreaches.put(now.frame(), breach);
            }
        }
    }
}
