package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.monitor.MmuEvent.Barrier;
import dev.pagetwin.spec.monitor.MmuEvent.Filled;
import dev.pagetwin.spec.monitor.MmuEvent.Invalidated;
import dev.pagetwin.spec.monitor.MmuEvent.Returned;
import dev.pagetwin.spec.monitor.MmuEvent.Stored;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What TLBs and walk caches may hold beyond the page tables, whether or not an access has loaded it. At first they hold
 * nothing else.
 */
final class Tlb {
    /** From this level of FEAT_BBM on, a change of size needs no break. Level 2 may raise an abort that Linux does not handle. */
    private static final int BBM_WITHOUT_ABORTS = 3;

    private final MmuChecks checks;
    private final int bbmLevel;
    private final List<StaleTranslation> stale = new ArrayList<>();

    /** The threads that have made a translation stale since they left user space. */
    private final Set<Long> owing = new HashSet<>();

    private final Set<Long> userThreads = new HashSet<>();

    /** These count once their address space shows that it lives: it runs again, or that address is flushed after all. */
    private final List<Breach> ifAlive = new ArrayList<>();

    Tlb(MmuChecks checks, int bbmLevel) {
        this.checks = checks;
        this.bbmLevel = bbmLevel;
    }

    void apply(MmuEvent event) {
        if (event instanceof Stored store) {
            store(store);
        } else if (event instanceof Invalidated tlbi) {
            stale.forEach(one -> one.invalidate(tlbi));
            ifAlive.removeIf(breach -> tlbi.names(breach.store().entry()) && checks.add(breach));
        } else if (event instanceof Barrier dsb) {
            stale.removeIf(one -> one.await(dsb));
        } else if (event instanceof Filled fill) {
            reuse(fill, fill.frame(), 1);
        } else if (event instanceof MmuEvent.Recycled pages) {
            reuse(pages, pages.frame(), pages.frames());
        } else if (event instanceof Returned back) {
            leaveKernel(back);
        } else if (event instanceof MmuEvent.Idle idle) {
            stale.forEach(one -> one.idle = one.idle == null ? idle : one.idle);
        }
    }

    private void store(Stored store) {
        Descriptor was = store.was();
        Descriptor now = store.now();
        if (was != null && was.writable() && !was.dirty()) {
            boolean safe = store.atomic()
                    || now != null && now.dirty()
                    || now != null && was.old().equals(now) && checks.exempts(Exemption.LAZY_FREE);
            Breach breach = safe ? null : new Breach(MmuRule.NO_LOST_DIRTY_BIT, store, null, null, null);
            checks.expect(MmuRule.NO_LOST_DIRTY_BIT, now == null ? null : breach);
            if (breach != null && now == null) {
                ifAlive.add(breach);
            }
        }
        if (was != null && !standsFor(was, now)) {
            stale.add(new StaleTranslation(store, was));
            owing.add(store.thread());
        }
        if (now != null) {
            stale.removeIf(
                    one -> one.store != store && one.store.entry().equals(store.entry()) && standsFor(one.held, now));
            checks.expect(MmuRule.BREAK_BEFORE_MAKE, conflict(store, now));
        }
    }

    /** Whether it does no harm if a TLB holds one descriptor while the page table has the other. */
    private boolean standsFor(Descriptor held, @Nullable Descriptor now) {
        return now != null
                && held.mapsLike(now)
                && (held.old().equals(now.old())
                        || held.allowsNoMoreThan(now) && checks.exempts(Exemption.SPURIOUS_FAULT));
    }

    private @Nullable Breach conflict(Stored store, Descriptor made) {
        for (StaleTranslation one : stale) {
            if (one.conflictsWith(store.entry(), made)
                    && !(bbmLevel >= BBM_WITHOUT_ABORTS && one.differsOnlyInSize(store.entry(), made))
                    && !(one.store.thread() != store.thread()
                            && one.store.now() == null
                            && checks.exempts(Exemption.DEFERRED_FLUSH))) {
                return one.breach(MmuRule.BREAK_BEFORE_MAKE, store);
            }
        }
        return null;
    }

    private void reuse(MmuEvent event, long frame, long frames) {
        checks.expect(MmuRule.NO_REUSE_BEFORE_FLUSH, null);
        for (StaleTranslation one : stale) {
            if (one.aloneReaches(frame, frames)) {
                ifAlive.add(one.breach(MmuRule.NO_REUSE_BEFORE_FLUSH, event));
            }
        }
    }

    private void leaveKernel(Returned back) {
        ifAlive.removeIf(breach -> breach.store().entry().asid() == back.asid() && checks.add(breach));
        userThreads.add(back.thread());
        // A kernel thread never returns. Its flush is overdue if it has slept, and the process runs again.
        stale.removeIf(one -> one.idle != null
                && one.store.entry().asid() == back.asid()
                && !userThreads.contains(one.store.thread())
                && checks.add(one.breach(MmuRule.NO_STALE_TRANSLATION, one.idle)));
        if (owing.remove(back.thread())) {
            checks.expect(MmuRule.NO_STALE_TRANSLATION, null);
            stale.removeIf(one ->
                    one.store.thread() == back.thread() && checks.add(one.breach(MmuRule.NO_STALE_TRANSLATION, back)));
        }
    }

    /** After the last event. */
    void end() {
        for (Breach breach : ifAlive) {
            if (!checks.exempts(Exemption.DEAD_ASID)) {
                checks.add(breach);
            }
        }
    }
}
