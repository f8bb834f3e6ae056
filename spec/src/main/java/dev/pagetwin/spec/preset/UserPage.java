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

/** A virtual page of a process in a generated preset, and the signs by which {@link Meeting} knows the features. */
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
        return m.offset(mm, va);
    }

    /** The frame with the content: mapped, under migration, in the swap cache or in the page cache. */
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

    /** The slot of the swap entry, or of the frame in the swap cache. */
    @Nullable
    SlotId slot() {
        Pfn mapped = space().page(va);
        return mapped == null ? swapEntry() : m.slotOf(mapped);
    }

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

    /** The page has tag storage, waits for it, or lies in it. */
    boolean usesTagStorage() {
        Pfn frame = frame();
        boolean waits = pte() instanceof Pte.Present entry && entry.waits();
        return waits || frame != null && (m.page(frame).reserved() || m.blockAround(frame) != null);
    }

    /** The PTEs of the page's aligned block map one folio in order and alike, so that they can be folded. */
    boolean isInWholeBlock() {
        int size = m.bounds().contPtes();
        Va start = Va.of(va.index() / size * size);
        Pte.Present first = space().present(start);
        if (first == null || !m.bounds().inRange(start, size)) {
            return false;
        }
        List<Pfn> frames = m.pagesOf(first.page());
        return frames.size() == size
                && IntStream.range(0, size)
                        .allMatch(i -> space().ptes().get(start.plus(i)) instanceof Pte.Present entry
                                && entry.unmarked().equals(first.unmarked().withPage(frames.get(i))));
    }

    /** fork copies the PTE next, or another process shares the frame or the slot. */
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
        return frame() != null && Objects.equals(frame(), other.frame())
                || slot() != null && Objects.equals(slot(), other.slot())
                || mapsZeroPage() && other.mapsZeroPage();
    }

    /** mremap moves the PTE next, or has moved the VMA: with this feature, mmap maps only the first folio's range. */
    boolean isMoved() {
        return space().call() instanceof Call.Moving call && Objects.equals(va, call.next())
                || va.index() >= 1 << m.bounds().order();
    }

    /** mprotect changes the PTE next, or has changed the VMA: mmap only maps read-write. */
    boolean isProtected() {
        return space().call() instanceof Call.Protecting call && call.next().equals(va)
                || vmaIs(vma -> vma.prot() != Prot.RW);
    }

    /**
     * munmap or {@code MADV_DONTNEED} clears the PTE next, or the next step can punch a hole or unmap a locked VMA
     * there.
     */
    boolean isZappedNext() {
        Offset offset = offset();
        return space().call() instanceof Call.Zapping call && call.first().equals(va) && !space().exiting()
                || offset != null && new Punch(offset).guard(m) == null
                || vmaIs(Vma::locked) && !m.mmapLocked(mm);
    }

    boolean isInSwapoff() {
        SlotId slot = slot();
        return slot != null && m.deviceStateOf(slot) == SwapDeviceState.IN_SWAPOFF;
    }

    /** The frames of a large folio are isolated and not copied, as they are just before and after a split. */
    boolean isIsolatedForSplit() {
        Pfn frame = frame();
        return frame != null && isIsolated(frame) && isIsolated(Pfn.of(frame.index() ^ 1));
    }

    private boolean isIsolated(Pfn frame) {
        return frame.index() < m.bounds().pages()
                && !m.free(frame)
                && m.folio(frame).lock() == FolioLock.MIGRATION
                && m.folio(frame).to() == null;
    }

    /** The page is a KSM page, or KSM tries it next and must notice its pin. */
    boolean isMerged() {
        return folioIs(Folio::ksm) || isPinned() && new Ksm.Protect(mm, va, /* busy= */ false).guard(m) == null;
    }

    /** khugepaged has locked the page, or has collapsed it: with this feature, anonymous faults map small folios. */
    boolean isCollapsed() {
        return space().call() instanceof Call.Collapsing call && call.ptesLocked(va) || folioIs(Folio::large);
    }

    boolean mapsZeroPage() {
        return pte() instanceof Pte.Zero;
    }

    /**
     * The PTE maps the zero page, can do so next, or did: without large folios, this feature has no other anonymous
     * fault.
     */
    boolean usesZeroPage() {
        return mapsZeroPage()
                || new ZeroPage.Remap(mm, va).guard(m) == null
                || m.bounds().order() == 0;
    }

    /** The folio is lazyfree, or {@code MADV_FREE} can be applied in the next step. */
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
     * The tracer can read the tags in the next step, or has written one: with this feature, the process writes none.
     */
    boolean isTraced() {
        return new Ptrace.Peek(mm, va, 0).guard(m) == null
                || !m.stored(mm, va).tags().equals(m.zeroContent().tags());
    }
}
