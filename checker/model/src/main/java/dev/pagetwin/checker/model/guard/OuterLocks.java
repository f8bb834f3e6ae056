package dev.pagetwin.checker.model.guard;

import dev.pagetwin.checker.model.guard.LockRules.LockAcquisition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Learns which locks are only ever taken under other locks. Lock A is an <em>outer lock</em> of lock B if A has so far
 * been held whenever B was held. A task that holds A exclusively cannot find B busy, so {@link LockRules} lets its
 * trylock of B succeed.
 */
final class OuterLocks {
    /** The outer locks of each lock that has been taken. */
    private final Map<Object, Set<Object>> byInnerLock = new HashMap<>();

    /**
     * Notes that a lock is taken while others are held. The first time, all held locks become its outer locks. Each
     * later time, it loses the outer locks that are not held.
     */
    void noteAcquisition(Object lock, List<LockAcquisition> held) {
        Set<Object> heldNow = new HashSet<>();
        held.forEach(taken -> heldNow.add(taken.lock()));
        Set<Object> outer = byInnerLock.computeIfAbsent(lock, _ -> heldNow);
        outer.retainAll(heldNow);
    }

    /** If lock A is released while B stays held, as in hand-over-hand locking, A is no longer an outer lock of B. */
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

    /** Forgets the outer locks of the locks whose memory is freed. */
    void forget(Predicate<Object> isFreed) {
        byInnerLock.keySet().removeIf(isFreed);
    }

    void clear() {
        byInnerLock.clear();
    }
}
