package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.monitor.MmuEvent.Placeholder;
import dev.pagetwin.spec.monitor.MmuEvent.Returned;
import dev.pagetwin.spec.monitor.MmuEvent.Revoking;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Checks that a system call which revokes access, such as munmap, does not return while a TLB still allows that access
 * ({@link MmuRule#OWED_FLUSH_IS_AWAITED}). The rule is about this race:
 *
 * <ol>
 *   <li>Reclaim clears a PTE, and defers the TLB flush. It now <em>owes</em> that flush.
 *   <li>Another thread calls munmap or mprotect on the page. It finds no valid PTE, and so has nothing to flush.
 *   <li>If that call returns before reclaim has flushed, the process can still access the page through the TLB.
 * </ol>
 */
final class RevokingCalls {
    interface StaleLookup {
        List<StaleTranslation> find(int asid, Predicate<StaleTranslation> wanted);
    }

    /** A call that revokes access, and the stale translations that must be flushed before it returns. */
    private record RunningCall(Revoking call, Set<StaleTranslation> owed) {}

    private final MmuChecks checks;
    private final Map<Long, RunningCall> byThread = new HashMap<>();

    RevokingCalls(MmuChecks checks) {
        this.checks = checks;
    }

    void begin(Revoking call, StaleLookup lookup) {
        List<StaleTranslation> owed = lookup.find(call.asid(), stale -> stale.isRevokedBy(call));
        byThread.put(call.thread(), new RunningCall(call, new HashSet<>(owed)));
    }

    /**
     * Handles the setting or removal of a swap or migration entry (a {@link Placeholder}), in a PTE that was cleared
     * and has not been flushed yet.
     *
     * @param stale the old translation of that PTE
     */
    void changePlaceholder(Placeholder change, StaleTranslation stale) {
        RunningCall running = byThread.get(change.thread());
        boolean threadOwesFlush = stale.store.thread() == change.thread();
        if (threadOwesFlush) {
            // While the PTE holds a swap or migration entry, the page's contents are still needed.
            stale.contentsKept = change.set();
            // For coverage, count the race here if another thread is revoking this translation. In a correct kernel,
            // that thread flushes before it removes the entry, so it never gets to the branch below.
            if (running == null && byThread.values().stream().anyMatch(other -> stale.isRevokedBy(other.call))) {
                checks.countReached(MmuRule.OWED_FLUSH_IS_AWAITED);
            }
        } else if (running != null && !change.set() && stale.contentsKept && stale.allowsRevokedAccess(running.call)) {
            // A revoking call removes the entry that another thread has set. The flush that the other thread owes
            // must now be done before this call returns.
            running.owed.add(stale);
        }
    }

    /** If the thread returns from a successful revoking call, checks that no flush is still owed. */
    void end(Returned returned, StaleLookup lookup) {
        RunningCall running = byThread.remove(returned.thread());
        if (running != null && !running.owed.isEmpty() && returned.succeeded()) {
            List<StaleTranslation> unflushed = lookup.find(returned.asid(), running.owed::contains);
            MmuRule rule = MmuRule.OWED_FLUSH_IS_AWAITED;
            Breach violation = unflushed.isEmpty() ? null : unflushed.get(0).breach(rule, returned);
            checks.expect(rule, violation);
        }
    }
}
