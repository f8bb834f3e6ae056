package dev.pagetwin.checker.model.script.page;

import dev.pagetwin.checker.model.script.page.PageSummary.Backing;
import dev.pagetwin.checker.model.script.page.PageSummary.Entry;
import dev.pagetwin.checker.model.script.page.PageSummary.Flag;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Describes one virtual page of the specification's state as a {@link PageSummary}. */
public final class ModelPages {
    private ModelPages() {}

    /** The page of a process that does not exist is empty. */
    public static PageSummary pageAt(Machine m, MmId mm, Va va) {
        if (!m.alive(mm)) {
            return PageSummary.EMPTY;
        }
        Pte pte = m.mm(mm).ptes().get(va);
        boolean isPmdMapped = m.mm(mm).leafOf(va) != null;
        return switch (pte) {
            case Pte.Present present -> ofPresentPte(m, present).with(Flag.PMD, isPmdMapped);
            case Pte.Zero zero ->
                PageSummary.of(Entry.of(zero.prot()), Backing.ZERO_PAGE)
                        .with(Flag.TAGGED_PTE, zero.tagged() && zero.readable());
            case Pte.Swap swap -> {
                boolean isInSwapCache = m.cachedAt(swap.slot()) != null;
                PageSummary swapped = PageSummary.absent(Entry.SWAP_ENTRY, /* resident= */ isInSwapCache)
                        .with(Flag.EXCLUSIVE, swap.exclusive());
                yield withSlotState(swapped, m, swap.slot());
            }
            case Pte.Migration migration -> {
                // Only an anonymous page can be exclusive.
                boolean isAnonymous = m.offset(mm, va) == null;
                boolean exclusive = migration.exclusive() && isAnonymous;
                yield PageSummary.absent(Entry.MIGRATION_ENTRY, /* resident= */ true)
                        .with(Flag.EXCLUSIVE, exclusive)
                        .with(Flag.PMD, isPmdMapped);
            }
            case null -> {
                Offset offset = m.offset(mm, va);
                yield PageSummary.absent(Entry.NO_PTE, /* resident= */ offset != null && isResident(m, offset));
            }
        };
    }

    private static PageSummary ofPresentPte(Machine m, Pte.Present pte) {
        Pfn page = pte.page();
        Folio folio = m.folio(page);
        Backing backingIfAnonymous = folio.lazyFree() ? Backing.LAZYFREE : Backing.ANON;
        Backing backing = m.file().holds(page) ? Backing.SHMEM : backingIfAnonymous;
        PageSummary mapped = PageSummary.of(Entry.of(pte.prot()), backing)
                .with(Flag.TAGGED_PTE, pte.exposesTags())
                .with(Flag.LARGE, folio.large())
                .with(Flag.EXCLUSIVE, m.page(page).exclusive())
                .with(Flag.MTE_TAGGED, m.page(page).tagged())
                .with(Flag.SWAP_CACHE, folio.cached())
                .withMapcount(m.mappings(page));
        return withSlotState(mapped, m, m.slotOf(page));
    }

    private static boolean isResident(Machine m, Offset offset) {
        SlotId slot = m.file().swapped(offset);
        return m.file().resident(offset) != null || (slot != null && m.cachedAt(slot) != null);
    }

    private static PageSummary withSlotState(PageSummary page, Machine m, @Nullable SlotId slot) {
        if (slot == null) {
            return page;
        }
        int swapEntries = m.users(slot);
        return page.withSlot(swapEntries, /* savedTags= */ m.tagStore().saved().has(slot));
    }
}
