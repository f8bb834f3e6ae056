package dev.pagetwin.spec.preset;

import dev.pagetwin.spec.Machine;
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
import java.util.Objects;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One virtual page {@code va} of the process {@code mm}, in the model state {@code m}. Tells where the page's content
 * is: in which frame, in which swap slot, or at which offset of the shmem file.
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
        return m.offset(mm, va);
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

    private @Nullable SlotId swapEntry() {
        if (pte() instanceof Pte.Swap entry) {
            return entry.slot();
        }
        Offset offset = offset();
        return offset == null ? null : m.file().swapped(offset);
    }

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

    boolean mapsZeroPage() {
        return pte() instanceof Pte.Zero;
    }

    boolean sharesWith(UserPage other) {
        boolean sharesFrame = frame() != null && Objects.equals(frame(), other.frame());
        boolean sharesSlot = slot() != null && Objects.equals(slot(), other.slot());
        return sharesFrame || sharesSlot || (mapsZeroPage() && other.mapsZeroPage());
    }
}
