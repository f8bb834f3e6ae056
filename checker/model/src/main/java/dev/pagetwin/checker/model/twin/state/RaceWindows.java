package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.mm.OtherCpu;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Lists the races that are worth trying with the step that has just run. A search then repeats the step with each of
 * them. In a race ({@link PteRace}), another CPU uses a PTE in the middle of the step, such as in the window between
 * two of the step's writes. There are two kinds of race:
 *
 * <ul>
 *   <li>The other CPU loads from or stores to the page. That matters only if hardware then sets the young or dirty bit.
 *   <li>The other CPU reads the PTE without a lock, as GUP-fast does. That matters only if the PTE is valid.
 * </ul>
 *
 * <p>An exhaustive search picks its races from {@link #racesInWrittenBlocks}, and tries each at every moment.
 * {@code FailingRaceFinder} takes the shorter list {@link #atEachWrite}, in which the moments are already chosen.
 *
 * <p>An instance reads the current PTEs, so it is valid only until the implementation's state changes again.
 */
public final class RaceWindows {
    private static final int NO_BLOCK = -1;

    /** An address of a process. */
    private record Address(MmId mm, Va va) {}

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
     * listed once, at the moment before the first write.
     */
    public Set<PteRace> racesInWrittenBlocks() {
        Set<PteRace> races = new LinkedHashSet<>();
        int blockOfPreviousWrite = NO_BLOCK;
        for (EventLog.PteWrite write : writes) {
            // The written PTE is judged by its value before the write, which is what a racing CPU would have seen.
            addRaces(write.mm(), write.va(), write.oldValue(), races);
            int block = PteAbstraction.blockKey(bounds, write.mm(), write.va());
            // A run of writes to one block would only add the same races again.
            if (block != blockOfPreviousWrite) {
                addRacesOfBlock(write, races);
            }
            blockOfPreviousWrite = block;
        }
        return races;
    }

    /** Adds the races with all PTEs in the block of a write, judged by the values that these PTEs have now. */
    private void addRacesOfBlock(EventLog.PteWrite write, Set<PteRace> races) {
        for (Va va : PteRace.blockAround(bounds, write.va())) {
            addRaces(write.mm(), va, ptes.rawPte(write.mm(), va), races);
        }
    }

    /** Adds a race for each kind of access that could matter to a PTE with this value. */
    private static void addRaces(MmId mm, Va va, long pte, Set<PteRace> races) {
        for (RacingAccess access : RacingAccess.values()) {
            boolean matters = access == RacingAccess.GUP ? PteCodec.isValid(pte) : changesPte(access, pte);
            if (matters) {
                races.add(accessBeforeWrite(access, mm, va, /* nthWrite= */ 1));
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
        Map<Address, Integer> writesSoFar = new HashMap<>();
        Set<PteRace> gupRaces = new LinkedHashSet<>();
        for (EventLog.PteWrite write : writes) {
            MmId mm = write.mm();
            Address address = new Address(mm, write.va());
            int nthWrite = writesSoFar.getOrDefault(address, 0) + 1;
            writesSoFar.put(address, nthWrite);
            // A store sets both bits, so it is the stronger test. A read-only PTE can be changed only by a load.
            if (changesPte(RacingAccess.STORE, write.oldValue())) {
                races.add(accessBeforeWrite(RacingAccess.STORE, mm, write.va(), nthWrite));
            } else if (changesPte(RacingAccess.LOAD, write.oldValue())) {
                races.add(accessBeforeWrite(RacingAccess.LOAD, mm, write.va(), nthWrite));
            }
            if (PteCodec.isCont(write.oldValue())) {
                List<Va> block = PteRace.blockAround(bounds, write.va());
                gupRaces.add(stepBeforeFirstGupRead(mm, block.get(0)));
                gupRaces.add(stepBeforeFirstGupRead(mm, block.getLast()));
            }
        }
        races.addAll(gupRaces);
        return races;
    }

    /** The other CPU interrupts the step, just before the step's nth write. The first write has the number 1. */
    private static PteRace accessBeforeWrite(RacingAccess access, MmId mm, Va va, int nthWrite) {
        return new PteRace(access, mm, va, /* beforeWrite= */ true, nthWrite);
    }

    /** The whole step interrupts GUP-fast, just before GUP-fast first reads a PTE. */
    private static PteRace stepBeforeFirstGupRead(MmId mm, Va va) {
        return new PteRace(RacingAccess.GUP, mm, va, /* beforeWrite= */ false, /* number= */ 1);
    }

    /** Whether hardware would set the young or dirty bit of the PTE for this access. */
    private static boolean changesPte(RacingAccess access, long pte) {
        return OtherCpu.updated(pte, access) != pte;
    }
}
