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
 * An access to a PTE by another CPU while a step runs, and the moment at which it happens. {@link Raced} has the rules.
 * For example, {@code store:A:v1:write2} is a store to page v1 of process A, just before the step writes that PTE for
 * the second time.
 *
 * <ul>
 *   <li>For a load or store, the step's reads or writes of this one PTE are counted. The access happens just before the
 *       read or write with the given {@code number}.
 *   <li>For a lockless reader with {@code beforeWrite}, the step's writes to the PTE's contpte block are counted, and
 *       the whole reader runs just before the write with the given {@code number}.
 *   <li>For a lockless reader without {@code beforeWrite}, the reader's own reads are counted, and the whole step runs
 *       just before the read with the given {@code number}.
 * </ul>
 *
 * <p>If the count is never reached, the step and the access run one after the other.
 *
 * @param va the PTE that hardware updates, or that the reader wants
 * @param beforeWrite whether writes are counted, or reads. An atomic exchange is a write
 * @param number the read or write before which the race happens, counted from 1
 */
public record PteRace(RacingAccess access, MmId mm, Va va, boolean beforeWrite, int number) implements Race {
    /**
     * Whether another thread can access the PTE in this state. The process must be running, and the PTE must not be
     * locked. PMD mappings have no races in the model. A load or store races only if the CPU updates PTEs itself, while
     * a lockless reader ({@code GUP}) can always race.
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

    /** The value of {@code race=} in a file, such as {@code store:A:v1:write2}. */
    @Override
    public String text() {
        return access.name().toLowerCase(Locale.ROOT) + ":" + mm + ":" + va + ":" + (beforeWrite ? "write" : "read")
                + number;
    }

    /**
     * The addresses of the aligned block of {@code CONT_PTES} pages that contains {@code va}, cut off at the last
     * address.
     */
    public static List<Va> blockAround(Bounds bounds, Va va) {
        int first = va.index() / bounds.contPtes() * bounds.contPtes();
        return bounds.vaIds().subList(first, Math.min(bounds.vas(), first + bounds.contPtes()));
    }

    /**
     * The outcomes that are allowed if hardware has updated the PTE: the access and then the step, or the step and then
     * the access. An order is possible only if the PTE is present at the time of the access. If neither order is
     * possible, the step runs alone.
     *
     * @param contiguous whether the PTE had {@code PTE_CONT} at that moment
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
     * The state after the access alone, which needs a present PTE. With {@code PTE_CONT}, it counts as an access to
     * each page of the folio in the block.
     */
    public Machine accessed(Machine m, boolean contiguous) {
        Pfn folio = m.head(m.mm(mm).presentAt(va).page());
        Machine out = m;
        for (Va page : contiguous ? blockAround(m.bounds(), va) : List.of(va)) {
            Pte.Present pte = m.mm(mm).present(page);
            if (pte != null && m.head(pte.page()).equals(folio)) {
                // The racing store writes the data that the page already has, so it only sets flags.
                Op use = access == RacingAccess.STORE
                        ? new Store(mm, page, m.page(pte.page()).data())
                        : new Age.Touch(mm, page);
                out = use.step(out).machine();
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
