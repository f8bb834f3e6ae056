package dev.pagetwin.checker.model.guard;

import dev.pagetwin.spec.op.compound.LockRace;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The other CPU of a {@link LockRace}, for a design in Java or C. */
public final class BusyLock {
    /** Few steps try more locks. */
    public static final int MOST_TRYLOCKS = 4;

    /** The other CPU is done after so many tries, so that a design may spin on a trylock. */
    private static final int TRIES_UNTIL_RELEASE = 100;

    private static final ThreadLocal<@Nullable BusyLock> IN_STEP = new ThreadLocal<>();

    private final StepListener listener;
    private int triesUntilRace;
    private int triesUntilRelease = TRIES_UNTIL_RELEASE;
    private @Nullable Object held;

    private BusyLock(LockRace race, StepListener listener) {
        this.listener = listener;
        this.triesUntilRace = race.number();
    }

    /** Runs a step with this race, and returns its result. */
    public static long during(LockRace race, StepListener listener, LongSupplier step) {
        IN_STEP.set(new BusyLock(race, listener));
        try {
            return step.getAsLong();
        } finally {
            IN_STEP.set(null);
        }
    }

    /** Counts a try of a lock that another task could hold, and returns whether one does. */
    static boolean failsTry(Object lock, Supplier<String> name) {
        BusyLock other = IN_STEP.get();
        if (other == null) {
            return false;
        }
        if (--other.triesUntilRace == 0) {
            other.held = lock;
            other.listener.lockIsBusy(name);
        }
        return lock.equals(other.held) && other.triesUntilRelease-- > 0;
    }

    /** The step has got this lock, so the other CPU has released it. */
    static void taken(Object lock) {
        BusyLock other = IN_STEP.get();
        if (other != null && lock.equals(other.held)) {
            other.held = null;
        }
    }
}
