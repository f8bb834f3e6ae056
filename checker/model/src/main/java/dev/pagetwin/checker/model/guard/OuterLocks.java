package dev.pagetwin.checker.model.guard;

import dev.pagetwin.checker.model.guard.LockRules.LockAcquisition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Learns outer locks: A is one of B if it has so far been held whenever B was. A task that holds A exclusively cannot
 * find B busy.
 */
final class OuterLocks {
    private final Map<Object, Set<Object>> byInnerLock = new HashMap<>();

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

    void forget(Predicate<Object> isFreed) {
        byInnerLock.keySet().removeIf(isFreed);
    }

    void clear() {
        byInnerLock.clear();
    }
}
