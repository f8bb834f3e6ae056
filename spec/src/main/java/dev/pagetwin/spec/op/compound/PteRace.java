package dev.pagetwin.spec.op.compound;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.id.ZapReason;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.Locale;

/**
 * An access of another CPU, and its moment within a step. {@link Raced} has the rules.
 *
 * <p>A load or store comes just before the step's read or write of this PTE with the given number. Accesses to other PTEs need not
 * be counted, since they commute with it. A lockless reader runs just before that write to the PTE's block; or the whole step runs
 * just before that read of the reader. If the moment never comes, the two run one after the other.
 *
 * @param va the PTE that hardware updates, or that the reader wants
 * @param beforeWrite whether writes are counted, or reads. An exchange is a write
 * @param number from 1
 */
public record PteRace(RacingAccess access, MmId mm, Va va, boolean beforeWrite, int number) {
    /** Whether a thread can get at the PTE. PMD mappings are changed by core mm alone, and have no races in the model. */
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
    public String text() {
        return access.name().toLowerCase(Locale.ROOT) + ":" + mm + ":" + va + ":" + (beforeWrite ? "write" : "read")
                + number;
    }

    /** The addresses of the aligned block of {@code CONT_PTES} pages around one, as far as they exist. */
    public static List<Va> blockAround(Bounds bounds, Va va) {
        int first = va.index() & -bounds.contPtes();
        return bounds.vaIds().subList(first, Math.min(bounds.vas(), first + bounds.contPtes()));
    }
}
