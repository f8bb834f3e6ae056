package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.monitor.MmuEvent.Barrier;
import dev.pagetwin.spec.monitor.MmuEvent.Filled;
import dev.pagetwin.spec.monitor.MmuEvent.Invalidated;
import dev.pagetwin.spec.monitor.MmuEvent.Returned;
import dev.pagetwin.spec.monitor.MmuEvent.Stored;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The stale translations that TLBs and walk caches may hold, whether or not an access has loaded them. A run starts
 * with none.
 */
final class Tlb {

    private final MmuChecks checks;
    private final int bbmLevel;

    /** The stale translations by ASID. An address space without any has no entry. */
    private final Map<Integer, StaleTranslations> staleByAsid = new LinkedHashMap<>();

    /** The threads that have made a translation stale since they left user space. */
    private final Set<Long> owing = new HashSet<>();

    private final Set<Long> userThreads = new HashSet<>();

    /** A call that revokes access, and the flushes of other threads that it relies on. */
    private record Awaited(MmuEvent.Revoking call, Set<StaleTranslation> owed) {}

    /** Each thread's revoking call in progress. */
    private final Map<Long, Awaited> awaited = new HashMap<>();

    /**
     * Suspected violations by ASID, which teardown would excuse. They count once the address space runs again, or the
     * address is flushed after all.
     */
    private final Map<Integer, List<Breach>> ifAlive = new LinkedHashMap<>();

    Tlb(MmuChecks checks, int bbmLevel) {
        this.checks = checks;
        this.bbmLevel = bbmLevel;
    }

    void apply(MmuEvent event) {
        if (event instanceof Stored store) {
            store(store);
        } else if (event instanceof Invalidated tlbi) {
            staleByAsid.values().forEach(space -> space.invalidate(tlbi));
            confirm(tlbi.asid(), breach -> tlbi.names(breach.store().entry()));
        } else if (event instanceof Barrier dsb) {
            drain(dsb, stale -> stale.await(dsb));
        } else if (event instanceof Filled fill) {
            reuse(fill, fill.frame(), 1);
        } else if (event instanceof MmuEvent.Recycled pages) {
            reuse(pages, pages.frame(), pages.frames());
        } else if (event instanceof MmuEvent.Revoking call) {
            List<StaleTranslation> owed = staleIn(call.asid(), stale -> stale.isRevokedBy(call));
            awaited.put(call.thread(), new Awaited(call, new HashSet<>(owed)));
        } else if (event instanceof MmuEvent.Placeholder change) {
            replace(change);
        } else if (event instanceof Returned returned) {
            endCall(returned);
            leaveKernel(returned);
        } else if (event instanceof MmuEvent.Idle idle) {
            staleByAsid.values().forEach(space -> space.idle(idle));
        } else if (event instanceof MmuEvent.Ended ended) {
            end(ended.asid());
        }
    }

    private void store(Stored store) {
        Descriptor was = store.was();
        Descriptor now = store.now();
        checkDirtyState(store, was, now);
        if (was != null && !isHarmlessInTlb(was, now)) {
            staleByAsid
                    .computeIfAbsent(store.entry().asid(), unused -> new StaleTranslations())
                    .add(new StaleTranslation(store, was));
            owing.add(store.thread());
        }
        if (now != null) {
            List<StaleTranslation> near = near(store.entry());
            for (StaleTranslation stale : near) {
                if (!stale.restored
                        && stale.store != store
                        && stale.store.entry().equals(store.entry())) {
                    refill(stale, store, now);
                }
            }
            if (was == null && now.contiguous()) {
                checks.expect(MmuRule.BLOCK_FLUSHED_BEFORE_SET, null);
            }
            checks.expect(MmuRule.BREAK_BEFORE_MAKE, conflict(near, store, now));
        }
    }

    private void checkDirtyState(Stored store, @Nullable Descriptor was, @Nullable Descriptor now) {
        if (was != null && was.writable() && !was.dirty()) {
            boolean safe = store.atomic()
                    || now != null && now.dirty()
                    || now != null && was.old().equals(now) && checks.exempts(Exemption.LAZY_FREE);
            Breach breach = safe ? null : new Breach(MmuRule.NO_LOST_DIRTY_BIT, store, null, null, null);
            checks.expect(MmuRule.NO_LOST_DIRTY_BIT, now == null ? null : breach);
            if (breach != null && now == null) {
                suspect(breach);
            }
        }
        if (now != null && now.writable() && now.softwareDirty()) {
            MmuRule rule = MmuRule.DIRTY_FOR_HARDWARE;
            checks.expect(rule, now.dirty() ? null : new Breach(rule, store, null, null, null));
        }
    }

    private List<StaleTranslation> near(MmuEvent.Entry entry) {
        StaleTranslations space = staleByAsid.get(entry.asid());
        return space == null ? List.of() : space.near(entry);
    }

    private void replace(MmuEvent.Placeholder change) {
        Awaited by = awaited.get(change.thread());
        for (StaleTranslation stale : near(change.entry())) {
            if (stale.store.now() == null && stale.store.entry().equals(change.entry())) {
                if (stale.store.thread() == change.thread()) {
                    stale.contentsKept = change.set();
                    // A correct call flushes before it removes the entry, so the rule counts as reached here.
                    if (by == null && awaited.values().stream().anyMatch(other -> stale.isRevokedBy(other.call))) {
                        checks.expect(MmuRule.OWED_FLUSH_IS_AWAITED, null);
                    }
                } else if (by != null && !change.set() && stale.contentsKept && stale.allowsRevokedAccess(by.call)) {
                    by.owed.add(stale);
                }
            }
        }
    }

    private void refill(StaleTranslation stale, Stored store, Descriptor now) {
        boolean setAgain = stale.isSetAgainBy(store.thread(), now);
        if (setAgain && checks.exempts(Exemption.LATE_BLOCK_FLUSH) || stale.setAgain != null) {
            stale.setAgain = store;
            return;
        }
        if (setAgain) {
            checks.add(stale.breach(MmuRule.BLOCK_FLUSHED_BEFORE_SET, store));
        }
        stale.restored = isHarmlessInTlb(stale.held, now);
    }

    /** Whether it does no harm if a TLB holds one descriptor while the page table has the other. */
    private boolean isHarmlessInTlb(Descriptor held, @Nullable Descriptor now) {
        if (now != null && bbmLevel >= Cpu.BBM_WITHOUT_ABORTS && held.isRefoldedAs(now)) {
            return true;
        }
        return now != null
                && held.mapsLike(now)
                && (held.old().equals(now.old())
                        || held.allowsNoMoreThan(now) && checks.exempts(Exemption.SPURIOUS_FAULT));
    }

    private @Nullable Breach conflict(List<StaleTranslation> near, Stored store, Descriptor installed) {
        for (StaleTranslation stale : near) {
            if (!stale.restored
                    && stale.conflictsWith(store.entry(), installed)
                    && !(bbmLevel >= Cpu.BBM_WITHOUT_ABORTS && stale.differsOnlyInSize(store.entry(), installed))
                    && !(stale.mayOutlast(store, installed) && checks.exempts(Exemption.DEFERRED_FLUSH))) {
                return stale.breach(MmuRule.BREAK_BEFORE_MAKE, store);
            }
        }
        return null;
    }

    private void reuse(MmuEvent event, long frame, long frames) {
        checks.expect(MmuRule.NO_REUSE_BEFORE_FLUSH, null);
        for (StaleTranslations space : staleByAsid.values()) {
            for (StaleTranslation stale : space.reaching(frame, frames)) {
                if (!stale.restored && stale.stillReaches(frame, frames)) {
                    suspect(stale.breach(MmuRule.NO_REUSE_BEFORE_FLUSH, event));
                }
            }
        }
    }

    private List<StaleTranslation> staleIn(int asid, Predicate<StaleTranslation> wanted) {
        StaleTranslations space = staleByAsid.get(asid);
        return space == null ? List.of() : space.matching(wanted);
    }

    private void endCall(Returned returned) {
        Awaited by = awaited.remove(returned.thread());
        if (by != null && !by.owed.isEmpty() && returned.succeeded()) {
            List<StaleTranslation> left = staleIn(returned.asid(), by.owed::contains);
            MmuRule rule = MmuRule.OWED_FLUSH_IS_AWAITED;
            checks.expect(rule, left.isEmpty() ? null : left.get(0).breach(rule, returned));
        }
    }

    private void leaveKernel(Returned returned) {
        confirm(returned.asid(), unused -> true);
        userThreads.add(returned.thread());
        if (owing.remove(returned.thread())) {
            checks.expect(MmuRule.NO_STALE_TRANSLATION, null);
        }
        drain(returned, stale -> {
            // A kernel thread never returns. Its flush is overdue if it has slept, and the process runs again.
            MmuEvent due = null;
            if (stale.store.thread() == returned.thread()) {
                due = returned;
            } else if (stale.store.entry().asid() == returned.asid() && !userThreads.contains(stale.store.thread())) {
                due = stale.idle;
            }
            return due != null && checks.add(stale.overdue(due));
        });
    }

    private void drain(MmuEvent event, Predicate<StaleTranslation> ends) {
        if (!staleByAsid.isEmpty()) {
            staleByAsid.values().removeIf(space -> space.drain(event, ends));
        }
    }

    private void suspect(Breach breach) {
        ifAlive.computeIfAbsent(breach.store().entry().asid(), unused -> new ArrayList<>())
                .add(breach);
    }

    private void confirm(int asid, Predicate<Breach> shown) {
        List<Breach> suspects = ifAlive.get(asid);
        if (suspects != null) {
            suspects.removeIf(breach -> shown.test(breach) && checks.add(breach));
        }
    }

    private void end(int asid) {
        confirm(asid, unused -> !checks.exempts(Exemption.DEAD_ASID));
        ifAlive.remove(asid);
    }

    /** Settles the suspected violations, after the last event. */
    void end() {
        List.copyOf(ifAlive.keySet()).forEach(this::end);
    }
}
