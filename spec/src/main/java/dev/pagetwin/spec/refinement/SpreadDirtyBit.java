package dev.pagetwin.spec.refinement;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Allows a design some extra dirty bits after this race:
 *
 * <ol>
 *   <li>A step begins to unfold a contpte block, and clears {@code PTE_CONT} in one PTE.
 *   <li>Another CPU stores through that PTE, and hardware makes it dirty.
 *   <li>The design cannot tell this dirty bit from one that was set while the block was folded, which stands for the
 *       whole block. So it may spread the bit to other PTEs of the block.
 * </ol>
 *
 * <p>An extra dirty bit within a folio is harmless. A lost one is still a failure, and so is one that the step had to
 * clear. The young bit needs no such rule: once one PTE of a folio is young, the specification allows either age for
 * the others.
 *
 * @param store the racing store, to a block that was folded when the step began
 * @param before the state before the step
 * @param design the design's state after the step, which shows where it has put the bit
 */
public record SpreadDirtyBit(PteRace store, Machine before, Machine design) {
    /**
     * The outcomes that this allows besides {@link PteRace#outcomes}.
     *
     * @param step takes the step alone, with a design's choices
     */
    public List<Outcome> outcomes(Function<Machine, Outcome> step) {
        List<Outcome> outcomes = new ArrayList<>();
        // The store came first. The design's state shows where the bit went, except at PTEs that the step has removed
        // or cleaned. So try the pages that are dirty there, then also the unmapped ones, and then all.
        Machine stored = store.accessed(before, /* contiguous= */ false);
        outcomes.add(step.apply(spread(stored, this::isDirtyInDesign)));
        outcomes.add(step.apply(spread(stored, page -> isDirtyInDesign(page) || !isMappedIn(design, page))));
        outcomes.add(step.apply(spread(stored, page -> true)));

        // The step came first.
        Outcome alone = step.apply(before);
        if (store.isMapped(alone.machine())) {
            Predicate<Pfn> wasCleaned = page -> isDirtyIn(before, page) && !isDirtyIn(alone.machine(), page);
            Machine storedLater = store.accessed(alone.machine(), /* contiguous= */ false);
            outcomes.add(new Outcome(
                    alone.result(), spread(storedLater, page -> isDirtyInDesign(page) && !wasCleaned.test(page))));
        }
        return outcomes;
    }

    /** Makes those PTEs of the block dirty that map one of the chosen pages of the store's folio. */
    private Machine spread(Machine m, Predicate<Pfn> isChosen) {
        Pfn folio = m.head(m.mm(store.mm()).presentAt(store.va()).page());
        Machine out = m;
        for (Va va : PteRace.blockAround(m.bounds(), store.va())) {
            Pte.Present pte = m.mm(store.mm()).present(va);
            if (pte != null && m.head(pte.page()).equals(folio) && isChosen.test(pte.page())) {
                out = out.withPte(store.mm(), va, pte.withDirty(true));
            }
        }
        return out;
    }

    private boolean isDirtyInDesign(Pfn page) {
        return isDirtyIn(design, page);
    }

    /** Whether a dirty PTE maps the page. The search is by page, since the step may have moved the PTE. */
    private boolean isDirtyIn(Machine m, Pfn page) {
        return hasPte(m, pte -> pte.page().equals(page) && pte.dirty());
    }

    private boolean isMappedIn(Machine m, Pfn page) {
        return hasPte(m, pte -> pte.page().equals(page));
    }

    private boolean hasPte(Machine m, Predicate<Pte.Present> condition) {
        return m.alive(store.mm())
                && m.mm(store.mm()).ptes().any(pte -> pte instanceof Pte.Present present && condition.test(present));
    }
}
