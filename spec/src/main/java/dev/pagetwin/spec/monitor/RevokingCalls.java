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
 * Checks {@link MmuRule#OWED_FLUSH_IS_AWAITED} for {@link Tlb}. The rule is about this race:
 *
 * <ol>
 *   <li>Reclaim clears a PTE, and defers the TLB flush. It now <em>owes</em> that flush.
 *   <li>Another thread calls munmap or mprotect on the page. It finds no valid PTE, and so has nothing to flush.
 *   <li>If that call returns before reclaim has flushed, the process can still access the page through the TLB.
 * </ol>
 */
final class RevokingCalls {
    /** Finds the translations of an address space that are stale now and match a predicate. */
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

    /** Notes that a swap or migration entry was set or removed where the PTE of a stale translation has been. */
    void changePlaceholder(Placeholder change, StaleTranslation stale) {
        RunningCall running = byThread.get(change.thread());
        if (stale.store.thread() == change.thread()) {
            stale.contentsKept = change.set();
            // A correct call flushes before it removes the entry, so the rule counts as reached here.
            if (running == null && byThread.values().stream().anyMatch(other -> stale.isRevokedBy(other.call))) {
                checks.countReached(MmuRule.OWED_FLUSH_IS_AWAITED);
            }
        } else if (running != null && !change.set() && stale.contentsKept && stale.allowsRevokedAccess(running.call)) {
            // The call removes the entry of another thread, and so relies on that thread's flush.
            running.owed.add(stale);
        }
    }

    /** If the thread returns from a successful revoking call, checks that no flush is still owed. */
    void end(Returned returned, StaleLookup lookup) {
        RunningCall running = byThread.remove(returned.thread());
        if (running != null && !running.owed.isEmpty() && returned.succeeded()) {
            List<StaleTranslation> unflushed = lookup.find(returned.asid(), running.owed::contains);
            MmuRule rule = MmuRule.OWED_FLUSH_IS_AWAITED;
            checks.expect(rule, unflushed.isEmpty() ? null : unflushed.get(0).breach(rule, returned));
        }
    }
}
