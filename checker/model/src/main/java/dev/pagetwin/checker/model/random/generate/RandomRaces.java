package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.guard.BusyLock;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.ModelSize;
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

/** Gives some steps a race: in a contpte block that they change, or for a lock of the design. */
record RandomRaces(RandomNumbers random) {
    /** In a run with busy locks, one step in so many has one. Some bugs need several in a row. */
    private static final List<Integer> LOCK_RACE_ONE_IN = List.of(1, 2, 4);

    private static final int READER_ONE_IN = 4;

    /** An unfold and the change after it write a PTE about so often. */
    private static final int WRITES = 6;

    private static final int READS = 24;

    /** The step, perhaps with a race. */
    Op addTo(Op op, Machine before) {
        // A step with a race is compared in full, which costs much in a large machine.
        boolean races = ModelSize.isLarge(before.bounds())
                ? random.oneIn(ModelSize.stepsPerComparison(before.bounds()))
                : !random.oneIn(3);
        if (!races || op instanceof Raced || op.guard(before) != null) {
            return op;
        }
        Machine after = op.step(before).machine();
        for (MmId mm : before.mms().keys()) {
            List<Va> changed = changedPtes(before, after, mm);
            PteRace race = changed.isEmpty() ? null : raceNear(before, after, mm, random.pick(changed));
            if (race != null && race.isPossible(before)) {
                return new Raced(op, race);
            }
        }
        return op;
    }

    private static List<Va> changedPtes(Machine before, Machine after, MmId mm) {
        if (!after.alive(mm) || before.mm(mm).ptes() == after.mm(mm).ptes()) {
            return List.of();
        }
        return before.bounds().vaIds().stream()
                .filter(va -> !Objects.equals(
                        before.mm(mm).ptes().get(va), after.mm(mm).ptes().get(va)))
                .toList();
    }

    private @Nullable PteRace raceNear(Machine before, Machine after, MmId mm, Va changed) {
        List<Va> block = PteRace.blockAround(before.bounds(), changed);
        Va va = random.pick(List.of(changed, block.get(0), block.get(block.size() - 1), random.pick(block)));
        List<Pte.Present> values = Stream.of(before, after)
                .flatMap(m -> Stream.ofNullable(m.mm(mm).present(va)))
                .toList();
        boolean clean = values.stream().anyMatch(pte -> pte.prot().writable() && !pte.dirty());
        boolean old = values.stream().anyMatch(pte -> pte.age() != AccessFlag.YOUNG);
        if (random.oneIn(READER_ONE_IN)) {
            return random.oneIn(3)
                    ? new PteRace(
                            RacingAccess.GUP, mm, va, /* beforeWrite= */ true, 1 + random.nextInt(2 * block.size() + 1))
                    : new PteRace(
                            RacingAccess.GUP,
                            mm,
                            va,
                            /* beforeWrite= */ false,
                            1 + random.ofAnyScale(2 * block.size()));
        }
        if (!clean && !old) {
            return null;
        }
        RacingAccess access = clean && !(old && random.oneIn(4)) ? RacingAccess.STORE : RacingAccess.LOAD;
        // The moment before a write is the one after every read on which it rests.
        boolean beforeWrite = !random.oneIn(6);
        return new PteRace(access, mm, va, beforeWrite, random.ofAnyScale(beforeWrite ? WRITES : READS));
    }

    /** Most steps try only one lock. */
    private Op addLockRaceTo(Op op, int oneIn) {
        return op instanceof Raced || !random.oneIn(oneIn)
                ? op
                : new Raced(op, new LockRace(random.nextBoolean() ? 1 : random.ofAnyScale(BusyLock.MOST_TRYLOCKS)));
    }

    /**
     * From now on, another CPU may race with the steps of a run, if its machine has contpte or its design tries locks.
     */
    static void enableIn(LiveRun run, RandomNumbers random) {
        // After a busy lock, a design may have put frees off. So half of the runs have none, and judge every leak.
        boolean hasBusyLocks = run.triesLocks() && random.nextBoolean();
        if (run.twin().comparison() == Compare.RESULTS) {
            return;
        }
        RandomRaces races = new RandomRaces(random);
        boolean hasBlocks = run.machine().bounds().cont() > 1;
        int lockRaceOneIn = hasBusyLocks ? random.pick(LOCK_RACE_ONE_IN) : 0;
        run.withRaces((op, before) -> {
            Op step = hasBusyLocks ? races.addLockRaceTo(op, lockRaceOneIn) : op;
            return hasBlocks ? races.addTo(step, before) : step;
        });
    }
}
