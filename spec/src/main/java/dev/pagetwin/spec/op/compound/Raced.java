package dev.pagetwin.spec.op.compound;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Age;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A step during which another CPU uses the page table. This is all that the model's hardware does on its own:
 *
 * <ul>
 *   <li>A load or store may come between any two page table accesses. It is translated by the page table, or by a TLB entry that
 *       has not been flushed yet.
 *   <li>A TLB entry that allows the access as it is changes no PTE. The monitors judge every entry that a TLB may hold.
 *   <li>Otherwise the walker reads a PTE. If that is valid and permits the access, a {@link Cpu} that manages the flags sets them
 *       atomically. If not, the access faults, and waits for the page table lock.
 *   <li>The walker may use any PTE of a contpte block for any of its pages. So flags that it sets in a PTE with {@code PTE_CONT} stand
 *       for an access to each page of the block.
 *   <li>A lockless reader changes nothing.
 * </ul>
 *
 * <p>The step must then end as if the access had come before it or after it. Which of the two depends on the implementation, so
 * the specification alone takes the step without the access. Sources: the comments on hardware DBM in {@code asm/pgtable.h}, and in
 * {@code contpte_ptep_get}.
 *
 * @param alone the step without the race
 */
public record Raced(Op alone, PteRace race) implements Op {
    /** The name of the argument in files. */
    public static final String ARGUMENT = "race";

    /** Any step without its race. */
    public static Op without(Op op) {
        return op instanceof Raced raced ? raced.alone : op;
    }

    @Override
    public @Nullable Rejection guard(Machine m) {
        return alone.guard(m);
    }

    @Override
    public Outcome step(Machine m) {
        return alone.step(m);
    }

    /**
     * The allowed outcomes if hardware has updated the PTE: at least one.
     *
     * @param contiguous whether the PTE had {@code PTE_CONT} at that moment
     * @param step takes the step alone, with a design's choices
     */
    public List<Outcome> outcomes(Machine before, boolean contiguous, Function<Machine, Outcome> step) {
        List<Outcome> outcomes = new ArrayList<>();
        if (isMapped(before)) {
            outcomes.add(step.apply(accessed(before, contiguous)));
        }
        Outcome first = step.apply(before);
        if (isMapped(first.machine())) {
            outcomes.add(new Outcome(first.result(), accessed(first.machine(), contiguous)));
        }
        return outcomes.isEmpty() ? List.of(first) : outcomes;
    }

    private boolean isMapped(Machine m) {
        return m.alive(race.mm()) && m.mm(race.mm()).present(race.va()) != null;
    }

    private Machine accessed(Machine m, boolean contiguous) {
        MmId mm = race.mm();
        Pfn folio = m.head(m.mm(mm).presentAt(race.va()).page());
        Machine out = m;
        for (Va va : contiguous ? PteRace.blockAround(m.bounds(), race.va()) : List.of(race.va())) {
            Pte.Present pte = m.mm(mm).present(va);
            if (pte != null && m.head(pte.page()).equals(folio)) {
                Op access = race.access() == RacingAccess.STORE
                        ? new Store(mm, va, m.page(pte.page()).data())
                        : new Age.Touch(mm, va);
                out = access.step(out).machine();
            }
        }
        return out;
    }

    /** Whether a PTE or folio is clean in an implementation's state, and dirty in an allowed one. */
    public boolean lacksDirtyBit(Machine actual, Machine allowed) {
        for (Pfn head : allowed.folios().keys()) {
            if (allowed.folio(head).dirty()
                    && (actual.free(head) || !actual.folio(head).dirty())) {
                return true;
            }
        }
        MmId mm = race.mm();
        return allowed.alive(mm)
                && actual.alive(mm)
                && allowed.mm(mm).ptes().keys().stream()
                        .anyMatch(va -> isDirty(allowed.mm(mm).ptes().get(va))
                                && !isDirty(actual.mm(mm).ptes().get(va)));
    }

    private static boolean isDirty(@Nullable Pte pte) {
        return pte instanceof Pte.Present present && present.dirty()
                || pte instanceof Pte.Migration entry && entry.dirty();
    }
}
