package dev.pagetwin.impl.path.large;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;

/**
 * Finds batches in the page tables ({@code folio_pte_batch}). A batch is two or more consecutive PTEs that map
 * consecutive pages of one folio with equal attributes.
 */
public final class PteBatches extends KernelPath {
    /** A single PTE is no batch. */
    static final int MIN_BATCH = 2;

    public PteBatches(Core k) {
        super(k);
    }

    /** If PTEs or a PMD map a whole large folio from {@code va}, returns its number of pages. Otherwise returns 0. */
    public int wholeFolioPages(int mm, @VpnNo int va, boolean compareWriteBit) {
        if (k.mms.isPmdMapped(mm, va)) {
            boolean isPmdStart = k.mms.pmdStart(va) == va;
            return isPmdStart && PteCodec.isPresent(k.mms.pte(mm, va)) ? k.mms.pages(mm, va) : 0;
        }
        int length = batchLength(mm, va, k.mms.lastVa(), compareWriteBit);
        boolean coversFolio = length >= MIN_BATCH && length == k.frames.pages(PteCodec.pfn(k.mms.pte(mm, va)));
        return coversFolio ? length : 0;
    }

    /**
     * {@code folio_pte_batch}: counts the PTEs from {@code va} that map consecutive pages of one folio with equal
     * attributes. Stops at the address {@code last}. Returns 0 if no PTE maps a page at {@code va}.
     *
     * @param va the first address, or {@link Ids#NO_VPN} if the caller has found no PTE to work on
     * @param compareWriteBit whether the PTEs must also agree in their write bit ({@code FPB_RESPECT_WRITE})
     */
    public int batchLength(int mm, @VpnNo int va, @VpnNo int last, boolean compareWriteBit) {
        if (va == Ids.NO_VPN) {
            return 0;
        }
        long first = k.mms.rawPte(mm, va);
        if (!PteCodec.isPresent(first)) {
            return 0;
        }
        @PfnNo int head = k.frames.head(PteCodec.pfn(first));
        int pagesLeftInFolio = head + k.frames.pages(head) - PteCodec.pfn(first);
        int limit = Math.min(pagesLeftInFolio, last + 1 - va);
        int length = 0;
        while (length < limit && continuesBatch(mm, va, length, first, compareWriteBit)) {
            length++;
        }
        return length;
    }

    private boolean continuesBatch(int mm, @VpnNo int va, int offset, long first, boolean compareWriteBit) {
        @VpnNo int page = Ids.vpn(va + offset);
        long pte = k.mms.rawPte(mm, page);
        long expected = PteCodec.advance(first, offset);
        if (k.mms.isPmdMapped(mm, page)) {
            return false;
        }
        // To ignore the write bit, clear it in both PTEs.
        boolean isExpected = compareWriteBit
                ? matches(pte, expected)
                : matches(PteCodec.wrprotect(pte), PteCodec.wrprotect(expected));
        return isExpected && k.mms.vma(mm, page) == k.mms.vma(mm, va);
    }

    private static boolean matches(long pte, long expected) {
        return PteCodec.common(pte) == PteCodec.common(expected);
    }
}
