package dev.pagetwin.impl.manager;

import dev.pagetwin.impl.Bitmap;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.spec.id.PfnNo;

/**
 * The heads of the folios at which the clock's hand must stop, so that it need not look at every frame. A folio that
 * no longer qualifies stays listed until the hand finds that out.
 */
final class ReclaimableFolios {
    private final KernelView view;

    private final Bitmap unpinned;

    /** The unpinned ones that can free a frame without a new slot: by a split, or because they have a slot already. */
    private final Bitmap withoutNewSlot;

    ReclaimableFolios(KernelView view) {
        this.view = view;
        unpinned = new Bitmap(view.geometry().frames(), view.geometry().thresholds());
        withoutNewSlot = new Bitmap(view.geometry().frames(), view.geometry().thresholds());
    }

    void addNew(@PfnNo int head) {
        unpinned.add(head);
    }

    /** For a folio that may have come to qualify in any way. */
    void add(@PfnNo int head) {
        unpinned.add(head);
        if (view.order(head) > 0 || view.folioSlot(head) != Ids.NO_SLOT) {
            withoutNewSlot.add(head);
        }
    }

    /** The next head below {@code end}: from {@code from} on, or else from frame 0 on, or else -1. */
    @PfnNo
    int next(int from, int end, boolean hasFreeSlot) {
        Bitmap listed = hasFreeSlot ? unpinned : withoutNewSlot;
        @PfnNo int frame = nextInCircle(listed, from, end);
        while (frame != Ids.NO_PFN) {
            boolean isMovable = !view.isFree(frame) && view.head(frame) == frame && view.pincount(frame) == 0;
            if (isMovable && (hasFreeSlot || view.folioSlot(frame) != Ids.NO_SLOT || isPartlyMapped(frame))) {
                return frame;
            }
            listed.remove(frame);
            frame = nextInCircle(listed, frame, end);
        }
        return Ids.NO_PFN;
    }

    private static @PfnNo int nextInCircle(Bitmap listed, int from, int end) {
        int frame = listed.next(from);
        if (frame == Bitmap.NONE || frame >= end) {
            frame = listed.next(0);
        }
        return frame < end ? Ids.pfn(frame) : Ids.NO_PFN;
    }

    boolean isPartlyMapped(@PfnNo int head) {
        int pages = 1 << view.order(head);
        for (int i = 0; pages > 1 && i < pages; i++) {
            if (view.mapcount(Ids.pfn(head + i)) == 0) {
                return true;
            }
        }
        return false;
    }
}
