package dev.pagetwin.spec.preset;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.op.access.Ptrace;
import dev.pagetwin.spec.op.fork.Ksm;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Content;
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
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One virtual page {@code va} of the process {@code mm} in the model state {@code m}. Its predicates tell whether a
 * <em>feature</em>, such as fork or swap, is acting on the page. A <em>preset</em> is a small model with a few features
 * enabled. {@link Meeting} uses the predicates to confirm that all of a preset's features can act on one page at once.
 *
 * <p>The predicates use three kinds of evidence. {@code call()} is the system call or fault in progress.
 * {@code guard(m) == null} means that an operation can run now. Lastly, a state may prove that an operation has run
 * earlier, because the preset has no other way to reach that state; {@link #isMoved} is an example.
 */
record UserPage(Machine m, MmId mm, Va va) {
    Mm space() {
        return m.mm(mm);
    }

    @Nullable
    Pte pte() {
        return space().ptes().get(va);
    }

    @Nullable
    Offset offset() {
        return m.offset(mm, va); // the page's offset in the shmem file, or null for a private page
    }

    /**
     * The frame that holds the page's content, or null. It may be mapped, under migration, in the swap cache or in the
     * page cache.
     */
    @Nullable
    Pfn frame() {
        Pfn mapped = space().page(va);
        if (mapped != null) {
            return mapped;
        }
        SlotId slot = swapEntry();
        if (slot != null) {
            return m.cachedAt(slot);
        }
        Offset offset = offset();
        return offset == null ? null : m.file().resident(offset);
    }

    /** The page's swap slot, or null. The slot comes from its swap entry, or from its frame if in the swap cache. */
    @Nullable
    SlotId slot() {
        Pfn mapped = space().page(va);
        return mapped == null ? swapEntry() : m.slotOf(mapped);
    }

    /** The slot of the page's swap entry, in the page table or in the shmem file, or null. */
    private @Nullable SlotId swapEntry() {
        if (pte() instanceof Pte.Swap entry) {
            return entry.slot();
        }
        Offset offset = offset();
        return offset == null ? null : m.file().swapped(offset);
    }

    /** Whether the data or tags that were last stored differ from those of another page. */
    boolean differsFrom(UserPage other) {
        Content mine = m.stored(mm, va);
        Content theirs = m.stored(other.mm, other.va);
        return mine.data() != theirs.data() || !mine.tags().equals(theirs.tags());
    }

    boolean folioIs(Predicate<Folio> test) {
        Pfn frame = frame();
        return frame != null && !m.free(frame) && test.test(m.folio(frame));
    }

    boolean vmaIs(Predicate<Vma> test) {
        Vma vma = space().vmas().get(va);
        return vma != null && test.test(vma);
    }

    /** Whether the page has tag storage reserved, or its PTE waits for that, or its frame is borrowed tag storage. */
    boolean usesTagStorage() {
        Pfn frame = frame();
        boolean waits = pte() instanceof Pte.Present entry && entry.waits();
        return waits || (frame != null && (m.page(frame).reserved() || m.blockAround(frame) != null));
    }

    /**
     * Whether the aligned group of PTEs around the page could be a contpte block. The PTEs must map one whole folio in
     * order, and have the same attributes apart from the dirty and young bits, which {@code unmarked()} ignores.
     */
    boolean isInWholeBlock() {
        int size = m.bounds().contPtes();
        Va start = Va.of(va.index() / size * size); // rounded down to the block
        Pte.Present first = space().present(start);
        if (first == null || !m.bounds().inRange(start, size)) {
            return false;
        }
        List<Pfn> frames = m.pagesOf(first.page()); // all frames of the folio
        return frames.size() == size
                && IntStream.range(0, size)
                        .allMatch(i -> space().ptes().get(start.plus(i)) instanceof Pte.Present entry
                                && entry.cleanAndYoung().equals(first.cleanAndYoung().withPage(frames.get(i))));
    }

    /** Whether the next step of a fork copies the PTE, or another process shares the frame or the slot. */
    boolean isForked() {
        if (space().call() instanceof Call.Forking call && call.next().equals(va)) {
            return true;
        }
        for (MmId other : m.mms().keys()) {
            if (!other.equals(mm) && sharesWith(new UserPage(m, other, va))) {
                return true;
            }
        }
        return false;
    }

    private boolean sharesWith(UserPage other) {
        boolean sharesFrame = frame() != null && Objects.equals(frame(), other.frame());
        boolean sharesSlot = slot() != null && Objects.equals(slot(), other.slot());
        return sharesFrame || sharesSlot || (mapsZeroPage() && other.mapsZeroPage());
    }

    /**
     * Whether mremap moves the PTE next, or has moved it. In presets with mremap, mmap covers only the addresses of the
     * first folio, so a page at any higher address was moved there.
     */
    boolean isMoved() {
        boolean movesNext = space().call() instanceof Call.Moving call && Objects.equals(va, call.next());
        int pagesPerFolio = 1 << m.bounds().order();
        return movesNext || va.index() >= pagesPerFolio;
    }

    /** Whether mprotect changes the PTE next, or has changed the VMA, which mmap always makes read-write. */
    boolean isProtected() {
        boolean changesNext =
                space().call() instanceof Call.Protecting call && call.next().equals(va);
        return changesNext || vmaIs(vma -> vma.prot() != Prot.RW);
    }

    /**
     * Whether the page is about to be unmapped: a munmap or {@code MADV_DONTNEED} clears its PTE next, or a hole can be
     * punched there, or the page is mlocked and a munmap can begin.
     */
    boolean isZappedNext() {
        Offset offset = offset();
        boolean zapsNext =
                space().call() instanceof Call.Zapping call && call.first().equals(va) && !space().exiting();
        return zapsNext
                || (offset != null && new Punch(offset).guard(m) == null)
                || (vmaIs(Vma::locked) && !m.mmapLocked(mm)); // Vma::locked is VM_LOCKED
    }

    boolean isInSwapoff() {
        SlotId slot = slot();
        return slot != null && m.deviceStateOf(slot) == SwapDeviceState.IN_SWAPOFF;
    }

    /**
     * Whether the frame and its buddy (the other frame of its aligned pair) are isolated without a migration
     * destination, as they are just before and just after a split.
     */
    boolean isIsolatedForSplit() {
        Pfn frame = frame();
        return frame != null && isIsolated(frame) && isIsolated(Pfn.of(frame.index() ^ 1)); // ^ 1 gives the buddy
    }

    private boolean isIsolated(Pfn frame) {
        return frame.index() < m.bounds().pages() // the buddy may lie beyond the last frame
                && !m.free(frame)
                && m.folio(frame).lock() == FolioLock.MIGRATION
                && m.folio(frame).to() == null; // no migration destination
    }

    /** Whether the page is a KSM page, or is a pinned page that KSM can try to merge in the next step. */
    boolean isMerged() {
        return folioIs(Folio::ksm) || (isPinned() && new Ksm.Protect(mm, va, /* busy= */ false).guard(m) == null);
    }

    /**
     * Whether khugepaged has locked the page's PTE, or has collapsed the page. In presets with khugepaged, every large
     * folio comes from a collapse.
     */
    boolean isCollapsed() {
        boolean isLocked = space().call() instanceof Call.Collapsing call && call.ptesLocked(va);
        return isLocked || folioIs(Folio::large);
    }

    boolean mapsZeroPage() {
        return pte() instanceof Pte.Zero;
    }

    /**
     * Whether the PTE maps the zero page, can do so in the next step, or once did. Call this only for a preset with the
     * zero page. If such a preset has no large folios, the first fault at an address always maps the zero page.
     */
    boolean usesZeroPage() {
        return mapsZeroPage()
                || new ZeroPage.Remap(mm, va).guard(m) == null
                || m.bounds().order() == 0; // no large folios, so the PTE once mapped the zero page
    }

    /** Whether the folio is lazyfree, or {@code MADV_FREE} can be applied in the next step. */
    boolean isFreedLazily() {
        return folioIs(Folio::lazyFree)
                || new LazyFree.Mark(mm, va).guard(m) == null
                || new Batch.Free(mm, va).guard(m) == null;
    }

    boolean isPinned() {
        Pfn frame = frame();
        return frame != null && m.pins(frame) > 0;
    }

    /**
     * Whether a tracer can read the tags next, or has written one. In presets with ptrace, the process itself writes no
     * tags.
     */
    boolean isTraced() {
        return new Ptrace.Peek(mm, va, /* granule= */ 0).guard(m) == null
                || !m.stored(mm, va).tags().equals(m.zeroContent().tags()); // so a tag other than 0 is a tracer's
    }
}
