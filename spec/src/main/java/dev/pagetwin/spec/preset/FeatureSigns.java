package dev.pagetwin.spec.preset;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Ptrace;
import dev.pagetwin.spec.op.fork.Ksm;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.List;
import java.util.Objects;

/**
 * Tests whether a feature, such as fork or mremap, acts on a page, for {@link Meeting}.
 *
 * <p>A feature counts if it acts now, can act in the next step, or has left a trace. The tests for a trace rely on the
 * preset having no other way to leave it.
 */
final class FeatureSigns {
    private FeatureSigns() {}

    /** Whether the page has tag storage reserved, or its PTE waits for that, or its frame is borrowed tag storage. */
    static boolean usesTagStorage(UserPage page) {
        if (page.pte() instanceof Pte.Present entry && entry.waits()) {
            return true;
        }
        Pfn frame = page.frame();
        if (frame == null) {
            return false;
        }
        boolean hasReservedStorage = page.m().page(frame).reserved();
        return hasReservedStorage || page.m().blockAround(frame) != null;
    }

    /**
     * Whether the aligned group of PTEs around the page could be a contpte block. The PTEs must map one whole folio in
     * order, and have the same attributes apart from the dirty and young bits.
     */
    static boolean isInWholeBlock(UserPage page) {
        Machine m = page.m();
        int blockSize = m.bounds().contPtes();
        Va start = Va.of(page.va().index() / blockSize * blockSize);
        Pte.Present first = page.space().present(start);
        if (first == null || !m.bounds().inRange(start, blockSize)) {
            return false;
        }
        List<Pfn> framesOfFolio = m.pagesOf(first.page());
        if (framesOfFolio.size() != blockSize) {
            return false;
        }
        for (int i = 0; i < blockSize; i++) {
            Pte.Present entry = page.space().present(start.plus(i));
            if (entry == null || !entry.unmarked().equals(first.unmarked().withPage(framesOfFolio.get(i)))) {
                return false;
            }
        }
        return true;
    }

    /** Whether fork copies the PTE next, or another process has the same frame, slot or zero page at this address. */
    static boolean isForked(UserPage page) {
        if (page.space().call() instanceof Call.Forking fork && fork.next().equals(page.va())) {
            return true;
        }
        for (MmId other : page.m().mms().keys()) {
            if (!other.equals(page.mm()) && page.sharesWith(new UserPage(page.m(), other, page.va()))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Whether mremap moves the PTE next, or has moved it. In presets with mremap, mmap covers only the addresses of the
     * first folio, so a page at any higher address was moved there.
     */
    static boolean isMoved(UserPage page) {
        boolean movesNext = page.space().call() instanceof Call.Moving move && Objects.equals(page.va(), move.next());
        int pagesPerFolio = 1 << page.m().bounds().order();
        return movesNext || page.va().index() >= pagesPerFolio;
    }

    /** Whether mprotect changes the PTE next, or has changed the VMA, which these presets mmap read-write. */
    static boolean isProtected(UserPage page) {
        boolean changesNext = page.space().call() instanceof Call.Protecting call
                && call.next().equals(page.va());
        return changesNext || page.vmaIs(vma -> vma.prot() != Prot.RW);
    }

    /**
     * Whether the page is about to be unmapped: a munmap or {@code MADV_DONTNEED} in progress starts at this page, or a
     * hole can be punched there, or the page is mlocked and a munmap can begin.
     */
    static boolean isZappedNext(UserPage page) {
        Mm space = page.space();
        if (space.call() instanceof Call.Zapping zap && zap.first().equals(page.va()) && !space.exiting()) {
            return true;
        }
        Offset fileOffset = page.offset();
        if (fileOffset != null && canRunNext(new Punch(fileOffset), page.m())) {
            return true;
        }
        boolean isMlocked = page.vmaIs(Vma::locked);
        return isMlocked && !page.m().mmapLocked(page.mm());
    }

    static boolean isInSwapoff(UserPage page) {
        SlotId slot = page.slot();
        return slot != null && page.m().deviceStateOf(slot) == SwapDeviceState.IN_SWAPOFF;
    }

    /**
     * Whether the frame and its buddy (the other frame of its aligned pair) are isolated without a migration
     * destination, as they are just before and just after a split.
     */
    static boolean isIsolatedForSplit(UserPage page) {
        Pfn frame = page.frame();
        return frame != null
                && isIsolatedWithoutDestination(page.m(), frame)
                && isIsolatedWithoutDestination(page.m(), buddyOf(frame));
    }

    private static Pfn buddyOf(Pfn frame) {
        return Pfn.of(frame.index() ^ 1);
    }

    private static boolean isIsolatedWithoutDestination(Machine m, Pfn frame) {
        return frame.index() < m.bounds().pages() // the buddy may lie beyond the last frame
                && !m.free(frame)
                && m.folio(frame).lock() == FolioLock.MIGRATION
                && m.folio(frame).to() == null;
    }

    /** Whether the page is a KSM page, or is a pinned page that KSM can try to merge in the next step. */
    static boolean isMerged(UserPage page) {
        return page.folioIs(Folio::ksm)
                || (isPinned(page) && canRunNext(new Ksm.Protect(page.mm(), page.va(), /* busy= */ false), page.m()));
    }

    static boolean isPmdMapped(UserPage page) {
        return page.space().pmdMapped(page.va());
    }

    static boolean isInLargeFolio(UserPage page) {
        return page.folioIs(Folio::large);
    }

    static boolean isBeingCollapsed(UserPage page) {
        return page.space().call() instanceof Call.Collapsing collapse && collapse.ptesLocked(page.va());
    }

    /**
     * Whether khugepaged has locked the page's PTE, or has collapsed the page. Any large folio counts as collapsed, so
     * do not call this for a preset with thp, in which a fault can allocate one too.
     */
    static boolean isCollapsed(UserPage page) {
        return isBeingCollapsed(page) || isInLargeFolio(page);
    }

    /**
     * Whether the PTE maps the zero page, can do so in the next step, or once did. Call this only for a preset with the
     * zero page. If such a preset has no large folios, the first fault at an address always maps the zero page.
     */
    static boolean usesZeroPage(UserPage page) {
        boolean hasNoLargeFolios = page.m().bounds().order() == 0;
        return page.mapsZeroPage()
                || canRunNext(new ZeroPage.Remap(page.mm(), page.va()), page.m())
                || hasNoLargeFolios;
    }

    static boolean isFreedLazily(UserPage page) {
        return page.folioIs(Folio::lazyFree)
                || canRunNext(new LazyFree.Mark(page.mm(), page.va()), page.m())
                || canRunNext(new Batch.Free(page.mm(), page.va()), page.m());
    }

    static boolean isPinned(UserPage page) {
        Pfn frame = page.frame();
        return frame != null && page.m().pins(frame) > 0;
    }

    /**
     * Whether a tracer can read the tags next, or has written one. In presets with ptrace, the process itself writes no
     * tags, so a tag other than 0 is a tracer's.
     */
    static boolean isTraced(UserPage page) {
        Machine m = page.m();
        return canRunNext(new Ptrace.Peek(page.mm(), page.va(), /* granule= */ 0), m)
                || !m.stored(page.mm(), page.va()).tags().equals(m.zeroContent().tags());
    }

    private static boolean canRunNext(Op op, Machine m) {
        return op.guard(m) == null;
    }
}
