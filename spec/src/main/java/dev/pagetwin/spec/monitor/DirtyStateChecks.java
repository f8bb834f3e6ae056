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
 * <p>A new entry counts as a rewrite if one thread removes a mapping of a frame and maps that frame again, without
 * dropping a spinlock in between. After an unlock, the new entry could come from an unrelated page fault.
 *
 * <p>For example, this sequence of events is a violation ({@link Breach}):
 *
 * <ol>
 *   <li>A store clears a dirty PTE of frame 7.
 *   <li>A store maps frame 7 with a clean PTE. That is correct if the kernel has marked the folio dirty instead, so the
 *       violation is only <em>pending</em>.
 *   <li>A {@link MmuEvent.CleanFolio} event shows that the folio of frame 7 is clean too. The violation is reported.
 * </ol>
 */
final class DirtyStateChecks {
    private final MmuChecks checks;

    /** For each thread, its stores since it last dropped a spinlock. */
    private final Map<Long, CriticalSection> sections = new HashMap<>();

    /** The threads that are in a system call which revokes write access but not read access, like {@code MADV_FREE}. */
    private final Set<Long> threadsRevokingWrites = new HashSet<>();

    DirtyStateChecks(MmuChecks checks) {
        this.checks = checks;
    }

    void apply(MmuEvent event) {
        switch (event) {
            case Stored store -> {
                CriticalSection section = sections.computeIfAbsent(store.thread(), _ -> new CriticalSection());
                section.recordIfRemoval(store);
                section.checkIfRewrite(store);
            }
            case MmuEvent.CleanFolio clean -> reportPendingBreach(clean);
            case MmuEvent.Unlocked unlock -> sections.remove(unlock.thread());
            case MmuEvent.Returned returned -> {
                sections.remove(returned.thread());
                threadsRevokingWrites.remove(returned.thread());
            }
            case MmuEvent.Revoking call when !call.reads() -> threadsRevokingWrites.add(call.thread());
            default -> {}
        }
    }

    private void reportPendingBreach(MmuEvent.CleanFolio clean) {
        CriticalSection section = sections.get(clean.thread());
        Breach breach = section == null ? null : section.pendingBreaches.remove(clean.frame());
        if (breach != null) {
            checks.add(breach);
        }
    }

    /** The stores of one thread since it last dropped a spinlock. */
    private final class CriticalSection {
        /** The stores that cleared or overwrote a mapping, by the first frame of that old mapping. */
        private final Map<Long, Stored> removals = new HashMap<>();

        /** For each frame whose entry lost its dirty state, the violation to report if the folio is clean too. */
        private final Map<Long, Breach> pendingBreaches = new HashMap<>();

        /** The size of the largest removed mapping: 1 for a PTE, or for example 512 for a PMD. */
        private long largestRemovalPages = 1;

        void recordIfRemoval(Stored store) {
            Descriptor oldPte = store.was();
            // Tables and special pages, such as the zero page, have no dirty state to keep.
            if (oldPte != null && !oldPte.table() && !oldPte.special()) {
                removals.put(oldPte.frame(), store);
                largestRemovalPages =
                        Math.max(largestRemovalPages, store.entry().pages());
            }
        }

        void checkIfRewrite(Stored store) {
            Descriptor newPte = store.now();
            if (newPte == null || newPte.table()) {
                return;
            }
            Stored removal = findRemovalOf(newPte.frame());
            if (removal == null) {
                return;
            }
            Descriptor oldPte = removal.was();
            boolean overwritesOldPte = removal == store;
            boolean wasOldPteCleared = removal.now() == null;
            if (oldPte != null && (overwritesOldPte || wasOldPteCleared)) {
                checkRewrite(removal, oldPte, store, newPte);
            }
        }

        /** The store that removed the mapping of this frame, or a huge mapping that contained the frame; else null. */
        private @Nullable Stored findRemovalOf(long frame) {
            if (removals.containsKey(frame)) {
                return removals.get(frame);
            }
            // A huge mapping is aligned to its size. With 512 pages, frame 1030 lies in the mapping of frame 1024.
            long firstFrame = frame - Math.floorMod(frame, largestRemovalPages);
            Stored hugeRemoval = removals.get(firstFrame);
            return hugeRemoval != null && hugeRemoval.entry().pages() == largestRemovalPages ? hugeRemoval : null;
        }

        private void checkRewrite(Stored removal, Descriptor oldPte, Stored rewrite, Descriptor newPte) {
            if (oldPte.isPteDirty()) {
                checks.countReached(MmuRule.DIRTY_STATE_IS_KEPT); // for coverage
            }
            if (newPte.isPteDirty()) {
                pendingBreaches.remove(newPte.frame());
                return;
            }
            if (!oldPte.isPteDirty()) {
                return;
            }
            if (isMadvFree(removal, oldPte, rewrite, newPte) && checks.tryExempt(Exemption.LAZY_FREE)) {
                return; // MADV_FREE cleans a PTE on purpose
            }
            Breach breach =
                    new Breach(MmuRule.DIRTY_STATE_IS_KEPT, removal, /* shortfall= */ null, /* flush= */ null, rewrite);
            pendingBreaches.put(newPte.frame(), breach);
        }

        /**
         * {@code MADV_FREE} keeps a PTE's place, page and permissions. It clears the access flag too, before or after
         * the dirty state. So it is recognised either by the cleared access flag, or by the thread's system call.
         */
        private boolean isMadvFree(Stored removal, Descriptor oldPte, Stored rewrite, Descriptor newPte) {
            boolean changesOnlyFlags = removal.entry().equals(rewrite.entry())
                    && oldPte.hasSameMappingAs(newPte)
                    && oldPte.hasSamePermissionsAs(newPte);
            return changesOnlyFlags && (!newPte.young() || threadsRevokingWrites.contains(rewrite.thread()));
        }
    }
}
