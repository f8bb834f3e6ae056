package dev.pagetwin.spec.op.compound;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.id.ZapReason;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Age;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Describes a race: another CPU accesses a PTE while the kernel is in the middle of a <em>step</em>, one operation of
 * the model. The access is a load or store, for which hardware updates the PTE, or a lockless read of the PTE by
 * GUP-fast. {@link Raced} attaches the race to a step.
 *
 * <p>{@code beforeWrite} and {@code number} give the moment of the race. For example, {@code store:A:v1:write2} is a
 * store to page v1 of process A, just before the step writes that page's PTE for the second time. With n for
 * {@code number}:
 *
 * <ul>
 *   <li>A load or store happens just before the step's nth write of this PTE if {@code beforeWrite} is set, and
 *       otherwise just before the step's nth read of it.
 *   <li>With {@code beforeWrite}, the whole lockless read happens just before the step's nth write to any PTE of the
 *       contpte block.
 *   <li>Without {@code beforeWrite}, the roles are reversed: the whole step happens just before the lockless reader's
 *       nth read of a PTE.
 * </ul>
 *
 * <p>If there is no nth read or write, the step and the access run one after the other.
 *
 * @param va the address whose PTE the other CPU accesses
 * @param beforeWrite true to count writes, false to count reads. An atomic exchange counts as a write
 * @param number the read or write before which the race happens, counted from 1
 */
public record PteRace(RacingAccess access, MmId mm, Va va, boolean beforeWrite, int number) implements Race {
    /**
     * Whether the access can happen in this state. The process must be running, and the PTE must not be locked. PMD
     * mappings have no races in the model. A load or store can race only on a CPU that sets the access and dirty flags
     * in hardware. A lockless reader ({@code GUP}) can race on any CPU.
     */
    @Override
    public boolean isPossible(Machine m) {
        return m.alive(mm)
                && !m.beingForked(mm)
                && !(m.mm(mm).call() instanceof Call.Zapping zap && zap.reason() == ZapReason.EXIT)
                && !m.mm(mm).pmdMapped(va)
                && !m.pteLocked(mm, va)
                && (access == RacingAccess.GUP || m.bounds().profile().cpu().managesDirty());
    }

    /** The same access at another moment. */
    public PteRace at(boolean countsWrites, int accessNumber) {
        return new PteRace(access, mm, va, countsWrites, accessNumber);
    }

    /** The value of {@code race=} in a counterexample file, such as {@code store:A:v1:write2}. */
    @Override
    public String text() {
        return access.name().toLowerCase(Locale.ROOT) + ":" + mm + ":" + va + ":" + (beforeWrite ? "write" : "read")
                + number;
    }

    /**
     * The addresses of the aligned block of {@code CONT_PTES} pages that contains {@code va}. The block is shorter if
     * the address space ends within it.
     */
    public static List<Va> blockAround(Bounds bounds, Va va) {
        int first = va.index() / bounds.contPtes() * bounds.contPtes();
        return bounds.vaIds().subList(first, Math.min(bounds.vas(), first + bounds.contPtes()));
    }

    /**
     * The outcomes that are allowed for a step that has raced with a load or store. The step must end as if the access
     * had come wholly before it or wholly after it. Each of these two orders counts only if the PTE is present at the
     * time of the access. If neither counts, the only outcome is that of the step alone.
     *
     * @param before the state before the step
     * @param contiguous whether the PTE had {@code PTE_CONT} when hardware updated it
     * @param step takes the step without the race, and returns its outcome
     */
    public List<Outcome> outcomes(Machine before, boolean contiguous, Function<Machine, Outcome> step) {
        List<Outcome> outcomes = new ArrayList<>();
        if (isMapped(before)) {
            outcomes.add(step.apply(accessed(before, contiguous)));
        }
        Outcome stepAlone = step.apply(before);
        if (isMapped(stepAlone.machine())) {
            outcomes.add(new Outcome(stepAlone.result(), accessed(stepAlone.machine(), contiguous)));
        }
        return outcomes.isEmpty() ? List.of(stepAlone) : outcomes;
    }

    /** Whether the PTE of the access is present. */
    public boolean isMapped(Machine m) {
        return m.alive(mm) && m.mm(mm).present(va) != null;
    }

    /**
     * The state after the load or store alone. The PTE must be present. If it has {@code PTE_CONT}
     * ({@code contiguous}), its flags stand for the whole contpte block. The access is then applied to each address of
     * the block that maps the same folio.
     */
    public Machine accessed(Machine m, boolean contiguous) {
        Pfn folio = m.head(m.mm(mm).presentAt(va).page());
        Machine out = m;
        for (Va page : contiguous ? blockAround(m.bounds(), va) : List.of(va)) {
            Pte.Present pte = m.mm(mm).present(page);
            if (pte != null && m.head(pte.page()).equals(folio)) {
                // The store rewrites the page's current data, so it only sets flags. Age.Touch models the load.
                Op loadOrStore = access == RacingAccess.STORE
                        ? new Store(mm, page, m.page(pte.page()).data())
                        : new Age.Touch(mm, page);
                out = loadOrStore.step(out).machine();
            }
        }
        return out;
    }

    /**
     * Whether the implementation has lost a dirty bit: some folio or PTE is dirty in {@code allowed}, but not in
     * {@code actual}.
     *
     * @param actual the implementation's state after the race
     * @param allowed a state that the specification allows after the race
     */
    public boolean lacksDirtyBit(Machine actual, Machine allowed) {
        for (Pfn head : allowed.folios().keys()) {
            if (allowed.folio(head).dirty()
                    && (actual.free(head) || !actual.folio(head).dirty())) {
                return true;
            }
        }
        return allowed.alive(mm)
                && actual.alive(mm)
                && allowed.mm(mm).ptes().keys().stream()
                        .anyMatch(page -> isDirty(allowed.mm(mm).ptes().get(page))
                                && !isDirty(actual.mm(mm).ptes().get(page)));
    }

    private static boolean isDirty(@Nullable Pte pte) {
        return (pte instanceof Pte.Present present && present.dirty())
                || (pte instanceof Pte.Migration entry && entry.dirty());
    }
}
