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
 * Lists the races that could matter to the step that has just run, so that a search need not try all others. They
 * follow from the PTEs that the step has written. A load or store by another CPU matters only if hardware would set the
 * young or dirty bit for it, and a lockless reader (GUP-fast) only if the PTE is valid.
 *
 * <p>An instance reads the current PTEs, so it is valid only until the implementation's state changes again.
 */
public final class RaceWindows {
    private static final int NO_BLOCK = -1;

    /** A race names its moment by counting the step's accesses to the PTE, from 1. */
    private static final int FIRST_MOMENT = 1;

    private final Bounds bounds;
    private final PteAbstraction ptes;
    private final List<EventLog.PteWrite> writes;

    public RaceWindows(Bounds bounds, PteAbstraction ptes, List<EventLog.PteWrite> writes) {
        this.bounds = bounds;
        this.ptes = ptes;
        this.writes = writes;
    }

    /** Every race in the contpte blocks that the step has written, each at its first moment. */
    public Set<PteRace> inWrittenBlocks() {
        Set<PteRace> races = new LinkedHashSet<>();
        int lastBlock = NO_BLOCK;
        for (EventLog.PteWrite write : writes) {
            MmId mm = write.mm();
            addRaces(mm, write.va(), write.oldValue(), races);
            int block = PteAbstraction.blockNumber(bounds, mm, write.va());
            if (block != lastBlock) {
                lastBlock = block;
                PteRace.blockAround(bounds, write.va()).forEach(va -> addRaces(mm, va, ptes.rawPte(mm, va), races));
            }
        }
        return races;
    }

    /** Adds each kind of access that could matter to a PTE with this value, just before the step's first write. */
    private static void addRaces(MmId mm, Va va, long pte, Set<PteRace> races) {
        for (RacingAccess access : RacingAccess.values()) {
            boolean matters = access == RacingAccess.GUP ? PteCodec.isValid(pte) : changesPte(access, pte);
            if (matters) {
                races.add(new PteRace(access, mm, va, /* beforeWrite= */ true, FIRST_MOMENT));
            }
        }
    }

    /**
     * An access just before each write to a PTE that hardware could mark, and readers at both ends of each contpte
     * block that was written.
     */
    public List<PteRace> atEachWrite() {
        List<PteRace> windows = new ArrayList<>();
        MutableBag<List<Object>> writesPerPte = Bags.mutable.empty();
        Set<PteRace> readers = new LinkedHashSet<>();
        for (EventLog.PteWrite write : writes) {
            MmId mm = write.mm();
            int nthWrite = writesPerPte.addOccurrences(List.of(mm, write.va()), 1);
            // A store sets the young bit too, so a load is tried only where a store changes nothing.
            if (changesPte(RacingAccess.STORE, write.oldValue())) {
                windows.add(new PteRace(RacingAccess.STORE, mm, write.va(), /* beforeWrite= */ true, nthWrite));
            } else if (changesPte(RacingAccess.LOAD, write.oldValue())) {
                windows.add(new PteRace(RacingAccess.LOAD, mm, write.va(), /* beforeWrite= */ true, nthWrite));
            }
            if (PteCodec.isCont(write.oldValue())) {
                List<Va> block = PteRace.blockAround(bounds, write.va());
                readers.add(new PteRace(RacingAccess.GUP, mm, block.get(0), /* beforeWrite= */ false, FIRST_MOMENT));
                readers.add(new PteRace(
                        RacingAccess.GUP, mm, block.get(block.size() - 1), /* beforeWrite= */ false, FIRST_MOMENT));
            }
        }
        windows.addAll(readers);
        return windows;
    }

    /** Whether hardware would set the young or dirty bit of the PTE for this access. */
    private static boolean changesPte(RacingAccess access, long pte) {
        return OtherCpu.updated(pte, access) != pte;
    }
}
