package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.monitor.MmuEvent.Stored;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks {@link MmuRule#DIRTY_STATE_IS_KEPT}. A new entry counts as the rewrite of an old one if the same thread maps
 * the same frame before it drops a spinlock. A later entry may come from a page fault.
 */
final class Rewrites {
    private final MmuChecks checks;

    /** For each thread, its stores since it last dropped a spinlock. */
    private final Map<Long, Section> sections = new HashMap<>();

    /** The threads in a call that takes only write access away, as {@code MADV_FREE} does. */
    private final Set<Long> revokingWrites = new HashSet<>();

    Rewrites(MmuChecks checks) {
        this.checks = checks;
    }

    void apply(MmuEvent event) {
        if (event instanceof Stored store) {
            sections.computeIfAbsent(store.thread(), unused -> new Section()).store(store);
        } else if (event instanceof MmuEvent.CleanFolio clean) {
            Section section = sections.get(clean.thread());
            Breach lost = section == null ? null : section.cleaned.remove(clean.frame());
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

    private final class Section {
        /** The stores that removed an entry, by the entry's first frame. */
        private final Map<Long, Stored> removed = new HashMap<>();

        /** For each frame whose entry lost its dirty state, the violation to report if the folio is clean too. */
        private final Map<Long, Breach> cleaned = new HashMap<>();

        /** The size in pages of the largest removed entry. */
        private long largest = 1;

        void store(Stored store) {
            Descriptor was = store.was();
            Descriptor now = store.now();
            if (was != null && !was.table() && !was.special()) {
                removed.put(was.frame(), store);
                largest = Math.max(largest, store.entry().pages());
            }
            if (now != null && !now.table()) {
                Stored old = predecessor(now.frame());
                Descriptor held = old == null ? null : old.was();
                if (old != null && held != null && (old == store || old.now() == null)) {
                    compare(old, held, store, now);
                }
            }
        }

        /** The store that removed the entry of this frame, or the huge entry around it; null if there is none. */
        private @Nullable Stored predecessor(long frame) {
            if (removed.containsKey(frame)) {
                return removed.get(frame);
            }
            Stored block = removed.get(frame & -largest);
            return block != null && block.entry().pages() == largest ? block : null;
        }

        private void compare(Stored old, Descriptor was, Stored store, Descriptor now) {
            boolean inPlace = old.entry().equals(store.entry()) && was.mapsLike(now) && was.permitsLike(now);
            // MADV_FREE may clear the two bits in either order.
            boolean freed = inPlace && (!now.young() || revokingWrites.contains(store.thread()));
            if (was.written()) {
                checks.expect(MmuRule.DIRTY_STATE_IS_KEPT, null);
            }
            if (now.written()) {
                cleaned.remove(now.frame());
            } else if (was.written() && !(freed && checks.exempts(Exemption.LAZY_FREE))) {
                cleaned.put(now.frame(), new Breach(MmuRule.DIRTY_STATE_IS_KEPT, old, null, null, store));
            }
        }
    }
}
