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
import java.util.stream.Stream;
import org.eclipse.collections.api.bag.MutableBag;
import org.eclipse.collections.api.factory.Bags;

/**
 * Derives from a step's PTE writes where another CPU could race with it. Valid until the implementation changes again.
 */
public final class RaceWindows {
    private final Bounds bounds;
    private final Abstraction abstraction;
    private final List<EventLog.PteWrite> writes;

    public RaceWindows(Bounds bounds, Abstraction abstraction, List<EventLog.PteWrite> writes) {
        this.bounds = bounds;
        this.abstraction = abstraction;
        this.writes = writes;
    }

    /** Every race in the contpte blocks that the step has written, each at its first moment. */
    public Set<PteRace> inWrittenBlocks() {
        Set<PteRace> races = new LinkedHashSet<>();
        int lastBlock = -1;
        for (EventLog.PteWrite write : writes) {
            MmId mm = write.mm();
            addRaces(mm, write.va(), write.was(), races);
            int block = mm.index() * bounds.vas() + (write.va().index() & -bounds.contPtes());
            if (block != lastBlock) {
                lastBlock = block;
                PteRace.blockAround(bounds, write.va())
                        .forEach(va -> addRaces(mm, va, abstraction.rawPte(mm, va), races));
            }
        }
        return races;
    }

    private static void addRaces(MmId mm, Va va, long pte, Set<PteRace> races) {
        for (RacingAccess access : RacingAccess.values()) {
            if (access == RacingAccess.GUP ? PteCodec.isValid(pte) : OtherCpu.updated(pte, access) != pte) {
                races.add(new PteRace(access, mm, va, /* beforeWrite= */ true, 1));
            }
        }
    }

    /**
     * An access just before each write to a PTE that hardware could mark, and readers at both ends of each contpte
     * block that was written.
     */
    public List<PteRace> atEachWrite() {
        List<PteRace> windows = new ArrayList<>();
        MutableBag<List<Object>> written = Bags.mutable.empty();
        Set<PteRace> readers = new LinkedHashSet<>();
        for (EventLog.PteWrite write : writes) {
            MmId mm = write.mm();
            int number = written.addOccurrences(List.of(mm, write.va()), 1);
            Stream.of(RacingAccess.STORE, RacingAccess.LOAD)
                    .filter(access -> OtherCpu.updated(write.was(), access) != write.was())
                    .limit(1)
                    .forEach(access ->
                            windows.add(new PteRace(access, mm, write.va(), /* beforeWrite= */ true, number)));
            if (PteCodec.isCont(write.was())) {
                List<Va> block = PteRace.blockAround(bounds, write.va());
                readers.add(new PteRace(RacingAccess.GUP, mm, block.get(0), /* beforeWrite= */ false, 1));
                readers.add(
                        new PteRace(RacingAccess.GUP, mm, block.get(block.size() - 1), /* beforeWrite= */ false, 1));
            }
        }
        windows.addAll(readers);
        return windows;
    }
}
