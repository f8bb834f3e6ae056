package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.LockRace;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;

/** Drops a step's race, or moves it to an earlier moment or a lower address. */
final class RacePass {
    /** A race is moved only to one of the step's first 16 writes or reads of a PTE. */
    private static final int MAX_MOMENTS_TRIED = 16;

    private RacePass() {}

    static boolean simplifyRaces(BestRun best) {
        boolean accepted = false;
        for (int i = 0; i < best.size(); i++) {
            if (best.step(i) instanceof Raced raced) {
                for (Op simpler : simplerRaces(raced)) {
                    if (best.offerWithStepReplaced(i, simpler)) {
                        accepted = true;
                        break;
                    }
                }
            }
        }
        return accepted;
    }

    private static List<Op> simplerRaces(Raced raced) {
        Op withoutRace = raced.alone();
        if (!(raced.race() instanceof PteRace race)) {
            // The other CPU holds a lock. In the simplest such race, the step's first trylock fails.
            return List.of(withoutRace, new Raced(withoutRace, new LockRace(/* number= */ 1)));
        }
        List<Op> simpler = new ArrayList<>(List.of(withoutRace));
        for (int number = 1; number <= Math.min(MAX_MOMENTS_TRIED, race.number()); number++) {
            for (int va : List.of(0, race.va().index() / 2, race.va().index())) {
                // A race before a write counts as simpler than a race before a read.
                for (boolean beforeWrite : List.of(true, race.beforeWrite())) {
                    simpler.add(new Raced(
                            withoutRace, new PteRace(race.access(), race.mm(), Va.of(va), beforeWrite, number)));
                }
            }
        }
        return simpler;
    }
}
