package dev.pagetwin.checker.model.design.hooks;

import dev.pagetwin.impl.arch.Always;
import dev.pagetwin.impl.arch.PageFlag;
import dev.pagetwin.impl.arch.Symmetric;
import dev.pagetwin.impl.arch.mte.Mte;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.NibbleTags;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * A correct sample design for pagetwin's own test suite, written as a user would write it. It saves the tags of each
 * swap slot in a kernel buffer, and has a tag lock of its own. Its purpose is to call the kernel functions (the methods
 * of {@code env()}, called <em>services</em>) that pagetwin's reference implementation does not use.
 *
 * <p>{@code @Symmetric} declares that the design treats all processes, frames and slots alike.
 */
@Symmetric
public final class BufferHooks extends Mte {
    /** The saved tags, by swap slot. Each byte holds two tags. */
    private final Map<Integer, byte[]> buffers = new HashMap<>();

    /**
     * The design's own tag lock: the frames whose tags {@link #clearTags} is clearing. The lock is only for show: the
     * design sets and clears it, but never waits for it.
     */
    private final BitSet locked = new BitSet();

    /** Leaves the tags of a new page to {@link #setPte}. */
    @Override
    public void prepNewPage(int pfn, boolean zero, boolean zeroTags) {}

    /**
     * Initialises the tags when a PTE first makes them accessible.
     *
     * <p>The body is the same as in {@link Mte}, whose method has a {@code Guarantee} annotation that lets the
     * kernel's optimised loops skip the call. This override lacks it, and so tests those loops with every call made.
     */
    @Override
    public void setPte(int mm, int va, long newPte) {
        if (PteCodec.exposesTags(newPte)) {
            initTags(PteCodec.pfn(newPte));
        }
    }

    @Override
    public void clearTags(int pfn) {
        locked.set(pfn);
        if (!env().tagged(pfn)) {
            env().zeroTags(pfn);
            env().setTagged(pfn);
        }
        locked.clear(pfn);
    }

    /** Saves the page's tags, if it has any. Returns false if the buffer cannot be allocated. */
    @Override
    public boolean prepareToSwap(int pfn, int slot) {
        if (!env().tagged(pfn)) {
            return true;
        }
        // Like mte_allocate_tag_storage(): a buffer for the tags of one page.
        byte[] buffer = env().allocateTagStorage();
        if (buffer != null) {
            env().readTags(pfn, buffer);
            // Free the slot's old buffer, if it has one.
            swapInvalidatePage(slot);
            buffers.put(slot, buffer);
        }
        return buffer != null;
    }

    @Override
    public void swapRestore(int slot, int pfn) {
        // Tell the kernel that the design takes a lock of its own here.
        env().ownLockTaken();
        byte[] buffer = buffers.get(slot);
        if (buffer != null && !env().tagged(pfn)) {
            env().writeTags(pfn, buffer);
            env().setTagged(pfn);
        }
    }

    @Override
    public void swapInvalidatePage(int slot) {
        byte[] buffer = buffers.remove(slot);
        if (buffer != null) {
            env().freeTagStorage(buffer);
        }
    }

    /** Nothing is left to free at the end of swapoff, since {@link #swapInvalidatePage} has freed each buffer. */
    @Override
    public void swapInvalidateArea(int type) {}

    /** Tells the checker which tags a swap-in would restore, one per byte. Returns false if no tags are saved. */
    @Override
    public boolean expectedTags(int mm, int va, int slot, byte[] out) {
        byte[] buffer = buffers.get(slot);
        if (buffer != null) {
            NibbleTags.unpack(buffer, out);
        }
        return buffer != null;
    }

    /**
     * An invariant: for the last page of each folio, the services report the same head, size and flags as the
     * specification has.
     */
    @Always
    boolean servicesDescribeEachPage(Machine spec) {
        for (Pfn head : spec.folios().keys()) {
            Folio folio = spec.folio(head);
            int last = head.index() + folio.pages() - 1;
            if (env().folioHead(last) != head.index() || env().folioPages(last) != folio.pages()) {
                return false;
            }
            for (PageFlag flag : PageFlag.values()) {
                if (env().has(last, flag) != hasInSpecification(spec, Pfn.of(last), flag)) {
                    return false;
                }
            }
        }
        return true;
    }

    private static boolean hasInSpecification(Machine m, Pfn page, PageFlag flag) {
        Folio folio = m.folio(page);
        Pfn head = m.head(page);
        return switch (flag) {
            case LOCKED -> folio.locked();
            case DIRTY -> folio.dirty();
            case WRITEBACK -> folio.writeback();
            case SWAPBACKED -> !folio.lazyFree();
            case SWAPCACHE -> folio.cached();
            // A page is anonymous unless it belongs to the machine's one shmem file.
            case ANON -> m.file().entries().keys().stream().noneMatch(offset -> isShmemPageAt(m, offset, page));
            case ANON_EXCLUSIVE -> m.page(page).exclusive();
            case KSM -> folio.ksm();
            case MAPPED -> isFolioMapped(m, head);
            case PINNED -> isFolioPinned(m, head);
            case MTE_TAGGED -> m.page(page).tagged();
            // PG_mte_lock stays set once the page is tagged.
            case MTE_LOCK -> m.page(page).tagState() != TagState.UNTAGGED;
        };
    }

    /** Whether a PTE maps any page of the folio. */
    private static boolean isFolioMapped(Machine m, Pfn head) {
        int mappingPtes = m.entries(Pte.Present.class, pte -> m.head(pte.page()).equals(head));
        return mappingPtes > 0;
    }

    /** Whether a process has pinned any page of the folio. */
    private static boolean isFolioPinned(Machine m, Pfn head) {
        return m.mms().any(mm -> mm.pins().any(pin -> m.head(pin.page()).equals(head)));
    }

    /** Whether the page holds this offset of the shmem file, in the page cache or in the swap cache. */
    private static boolean isShmemPageAt(Machine m, Offset offset, Pfn page) {
        boolean isInPageCache = Objects.equals(m.file().resident(offset), page);
        return isInPageCache
                || (m.folio(page).cached() && Objects.equals(m.file().swapped(offset), m.slotOf(page)));
    }
}
