package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.guard.BusyLock;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.LockRace;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.AccessFlag;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Attaches a random {@link PteRace} or {@link LockRace} to steps. A step is atomic in the specification, but another
 * CPU can act while the implementation is in the middle of it.
 */
record RandomRaces(RandomNumbers random) {
    /** The rates are high because some bugs need several lock races in a row. */
    private static final List<Integer> STEPS_PER_LOCK_RACE = List.of(1, 2, 4);

    private static final int READER_ONE_IN = 4;

    /** Unfolding a contpte block and changing it writes a PTE about this often. */
    private static final int MAX_WRITES_OF_PTE = 6;

    private static final int MAX_READS_OF_PTE = 24;

    static void enableIn(LiveRun run, RandomNumbers random) {
        // A busy lock may put off freeing memory, which could hide a leak. So half of the runs have no lock races.
        boolean hasLockRaces = run.triesLocks() && random.nextBoolean();
        // Testing this before the draw above would change the run that a given seed produces.
        if (run.twin().comparison() == Compare.RESULTS) {
            return;
        }
        RandomRaces races = new RandomRaces(random);
        boolean hasContpte = run.machine().bounds().cont() > 1;
        int stepsPerLockRace = hasLockRaces ? random.pick(STEPS_PER_LOCK_RACE) : 0;
        run.withRaces((op, before) -> {
            Op step = hasLockRaces ? races.maybeAddLockRace(op, stepsPerLockRace) : op;
            return hasContpte ? races.maybeAddPteRace(step, before) : step;
        });
    }

    /** The race mostly hits the step's first trylock, since most steps have only one. */
    private Op maybeAddLockRace(Op op, int oneIn) {
        if (op instanceof Raced || !random.oneIn(oneIn)) {
            return op;
        }
        int failingTrylock = random.nextBoolean() ? 1 : random.nextLogUniform(BusyLock.MOST_TRYLOCKS);
        return new Raced(op, new LockRace(failingTrylock));
    }

    private Op maybeAddPteRace(Op op, Machine before) {
        boolean getsRace = drawWhetherStepGetsPteRace(before.bounds());
        if (!getsRace || op instanceof Raced || op.guard(before) != null) {
            return op;
        }
        Machine after = op.step(before).machine();
        for (MmId mm : before.mms().keys()) {
            List<Va> changed = changedPtes(before, after, mm);
            if (changed.isEmpty()) {
                continue;
            }
            PteRace race = raceNear(before, after, mm, random.pick(changed));
            if (race != null && race.isPossible(before)) {
                return new Raced(op, race);
            }
        }
        return op;
    }

    private boolean drawWhetherStepGetsPteRace(Bounds bounds) {
        if (ModelSize.isLarge(bounds)) {
            // After a race, whole states are compared. That is slow here, so races are rare.
            return random.oneIn(ModelSize.stepsPerComparison(bounds));
        }
        // Two steps in three get a race, if they change a PTE on which a race is possible.
        return !random.oneIn(3);
    }

    private static List<Va> changedPtes(Machine before, Machine after, MmId mm) {
        // States are immutable, so the same page table object means that no PTE has changed.
        if (!after.alive(mm) || before.mm(mm).ptes() == after.mm(mm).ptes()) {
            return List.of();
        }
        return before.bounds().vaIds().stream()
                .filter(va -> !Objects.equals(
                        before.mm(mm).ptes().get(va), after.mm(mm).ptes().get(va)))
                .toList();
    }

    /** Null if hardware would have no bit to set. */
    private @Nullable PteRace raceNear(Machine before, Machine after, MmId mm, Va changed) {
        List<Va> block = PteRace.blockAround(before.bounds(), changed);
        // Favour the changed PTE itself, and the two ends of its block.
        Va va = random.pick(List.of(changed, block.getFirst(), block.getLast(), random.pick(block)));
        if (random.oneIn(READER_ONE_IN)) {
            return raceWithLocklessReader(mm, va, block.size());
        }
        return raceWithHardware(before, after, mm, va);
    }

    private @Nullable PteRace raceWithHardware(Machine before, Machine after, MmId mm, Va va) {
        List<Pte.Present> ptesBeforeAndAfter = Stream.of(before, after)
                .flatMap(m -> Stream.ofNullable(m.mm(mm).present(va)))
                .toList();
        boolean canBecomeDirty =
                ptesBeforeAndAfter.stream().anyMatch(pte -> pte.prot().writable() && !pte.dirty());
        boolean canBecomeYoung = ptesBeforeAndAfter.stream().anyMatch(pte -> pte.age() != AccessFlag.YOUNG);
        if (!canBecomeDirty && !canBecomeYoung) {
            return null;
        }
        boolean isLoad = !canBecomeDirty || (canBecomeYoung && random.oneIn(4));
        RacingAccess access = isLoad ? RacingAccess.LOAD : RacingAccess.STORE;
        // Most races come just before the step writes the PTE. The step has done its reads by then, so it may overwrite
        // the bit that hardware has just set.
        boolean beforeWrite = !random.oneIn(6);
        int nth = random.nextLogUniform(beforeWrite ? MAX_WRITES_OF_PTE : MAX_READS_OF_PTE);
        return new PteRace(access, mm, va, beforeWrite, nth);
    }

    /** Either side may be the one that is interrupted by the other. */
    private PteRace raceWithLocklessReader(MmId mm, Va va, int ptesPerBlock) {
        // Allow for about two accesses to each PTE of the block.
        int accessesOfBlock = 2 * ptesPerBlock;
        boolean readerInterruptsStep = random.oneIn(3);
        if (readerInterruptsStep) {
            // The reader does all its work just before the step's nth write to the block.
            int nthWriteOfStep = 1 + random.nextInt(accessesOfBlock + 1);
            return new PteRace(RacingAccess.GUP, mm, va, /* beforeWrite= */ true, nthWriteOfStep);
        }
        // The step interrupts the reader. For GUP, "before a read" counts the reads of the reader, not of the step.
        int nthReadOfReader = 1 + random.nextLogUniform(accessesOfBlock);
        return new PteRace(RacingAccess.GUP, mm, va, /* beforeWrite= */ false, nthReadOfReader);
    }
}
