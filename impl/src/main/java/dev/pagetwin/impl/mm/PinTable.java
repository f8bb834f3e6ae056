package dev.pagetwin.impl.mm;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.SparseIntArray;
import dev.pagetwin.impl.Thresholds;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;

/**
 * The pages that processes have pinned with {@code pin_user_pages}. A pin is recorded under the address through which
 * it was taken. Each address has at most one pin. The page stays pinned even if the process unmaps that address.
 */
public final class PinTable {
    private static final int PIN_WRITE = 1;

    /** A bit of {@link #flags}: the page is anonymous, and was neither unmapped nor moved since it was pinned. */
    private static final int PIN_STILL_MAPPED = 1 << 1;

    private final int pagesPerMm;

    private final SparseIntArray pages;

    private final SparseIntArray flags;

    PinTable(int mmCount, int pagesPerMm, Thresholds thresholds) {
        this.pagesPerMm = pagesPerMm;
        pages = new SparseIntArray(mmCount * pagesPerMm, Ids.NO_PFN, thresholds);
        flags = new SparseIntArray(mmCount * pagesPerMm, /* defaultValue= */ 0, thresholds);
    }

    public @PfnNo int page(int mm, @VpnNo int va) {
        return Ids.pfn(pages.get(index(mm, va)));
    }

    /** The process's first address with a pin, or {@link Ids#NO_VPN}. */
    public @VpnNo int next(int mm, int from) {
        int end = (mm + 1) * pagesPerMm;
        int index = pages.nextNonDefault(mm * pagesPerMm + from, end);
        return index == end ? Ids.NO_VPN : Ids.vpn(index - mm * pagesPerMm);
    }

    public boolean isEmpty() {
        return pages.isAllDefault() && flags.isAllDefault();
    }

    /** Whether the pin has {@code FOLL_WRITE}. */
    public boolean isForWrite(int mm, @VpnNo int va) {
        return (flags.get(index(mm, va)) & PIN_WRITE) != 0;
    }

    /** Whether the process has neither unmapped nor moved the page since pinning it. False for a shmem page. */
    public boolean isStillMapped(int mm, @VpnNo int va) {
        return (flags.get(index(mm, va)) & PIN_STILL_MAPPED) != 0;
    }

    public void add(int mm, @VpnNo int va, @PfnNo int pfn, boolean write) {
        pages.set(index(mm, va), pfn);
        flags.set(index(mm, va), PIN_STILL_MAPPED | (write ? PIN_WRITE : 0));
    }

    /** Records that the page pinned here, if any, was unmapped or moved, or need not stay mapped. */
    public void markUnmapped(int mm, @VpnNo int va) {
        int index = index(mm, va);
        flags.set(index, flags.get(index) & ~PIN_STILL_MAPPED);
    }

    public void remove(int mm, @VpnNo int va) {
        pages.set(index(mm, va), Ids.NO_PFN);
        flags.set(index(mm, va), 0);
    }

    void removeAll(int mm) {
        pages.clear(mm * pagesPerMm, pagesPerMm);
        flags.clear(mm * pagesPerMm, pagesPerMm);
    }

    void save(Snapshot.Writer out) {
        pages.save(out);
        flags.save(out);
    }

    void load(Snapshot.Reader in) {
        pages.load(in);
        flags.load(in);
    }

    private int index(int mm, @VpnNo int va) {
        return mm * pagesPerMm + va;
    }
}
