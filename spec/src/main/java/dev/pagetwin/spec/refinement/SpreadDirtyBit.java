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
 * Lists the extra outcomes of a step that are allowed when a store races with the unfolding of a contpte block. While a
 * block is folded, one dirty bit stands for all its PTEs. The race is:
 *
 * <ol>
 *   <li>A step begins to unfold the block, and clears {@code PTE_CONT} in one PTE.
 *   <li>Another CPU stores through that PTE, and hardware makes it dirty.
 *   <li>The design cannot tell whether this dirty bit was set before or after it cleared {@code PTE_CONT}. So it may
 *       spread the bit to other PTEs of the block.
 * </ol>
 *
 * <p>An extra dirty bit within a folio is harmless. The design still fails if it loses a dirty bit, or leaves a bit set
 * that the step had to clear. The young bit needs no such rule: once one PTE of a folio is young, the specification
 * allows the others to be either young or old.
 *
 * @param store the racing store, to a block that was folded when the step began
 * @param before the state before the step
 * @param design the design's state after the step, which shows where it has put the bit
 */
public record SpreadDirtyBit(PteRace store, Machine before, Machine design) {
    /**
     * The outcomes that are allowed besides the usual {@link PteRace#outcomes}. The design must match one of them.
     *
     * @param step applies the step to a state of the specification, without the racing store
     */
    public List<Outcome> outcomes(Function<Machine, Outcome> step) {
        List<Outcome> outcomes = new ArrayList<>();
        // Case 1: the store came first, then the bit was spread, and then the step ran. We must guess to which pages
        // the bit was spread. The first guess is the pages that are dirty in the design's state.
        Machine afterStore = store.afterAccess(before, /* contiguous= */ false); // dirties only the store's own PTE
        outcomes.add(step.apply(spread(afterStore, this::isDirtyInDesign)));
        // The step may have removed a PTE that had the bit. So the second guess adds the pages that are now unmapped.
        outcomes.add(step.apply(spread(afterStore, page -> isDirtyInDesign(page) || !isMappedIn(design, page))));
        // The step may have cleaned a PTE that had the bit. So the third guess is all pages.
        outcomes.add(step.apply(spread(afterStore, _ -> true)));

        // Case 2: the step came first, and then the store. The bit may not spread to a page that the step has cleaned.
        Outcome stepOutcome = step.apply(before);
        Machine afterStep = stepOutcome.machine();
        if (store.isPtePresent(afterStep)) {
            Predicate<Pfn> wasCleaned = page -> isDirtyIn(before, page) && !isDirtyIn(afterStep, page);
            Machine afterBoth = store.afterAccess(afterStep, /* contiguous= */ false);
            Machine afterSpread = spread(afterBoth, page -> isDirtyInDesign(page) && !wasCleaned.test(page));
            outcomes.add(new Outcome(stepOutcome.result(), afterSpread));
        }
        return outcomes;
    }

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

    /** The search is by page, since the step may have moved the PTE. */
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
