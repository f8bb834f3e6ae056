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

/** Saves each slot's tags in a kernel buffer, in order to call the services that the reference does not use. */
@Symmetric
public final class BufferHooks extends Mte {
    /** The saved tags, by swap slot. Each byte holds two tags. */
    private final Map<Integer, byte[]> buffers = new HashMap<>();

    /** The design's own tag lock. It is only for show: nothing waits for it. */
    private final BitSet locked = new BitSet();

    /** Leaves the tags of a new page to {@link #setPte}. */
    @Override
    public void prepNewPage(int pfn, boolean zero, boolean zeroTags) {}

    /**
     * Lacks the {@code Guarantee} of {@link Mte}'s method, and so tests the kernel's optimised loops with every call
     * made.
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

    @Override
    public boolean prepareToSwap(int pfn, int slot) {
        if (!env().tagged(pfn)) {
            return true;
        }
        // Like mte_allocate_tag_storage(): a buffer for the tags of one page.
        byte[] buffer = env().allocateTagStorage();
        if (buffer != null) {
            env().readTags(pfn, buffer);
            swapInvalidatePage(slot);
            buffers.put(slot, buffer);
        }
        return buffer != null;
    }

    @Override
    public void swapRestore(int slot, int pfn) {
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

    @Override
    public boolean expectedTags(int mm, int va, int slot, byte[] out) {
        byte[] buffer = buffers.get(slot);
        if (buffer != null) {
            NibbleTags.unpack(buffer, out);
        }
        return buffer != null;
    }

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

    private static boolean isFolioMapped(Machine m, Pfn head) {
        int mappingPtes = m.entries(Pte.Present.class, pte -> m.head(pte.page()).equals(head));
        return mappingPtes > 0;
    }

    private static boolean isFolioPinned(Machine m, Pfn head) {
        return m.mms().any(mm -> mm.pins().any(pin -> m.head(pin.page()).equals(head)));
    }

    private static boolean isShmemPageAt(Machine m, Offset offset, Pfn page) {
        boolean isInPageCache = Objects.equals(m.file().resident(offset), page);
        return isInPageCache
                || (m.folio(page).cached() && Objects.equals(m.file().swapped(offset), m.slotOf(page)));
    }
}
