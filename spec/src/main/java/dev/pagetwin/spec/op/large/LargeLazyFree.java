package dev.pagetwin.spec.op.large;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.vma.Zap.resetExpectedContent;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.ZapReason;
import dev.pagetwin.spec.op.shared.AccessFlags;
import dev.pagetwin.spec.op.shared.PmdMappings;
import dev.pagetwin.spec.op.shared.PteBatch;
import dev.pagetwin.spec.op.shared.Release;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.state.Content;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.List;

/**
 * The effects of {@link Batch.Free} and {@link Batch.Discard}. {@code MADV_FREE} makes a large folio lazyfree: reclaim
 * may then discard it instead of swapping it out, unless the process has written to it again.
 */
final class LargeLazyFree {
    private LargeLazyFree() {}

    /** {@code MADV_FREE}: makes the folio lazyfree if it can. The call succeeds either way. */
    static Machine advise(Machine m, MmId mm, List<Va> batch, Pfn page) {
        Machine out = canBecomeLazyFree(m, mm, page) ? markLazyFree(m, mm, batch, page) : m;
        for (Va address : batch) {
            // From now on, the process may also read zeroes.
            out = out.withGhost(mm, address, Content::lazilyFreed);
        }
        return out;
    }

    private static boolean canBecomeLazyFree(Machine m, MmId mm, Pfn page) {
        Folio folio = m.folio(page);
        boolean mustStayInSwapCache = folio.cached() && (folio.locked() || !Release.canFreeSwap(m, page));
        boolean mustStayDirty = folio.dirty() && folio.locked();
        boolean isEachPageMappedOnce = m.mappingsOfFolio(page) == folio.pages();
        boolean harmsNobodyElse = isEachPageMappedOnce || LazyFree.sparesOtherProcesses(m, mm, page);
        return harmsNobodyElse && !mustStayInSwapCache && !mustStayDirty;
    }

    private static Machine markLazyFree(Machine m, MmId mm, List<Va> batch, Pfn page) {
        Machine out = Release.deleteFromSwapCache(m, page);
        Folio folio = out.folio(page).withDirty(false).withLazyFree(true);
        out = PteBatch.withDirty(out.withFolio(m.head(page), folio), mm, batch, /* dirty= */ false);
        return AccessFlags.markFolioOld(out, mm, page);
    }

    /**
     * A discard has failed: the folio stays mapped, and is no longer lazyfree. If only some of its PTEs were dirty, all
     * become dirty.
     *
     * @param dirty whether the folio or one of its PTEs is dirty
     */
    static Machine keep(Machine m, MmId mm, List<Va> batch, Pfn page, boolean dirty) {
        Folio kept = m.folio(page).withDirty(dirty).withLazyFree(false);
        boolean allDirty =
                batch.stream().allMatch(address -> m.mm(mm).presentAt(address).dirty());
        boolean partlyDirty = PteBatch.anyDirty(m, mm, batch) && !allDirty;
        Machine out = partlyDirty ? PteBatch.gatherYoungAndDirty(m, mm, batch) : m;
        return out.withFolio(m.head(page), kept);
    }

    /** Clears the PTEs, so that the data is lost, and frees the folio if nothing else refers to it. */
    static Machine discard(Machine m, MmId mm, List<Va> batch, Pfn page) {
        Machine out = PmdMappings.split(m, mm, batch.get(0));
        for (Va address : batch) {
            Pfn unmapped = m.mm(mm).presentAt(address).page();
            // The discard acts like MADV_DONTNEED, unless a munmap or exit in progress has already removed the VMA.
            ZapReason reason = m.mm(mm).vmas().has(address) ? ZapReason.DONTNEED : ZapReason.MUNMAP;
            Mm space = resetExpectedContent(out, out.mm(mm), address, reason);
            out = out.withMm(mm, space.withoutPte(address));
            if (out.mappings(unmapped) == 0) { // a page without a mapping cannot be exclusive
                out = out.withExclusive(unmapped, false);
            }
        }
        return Release.put(out, page);
    }
}
