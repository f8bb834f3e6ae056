package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.monitor.MmuEvent.Barrier;
import dev.pagetwin.spec.monitor.MmuEvent.Filled;
import dev.pagetwin.spec.monitor.MmuEvent.Invalidated;
import dev.pagetwin.spec.monitor.MmuEvent.Returned;
import dev.pagetwin.spec.monitor.MmuEvent.Stored;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks that a kernel flushes its TLBs in time, given a trace of its page table stores, flushes and barriers. The
 * check assumes the worst: TLBs and walk caches hold every valid entry, whether or not an access has loaded it.
 *
 * <ol>
 *   <li>A store that replaces a valid entry leaves a {@link StaleTranslation}: the old value, which a TLB may hold.
 *   <li>A complete flush ({@code DSB}, {@code TLBI}, {@code DSB}) <em>retires</em> that translation: it is forgotten.
 *   <li>Until then, it is a violation to install a conflicting entry, to reuse the frame, or to return to user space.
 * </ol>
 *
 * <p>A {@link Descriptor} is the value of a valid entry, and a {@link Breach} is a violation of an {@link MmuRule}. An
 * {@link Exemption} is a case in which Linux breaks a rule on purpose, and {@code checks.tryExempt} says if this run
 * accepts it. A stale translation is {@code restored}, and harmless, once the page table has an equivalent value again.
 * A <em>contiguous block</em> is a group of PTEs with {@code PTE_CONT}, which share one TLB entry.
 */
final class Tlb {
    private final MmuChecks checks;
    /** The CPU's level of FEAT_BBM, which says what may change without break-before-make. */
    private final int bbmLevel;

    /** The stale translations by ASID. An address space without any has no entry. */
    private final Map<Integer, StaleTranslations> staleByAsid = new LinkedHashMap<>();

    /** The threads that have made a translation stale since they last entered the kernel. */
    private final Set<Long> threadsOwingFlush = new HashSet<>();

    /** The threads that have ever returned to user space. All others are taken for kernel threads. */
    private final Set<Long> userThreads = new HashSet<>();

    /** Violations that are held back. They do no harm if their address space turns out to be exiting. */
    private final SuspectedBreaches suspects;

    private final DirtyBitChecks dirtyBits;

    /** Checks the system calls that take access away, such as munmap. */
    private final RevokingCalls revokingCalls;

    Tlb(MmuChecks checks, int bbmLevel) {
        this.checks = checks;
        this.bbmLevel = bbmLevel;
        this.suspects = new SuspectedBreaches(checks);
        this.dirtyBits = new DirtyBitChecks(checks, suspects);
        this.revokingCalls = new RevokingCalls(checks);
    }

    void apply(MmuEvent event) {
        if (event instanceof Stored store) {
            applyStore(store);
        } else if (event instanceof Invalidated tlbi) { // a TLBI instruction
            staleByAsid.values().forEach(space -> space.invalidate(tlbi));
            // An exiting process does not flush by address. So the violations held back for this address are real.
            suspects.confirm(
                    tlbi.asid(), breach -> tlbi.flushesByAddress(breach.store().entry()));
        } else if (event instanceof Barrier dsb) { // a DSB, which may complete a flush
            updateAndRetire(dsb, stale -> stale.applyBarrier(dsb));
        } else if (event instanceof Filled fill) { // a frame gets new content
            checkReuse(fill, fill.frame(), /* frames= */ 1);
        } else if (event instanceof MmuEvent.Recycled pages) { // frames are freed or allocated
            checkReuse(pages, pages.frame(), pages.frames());
        } else if (event instanceof MmuEvent.Revoking call) { // a call such as munmap begins
            revokingCalls.begin(call, this::staleIn);
        } else if (event instanceof MmuEvent.Placeholder change) { // a swap or migration entry is set or cleared
            changePlaceholder(change);
        } else if (event instanceof Returned returned) { // a thread returns to user space
            revokingCalls.end(returned, this::staleIn);
            leaveKernel(returned);
        } else if (event instanceof MmuEvent.Idle idle) { // no thread can run
            staleByAsid.values().forEach(space -> space.recordIdle(idle));
        } else if (event instanceof MmuEvent.Ended ended) { // the address space was exiting, and is now gone
            suspects.settle(ended.asid());
        }
    }

    /** Records the old entry as stale, and checks the new entry against the stale translations near it. */
    private void applyStore(Stored newStore) {
        Descriptor was = newStore.was(); // null if the entry was invalid
        Descriptor now = newStore.now(); // null if the entry becomes invalid
        dirtyBits.check(newStore);
        if (was != null && !isHarmlessInTlb(was, now)) {
            staleByAsid
                    .computeIfAbsent(newStore.entry().asid(), unused -> new StaleTranslations())
                    .add(new StaleTranslation(newStore, was));
            threadsOwingFlush.add(newStore.thread());
        }
        if (now != null) {
            List<StaleTranslation> near = staleNear(newStore.entry()); // those that may overlap the entry
            for (StaleTranslation stale : near) {
                // stale.store is the store that made the translation stale. Skip the translation that was added above.
                boolean isFromEarlierStore = stale.store != newStore;
                if (!stale.restored && isFromEarlierStore && stale.store.entry().equals(newStore.entry())) {
                    noteNewEntry(stale, newStore, now);
                }
            }
            // For coverage, count that this rule applied. Any violation was reported by noteNewEntry.
            if (was == null && now.contiguous()) {
                checks.countReached(MmuRule.BLOCK_FLUSHED_BEFORE_SET);
            }
            Breach conflict = findConflict(near, newStore, now); // null if the rule is obeyed
            checks.expect(MmuRule.BREAK_BEFORE_MAKE, conflict);
        }
    }

    private List<StaleTranslation> staleNear(MmuEvent.Entry entry) {
        StaleTranslations space = staleByAsid.get(entry.asid());
        return space == null ? List.of() : space.near(entry);
    }

    /** Handles a change of an invalid entry, such as a swap entry, whose old translation may still be in a TLB. */
    private void changePlaceholder(MmuEvent.Placeholder change) {
        for (StaleTranslation stale : staleNear(change.entry())) {
            if (stale.store.now() == null && stale.store.entry().equals(change.entry())) {
                revokingCalls.changePlaceholder(change, stale);
            }
        }
    }

    /** Updates a stale translation whose page table entry gets a valid descriptor again. */
    private void noteNewEntry(StaleTranslation stale, Stored newStore, Descriptor now) {
        // Whether the thread has cleared a contiguous block, and now sets it again without a flush in between.
        boolean skipsBlockFlush = stale.isSetAgainBy(newStore.thread(), now);
        // LATE_BLOCK_FLUSH accepts that, provided that the flush follows later. The translation must then stay stale
        // until the flush, whatever is stored meanwhile. A non-null setAgain marks this case.
        boolean wasExemptedBefore = stale.setAgain != null;
        if ((skipsBlockFlush && checks.tryExempt(Exemption.LATE_BLOCK_FLUSH)) || wasExemptedBefore) {
            stale.setAgain = newStore;
            return;
        }
        if (skipsBlockFlush) {
            checks.add(stale.breach(MmuRule.BLOCK_FLUSHED_BEFORE_SET, newStore));
        }
        stale.restored = isHarmlessInTlb(stale.held, now);
    }

    /** Whether it is harmless for a TLB to keep {@code held} while the page table has {@code now} (null: invalid). */
    private boolean isHarmlessInTlb(Descriptor held, @Nullable Descriptor now) {
        if (now == null) {
            return false;
        }
        // At this level of FEAT_BBM, PTE_CONT may be set or cleared without a flush.
        if (bbmLevel >= Cpu.BBM_WITHOUT_ABORTS && held.isRefoldedAs(now)) {
            return true;
        }
        if (!held.hasSameMappingAs(now)) {
            return false;
        }
        boolean differsOnlyInFlags = held.withoutAgeAndSoftwareDirty().equals(now.withoutAgeAndSoftwareDirty());
        return differsOnlyInFlags || (held.allowsNoMoreThan(now) && checks.tryExempt(Exemption.SPURIOUS_FAULT));
    }

    /** Returns the violation of break-before-make by the installed descriptor, or null. */
    private @Nullable Breach findConflict(List<StaleTranslation> near, Stored store, Descriptor installed) {
        for (StaleTranslation stale : near) {
            if (stale.restored || !stale.conflictsWith(store.entry(), installed)) {
                continue;
            }
            if (bbmLevel >= Cpu.BBM_WITHOUT_ABORTS && stale.differsOnlyInSize(store.entry(), installed)) {
                continue; // this CPU allows a change of size without a break
            }
            if (stale.allowsDeferredFlush(store, installed) && checks.tryExempt(Exemption.DEFERRED_FLUSH)) {
                continue; // another thread has cleared the PTE and will flush later, which Linux does on purpose
            }
            return stale.breach(MmuRule.BREAK_BEFORE_MAKE, store);
        }
        return null;
    }

    /** Checks that no stale translation reaches frames that are freed or get new content. */
    private void checkReuse(MmuEvent event, long frame, long frames) {
        checks.countReached(MmuRule.NO_REUSE_BEFORE_FLUSH);
        for (StaleTranslations space : staleByAsid.values()) {
            for (StaleTranslation stale : space.reaching(frame, frames)) {
                if (!stale.restored && stale.stillReaches(frame, frames)) {
                    suspects.add(stale.breach(MmuRule.NO_REUSE_BEFORE_FLUSH, event));
                }
            }
        }
    }

    private List<StaleTranslation> staleIn(int asid, Predicate<StaleTranslation> wanted) {
        StaleTranslations space = staleByAsid.get(asid);
        return space == null ? List.of() : space.matching(wanted);
    }

    /** Reports and retires the stale translations whose flush was due before this return to user space. */
    private void leaveKernel(Returned returned) {
        // The process runs again, so it was not exiting: report all violations that were held back for it.
        suspects.confirm(returned.asid(), unused -> true);
        userThreads.add(returned.thread());
        if (threadsOwingFlush.remove(returned.thread())) {
            checks.countReached(MmuRule.NO_STALE_TRANSLATION);
        }
        updateAndRetire(returned, stale -> {
            MmuEvent deadline = missedDeadline(stale, returned);
            if (deadline != null) {
                checks.add(stale.overdueBreach(deadline));
            }
            return deadline != null;
        });
    }

    /**
     * Returns the event by which the translation should have been flushed, or null if there is still time.
     *
     * <p>A user thread must flush before it returns to user space. A kernel thread must flush before it sleeps. Its
     * deadline is {@code stale.firstIdle}: the first moment after its store at which no thread could run, if any.
     * A kernel thread never returns, so its deadline is checked when any thread of the address space returns.
     */
    private @Nullable MmuEvent missedDeadline(StaleTranslation stale, Returned returned) {
        if (stale.store.thread() == returned.thread()) {
            return returned;
        }
        boolean isOfKernelThread = !userThreads.contains(stale.store.thread());
        return stale.store.entry().asid() == returned.asid() && isOfKernelThread ? stale.firstIdle : null;
    }

    /**
     * Passes each stale translation to {@code update}, which may change or report it, and returns true to retire it.
     * An address space that has no stale translation left is removed from the map.
     */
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
