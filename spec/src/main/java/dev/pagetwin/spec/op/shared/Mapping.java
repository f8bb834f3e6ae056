package dev.pagetwin.spec.op.shared;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Installs and removes present PTEs, with the effects on tags and on {@code PageAnonExclusive}.
 *
 * <p>A PTE exposes its page's tags if it is tagged and accessible. The page must first have valid tags, and tag
 * storage. If the page has no tag storage yet, the PTE is installed as {@code PROT_NONE}, so that the next access
 * faults and reserves the storage.
 */
public final class Mapping {
    private Mapping() {}

    /**
     * {@code set_pte_at}: zeroes the tags of an untagged page before a PTE exposes them. If the page has no tag
     * storage, installs the PTE as {@code PROT_NONE} instead.
     */
    public static Machine setPte(Machine m, MmId mm, Va va, Pte.Present entry) {
        Machine out;
        if (entry.exposesTags() && !m.hasStorage(entry.page())) {
            Pte.Present protNone = entry.waiting();
            out = m.withPte(mm, va, protNone);
        } else {
            out = zeroTagsIfNeeded(m, entry).withPte(mm, va, entry);
        }
        // The new PTE may join a contpte block, whose PTEs share one access flag. So a PTE of the folio whose flag was
        // clear (an old PTE) may now appear to have it set.
        return AccessFlags.makeOldPtesUnknown(out, mm, va);
    }

    private static Machine zeroTagsIfNeeded(Machine m, Pte.Present entry) {
        Page page = m.page(entry.page());
        if (entry.exposesTags() && !page.tagged()) {
            return m.withPage(entry.page(), page.withTags(m.zeroContent().tags()));
        }
        return m;
    }

    /** {@code folio_add_new_anon_rmap}: maps a new page as exclusive. */
    public static Machine mapNewPage(Machine m, MmId mm, Va va, Pte.Present entry) {
        return setPte(m.withExclusive(entry.page(), true), mm, va, entry);
    }

    /**
     * Replaces a present PTE with a swap or migration entry, which takes over the exclusive bit. The dirty bit moves to
     * the folio.
     */
    public static Machine replace(Machine m, MmId mm, Va va, Pte nonPresent) {
        Pte.Present entry = m.mm(mm).presentAt(va);
        Folio folio = m.folio(entry.page());
        return m.withFolio(entry.page(), folio.withDirty(folio.dirty() || entry.dirty()))
                .withExclusive(entry.page(), false)
                .withPte(mm, va, nonPresent);
    }

    /**
     * The effect of an unmap that clears the PTE, fails, and puts the PTE back. The PTE's dirty bit is copied to the
     * folio. The restored PTE may complete a contpte block again, so old PTEs of the folio may now appear young.
     */
    public static Machine clearAndRestore(Machine m, MmId mm, Va va) {
        Pte.Present entry = m.mm(mm).presentAt(va);
        Folio folio = m.folio(entry.page());
        Machine restored = folio.large() ? AccessFlags.makeOldPtesUnknown(m, mm, va) : m;
        return restored.withFolio(entry.page(), folio.withDirty(folio.dirty() || entry.dirty()));
    }

    /** Whether the page must stay exclusive because it is pinned ({@code page_maybe_dma_pinned}). */
    public static boolean isExclusiveAndPinned(Machine m, Pfn page) {
        return m.page(page).exclusive() && Folios.pins(m, page) > 0;
    }

    /** The read-only PTE that swapoff and swap-in install. A separate operation can make it writable afterwards. */
    public static Pte.Present swapInPte(Vma vma, Pfn page) {
        return new Pte.Present(page, vma.prot().min(Prot.RO), vma.mte(), /* dirty= */ false);
    }

    /** Returns {@code TAGS_LOCKED} if {@code set_pte_at} would wait for another task to initialise the page's tags. */
    public static @Nullable Rejection waitsForTags(Machine m, Pte.Present entry) {
        boolean waits = entry.exposesTags() && m.page(entry.page()).tagState() == TagState.LOCKED;
        return waits ? Rejection.TAGS_LOCKED : null;
    }

    /**
     * {@code arch_swap_restore}, {@code set_pte_at}, then {@code swap_free}: tags are restored before the slot is
     * freed.
     *
     * @param exclusive whether the swap entry was exclusive or the swap cache was bypassed
     */
    public static Machine restoreAndMap(Machine m, MmId mm, Va va, Pfn page, SlotId slot, boolean exclusive) {
        Machine restored = restoreFolio(m, page, slot);
        if (exclusive) {
            restored = restored.withExclusive(page, true);
        }
        Machine mapped = setPte(restored, mm, va, swapInPte(m.mm(mm).vmas().at(va), page));
        return Release.swapFree(mapped, slot);
    }

    /**
     * Restores saved tags. If the folio is in the swap cache, each of its pages gets the tags of its own slot.
     * Otherwise the swap-in has bypassed the swap cache, and only {@code page} is restored, from {@code slot}.
     */
    private static Machine restoreFolio(Machine m, Pfn page, SlotId slot) {
        if (!m.folio(page).cached()) {
            return restoreTags(m, page, slot);
        }
        Machine out = m;
        for (Pfn subpage : m.pagesOf(page)) {
            out = restoreTags(out, subpage, Folios.slot(m, subpage));
        }
        return out;
    }

    /** {@code arch_swap_restore}: gives an untagged page the slot's saved tags. */
    public static Machine restoreTags(Machine m, Pfn page, SlotId slot) {
        Page restored = m.tagStore().restore(slot, m.page(page));
        return restored.equals(m.page(page)) ? m : m.withPage(page, restored);
    }
}
