package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.checker.model.guard.LockOrderWords;
import dev.pagetwin.checker.model.guard.LockRules;
import dev.pagetwin.checker.model.guard.LockRules.LockAcquisition;
import java.util.function.IntFunction;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks the locks of sandboxed C code, much as lockdep does, behind {@code locks.h}. A lock is its address. A call
 * site is the address of a C string such as {@code "&pool_lock at pool.c:31"}.
 */
final class LocksInC {
    /** {@code rcu_read_lock()} passes this. It takes no real lock, and excludes no other task. */
    static final int RCU_ADDRESS = 0;

    /** The mode bit of a read lock, {@code PT_SHARED} in {@code locks.h}. */
    private static final int READ_LOCK_BIT = 1;

    /** The mode bit of a trylock, {@code PT_TRY} in {@code locks.h}. */
    private static final int TRYLOCK_BIT = 2;

    /** Stands for the call sites in a lock order that was loaded from a snapshot, which does not keep them. */
    private static final int UNKNOWN_CALL_SITE = 0;

    private final IntFunction<String> readCString;

    private final LockRules rules;

    LocksInC(IntFunction<String> readCString) {
        this.readCString = readCString;
        this.rules = new LockRules(acquisition -> {
            int callSite = (int) acquisition.place();
            return describeCallSite(readCString, callSite);
        });
    }

    /**
     * Returns false if a trylock fails; {@code modeBits} has any of {@code READ_LOCK_BIT} and {@code TRYLOCK_BIT}. An
     * inspection checks no lock order, and meets no other task.
     *
     * @throws Trap if the call would deadlock, or reverses an earlier lock order
     */
    boolean lock(int address, int modeBits, int callSite, boolean isInspection) {
        boolean isReadLock = (modeBits & READ_LOCK_BIT) != 0;
        boolean isTrylock = (modeBits & TRYLOCK_BIT) != 0;
        if (conflictsWithOwnLock(address, isReadLock)) {
            if (isTrylock) {
                return false;
            }
            throw new Trap("deadlock: takes " + describeCallSite(readCString, callSite) + ", which it holds already");
        }
        LockAcquisition request = new LockAcquisition(address, callSite, isReadLock);
        if (isTrylock && !isInspection && isHeldByAnotherTask(address, request)) {
            return false;
        }
        // A trylock never waits, so it cannot deadlock, whatever the order.
        boolean checksLockOrder = !isTrylock && !isInspection;
        trapOnViolation(() -> rules.acquire(request, checksLockOrder));
        return true;
    }

    /** Only a read lock may be taken again, and only for reading. */
    private boolean conflictsWithOwnLock(int address, boolean isReadLock) {
        return rules.holdsAny(held -> {
            boolean bothOnlyRead = isReadLock && held.shared();
            return held.lock().equals(address) && !bothOnlyRead;
        });
    }

    /** No other task really runs, but a step can ask for, say, its second trylock to fail. */
    private boolean isHeldByAnotherTask(int address, LockAcquisition request) {
        return address != RCU_ADDRESS && rules.decideWhetherTrylockFails(request);
    }

    /** @throws Trap if the lock is not held */
    void unlock(int address, int callSite) {
        boolean wasHeld = rules.release(address);
        if (!wasHeld) {
            throw new Trap("releases a lock that is not held: " + describeCallSite(readCString, callSite));
        }
    }

    /** @throws Trap if a lock is held */
    void requireNoneHeld() {
        trapOnViolation(rules::requireNoneHeld);
    }

    /** Forgets the locks in a block that is freed, since another lock may later get the same address. */
    void forgetLocksIn(int blockAddress, int blockBytes) {
        rules.forgetFreedLocks(lock -> addressOf(lock) >= blockAddress && addressOf(lock) < blockAddress + blockBytes);
    }

    // ---- snapshots

    /** What {@link #appendLockOrders} gives at boot. The heap's snapshot is {0}, and 1 is that snapshot's length. */
    static final long[] SNAPSHOT_AT_BOOT = {0, 1};

    /** Returns the snapshot of the whole C state: the heap's snapshot, the lock orders, and the first part's length. */
    long[] appendLockOrders(long[] heapSnapshot) {
        return LockOrderWords.append(heapSnapshot, rules, LocksInC::addressIfGlobal);
    }

    /** Null for a lock on the heap, whose address changes when a snapshot is loaded. */
    private static @Nullable Long addressIfGlobal(Object lock) {
        boolean isGlobal = addressOf(lock) < Heap.BASE;
        return isGlobal ? Long.valueOf(addressOf(lock)) : null;
    }

    void loadLockOrders(long[] snapshot) {
        LockOrderWords.load(snapshot, rules, LocksInC::lockAt, UNKNOWN_CALL_SITE);
    }

    static long[] withoutLockOrders(long[] snapshot) {
        return LockOrderWords.withoutOrders(snapshot);
    }

    // ---- helpers

    private static int addressOf(Object lock) {
        return (int) lock;
    }

    private static Object lockAt(long address) {
        return Integer.valueOf((int) address);
    }

    private static String describeCallSite(IntFunction<String> readCString, int callSite) {
        return callSite == UNKNOWN_CALL_SITE
                ? "a lock"
                : readCString.apply(callSite).replaceFirst("^&", "");
    }

    private static void trapOnViolation(Runnable check) {
        try {
            check.run();
        } catch (LockRules.Violation violation) {
            throw new Trap(String.valueOf(violation.getMessage()), violation);
        }
    }
}
