package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.mm.OtherCpu;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.eclipse.collections.api.bag.MutableBag;
import org.eclipse.collections.api.factory.Bags;

/**
 * Lists the races that are worth trying with the step that has just run. A search then repeats the step with each of
 * them. In a race ({@link PteRace}), another CPU uses a PTE in the middle of the step. There are two kinds of race:
 *
 * <ul>
 *   <li>The other CPU loads from or stores to the page. That matters only if hardware then sets the young or dirty bit.
 *   <li>The other CPU reads the PTE without a lock, as GUP-fast does. That matters only if the PTE is valid.
 * </ul>
 *
 * <p>A race also has a <em>moment</em>, which is given by a flag and a number n. With {@code beforeWrite}, the other
 * CPU acts just before the step's nth write to the PTE. A GUP-fast race without {@code beforeWrite} has the roles
 * reversed: the whole step runs just before GUP-fast's nth read of a PTE.
 *
 * <p>An instance reads the current PTEs, so it is valid only until the implementation's state changes again.
 */
public final class RaceWindows {
    private static final int NO_BLOCK = -1;

    /** Moments are numbered from 1. */
    private static final int FIRST_MOMENT = 1;

    private final Bounds bounds;
    private final PteAbstraction ptes;
    /** The step's writes to PTEs, in their order. */
    private final List<EventLog.PteWrite> writes;

    public RaceWindows(Bounds bounds, PteAbstraction ptes, List<EventLog.PteWrite> writes) {
        this.bounds = bounds;
        this.ptes = ptes;
        this.writes = writes;
    }

    /**
     * The races with each PTE that the step has written, and with the other PTEs of its contpte block. Each race is
     * listed only at its first moment.
     */
    public Set<PteRace> racesInWrittenBlocks() {
        Set<PteRace> races = new LinkedHashSet<>();
        int lastBlock = NO_BLOCK;
        for (EventLog.PteWrite write : writes) {
            MmId mm = write.mm();
            addRaces(mm, write.va(), write.oldValue(), races);
            int block = PteAbstraction.blockNumber(bounds, mm, write.va());
            if (block != lastBlock) {
                lastBlock = block;
                // Also add the races with the whole block, judged by the values that its PTEs have now.
                PteRace.blockAround(bounds, write.va()).forEach(va -> addRaces(mm, va, ptes.rawPte(mm, va), races));
            }
        }
        return races;
    }

    /** Adds a race at the first moment for each kind of access that could matter to a PTE with this value. */
    private static void addRaces(MmId mm, Va va, long pte, Set<PteRace> races) {
        for (RacingAccess access : RacingAccess.values()) {
            boolean matters = access == RacingAccess.GUP ? PteCodec.isValid(pte) : changesPte(access, pte);
            if (matters) {
                races.add(new PteRace(access, mm, va, /* beforeWrite= */ true, FIRST_MOMENT));
            }
        }
    }

    /**
     * The races at each of the step's writes to a PTE. For each write there is a store or load just before it, if that
     * access would change the PTE. If the PTE had {@code PTE_CONT}, there are also two GUP-fast races, on the first and
     * the last PTE of its contpte block.
     */
    public List<PteRace> atEachWrite() {
        List<PteRace> races = new ArrayList<>();
        MutableBag<List<Object>> writesPerPte = Bags.mutable.empty();
        Set<PteRace> gupRaces = new LinkedHashSet<>();
        for (EventLog.PteWrite write : writes) {
            MmId mm = write.mm();
            // Count this write. The result is 1 for the first write to this PTE, 2 for the second, and so on.
            int nthWrite = writesPerPte.addOccurrences(List.of(mm, write.va()), 1);
            // A store sets the young bit too, so a load is tried only where a store changes nothing.
            if (changesPte(RacingAccess.STORE, write.oldValue())) {
                races.add(new PteRace(RacingAccess.STORE, mm, write.va(), /* beforeWrite= */ true, nthWrite));
            } else if (changesPte(RacingAccess.LOAD, write.oldValue())) {
                races.add(new PteRace(RacingAccess.LOAD, mm, write.va(), /* beforeWrite= */ true, nthWrite));
            }
            if (PteCodec.isCont(write.oldValue())) {
                List<Va> block = PteRace.blockAround(bounds, write.va());
                Va firstVa = block.get(0);
                Va lastVa = block.get(block.size() - 1);
                gupRaces.add(new PteRace(RacingAccess.GUP, mm, firstVa, /* beforeWrite= */ false, FIRST_MOMENT));
                gupRaces.add(new PteRace(RacingAccess.GUP, mm, lastVa, /* beforeWrite= */ false, FIRST_MOMENT));
            }
        }
        races.addAll(gupRaces);
        return races;
    }

    /** Whether hardware would set the young or dirty bit of the PTE for this access. */
    private static boolean changesPte(RacingAccess access, long pte) {
        return OtherCpu.updated(pte, access) != pte;
    }
}
