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
 * <p>A new entry counts as a <em>rewrite</em> if one thread removes a mapping of a frame and maps that frame again,
 * without dropping a spinlock in between. After an unlock, the new entry could come from an unrelated page fault.
 *
 * <p>A rewrite from a dirty to a clean entry is correct if the kernel has marked the folio dirty instead. So the
 * violation ({@link Breach}) is at first only <em>pending</em>. It is reported if a {@link MmuEvent.CleanFolio} event
 * shows that the folio is clean too.
 */
final class DirtyStateChecks {
    private final MmuChecks checks;

    /** For each thread, its stores since it last dropped a spinlock. */
    private final Map<Long, CriticalSection> sections = new HashMap<>();

    /** The threads that are in a system call which revokes write access but not read access, like {@code MADV_FREE}. */
    private final Set<Long> revokingWrites = new HashSet<>();

    DirtyStateChecks(MmuChecks checks) {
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
        /** The stores that cleared or overwrote a mapping, by the first frame of that old mapping. */
        private final Map<Long, Stored> removed = new HashMap<>();

        /** For each frame whose entry lost its dirty state, the violation to report if the folio is clean too. */
        private final Map<Long, Breach> pendingBreaches = new HashMap<>();

        /** The size in pages of the largest removed entry. */
        private long largestPages = 1;

        void store(Stored store) {
            Descriptor was = store.was(); // the old entry, or null if it was invalid
            Descriptor now = store.now(); // the new entry, or null if it is invalid
            // Tables and special pages, such as the zero page, have no dirty state to keep.
            if (was != null && !was.table() && !was.special()) {
                removed.put(was.frame(), store);
                largestPages = Math.max(largestPages, store.entry().pages());
            }
            if (now != null && !now.table()) {
                Stored removal = findRemovalOf(now.frame());
                Descriptor oldDescriptor = removal == null ? null : removal.was();
                // This store is a rewrite if it overwrites the old mapping itself, or if an earlier store cleared it.
                if (removal != null && oldDescriptor != null && (removal == store || removal.now() == null)) {
                    checkRewrite(removal, oldDescriptor, store, now);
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
            // Round down to a multiple of largestPages, a power of two: with 512 pages, frame 1030 gives 1024.
            long alignedFrame = frame & -largestPages;
            Stored hugeEntry = removed.get(alignedFrame);
            return hugeEntry != null && hugeEntry.entry().pages() == largestPages ? hugeEntry : null;
        }

        /**
         * Notes a pending violation if the rewrite loses the dirty state. If the new entry is dirty, cancels any
         * violation that is pending for its frame.
         *
         * @param removal the store that removed the old entry, {@code was}
         * @param store the store that writes the new entry, {@code now}
         */
        private void checkRewrite(Stored removal, Descriptor was, Stored store, Descriptor now) {
            boolean inPlace =
                    removal.entry().equals(store.entry()) && was.hasSameMappingAs(now) && was.hasSamePermissionsAs(now);
            // MADV_FREE cleans a PTE on purpose, which the exemption LAZY_FREE allows. It clears the access flag too,
            // before or after. So it is recognised either by the cleared access flag, or by the thread's system call.
            boolean isMadvFree = inPlace && (!now.young() || revokingWrites.contains(store.thread()));
            if (was.isPteDirty()) {
                checks.countReached(MmuRule.DIRTY_STATE_IS_KEPT);
            }
            if (now.isPteDirty()) {
                pendingBreaches.remove(now.frame());
            } else if (was.isPteDirty() && !(isMadvFree && checks.exempts(Exemption.LAZY_FREE))) {
                Breach breach = new Breach(
                        MmuRule.DIRTY_STATE_IS_KEPT, removal, /* shortfall= */ null, /* flush= */ null, store);
                pendingBreaches.put(now.frame(), breach);
            }
        }
    }
}
