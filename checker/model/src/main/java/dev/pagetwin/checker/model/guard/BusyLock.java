package dev.pagetwin.checker.model.guard;

import dev.pagetwin.spec.op.compound.LockRace;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Simulates another CPU that holds a lock, so that the failure path of a design's trylock gets tested. A
 * {@link LockRace} says which trylock of a step is to fail: the first, the second and so on. That lock then stays busy
 * until the design has waited for it, or has tried it many times.
 */
public final class BusyLock {
    /** The highest number of a trylock that searches make fail. Few steps have more. */
    public static final int MOST_TRYLOCKS = 4;

    /** The other CPU is done after so many tries, so that a design may spin on a trylock. */
    private static final int TRIES_UNTIL_RELEASE = 100;

    /** The race of the step that this thread is running, or null. */
    private static final ThreadLocal<@Nullable BusyLock> IN_STEP = new ThreadLocal<>();

    private final StepListener listener;
    private int triesUntilRace;
    private int triesUntilRelease = TRIES_UNTIL_RELEASE;

    /** The lock that the other CPU holds, or null. */
    private @Nullable Object held;

    private BusyLock(LockRace race, StepListener listener) {
        this.listener = listener;
        this.triesUntilRace = race.number();
    }

    /** Runs a step with this race, and returns its result. */
    public static long runStepWithRace(LockRace race, StepListener listener, LongSupplier step) {
        IN_STEP.set(new BusyLock(race, listener));
        try {
            return step.getAsLong();
        } finally {
            IN_STEP.set(null);
        }
    }

    /** Counts a trylock of a lock that another task could hold. Returns whether the trylock fails. */
    static boolean failsTrylock(Object lock, Supplier<String> name) {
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
    static void noteAcquisition(Object lock) {
        BusyLock other = IN_STEP.get();
        if (other != null && lock.equals(other.held)) {
            other.held = null;
        }
    }
}
