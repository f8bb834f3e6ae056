package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Content;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Tags;
import dev.pagetwin.spec.state.Va;

/** Visits the PTEs of one kind in all address spaces, for the invariants. */
public final class PteWalker {
    private PteWalker() {}

    interface Visitor<P extends Pte> {
        void visit(MmId mm, Va va, P entry, Content stored);
    }

    /**
     * Visitor for a page that is not reached through a present PTE. {@code owner} and {@code at} name the page in
     * reports: a process and an address, or "somebody" and an offset in the shmem file. {@code restored} is the content
     * that a fault would bring back.
     */
    public interface NonPresentVisitor {
        void visit(Object owner, Id at, Page restored, Content stored);
    }

    static void present(Machine m, Visitor<Pte.Present> visitor) {
        visitAll(m, Pte.Present.class, visitor);
    }

    /** The PTEs that map the zero page, which {@link #present} leaves out. */
    static void zero(Machine m, Visitor<Pte.Zero> visitor) {
        visitAll(m, Pte.Zero.class, visitor);
    }

    static void swapped(Machine m, Visitor<Pte.Swap> visitor) {
        visitAll(m, Pte.Swap.class, visitor);
    }

    static void migrating(Machine m, Visitor<Pte.Migration> visitor) {
        visitAll(m, Pte.Migration.class, visitor);
    }

    private static <P extends Pte> void visitAll(Machine m, Class<P> kind, Visitor<P> visitor) {
        for (int mmIndex = 0; mmIndex < m.bounds().mms(); mmIndex++) {
            MmId id = MmId.of(mmIndex);
            Mm space = m.mms().get(id);
            if (space == null || space.ptes().isEmpty()) {
                continue;
            }
            for (int vaIndex = 0; vaIndex < m.bounds().vas(); vaIndex++) {
                Va va = Va.of(vaIndex);
                Pte pte = space.ptes().get(va);
                if (pte != null && pte.getClass() == kind) {
                    visitor.visit(id, va, kind.cast(pte), m.stored(id, va));
                }
            }
        }
    }

    /**
     * Visits the content that is reached by other means than a present PTE: swap entries, migration entries, the page
     * that a swap fault is about to map, and the shmem file. The visitor gets the page as a fault would restore it.
     */
    public static void nonPresent(Machine m, NonPresentVisitor visitor) {
        swapped(m, (mm, va, entry, stored) -> visitor.visit(mm, va, afterSwapIn(m, entry.slot()), stored));
        migrating(m, (mm, va, entry, stored) -> visitor.visit(mm, va, m.page(m.migrationTarget(entry.page())), stored));
        m.mms().forEach((id, mm) -> {
            // An Installing fault has freed the swap slot, but has not set the new PTE yet.
            if (mm.call() instanceof Call.Installing fault) {
                visitor.visit(id, fault.va(), m.page(fault.page()), m.stored(id, fault.va()));
            }
        });
        // A shmem page belongs to no single process, so reports call its owner "somebody".
        m.file().entries().forEach((offset, entry) -> {
            Content stored = m.file().ghost().at(offset);
            switch (entry) {
                case FileEntry.Resident resident -> visitor.visit("somebody", offset, m.page(resident.page()), stored);
                case FileEntry.Swapped swapped ->
                    visitor.visit("somebody", offset, afterSwapIn(m, swapped.slot()), stored);
            }
        });
    }

    /**
     * Returns the page as a swap-in would restore it. The data comes from the swap cache page, or from the device if
     * there is no such page. The tags come from the swap cache page if that page is tagged, and otherwise from the
     * slot's saved tags.
     */
    private static Page afterSwapIn(Machine m, SlotId slot) {
        Pfn cached = m.cachedAt(slot);
        if (cached != null && m.page(cached).tagged()) {
            return m.page(cached);
        }
        int data = cached == null ? m.slot(slot).data() : m.page(cached).data();
        Tags saved = m.tagStore().saved().get(slot);
        TagState state = saved == null ? TagState.UNTAGGED : TagState.TAGGED;
        return new Page(
                data, saved == null ? m.blank().tags() : saved, state, /* exclusive= */ false, /* reserved= */ false);
    }
}
