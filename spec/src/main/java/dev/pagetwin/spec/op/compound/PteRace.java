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
 * <p>{@code beforeWrite} and {@code number} give the moment of the race, which files write as, for example,
 * {@code write2} or {@code read2}:
 *
 * <ul>
 *   <li>Load or store, {@code write2}: the access comes just before the step writes this PTE for the second time.
 *   <li>Load or store, {@code read2}: the access comes just before the step reads this PTE for the second time.
 *   <li>GUP-fast, {@code write2}: all of GUP-fast runs just before the step's second write to the PTE's contpte block.
 *   <li>GUP-fast, {@code read2}: here GUP-fast is interrupted. The whole step runs before GUP's second PTE read.
 * </ul>
 *
 * <p>If that moment never comes, the step and the access run one after the other.
 *
 * @param va the address whose PTE the other CPU accesses
 * @param beforeWrite true for {@code write}, false for {@code read}. An atomic exchange counts as a write
 * @param number the read or write before which the race happens, counted from 1
 */
public record PteRace(RacingAccess access, MmId mm, Va va, boolean beforeWrite, int number) implements Race {
    /** PMD mappings have no races in the model. */
    @Override
    public boolean isPossible(Machine m) {
        return isProcessRunning(m) && !m.mm(mm).pmdMapped(va) && !m.pteLocked(mm, va) && canRaceOnCpu(m);
    }

    private boolean isProcessRunning(Machine m) {
        if (!m.alive(mm) || m.beingForked(mm)) {
            return false;
        }
        boolean isExiting = m.mm(mm).call() instanceof Call.Zapping zap && zap.reason() == ZapReason.EXIT;
        return !isExiting;
    }

    /** A load or store can race only on a CPU that sets the access and dirty flags in hardware. */
    private boolean canRaceOnCpu(Machine m) {
        return access == RacingAccess.GUP || m.bounds().profile().cpu().managesDirty();
    }

    public PteRace atMoment(boolean countsWrites, int accessNumber) {
        return new PteRace(access, mm, va, countsWrites, accessNumber);
    }

    /** The value of {@code race=} in a counterexample file, such as {@code store:A:v1:write2}. */
    @Override
    public String text() {
        String moment = (beforeWrite ? "write" : "read") + number;
        return access.name().toLowerCase(Locale.ROOT) + ":" + mm + ":" + va + ":" + moment;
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
     * @param contiguous whether the PTE had {@code PTE_CONT} when hardware updated it
     * @param step takes the step without the race, and returns its outcome
     */
    public List<Outcome> outcomes(Machine before, boolean contiguous, Function<Machine, Outcome> step) {
        List<Outcome> outcomes = new ArrayList<>();
        if (isPtePresent(before)) {
            Outcome accessFirst = step.apply(afterAccess(before, contiguous));
            outcomes.add(accessFirst);
        }
        Outcome stepAlone = step.apply(before);
        if (isPtePresent(stepAlone.machine())) {
            Outcome stepFirst = new Outcome(stepAlone.result(), afterAccess(stepAlone.machine(), contiguous));
            outcomes.add(stepFirst);
        }
        return outcomes.isEmpty() ? List.of(stepAlone) : outcomes;
    }

    public boolean isPtePresent(Machine m) {
        return m.alive(mm) && m.mm(mm).present(va) != null;
    }

    /**
     * The state after the load or store alone. The PTE must be present. If it has {@code PTE_CONT}
     * ({@code contiguous}), its flags stand for the whole contpte block. The access is then applied to each address of
     * the block that maps the same folio.
     */
    public Machine afterAccess(Machine m, boolean contiguous) {
        Pfn folio = m.head(m.mm(mm).presentAt(va).page());
        Machine out = m;
        List<Va> addresses = contiguous ? blockAround(m.bounds(), va) : List.of(va);
        for (Va address : addresses) {
            Pte.Present pte = m.mm(mm).present(address);
            if (pte != null && m.head(pte.page()).equals(folio)) {
                out = loadOrStore(m, address, pte.page()).step(out).machine();
            }
        }
        return out;
    }

    /** The access as an operation that only sets the PTE's flags: a store writes the data that the page has already. */
    private Op loadOrStore(Machine m, Va address, Pfn page) {
        return access == RacingAccess.STORE
                ? new Store(mm, address, m.page(page).data())
                : new Age.Touch(mm, address);
    }

    /**
     * Whether the implementation has lost a dirty bit: some folio, or some PTE of this process, is dirty in
     * {@code allowed}, but not in {@code actual}.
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
        if (!allowed.alive(mm) || !actual.alive(mm)) {
            return false;
        }
        for (Va address : allowed.mm(mm).ptes().keys()) {
            if (isDirty(allowed.mm(mm).ptes().get(address))
                    && !isDirty(actual.mm(mm).ptes().get(address))) {
                return true;
            }
        }
        return false;
    }

    private static boolean isDirty(@Nullable Pte pte) {
        return (pte instanceof Pte.Present present && present.dirty())
                || (pte instanceof Pte.Migration entry && entry.dirty());
    }
}
