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
import java.util.stream.Stream;

/**
 * A correct sample design for pagetwin's own test suite, written as a user would write it. It saves the tags of each
 * swap slot in a kernel buffer, and has a tag lock of its own. So it tests the services (the methods of {@code env()})
 * that the reference implementation does not use.
 */
@Symmetric
public final class BufferHooks extends Mte {
    private final Map<Integer, byte[]> buffers = new HashMap<>();
    private final BitSet locked = new BitSet();

    /** Leaves the tags of a new page to {@link #setPte}. */
    @Override
    public void prepNewPage(int pfn, boolean zero, boolean zeroTags) {}

    /**
     * Initialises the tags when a PTE first exposes them. The kernel's fast loops may skip a hook whose effect is
     * declared by a {@code Guarantee}. This override declares no guarantee, and so tests that the loops do call the
     * hook.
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

    /**
     * An invariant: for the last page of each folio, the services report the same head, size and flags as the
     * specification has.
     */
    @Always
    boolean servicesDescribeEachPage(Machine spec) {
        for (Pfn head : spec.folios().keys()) {
            Folio folio = spec.folio(head);
            int last = head.index() + folio.pages() - 1;
            if (env().folioHead(last) != head.index()
                    || env().folioPages(last) != folio.pages()
                    || Stream.of(PageFlag.values())
                            .anyMatch(flag -> env().has(last, flag) != has(spec, Pfn.of(last), flag))) {
                return false;
            }
        }
        return true;
    }

    /** Whether the page has this flag according to the specification. */
    private static boolean has(Machine m, Pfn page, PageFlag flag) {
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
            case MAPPED ->
                m.entries(Pte.Present.class, pte -> m.head(pte.page()).equals(head)) > 0;
            case PINNED ->
                m.mms().any(mm -> mm.pins().any(pin -> m.head(pin.page()).equals(head)));
            case MTE_TAGGED -> m.page(page).tagged();
            case MTE_LOCK -> m.page(page).tagState() != TagState.UNTAGGED;
        };
    }

    /** Whether the page holds this offset of the shmem file, in the page cache or in the swap cache. */
    private static boolean isShmemPageAt(Machine m, Offset offset, Pfn page) {
        boolean isInPageCache = Objects.equals(m.file().resident(offset), page);
        return isInPageCache
                || (m.folio(page).cached() && Objects.equals(m.file().swapped(offset), m.slotOf(page)));
    }
}
