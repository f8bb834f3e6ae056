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
 * The races worth trying with the step that has just run: a load or store that would set a young or dirty bit, and a
 * lockless read of a valid PTE. An instance reads the current PTEs, so it is valid only until they change.
 */
public final class RaceWindows {
    private static final int NO_BLOCK = -1;

    private record Address(MmId mm, Va va) {}

    private final Bounds bounds;
    private final PteAbstraction ptes;
    private final List<EventLog.PteWrite> writes;

    public RaceWindows(Bounds bounds, PteAbstraction ptes, List<EventLog.PteWrite> writes) {
        this.bounds = bounds;
        this.ptes = ptes;
        this.writes = writes;
    }

    /** The races with each PTE of each written contpte block, each listed once, before the first write. */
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

    private void addRacesOfBlock(EventLog.PteWrite write, Set<PteRace> races) {
        for (Va va : PteRace.blockAround(bounds, write.va())) {
            addRaces(write.mm(), va, ptes.rawPte(write.mm(), va), races);
        }
    }

    private static void addRaces(MmId mm, Va va, long pte, Set<PteRace> races) {
        for (RacingAccess access : RacingAccess.values()) {
            boolean matters = access == RacingAccess.GUP ? PteCodec.isValid(pte) : changesPte(access, pte);
            if (matters) {
                races.add(accessBeforeWrite(access, mm, va, /* nthWrite= */ 1));
            }
        }
    }

    /** A store or load before each write, and with {@code PTE_CONT} also GUP-fast on the block's first and last PTE. */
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

    /** The first write has the number 1. */
    private static PteRace accessBeforeWrite(RacingAccess access, MmId mm, Va va, int nthWrite) {
        return new PteRace(access, mm, va, /* beforeWrite= */ true, nthWrite);
    }

    /** The whole step interrupts GUP-fast, just before GUP-fast first reads a PTE. */
    private static PteRace stepBeforeFirstGupRead(MmId mm, Va va) {
        return new PteRace(RacingAccess.GUP, mm, va, /* beforeWrite= */ false, /* number= */ 1);
    }

    private static boolean changesPte(RacingAccess access, long pte) {
        return OtherCpu.updated(pte, access) != pte;
    }
}
