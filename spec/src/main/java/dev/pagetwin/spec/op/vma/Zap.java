package dev.pagetwin.spec.op.vma;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Ends.CALL;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.ZapReason;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.PmdMappings;
import dev.pagetwin.spec.op.shared.Release;
import dev.pagetwin.spec.state.Call.Zapping;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One step of munmap, a shrinking mremap, exit or {@code MADV_DONTNEED}: clears (zaps) the next PTE or PMD mapping of
 * the range, and drops its page references or swap count. The system call ends with the last PTE. A PMD mapping that
 * crossed an end of the range was split when the call began. Locks: the page table lock.
 */
@Operation(kernel = "zap_pte_range", ends = CALL, text = "a PTE of {mm} is zapped")
public record Zap(MmId mm) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        if (!m.alive(mm)) {
            return NO_SUCH_MM;
        }
        return m.mm(mm).call() instanceof Zapping ? null : NO_SUCH_CALL;
    }

    @Override
    public Outcome step(Machine m) {
        Mm space = m.mm(mm);
        Zapping call = m.call(mm, Zapping.class);
        Va va = space.firstPopulated(call.first(), call.last());
        // va is null if reclaim has cleared the remaining PTEs meanwhile.
        Machine out = va == null ? m : zapPteOrPmd(m, mm, va, call.reason());
        return Outcome.ok(finishIfDone(out, mm, call));
    }

    /** Zaps one PTE, or a whole PMD mapping ({@code zap_huge_pmd}). */
    static Machine zapPteOrPmd(Machine m, MmId mm, Va va, ZapReason reason) {
        Machine out = PmdMappings.asPtes(m, mm, va);
        for (Va address : m.mm(mm).pagesAt(va)) {
            out = zapPte(out, mm, address, reason);
        }
        return out;
    }

    public static Machine zapPte(Machine m, MmId mm, Va va, ZapReason reason) {
        Mm space = m.mm(mm);
        Pte pte = space.ptes().at(va);
        Machine out = m.withMm(
                mm, resetExpectedContent(m, space, va, reason).withoutPte(va).withPinDisplaced(va));
        if (pte instanceof Pte.Present entry) {
            return releasePage(out, entry);
        }
        // A migration entry or a zero page PTE holds no reference. The end of the migration frees an unused page.
        return pte instanceof Pte.Swap swap ? freeSwapAndCache(out, swap.slot()) : out;
    }

    /** Drops the reference of a cleared PTE. As in Linux, a dirty PTE makes the folio dirty only if it is shmem. */
    private static Machine releasePage(Machine m, Pte.Present entry) {
        Pfn page = entry.page();
        boolean dirtiesFolio = entry.dirty() && m.file().holds(page);
        return Release.putAfterUnmap(
                dirtiesFolio ? m.withFolio(page, m.folio(page).withDirty(true)) : m, page);
    }

    /** {@code free_swap_and_cache}: tries to free the slot and its swap cache page, after a swap entry is gone. */
    public static Machine freeSwapAndCache(Machine m, SlotId slot) {
        Machine out = Release.swapFree(m, slot);
        Pfn cached = out.cachedAt(slot);
        return cached == null ? out : Release.putAfterUnmap(out, cached);
    }

    /**
     * Starts a zap: removes the VMAs, except for {@code MADV_DONTNEED}. An address without a PTE needs no later step,
     * so its ghost is updated now.
     */
    public static Machine begin(Machine m, MmId mm, Va first, Va last, ZapReason reason) {
        Machine split = PmdMappings.splitAcross(m, mm, first, last);
        Mm space = split.mm(mm);
        for (int i = first.index(); i <= last.index(); i++) {
            Va va = Va.of(i);
            if (reason != ZapReason.DONTNEED) {
                space = space.withVmas(space.vmas().without(va));
            }
            if (!space.ptes().has(va)) {
                space = resetExpectedContent(m, space, va, reason);
            }
        }
        Zapping call = new Zapping(first, last, reason);
        return finishIfDone(split.withMm(mm, space.withCall(call)), mm, call);
    }

    /**
     * Updates the ghost of a zapped page. A private page reads as zero after {@code MADV_DONTNEED}, and has no expected
     * content once it is unmapped. shmem keeps its content.
     */
    public static Mm resetExpectedContent(Machine m, Mm space, Va va, ZapReason reason) {
        Vma vma = space.vmas().get(va);
        if (vma != null && vma.shared()) {
            return space;
        }
        boolean vmaStays = reason == ZapReason.DONTNEED;
        return space.withGhost(
                vmaStays
                        ? space.ghost().with(va, m.zeroContent())
                        : space.ghost().without(va));
    }

    /** Ends the call if no PTE is left in its range. At exit, that removes the address space. */
    private static Machine finishIfDone(Machine m, MmId mm, Zapping call) {
        if (m.mm(mm).firstPopulated(call.first(), call.last()) != null) {
            return m;
        }
        return call.reason() == ZapReason.EXIT ? removeMm(m, mm) : m.withCall(mm, null);
    }

    private static Machine removeMm(Machine m, MmId mm) {
        Machine out = m.withoutMm(mm);
        for (Va va : m.mm(mm).pins().keys()) {
            out = Release.put(out, m.mm(mm).pins().at(va).page());
        }
        return out;
    }
}
