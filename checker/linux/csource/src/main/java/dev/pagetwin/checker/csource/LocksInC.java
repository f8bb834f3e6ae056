package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.checker.model.guard.LockOrderWords;
import dev.pagetwin.checker.model.guard.LockRules;
import dev.pagetwin.checker.model.guard.LockRules.Taken;
import java.util.function.IntFunction;

/**
 * Checks how the C code in one sandbox uses its locks, by applying the {@link LockRules}.
 *
 * <p>The lock stubs in {@code pt/locks.h} call into this class. A lock is identified by its address. A <em>place</em>
 * is the address of a C string that names the lock and the source line, for error messages. A <em>lock order</em>
 * records that one lock was taken while another was held, as in lockdep.
 */
final class LocksInC {
    /** The bits of the argument {@code how} of {@link #lock}: a read lock, and a trylock. */
    private static final int SHARED = 1;

    private static final int TRY = 2;

    /** The place of a lock order that was loaded from a snapshot, which does not keep places. */
    private static final int NO_PLACE = 0;

    private final IntFunction<String> readCString;
    private final LockRules rules;

    /** @param readCString reads a C string */
    LocksInC(IntFunction<String> readCString) {
        this.readCString = readCString;
        this.rules = new LockRules(taken -> describe(readCString, (int) taken.place()));
    }

    private static String describe(IntFunction<String> readCString, int place) {
        return place == NO_PLACE ? "a lock" : readCString.apply(place).replaceFirst("^&", "");
    }

    /**
     * Takes a lock. Returns 0 if a trylock finds it held, and else 1.
     *
     * @param place the address of a text such as {@code &pool_lock at pool.c:31}
     * @param counts whether the call counts for the lock rules; false if it only reads the state for the checker
     * @throws Trap if the lock is held already, or the order is wrong
     */
    long lock(int address, int how, int place, boolean counts) {
        boolean shared = (how & SHARED) != 0;
        boolean waits = (how & TRY) == 0;
        // Only a read lock can be taken again while it is held, and only for reading.
        boolean conflictsWithHeldLock =
                rules.holdsAny(taken -> taken.lock().equals(address) && !(shared && taken.shared()));
        if (conflictsWithHeldLock) {
            if (waits) {
                throw new Trap("deadlock: takes " + describe(readCString, place) + ", which it holds already");
            }
            return 0;
        }
        // A trylock may also fail because another task holds the lock. That cannot happen with RCU, whose address is 0.
        if (!waits && counts && address != 0 && rules.isBusy(new Taken(address, place, shared))) {
            return 0;
        }
        asTrap(() -> rules.acquire(new Taken(address, place, shared), waits && counts));
        return 1;
    }

    /** Releases a lock. The result, always 0, is unused.
     *
     * @throws Trap if the lock is not held */
    long unlock(int address, int place) {
        if (!rules.release(address)) {
            throw new Trap("releases a lock that is not held: " + describe(readCString, place));
        }
        return 0;
    }

    /** @throws Trap if a lock is held */
    void requireNoneHeld() {
        asTrap(rules::requireNoneHeld);
    }

    private static void asTrap(Runnable check) {
        try {
            check.run();
        } catch (LockRules.Violation violation) {
            throw new Trap(String.valueOf(violation.getMessage()), violation);
        }
    }

    /** Forgets the locks in a block that is freed, since another lock may later get the same address. */
    void freed(int address, int bytes) {
        rules.forget(lock -> (int) lock >= address && (int) lock < address + bytes);
    }

    /**
     * Appends the lock orders to a snapshot of the heap. A snapshot moves allocations, so only the orders of global
     * locks are kept.
     */
    long[] save(long[] heap) {
        // The lambda gives the key under which a lock is saved, or null to leave it out. Globals lie below the heap.
        return LockOrderWords.append(heap, rules, lock -> (int) lock < Heap.BASE ? Long.valueOf((int) lock) : null);
    }

    /** Loads the lock orders of a result of {@link #save}, and returns the snapshot of the heap. */
    long[] load(long[] saved) {
        LockOrderWords.load(saved, rules, address -> (int) address, NO_PLACE);
        return LockOrderWords.designPart(saved);
    }
}
