package dev.pagetwin.spec.op.vma;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Actor.PROGRAM;
import static dev.pagetwin.spec.op.Ends.CALL;
import static dev.pagetwin.spec.op.Ends.WORK;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.Mapping;
import dev.pagetwin.spec.op.shared.PmdMappings;
import dev.pagetwin.spec.op.shared.TagStorageUse;
import dev.pagetwin.spec.state.Call.Protecting;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Changes the VMAs of a range; later steps change the PTEs. A private PTE becomes writable at once only if its page is
 * exclusive. {@code VM_MTE} is sticky. Locks: {@code mmap_lock} (write), until the last PTE.
 *
 * @param len pages, at least 1
 * @param mte whether {@code PROT_MTE} is requested; without it a VMA keeps its setting
 */
@Operation(kernel = "mprotect_fixup", by = PROGRAM, text = "{mm}: mprotect on {va}")
public record Mprotect(MmId mm, Va va, int len, Prot prot, boolean mte) implements Op {
    // This record is the step that begins the call. A Call.Protecting then records the next PTE to change. For each
    // PTE, ClearTags runs if the page needs its tags initialised, and then ChangePte installs the new PTE.
    // In each step, guard returns null if the step can be taken in state m. step returns the result and the next state.
    @Override
    public @Nullable Rejection guard(Machine m) {
        return Guards.canBeginRangeCall(m, mm, va, len);
    }

    @Override
    public Outcome step(Machine m) {
        // A PMD mapping that crosses an end of the range is split first.
        Machine afterSplit = PmdMappings.splitAcross(m, mm, va, Guards.last(va, len));
        Mm space = afterSplit.mm(mm);
        for (int i = 0; i < len; i++) {
            Va page = Va.of(va.index() + i);
            boolean tagged = mte || space.vmas().at(page).mte(); // mprotect cannot clear VM_MTE
            space = space.withVmas(space.vmas().with(page, space.vmas().at(page).protectedAs(prot, tagged)));
        }
        return Outcome.ok(advance(afterSplit.withMm(mm, space), mm, va.index(), Guards.last(va, len)));
    }

    /**
     * Records the first PTE from {@code from} to {@code last} that is neither empty nor a swap entry as the next to
     * change. Ends the call if there is none. A swap entry has no protection: swap-in takes that from the VMA.
     */
    private static Machine advance(Machine m, MmId mm, int from, Va last) {
        for (int i = from; i <= last.index(); i++) {
            Pte pte = m.mm(mm).ptes().get(Va.of(i));
            if (pte != null && !(pte instanceof Pte.Swap)) {
                return m.withCall(mm, new Protecting(Va.of(i), last, /* clearing= */ false));
            }
        }
        return m.withCall(mm, null);
    }

    /** The PTE under the VMA's new attributes ({@code can_change_pte_writable}). */
    public static Pte.Present withVmaAttributes(Machine m, Pte.Present entry, Vma vma) {
        // A private page that is not exclusive stays read-only, so that a write faults and can copy it.
        Prot maxProt = m.page(entry.page()).exclusive() ? Prot.RW : Prot.RO;
        // pteProt is the VMA's protection, limited to maxProt if the VMA is private.
        return new Pte.Present(entry.page(), vma.pteProt(maxProt), vma.mte(), entry.dirty(), entry.age());
    }

    /** The mprotect in progress in the address space, or null. */
    private static @Nullable Protecting protecting(Machine m, MmId mm) {
        return m.alive(mm) && m.mm(mm).call() instanceof Protecting p ? p : null;
    }

    /** The PTE that mprotect will install at the address, or null if the PTE there is not present. */
    public static Pte.@Nullable Present newPte(Machine m, MmId mm, Va va) {
        Pte.Present entry = m.mm(mm).present(va);
        return entry == null
                ? null
                : withVmaAttributes(m, entry, m.mm(mm).vmas().at(va));
    }

    /**
     * The first half of {@code mte_sync_tags} for a mapped page: {@code PG_mte_lock} is taken and the tags are cleared.
     * No folio lock is held, so another address space may look at the page now. Locks: the page table lock, until
     * {@code mprotect.change-pte}.
     */
    @Operation(kernel = "mte_sync_tags", ends = WORK, text = "{mm}'s page has its tags cleared")
    public record ClearTags(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            if (!m.alive(mm)) {
                return NO_SUCH_MM;
            }
            Protecting call = protecting(m, mm);
            if (call == null) {
                return NO_SUCH_CALL;
            }
            Pte.Present target = newPte(m, mm, call.next());
            if (target == null) {
                return NOT_PRESENT;
            }
            if (m.mm(mm).pmdMapped(call.next())) { // ChangePte initialises the tags of a PMD mapping itself
                return PMD_MAPPED;
            }
            // This step has run already (clearing), or the new PTE exposes no uninitialised tags.
            if (call.clearing() || !TagStorageUse.needsTagInit(m, target)) {
                return TAGS_VALID;
            }
            return Mapping.waitsForTags(m, target);
        }

        @Override
        public Outcome step(Machine m) {
            Protecting call = m.call(mm, Protecting.class);
            Pfn page = m.mm(mm).presentAt(call.next()).page();
            // TagState.LOCKED is PG_mte_lock without PG_mte_tagged. ChangePte makes the tags valid.
            return Outcome.ok(m.withPage(page, m.page(page).withoutTags(TagState.LOCKED))
                    .withCall(mm, new Protecting(call.next(), call.last(), /* clearing= */ true)));
        }
    }

    /**
     * Applies the VMA's attributes to the next PTE, unless reclaim has unmapped it. A migration entry always becomes
     * read-only, and its tags are handled on remap. A PMD mapping changes whole, with its tags initialised in the same
     * step ({@code change_huge_pmd}). Locks: the page table lock.
     */
    @Operation(kernel = "change_pte_range", ends = CALL, text = "mprotect changes a PTE of {mm}")
    public record ChangePte(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            if (!m.alive(mm)) {
                return NO_SUCH_MM;
            }
            Protecting call = protecting(m, mm);
            if (call == null) {
                return NO_SUCH_CALL;
            }
            // ClearTags has run, so this call already holds the tag lock of the page.
            if (call.clearing()) {
                return null;
            }
            // The step must wait while another task initialises the tags of one of the pages.
            for (Va va : m.mm(mm).pagesAt(call.next())) {
                Pte.Present target = newPte(m, mm, va);
                if (target != null && Mapping.waitsForTags(m, target) != null) {
                    return Mapping.waitsForTags(m, target);
                }
            }
            Pte.Present target = newPte(m, mm, call.next());
            boolean isSinglePte = !m.mm(mm).pmdMapped(call.next());
            boolean needsTagInit = target != null && TagStorageUse.needsTagInit(m, target);
            return isSinglePte && needsTagInit ? TAGS_NOT_CLEARED : null;
        }

        @Override
        public Outcome step(Machine m) {
            Protecting call = m.call(mm, Protecting.class);
            List<Va> pages = m.mm(mm).pagesAt(call.next()); // one page, or all pages of a PMD mapping
            Machine out = m;
            for (Va va : pages) {
                Pte.Present target = newPte(m, mm, va);
                out = target == null ? changeOtherEntry(out, va) : Mapping.setPte(out, mm, va, target);
            }
            return Outcome.ok(advance(out, mm, call.next().index() + pages.size(), call.last()));
        }

        /** Handles a migration entry, a zero page PTE, or a PTE that reclaim has unmapped. */
        private Machine changeOtherEntry(Machine m, Va va) {
            Pte pte = m.mm(mm).ptes().get(va);
            Vma vma = m.mm(mm).vmas().at(va);
            if (pte instanceof Pte.Migration migrating) {
                // Both forms are read-only. shared() is not exclusive either, as a shmem page never is.
                return m.withPte(mm, va, vma.shared() ? migrating.shared() : migrating.readOnly());
            }
            return pte instanceof Pte.Zero
                    ? m.withPte(mm, va, new Pte.Zero(vma.prot().readable(), vma.mte()))
                    : m;
        }
    }
}
