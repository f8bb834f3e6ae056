package dev.pagetwin.impl.arch.contpte;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.spec.id.VpnNo;

/**
 * The contpte patch series v2 (2023), with two bugs:
 *
 * <ul>
 *   <li>Exit clears a PTE without unfolding its block, assuming that the rest will follow. Meanwhile the block mixes
 *     {@code PTE_CONT} and empty PTEs. Dropped in v3.
 *   <li>{@code ptep_set_access_flags} uses the gathered PTE to detect a no-op. The merged code did this until a fix in
 *     2026; its presence in v2 is inferred.
 * </ul>
 *
 * <p>Only fork is batched. Unlike v1, it flushes after {@code ptep_set_access_flags}.
 */
public class ContpteV2 extends PerPageTables {
    public ContpteV2(Geometry geometry, Frames frames, ArchHooks arch) {
        super(geometry, frames, arch);
    }

    /** {@code ptep_get_and_clear_full} with {@code full} set: clears one PTE without unfolding. */
    public long clearFull(int mm, @VpnNo int va) {
        long pte = get(mm, va);
        write(mm, va, PteCodec.NONE);
        reportFlush(mm, va, 1);
        return pte;
    }

    @Override
    protected boolean wholeBlockAllows(int mm, int va, long pte) {
        return PteCodec.withoutCont(get(mm, Ids.vpn(va))) == pte;
    }

    /** {@code ptep_set_wrprotects}. */
    @Override
    public void wrprotectAll(int mm, @VpnNo int va, int count) {
        wrprotectBlocks(mm, va, count);
    }
}
