package dev.pagetwin.impl.manager;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.manager.FreeFrames.Area;
import dev.pagetwin.impl.manager.ReverseMap.Mapping;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.TagState;
import java.util.function.IntSupplier;

/** Moves pages out of frames that tags, a device or a long-term pin need, as {@code alloc_contig_range} does. */
final class Evacuator {
    static final String WHY_NOT = "no frame can be freed, the design fails to save tags, or Java's heap is full";

    private final Parts parts;
    private final KernelView view;
    private final Migrator migrator;
    private final Reclaimer reclaimer;

    Evacuator(Parts parts, Migrator migrator, Reclaimer reclaimer) {
        this.parts = parts;
        this.migrator = migrator;
        this.reclaimer = reclaimer;
        view = parts.view;
    }

    boolean anyPinned(int first, int count) {
        for (int frame = first; frame < first + count; frame++) {
            if (view.pincount(Ids.pfn(frame)) > 0) {
                return true;
            }
        }
        return false;
    }

    /** Empties frames that the caller withholds. Returns false if a page is pinned or finds no room. */
    boolean empty(int first, int count, @PfnNo int keep, VmEvent reason) {
        if (anyPinned(first, count)) {
            return false;
        }
        for (int frame = first; frame < first + count; frame++) {
            if (!moveAway(Ids.pfn(frame), keep, reason)) {
                return false;
            }
        }
        return true;
    }

    /** Migrates whatever is in the frame, unless reclaim takes it first. Returns whether it has left. */
    boolean moveAway(@PfnNo int frame, @PfnNo int keep, VmEvent reason) {
        if (view.isFree(frame) || view.pincount(frame) > 0 || !parts.bytes.hasHeap()) {
            return view.isFree(frame);
        }
        @PfnNo int head = view.head(frame);
        int order = view.order(head);
        boolean tagged = usesTags(head);
        @PfnNo int to = target(order, tagged, reason);
        if (to == Ids.NO_PFN && order > 0) {
            return migrator.split(head) && moveAway(frame, keep, reason);
        }
        if (to == Ids.NO_PFN) {
            IntSupplier take = () -> target(/* order= */ 0, tagged, reason);
            to = reason == VmEvent.MIGRATION_FOR_PIN
                    ? reclaimer.reclaimOrdinaryFor(take, keep)
                    : reclaimer.reclaimFor(take, keep);
        }
        if (to == Ids.NO_PFN) {
            return view.isFree(frame);
        }
        if (view.isFree(frame)) {
            parts.frames.put(to);
            return true;
        }
        return migrator.migrate(head, to, reason);
    }

    /** {@code alloc_migration_target}. A page that went into tag storage might soon have to move again. */
    private @PfnNo int target(int order, boolean tagged, VmEvent reason) {
        if (reason == VmEvent.MIGRATION_FOR_PIN) {
            return parts.frames.take(Area.ORDINARY, order);
        }
        @PfnNo int frame = tagged ? Ids.NO_PFN : parts.frames.takeOutsideStorage(order);
        return frame == Ids.NO_PFN ? parts.allocator.allocate(order, tagged) : frame;
    }

    private boolean usesTags(@PfnNo int head) {
        for (int i = 0; i < 1 << view.order(head); i++) {
            @PfnNo int frame = Ids.pfn(head + i);
            if (view.tagState(frame) != TagState.UNTAGGED || view.hasReservedTagStorage(frame)) {
                return true;
            }
        }
        for (Mapping mapping : parts.rmap.mappingsOf(head)) {
            if (view.vmaMte(mapping.mm(), mapping.va())) {
                return true;
            }
        }
        return false;
    }
}
