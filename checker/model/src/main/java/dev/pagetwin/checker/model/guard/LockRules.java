package dev.pagetwin.checker.model.guard;

import dev.pagetwin.spec.refinement.DesignPromise;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks a design's locking, as lockdep does: a hook returns with no lock held, and no orders form a cycle. A trylock
 * never waits, so it records no order. A design runs on one thread, so a trylock fails only if {@link BusyLock}
 * pretends that another CPU holds the lock. Not thread-safe.
 */
public final class LockRules {
    /** The locks that are held now, the outermost first. */
    private final List<LockAcquisition> held = new ArrayList<>();

    private final LockOrderGraph orderGraph = new LockOrderGraph();

    private final OuterLocks outerLocks = new OuterLocks();

    private final Function<LockAcquisition, String> describe;

    private boolean hasTrylockFailed;

    /**
     * {@code lock} is compared by {@code equals}, and its read and write halves count as one. {@code place} is only for
     * messages.
     */
    public record LockAcquisition(Object lock, Object place, boolean shared) {}

    /** Records that the lock {@code next} was taken while the locks in {@code held} were held, the outermost first. */
    public record Order(List<LockAcquisition> held, LockAcquisition next) {
        @Nullable
        LockAcquisition findHeld(Object lock) {
            return find(held, lock);
        }
    }

    public static final class Violation extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final DesignPromise brokenRule;

        /** For a wrong order, "B under A" and then the earlier orders that conflict with it. Otherwise empty. */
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

        public List<String> earlierOrders() {
            return cycle.stream().skip(1).toList();
        }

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

    public LockRules(Function<LockAcquisition, String> describe) {
        this.describe = describe;
    }

    /**
     * @param canBlock false if no order is to be checked or recorded, as for a trylock, which cannot deadlock
     * @throws Violation if this order and earlier ones form a cycle that could deadlock
     */
    public void acquire(LockAcquisition next, boolean canBlock) {
        // Taking a lock that is held already records no order.
        if (canBlock && !held.isEmpty() && !holds(next.lock())) {
            checkAndRecordOrder(next);
        }
        outerLocks.noteAcquisition(next.lock(), held);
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

    /** If a trylock has ever failed, the design may have deferred work, such as freeing memory. */
    public boolean hasTrylockFailed() {
        return hasTrylockFailed;
    }

    /** Returns false if the lock was not held. */
    public boolean release(Object lock) {
        for (int i = held.size() - 1; i >= 0; i--) {
            if (held.get(i).lock().equals(lock)) {
                held.remove(i);
                outerLocks.noteRelease(held);
                return true;
            }
        }
        return false;
    }

    public void releaseIf(Predicate<LockAcquisition> isReleased) {
        if (held.removeIf(isReleased)) {
            outerLocks.noteRelease(held);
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

    /** Later violations depend on these, so they are saved with the design's state. */
    public List<Order> orders() {
        return orderGraph.orders();
    }

    /** Forgets which locks are held, and which are outer locks. */
    public void restoreOrders(List<Order> saved) {
        held.clear();
        outerLocks.clear();
        orderGraph.replaceAll(saved);
    }

    public void forgetFreedLocks(Predicate<Object> isFreed) {
        outerLocks.forget(isFreed);
        orderGraph.forget(isFreed);
    }

    /**
     * Learns outer locks: A is one of B if it has so far been held whenever B was. A task that holds A exclusively
     * cannot find B busy.
     */
    private static final class OuterLocks {
        private final Map<Object, Set<Object>> byInnerLock = new HashMap<>();

        void noteAcquisition(Object lock, List<LockAcquisition> held) {
            Set<Object> heldNow = new HashSet<>();
            held.forEach(taken -> heldNow.add(taken.lock()));
            Set<Object> outer = byInnerLock.computeIfAbsent(lock, _ -> heldNow);
            outer.retainAll(heldNow);
        }

        /**
         * If lock A is released while B stays held, as in hand-over-hand locking, A is no longer an outer lock of B.
         */
        void noteRelease(List<LockAcquisition> stillHeld) {
            for (LockAcquisition inner : stillHeld) {
                Set<Object> outerOfInner = byInnerLock.getOrDefault(inner.lock(), new HashSet<>());
                outerOfInner.removeIf(outer -> LockRules.find(stillHeld, outer) == null);
            }
        }

        boolean wasEverTaken(Object lock) {
            return byInnerLock.containsKey(lock);
        }

        boolean isOuterLockOf(Object outer, Object inner) {
            Set<Object> outerOfInner = byInnerLock.get(inner);
            return outerOfInner != null && outerOfInner.contains(outer);
        }

        void forget(Predicate<Object> isFreed) {
            byInnerLock.keySet().removeIf(isFreed);
        }

        void clear() {
            byInnerLock.clear();
        }
    }
}
