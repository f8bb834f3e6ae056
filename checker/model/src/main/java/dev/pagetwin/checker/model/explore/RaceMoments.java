package dev.pagetwin.checker.model.explore;

import dev.pagetwin.spec.op.compound.PteRace;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Lists the moments at which another CPU's access can race with a step of the kernel. A {@link PteRace} names its
 * moment by counting PTE writes or reads, as in "just before the second write".
 *
 * <p>How many writes and reads there are shows only when the step runs. So the caller runs the step with each moment,
 * and then asks for the next. With two writes and one read, the moments are: write 1, write 2, write 3 (too late), read
 * 1, read 2 (too late).
 */
final class RaceMoments {
    private RaceMoments() {}

    /** The same access, just before the first write. */
    static PteRace first(PteRace race) {
        return race.atMoment(/* countsWrites= */ true, /* accessNumber= */ 1);
    }

    /**
     * The same access at the next moment, or null if all moments have been tried.
     *
     * @param overlapped whether the access of {@code last} happened during the step, and so was not too late
     */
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
