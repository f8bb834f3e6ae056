package dev.pagetwin.checker.model.guard;

import dev.pagetwin.spec.refinement.DesignPromise;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks the locking of one instance of a design (an implementation under test, in Java or C), as Linux's lockdep does.
 * There are two rules:
 *
 * <ul>
 *   <li>A hook (a method of the design that the kernel calls) returns with no lock held.
 *   <li>Locks are not taken in orders that could deadlock; see {@link LockOrderGraph}.
 * </ul>
 *
 * <p>A design runs on one thread here, so it never really deadlocks. Instead, each time that the design takes a lock
 * while it holds others, this class records an {@link Order}. If it takes B under A, and later A under B, the orders
 * form a cycle, and that is a violation. A trylock never waits, so it records no order.
 *
 * <p>This class also decides when a trylock fails. With one thread, no lock is ever really busy. So a test can ask
 * {@link BusyLock} to pretend that another CPU holds a lock, and this class checks that another CPU could hold it.
 *
 * <p>Not thread-safe.
 */
public final class LockRules {
    /** The locks that are held now, the outermost first. */
    private final List<LockAcquisition> held = new ArrayList<>();

    /** The orders that were recorded so far. */
    private final LockOrderGraph orderGraph = new LockOrderGraph();

    /**
     * Knows which locks are only ever held under others. If B is only held under A, then A is an <em>outer lock</em> of
     * B. While the design holds A exclusively, no other CPU can hold B, so a trylock of B must succeed.
     */
    private final OuterLocks outerLocks = new OuterLocks();

    /** Names a lock and the line that took it, for messages. */
    private final Function<LockAcquisition, String> describe;

    private boolean hasTrylockFailed;

    /**
     * One acquisition of a lock.
     *
     * @param lock identifies the lock by {@code equals}. The read half and the write half of a lock count as one lock
     * @param place where the lock was taken. This class only passes the value on to its {@code describe} function
     * @param shared whether other readers may hold it too
     */
    public record LockAcquisition(Object lock, Object place, boolean shared) {}

    /** Records that the lock {@code next} was taken while the locks in {@code held} were held, the outermost first. */
    public record Order(List<LockAcquisition> held, LockAcquisition next) {
        /** The acquisition of this lock among the held ones, or null. */
        @Nullable
        LockAcquisition findHeld(Object lock) {
            return find(held, lock);
        }
    }

    /** A broken rule. The message names the locks and the lines that took them. */
    public static final class Violation extends RuntimeException {
        private static final long serialVersionUID = 1L;

        /** Which of the two rules is broken: {@link DesignPromise#UNLOCKS} or {@link DesignPromise#LOCK_ORDER}. */
        private final DesignPromise brokenRule;

        /**
         * For a wrong order, a phrase such as "B under A" for the new order, and then one for each earlier order that
         * conflicts with it. Empty for any other violation.
         */
        private final transient List<String> cycle;

        private Violation(DesignPromise brokenRule, String message, List<String> cycle) {
            super(message);
            this.brokenRule = brokenRule;
            this.cycle = cycle;
        }

        /** The message, short enough for a counterexample file. */
        String brief() {
            return cycle.isEmpty() ? String.valueOf(getMessage()) : "takes " + cycle.get(0);
        }

        /** For a wrong order, the phrases such as "A under B" of the earlier orders that conflict with the new one. */
        public List<String> earlierOrders() {
            return cycle.stream().skip(1).toList();
        }

        /** The violation among an exception and its causes, or null. */
        public static @Nullable Violation findAmongCauses(Throwable thrown) {
            Throwable cause = thrown;
            while (cause != null && !(cause instanceof Violation)) {
                cause = cause.getCause();
            }
            return (Violation) cause;
        }

        public DesignPromise promise() {
            return brokenRule;
        }
    }

    /**
     * @param describe names a lock and the line that took it, such as {@code poolLock at Pool.java:31}; called only to
     *     report a violation or a busy lock
     */
    public LockRules(Function<LockAcquisition, String> describe) {
        this.describe = describe;
    }

    /**
     * Notes that a lock is taken.
     *
     * @param canBlock false if no order is to be checked or recorded, as for a trylock, which cannot deadlock
     * @throws Violation if this order and earlier ones form a cycle that could deadlock
     */
    public void acquire(LockAcquisition next, boolean canBlock) {
        // Taking a lock that is held already records no order.
        if (canBlock && !held.isEmpty() && !holds(next.lock())) {
            checkAndRecordOrder(next);
        }
        outerLocks.noteAcquisition(next.lock(), held);
        // If the test was pretending that another CPU holds this lock, it now stops doing so.
        BusyLock.noteAcquisition(next.lock());
        held.add(next);
    }

    private void checkAndRecordOrder(LockAcquisition next) {
        if (orderGraph.contains(held, next)) {
            return;
        }
        Order newOrder = new Order(List.copyOf(held), next);
        List<Order> cycle = orderGraph.findCycle(newOrder);
        if (cycle != null) {
            List<String> phrases = LockOrderGraph.describeCycle(cycle, describe);
            String earlierOrders = String.join(", and ", phrases.subList(1, phrases.size()));
            String message = "takes " + phrases.get(0) + ", but earlier took " + earlierOrders;
            throw new Violation(DesignPromise.LOCK_ORDER, message, phrases);
        }
        orderGraph.add(newOrder);
    }

    /**
     * Decides whether a trylock fails, and remembers a failure for {@link #hasTrylockFailed}. A trylock fails only if
     * another CPU could hold the lock now, and the test has asked {@link BusyLock} to pretend that it does.
     */
    public boolean decideWhetherTrylockFails(LockAcquisition wanted) {
        boolean fails = couldAnotherCpuHold(wanted.lock())
                && BusyLock.failsTrylock(wanted.lock(), () -> describe.apply(wanted));
        hasTrylockFailed |= fails;
        return fails;
    }

    private boolean couldAnotherCpuHold(Object lock) {
        // If no hook has ever taken the lock, it may be brand new, and so out of any other CPU's reach.
        if (!outerLocks.wasEverTaken(lock) || holds(lock)) {
            return false;
        }
        // Another CPU would have to hold the outer locks too, which it cannot if the design holds one exclusively.
        return !holdsAny(taken -> !taken.shared() && outerLocks.isOuterLockOf(taken.lock(), lock));
    }

    /** Whether a trylock has ever failed. If so, the design may have deferred work, such as freeing memory. */
    public boolean hasTrylockFailed() {
        return hasTrylockFailed;
    }

    /** Notes that a lock is released once. Returns false if it was not held. */
    public boolean release(Object lock) {
        for (int i = held.size() - 1; i >= 0; i--) {
            if (held.get(i).lock().equals(lock)) {
                held.remove(i);
                outerLocks.noteRelease(held); // Passes the locks that are still held.
                return true;
            }
        }
        return false;
    }

    /** Notes that the held locks which match the predicate are released. */
    public void releaseIf(Predicate<LockAcquisition> isReleased) {
        if (held.removeIf(isReleased)) {
            outerLocks.noteRelease(held); // Passes the locks that are still held.
        }
    }

    public boolean holds(Object lock) {
        return find(held, lock) != null;
    }

    public boolean holdsAny(Predicate<LockAcquisition> matches) {
        for (LockAcquisition taken : held) {
            if (matches.test(taken)) {
                return true;
            }
        }
        return false;
    }

    /** The acquisition of a lock in a list, or null. */
    static @Nullable LockAcquisition find(List<LockAcquisition> locks, Object lock) {
        for (LockAcquisition taken : locks) {
            if (taken.lock().equals(lock)) {
                return taken;
            }
        }
        return null;
    }

    /**
     * Called when a hook or a step returns.
     *
     * @throws Violation if a lock is still held
     */
    public void requireNoneHeld() {
        if (!held.isEmpty()) {
            throw new Violation(
                    DesignPromise.UNLOCKS,
                    "returns with a lock held: " + describe.apply(held.get(0)),
                    /* cycle= */ List.of());
        }
    }

    /**
     * The orders seen so far. Whether a later acquisition is a violation depends on them, so they are saved with the
     * design's state.
     */
    public List<Order> orders() {
        return orderGraph.orders();
    }

    /** Restores the orders from a saved state. Also forgets which locks are held, and which are outer locks. */
    public void restoreOrders(List<Order> saved) {
        held.clear();
        outerLocks.clear();
        orderGraph.replaceAll(saved);
    }

    /** Forgets the orders of locks whose memory is freed. */
    public void forgetFreedLocks(Predicate<Object> isFreed) {
        outerLocks.forget(isFreed);
        orderGraph.forget(isFreed);
    }
}
