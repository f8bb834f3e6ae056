package dev.pagetwin.impl.manager;

import static dev.pagetwin.impl.manager.Steps.must;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.SparseIntArray;
import dev.pagetwin.spec.id.Prot;
import org.eclipse.collections.api.list.primitive.IntList;
import org.eclipse.collections.impl.list.mutable.primitive.IntArrayList;

/**
 * Gives each shared mapping a range of the shmem file, and punches each page out of it when the last process unmaps
 * that page. A mapping gets several ranges if the file has no long one left.
 */
final class SharedPages {
    private static final int NO_OFFSET = -1;

    private final KernelView view;
    private final Steps steps;
    private final FreeRanges free;

    /** For each offset, the processes that map it. */
    private final SparseIntArray users;

    // The offsets of the neighbours in one mmap. A link holds only if both ends agree, since offsets are used again.
    private final SparseIntArray next;
    private final SparseIntArray previous;

    SharedPages(Parts parts) {
        view = parts.view;
        steps = parts.steps;
        Geometry geometry = view.geometry();
        free = FreeRanges.of(0, geometry.offsets());
        users = new SparseIntArray(geometry.offsets(), /* defaultValue= */ 0, geometry.thresholds());
        next = new SparseIntArray(geometry.offsets(), NO_OFFSET, geometry.thresholds());
        previous = new SparseIntArray(geometry.offsets(), NO_OFFSET, geometry.thresholds());
    }

    /** Whether the file has room for a mapping that replaces this range. */
    boolean hasRoomFor(int mm, int page, int pages) {
        return free.count() + offsetsIn(mm, page, pages).count(offset -> users.get(offset) == 1) >= pages;
    }

    /** The range must be unmapped. */
    void mmap(int mm, int page, int pages, Prot prot, boolean tagged) {
        int before = NO_OFFSET;
        int done = 0;
        while (done < pages) {
            FreeRanges.Run run = free.takeUpTo(pages - done);
            must(steps.shmemMmap(mm, Ids.vpn(page + done), run.count(), run.first(), prot, tagged));
            for (int offset = run.first(); offset < run.end(); offset++) {
                users.set(offset, 1);
                next.set(offset, NO_OFFSET);
                previous.set(offset, before);
                if (before != NO_OFFSET) {
                    next.set(before, offset);
                }
                before = offset;
            }
            done += run.count();
        }
    }

    /** Whether one mmap has mapped these shared pages, in this order. */
    boolean areInOrder(int mm, int page, int pages) {
        for (int va = page + 1; va < page + pages; va++) {
            int before = view.vmaOffset(mm, Ids.vpn(va - 1));
            int offset = view.vmaOffset(mm, Ids.vpn(va));
            if (next.get(before) != offset || previous.get(offset) != before) {
                return false;
            }
        }
        return true;
    }

    /** How many of these shared pages have consecutive offsets, and so are one VMA to the kernel. */
    int pagesOfVma(int mm, int page, int max) {
        int first = view.vmaOffset(mm, Ids.vpn(page));
        int pages = 1;
        while (pages < max && view.vmaOffset(mm, Ids.vpn(page + pages)) == first + pages) {
            pages++;
        }
        return pages;
    }

    void forked(int child) {
        offsetsIn(child, 0, view.geometry().vas()).forEach(offset -> users.set(offset, users.get(offset) + 1));
    }

    /** Runs steps that unmap the whole range. */
    void unmapBy(int mm, int page, int pages, Runnable unmapping) {
        IntList offsets = offsetsIn(mm, page, pages);
        unmapping.run();
        offsets.forEach(offset -> {
            users.set(offset, users.get(offset) - 1);
            if (users.get(offset) == 0) {
                must(steps.punch(offset));
                free.add(offset, 1);
            }
        });
    }

    private IntList offsetsIn(int mm, int page, int pages) {
        IntArrayList offsets = new IntArrayList(0);
        int end = page + pages;
        for (int va = view.firstShared(mm, page, end); va < end; va = view.firstShared(mm, va + 1, end)) {
            offsets.add(view.vmaOffset(mm, Ids.vpn(va)));
        }
        return offsets;
    }
}
