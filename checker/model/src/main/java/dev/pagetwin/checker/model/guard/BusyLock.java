package dev.pagetwin.checker.model.guard;

import dev.pagetwin.spec.op.compound.LockRace;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Simulates another CPU that holds a lock, so that the design's nth trylock in a step fails. Only locks that another
 * CPU could hold count. The lock stays busy until the design has waited for it, or has tried it many times.
 */
public final class BusyLock {
    /** Few steps have more trylocks. */
    public static final int MOST_TRYLOCKS = 4;

    /** The other CPU releases its lock after this many failed tries, so that a design may spin on a trylock. */
    private static final int TRIES_UNTIL_RELEASE = 100;

    /** The other CPU of the step that this thread is running; null if the step has no race. */
    private static final ThreadLocal<@Nullable BusyLock> IN_STEP = new ThreadLocal<>();

    private final StepListener listener;

    private int triesUntilRace;

    private int triesUntilRelease = TRIES_UNTIL_RELEASE;

    private @Nullable Object held;

    private BusyLock(LockRace race, StepListener listener) {
        this.listener = listener;
        this.triesUntilRace = race.number();
    }

    public static long runStepWithRace(LockRace race, StepListener listener, LongSupplier step) {
        IN_STEP.set(new BusyLock(race, listener));
        try {
            return step.getAsLong();
        } finally {
            IN_STEP.set(null);
        }
    }

    /** Called for each trylock of a lock that another CPU could hold. */
    static boolean failsTrylock(Object lock, Supplier<String> name) {
        BusyLock other = IN_STEP.get();
        if (other == null) {
            return false;
        }
        other.triesUntilRace--;
        if (other.triesUntilRace == 0) {
            other.held = lock;
            other.listener.lockIsBusy(name);
        }
        if (!lock.equals(other.held)) {
            return false;
        }
        boolean isStillHeld = other.triesUntilRelease > 0;
        other.triesUntilRelease--;
        return isStillHeld;
    }

    /** The step has got this lock, so the other CPU has released it. */
    static void noteAcquisition(Object lock) {
        BusyLock other = IN_STEP.get();
        if (other != null && lock.equals(other.held)) {
            other.held = null;
        }
    }
}
