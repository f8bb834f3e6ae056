package dev.pagetwin.spec.op.swap;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Actor.PROGRAM;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.ZapReason;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.AccessFlags;
import dev.pagetwin.spec.op.shared.Folios;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.Release;
import dev.pagetwin.spec.op.vma.Zap;
import dev.pagetwin.spec.state.Content;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The steps of {@code MADV_FREE}. After that advice, reclaim may discard a private page instead of swapping it out,
 * unless the program stores to it first. A discarded page reads as zeroes, in both data and tags. After the advice, the
 * page's ghost allows either the old content or zeroes.
 */
public final class LazyFree {
    private LazyFree() {}

    /**
     * {@code MADV_FREE} on one page. A swap entry is freed at once. A mapped page is made clean, removed from the swap
     * cache and marked lazyfree.
     *
     * <p>The step skips a KSM page, a page of a large folio (see {@code Batch.Free}), and a page that is dirty and
     * locked. It also skips a page that cannot leave the swap cache, and a shared page whose data another process could
     * lose. Locks: {@code mmap_lock} (read); page table lock; folio lock.
     */
    @Operation(kernel = "madvise_free_pte_range", by = PROGRAM, text = "{mm}: MADV_FREE on {va}")
    public record Mark(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = Guards.canBeginPrivateFault(m, mm, va);
            if (rejection == null) {
                rejection = Guards.requireNoMlock(m, mm, va, /* len= */ 1);
            }
            if (rejection != null) {
                return rejection;
            }
            return m.mm(mm).pmdMapped(va) ? PMD_MAPPED : null;
        }

        @Override
        public Outcome step(Machine m) {
            Pte pte = m.mm(mm).ptes().get(va);
            if (pte instanceof Pte.Swap) {
                return Outcome.ok(Zap.zapPte(m, mm, va, ZapReason.DONTNEED));
            }
            if (!(pte instanceof Pte.Present entry)) {
                return Outcome.ok(m);
            }
            Machine out = canBecomeLazyFree(m, entry.page()) ? markLazyFree(m, entry) : m;
            // Even if the kernel skips the page, the program has given it up, and must accept zeroes from now on.
            return Outcome.ok(out.withGhost(mm, va, Content::lazilyFreed));
        }

        private boolean canBecomeLazyFree(Machine m, Pfn page) {
            Folio folio = m.folio(page);
            // Leaving the swap cache, or clearing the dirty flag, needs the folio lock.
            boolean needsLock = folio.cached() || folio.dirty();
            boolean mustStayInSwapCache = folio.cached() && !Release.canFreeSwap(m, page);
            boolean harmsNobodyElse = m.mappings(page) == 1 || sparesOtherProcesses(m, mm, page);
            return !folio.large()
                    && !folio.ksm()
                    && harmsNobodyElse
                    && !mustStayInSwapCache
                    && !(needsLock && folio.locked());
        }

        private Machine markLazyFree(Machine m, Pte.Present entry) {
            Machine out = Release.deleteFromSwapCache(m, entry.page());
            Folio folio = out.folio(entry.page()).withDirty(false).withLazyFree(true);
            return out.withFolio(entry.page(), folio).withPte(mm, va, entry.withDirty(false));
        }
    }

    /**
     * Reclaim clears one PTE of a lazyfree page, so that the address reads as zero. Clearing the last PTE frees the
     * page. If the page is dirty again or has an extra reference, the step fails with EBUSY, and the folio is no longer
     * lazyfree. Locks: folio lock and page table lock.
     *
     * <p>The step does not look at the dirty bits of the folio's other PTEs. So reclaim discards the pages of a large
     * folio one by one, until it meets a dirty PTE. It does not split the folio.
     *
     * @param busy whether another task holds a transient reference
     */
    @Operation(kernel = "try_to_unmap_one", text = "reclaim discards {va} of {mm}")
    public record Discard(MmId mm, Va va, boolean busy) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = canDiscard(m, mm, va);
            return rejection == null && m.mm(mm).pmdMapped(va) ? PMD_MAPPED : rejection;
        }

        @Override
        public Outcome step(Machine m) {
            Pte.Present entry = m.mm(mm).presentAt(va);
            Pfn page = entry.page();
            Folio folio = m.folio(page);
            boolean dirty = folio.dirty() || entry.dirty();
            boolean hasExtraReference = busy || m.references(page) > Folios.mappingReferences(m, page);
            if (hasExtraReference || dirty) {
                Folio kept = folio.withDirty(dirty).withLazyFree(false);
                // Linux clears the PTE and puts it back. On arm64 that may join the folio's PTEs into a contpte block,
                // which has only one access flag. So PTEs that were old may now be either old or young (unknown).
                Machine restored = folio.large() ? AccessFlags.makeOldPtesUnknown(m, mm, va) : m;
                return Outcome.failed(Errno.EBUSY, restored.withFolio(page, kept));
            }
            // For the process, a discard is like MADV_DONTNEED: it must now read zeroes. But a munmap in progress may
            // have removed the VMA already. Then the process expects no content at all.
            ZapReason reason = m.mm(mm).vmas().has(va) ? ZapReason.DONTNEED : ZapReason.MUNMAP;
            Machine out = m.withMm(
                    mm, Zap.resetExpectedContent(m, m.mm(mm), va, reason).withoutPte(va));
            return Outcome.ok(Release.putAfterUnmap(out, page));
        }
    }

    /**
     * Whether {@code mm} can make a shared folio lazyfree without the other processes losing data.
     *
     * <p>Linux skips a shared folio only if it is dirty or in the swap cache. For any other folio, Linux assumes that
     * the PTEs of the other processes are dirty, so that reclaim will not discard their data. That is not always true:
     * after a swap-in that bypassed the swap cache, the PTEs are clean. So the model checks those PTEs.
     */
    public static boolean sparesOtherProcesses(Machine m, MmId mm, Pfn page) {
        Folio folio = m.folio(page);
        if (folio.dirty() || folio.cached() || folio.locked()) {
            return false;
        }
        if (folio.lazyFree()) { // reclaim may discard it already, so the advice changes nothing for the others
            return true;
        }
        Predicate<Pte> isCleanPteOfFolio = pte -> pte instanceof Pte.Present entry
                && !entry.dirty()
                && m.head(entry.page()).equals(m.head(page));
        return m.mms().keys().stream()
                .filter(other -> !other.equals(mm))
                .noneMatch(other -> m.mm(other).ptes().any(isCleanPteOfFolio));
    }

    public static @Nullable Rejection canDiscard(Machine m, MmId mm, Va va) {
        Rejection rejection = Guards.canUnmapPteOrPmd(m, mm, va);
        if (rejection != null) {
            return rejection;
        }
        Folio folio = m.folio(m.mm(mm).presentAt(va).page());
        if (folio.locked()) {
            return FOLIO_LOCKED;
        }
        return folio.lazyFree() ? Guards.requireNoMlock(m, mm, va, /* len= */ 1) : NOT_LAZY_FREE;
    }
}
