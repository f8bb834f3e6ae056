package dev.pagetwin.checker.model.explore;

import dev.pagetwin.spec.op.compound.PteRace;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The moments at which another CPU's access can race with a step. How many there are shows only when the step runs.
 * With two writes and one read: write 1, write 2, write 3 (too late), read 1, read 2 (too late).
 */
final class RaceMoments {
    private RaceMoments() {}

    static PteRace first(PteRace race) {
        return race.atMoment(/* countsWrites= */ true, /* accessNumber= */ 1);
    }

    /** Null if all moments have been tried. {@code overlapped} is false if the access of {@code last} came too late. */
    static @Nullable PteRace next(PteRace last, boolean overlapped) {
        if (overlapped) {
            return last.atMoment(last.beforeWrite(), last.number() + 1);
        }
        if (last.beforeWrite()) {
            return last.atMoment(/* countsWrites= */ false, /* accessNumber= */ 1);
        }
        return null;
    }
}
