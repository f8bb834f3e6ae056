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
 * The steps of {@code MADV_FREE}. Until the next store, a private page may read as either its old content or zeroes,
 * data and tags together; reclaim decides for each page. A folio that reclaim may discard is called <em>lazyfree</em>.
 * The page's {@code ghost}, the content that the process must read, records that zeroes are allowed too.
 *
 * <p>In each step, {@code guard} returns null if the step can be taken in state {@code m}, and otherwise the reason to
 * reject it. {@code step} returns the result and the next state.
 */
public final class LazyFree {
    private LazyFree() {}

    /**
     * {@code MADV_FREE} on one page. A swap entry is freed at once; a page is cleaned, removed from the swap cache and
     * marked lazyfree. Skipped if the page is KSM, dirty and locked, or in a large folio, if its slot has users, or if
     * it is shared and another process could lose it. Locks: {@code mmap_lock} (read); page table lock; folio lock.
     */
    @Operation(kernel = "madvise_free_pte_range", by = PROGRAM, text = "{mm}: MADV_FREE on {va}")
    public record Mark(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = Guards.canBeginPrivateFault(m, mm, va);
            if (rejection == null) {
                rejection = Guards.notMlocked(m, mm, va, /* len= */ 1);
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
     * Reclaim clears one PTE of a lazyfree page, freeing it with the last; the address then reads as zero. If the page
     * was redirtied or has an extra reference, fails with EBUSY and makes it swap-backed again. Locks: folio lock and
     * page table lock.
     *
     * <p>Only this PTE's dirty bit counts. So a large folio loses the clean pages before its first dirty one, and is
     * not split.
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
            if (busy || dirty || m.references(page) > Folios.mappings(m, page)) {
                Folio kept = folio.withDirty(dirty).withLazyFree(false);
                // The PTE is cleared and put back. That may fold a contpte block, whose PTEs share one access flag.
                Machine restored = folio.large() ? AccessFlags.makeOldPtesUnknown(m, mm, va) : m;
                return Outcome.failed(Errno.EBUSY, restored.withFolio(page, kept));
            }
            // The VMA is missing if an munmap is in progress that has not reached this PTE.
            ZapReason reason = m.mm(mm).vmas().has(va) ? ZapReason.DONTNEED : ZapReason.MUNMAP;
            Machine out = m.withMm(
                    mm, Zap.resetExpectedContent(m, m.mm(mm), va, reason).withoutPte(va));
            return Outcome.ok(Release.putAfterUnmap(out, page));
        }
    }

    /**
     * Whether a shared folio may become lazyfree without a loss of data for the other processes. Linux checks the map
     * count only if the folio is dirty or in the swap cache. Otherwise it assumes that the PTEs of the other processes
     * are dirty, which keeps reclaim from discarding the folio. The model checks that assumption: after a swap-in that
     * bypassed the swap cache, those PTEs are clean.
     */
    public static boolean sparesOtherProcesses(Machine m, MmId mm, Pfn page) {
        Folio folio = m.folio(page);
        if (folio.dirty() || folio.cached() || folio.locked()) {
            return false;
        }
        Predicate<Pte> isClean = pte -> pte instanceof Pte.Present entry
                && !entry.dirty()
                && m.head(entry.page()).equals(m.head(page));
        return folio.lazyFree()
                || m.mms().keys().stream()
                        .allMatch(
                                other -> other.equals(mm) || !m.mm(other).ptes().any(isClean));
    }

    /** Preconditions for discarding a PTE of a lazyfree folio. */
    public static @Nullable Rejection canDiscard(Machine m, MmId mm, Va va) {
        Rejection rejection = Guards.canUnmapPteOrPmd(m, mm, va);
        if (rejection != null) {
            return rejection;
        }
        Folio folio = m.folio(m.mm(mm).presentAt(va).page());
        if (folio.locked()) {
            return FOLIO_LOCKED;
        }
        return folio.lazyFree() ? Guards.notMlocked(m, mm, va, /* len= */ 1) : NOT_LAZY_FREE;
    }
}
