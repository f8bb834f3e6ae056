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
 * Begins an mprotect: changes the VMAs of a range. A PTE of a private VMA becomes writable only if its page is
 * exclusive. Once set, {@code VM_MTE} cannot be cleared. Locks: {@code mmap_lock} (write), until the last PTE.
 *
 * <p>Later steps change the PTEs, one at a time. For each PTE, {@link ClearTags} runs first if the page needs its tags
 * initialised. Then {@link ChangePte} installs the new PTE.
 *
 * @param len pages, at least 1
 * @param mte whether {@code PROT_MTE} is requested; without it a VMA keeps its setting
 */
@Operation(kernel = "mprotect_fixup", by = PROGRAM, text = "{mm}: mprotect on {va}")
public record Mprotect(MmId mm, Va va, int len, Prot prot, boolean mte) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        return Guards.canBeginRangeCall(m, mm, va, len);
    }

    @Override
    public Outcome step(Machine m) {
        Va last = Guards.last(va, len);
        // A PMD mapping that crosses an end of the range is split first.
        Machine afterSplit = PmdMappings.splitAcross(m, mm, va, last);
        Mm space = afterSplit.mm(mm);
        for (int i = 0; i < len; i++) {
            Va page = Va.of(va.index() + i);
            Vma old = space.vmas().at(page);
            boolean tagged = mte || old.mte(); // mprotect cannot clear VM_MTE
            space = space.withVmas(space.vmas().with(page, old.protectedAs(prot, tagged)));
        }
        return Outcome.ok(goToNextPteOrFinish(afterSplit.withMm(mm, space), mm, va.index(), last));
    }

    /**
     * Finds the next PTE to change, from the address {@code from} to {@code last}, and records it in the call. Ends the
     * call if there is none. Skips empty PTEs, and also swap entries, since swap-in takes the protection from the VMA.
     */
    private static Machine goToNextPteOrFinish(Machine m, MmId mm, int from, Va last) {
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
        return new Pte.Present(entry.page(), vma.pteProt(maxProt), vma.mte(), entry.dirty(), entry.age());
    }

    private static @Nullable Protecting mprotectInProgress(Machine m, MmId mm) {
        return m.alive(mm) && m.mm(mm).call() instanceof Protecting call ? call : null;
    }

    public static Pte.@Nullable Present newPte(Machine m, MmId mm, Va va) {
        Pte.Present entry = m.mm(mm).present(va);
        return entry == null
                ? null
                : withVmaAttributes(m, entry, m.mm(mm).vmas().at(va));
    }

    /**
     * The first half of {@code mte_sync_tags} for a mapped page: mprotect takes {@code PG_mte_lock} and clears the
     * tags. It holds no folio lock, so another process may look at the page before the second half. Locks: the page
     * table lock, until {@code mprotect.change-pte}.
     */
    @Operation(kernel = "mte_sync_tags", ends = WORK, text = "{mm}'s page has its tags cleared")
    public record ClearTags(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            if (!m.alive(mm)) {
                return NO_SUCH_MM;
            }
            Protecting call = mprotectInProgress(m, mm);
            if (call == null) {
                return NO_SUCH_CALL;
            }
            Pte.Present changed = newPte(m, mm, call.next());
            if (changed == null) {
                return NOT_PRESENT;
            }
            if (m.mm(mm).pmdMapped(call.next())) { // ChangePte initialises the tags of a PMD mapping itself
                return PMD_MAPPED;
            }
            boolean hasClearedTags = call.clearing();
            if (hasClearedTags || !TagStorageUse.needsTagInit(m, changed)) {
                return TAGS_VALID;
            }
            return Mapping.waitsForTags(m, changed); // rejects the step while another task initialises the tags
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
     * Applies the VMA's attributes to the next PTE, unless reclaim has unmapped the page. A migration entry always
     * becomes read-only, and the tags are initialised when migration maps the page again. A PMD mapping changes as a
     * whole, and its tags are initialised in the same step ({@code change_huge_pmd}). Locks: the page table lock.
     */
    @Operation(kernel = "change_pte_range", ends = CALL, text = "mprotect changes a PTE of {mm}")
    public record ChangePte(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            if (!m.alive(mm)) {
                return NO_SUCH_MM;
            }
            Protecting call = mprotectInProgress(m, mm);
            if (call == null) {
                return NO_SUCH_CALL;
            }
            boolean hasClearedTags = call.clearing();
            if (hasClearedTags) {
                return null; // this call holds PG_mte_lock itself, so it need not wait
            }
            // The step must wait while another task initialises the tags of the page, or of any page of a PMD mapping.
            for (Va va : m.mm(mm).pagesAt(call.next())) {
                Pte.Present changed = newPte(m, mm, va);
                Rejection tagsLocked = changed == null ? null : Mapping.waitsForTags(m, changed);
                if (tagsLocked != null) {
                    return tagsLocked;
                }
            }
            return mustClearTagsFirst(m, call.next()) ? TAGS_NOT_CLEARED : null;
        }

        private boolean mustClearTagsFirst(Machine m, Va va) {
            Pte.Present changed = newPte(m, mm, va);
            boolean isSinglePte = !m.mm(mm).pmdMapped(va);
            boolean needsTagInit = changed != null && TagStorageUse.needsTagInit(m, changed);
            return isSinglePte && needsTagInit;
        }

        @Override
        public Outcome step(Machine m) {
            Protecting call = m.call(mm, Protecting.class);
            List<Va> pages = m.mm(mm).pagesAt(call.next());
            Machine out = m;
            for (Va va : pages) {
                Pte.Present changed = newPte(m, mm, va);
                out = changed == null ? changeOtherEntry(out, va) : Mapping.setPte(out, mm, va, changed);
            }
            return Outcome.ok(goToNextPteOrFinish(out, mm, call.next().index() + pages.size(), call.last()));
        }

        private Machine changeOtherEntry(Machine m, Va va) {
            Pte pte = m.mm(mm).ptes().get(va);
            Vma vma = m.mm(mm).vmas().at(va);
            if (pte instanceof Pte.Migration migrating) {
                // The entry becomes read-only. shared() also drops the exclusive bit, which a shmem page never has.
                return m.withPte(mm, va, vma.shared() ? migrating.shared() : migrating.readOnly());
            }
            return pte instanceof Pte.Zero
                    ? m.withPte(mm, va, new Pte.Zero(vma.prot().readable(), vma.mte()))
                    : m;
        }
    }
}
