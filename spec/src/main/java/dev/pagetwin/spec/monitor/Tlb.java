package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.monitor.MmuEvent.Barrier;
import dev.pagetwin.spec.monitor.MmuEvent.Filled;
import dev.pagetwin.spec.monitor.MmuEvent.Invalidated;
import dev.pagetwin.spec.monitor.MmuEvent.Returned;
import dev.pagetwin.spec.monitor.MmuEvent.Stored;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Checks that a kernel flushes its TLBs in time, given a trace of its page table stores, flushes and barriers. The
 * check assumes the worst: TLBs and walk caches hold every valid entry, whether or not an access has loaded it.
 *
 * <ol>
 *   <li>A store that replaces a valid entry leaves a {@link StaleTranslation}: the old value, which a TLB may hold.
 *       An old value that is harmless, for example one that differs only in the access flag, leaves none.
 *   <li>A complete flush ({@code DSB}, {@code TLBI}, {@code DSB}) <em>retires</em> that translation: it is forgotten.
 *   <li>Until then, it is a violation to install a conflicting entry ({@link NewEntryChecks}), to reuse the frame, or
 *       for the storing thread to return to user space ({@link FlushDeadlines}). See {@link Exemption} for exceptions.
 * </ol>
 */
final class Tlb {
    private final MmuChecks checks;

    /** An address space without stale translations has no entry. */
    private final Map<Integer, StaleTranslations> staleByAsid = new LinkedHashMap<>();

    private final SuspectedBreaches suspects;

    private final NewEntryChecks newEntries;
    private final FlushDeadlines deadlines;
    private final DirtyBitChecks dirtyBits;

    private final RevokingCalls revokingCalls;

    Tlb(MmuChecks checks, int bbmLevel) {
        this.checks = checks;
        this.newEntries = new NewEntryChecks(checks, bbmLevel);
        this.deadlines = new FlushDeadlines(checks);
        this.suspects = new SuspectedBreaches(checks);
        this.dirtyBits = new DirtyBitChecks(checks, suspects);
        this.revokingCalls = new RevokingCalls(checks);
    }

    void apply(MmuEvent event) {
        switch (event) {
            case Stored store -> applyStore(store);
            case Invalidated tlbi -> applyTlbi(tlbi);
            case Barrier dsb -> updateAndRetire(dsb, stale -> stale.applyBarrier(dsb));
            case Filled fill -> checkReuse(fill, fill.frame(), /* frames= */ 1);
            case MmuEvent.Recycled pages -> checkReuse(pages, pages.frame(), pages.frames());
            case MmuEvent.Revoking call -> revokingCalls.begin(call, this::staleIn);
            case MmuEvent.Placeholder change -> changePlaceholder(change);
            case Returned returned -> {
                revokingCalls.end(returned, this::staleIn);
                leaveKernel(returned);
            }
            case MmuEvent.Idle idle -> staleByAsid.values().forEach(space -> space.recordIdle(idle));
            // The address space was exiting, and is now gone.
            case MmuEvent.Ended ended -> suspects.settle(ended.asid());
            case MmuEvent.Ordered _, MmuEvent.Unlocked _, MmuEvent.CleanFolio _, MmuEvent.TagsFilled _ -> {}
        }
    }

    private void applyStore(Stored newStore) {
        Descriptor was = newStore.was();
        Descriptor now = newStore.now();
        dirtyBits.check(newStore);
        if (was != null && !newEntries.isHarmlessInTlb(was, now)) {
            staleByAsid
                    .computeIfAbsent(newStore.entry().asid(), _ -> new StaleTranslations())
                    .add(new StaleTranslation(newStore, was));
            deadlines.recordFlushOwedBy(newStore.thread());
        }
        if (now != null) {
            newEntries.check(newStore, now, staleNear(newStore.entry()));
        }
    }

    private void applyTlbi(Invalidated tlbi) {
        staleByAsid.values().forEach(space -> space.invalidate(tlbi));
        // An exiting process does not flush by address. So the violations held back for this address are real.
        suspects.confirm(
                tlbi.asid(), breach -> tlbi.flushesByAddress(breach.store().entry()));
    }

    private void changePlaceholder(MmuEvent.Placeholder change) {
        for (StaleTranslation stale : staleNear(change.entry())) {
            boolean wasCleared = stale.store.now() == null;
            if (wasCleared && stale.store.entry().equals(change.entry())) {
                revokingCalls.changePlaceholder(change, stale);
            }
        }
    }

    private void checkReuse(MmuEvent event, long frame, long frames) {
        checks.countReached(MmuRule.NO_REUSE_BEFORE_FLUSH);
        for (StaleTranslations space : staleByAsid.values()) {
            for (StaleTranslation stale : space.reaching(frame, frames)) {
                // A restored translation is harmless: the page table has an equivalent entry again.
                if (!stale.restored && stale.stillReaches(frame, frames)) {
                    suspects.add(stale.breach(MmuRule.NO_REUSE_BEFORE_FLUSH, event));
                }
            }
        }
    }

    private void leaveKernel(Returned returned) {
        // The process runs again, so it was not exiting: report all violations that were held back for it.
        suspects.confirm(returned.asid(), _ -> true);
        deadlines.recordReturnOf(returned.thread());
        updateAndRetire(returned, stale -> deadlines.reportIfOverdue(stale, returned));
    }

    private List<StaleTranslation> staleNear(MmuEvent.Entry entry) {
        StaleTranslations space = staleByAsid.get(entry.asid());
        return space == null ? List.of() : space.near(entry);
    }

    private List<StaleTranslation> staleIn(int asid, Predicate<StaleTranslation> wanted) {
        StaleTranslations space = staleByAsid.get(asid);
        return space == null ? List.of() : space.matching(wanted);
    }

    private void updateAndRetire(MmuEvent event, Predicate<StaleTranslation> update) {
        if (!staleByAsid.isEmpty()) {
            staleByAsid.values().removeIf(space -> space.retire(event, update));
        }
    }

    /** Call after the last event. Treats every address space as having exited, and so decides the held-back cases. */
    void end() {
        suspects.settleAll();
    }
}
