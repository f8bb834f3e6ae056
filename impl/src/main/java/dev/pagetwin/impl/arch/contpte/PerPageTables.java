package dev.pagetwin.impl.arch.contpte;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.spec.id.VpnNo;

/**
 * The contpte layer without PTE batching, as before {@code wrprotect_ptes} and {@code clear_full_ptes}. Setting,
 * clearing or write-protecting any PTE unfolds its block, and writing the last PTE may refold it. A correct baseline
 * for benchmarking {@link ContpteTables}.
 */
public class PerPageTables extends ContpteTables {
    public PerPageTables(Geometry geometry, Frames frames, ArchHooks arch) {
        super(geometry, frames, arch);
    }

    /** {@code set_pte_at} for each PTE. */
    @Override
    public void setAll(int mm, @VpnNo int va, long pte, int count) {
        for (int i = 0; i < count; i++) {
            set(mm, Ids.vpn(va + i), PteCodec.advance(pte, i));
        }
    }

    /** {@code ptep_get_and_clear} for each PTE. */
    @Override
    public long getAndClearAll(int mm, @VpnNo int va, int count) {
        long pte = getAndClear(mm, va);
        for (int i = va + 1; i < va + count; i++) {
            pte = PteCodec.withFlagsOf(pte, getAndClear(mm, Ids.vpn(i)));
        }
        return pte;
    }

    /** {@code ptep_set_wrprotect} for each PTE. */
    @Override
    public void wrprotectAll(int mm, @VpnNo int va, int count) {
        for (int i = va; i < va + count; i++) {
            set(mm, Ids.vpn(i), wrprotected(getAndClear(mm, Ids.vpn(i))));
        }
    }
}
