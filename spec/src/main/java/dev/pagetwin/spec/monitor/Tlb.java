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
 * Checks the {@link MmuRule}s about TLB flushes on the recorded events of a kernel run, one at a time. It assumes the
 * worst: TLBs and walk caches hold every valid entry, whether or not an access has loaded it.
 *
 * <ol>
 *   <li>A store that replaces a valid entry leaves a {@link StaleTranslation}: the old value, which a TLB may hold.
 *   <li>A complete flush ({@code DSB}, {@code TLBI}, {@code DSB}) retires that translation.
 *   <li>Until then, it is a violation to install a conflicting entry, to reuse the frame, or to return to user space.
 * </ol>
 *
 * <p>A {@link Descriptor} is a valid page table entry, an ASID identifies an address space, and a {@link Breach} is a
 * violation of a rule. An {@link Exemption} is a departure from a rule that the checks can be told to accept. A stale
 * translation is {@code restored} once the page table has an equivalent value again, which makes it harmless. A
 * <em>contiguous block</em> is a group of PTEs with {@code PTE_CONT}, which share one TLB entry.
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

    /** Suspected violations: they are harmless if their address space is being torn down, which only later shows. */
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
            // Report the suspected violations at the flushed address: a teardown would not flush by address.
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
            staleByAsid.values().forEach(space -> space.idle(idle));
        } else if (event instanceof MmuEvent.Ended ended) { // an address space ends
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
            // countReached only counts, for coverage, that a rule applied. noteNewEntry reports this rule's violations.
            if (was == null && now.contiguous()) {
                checks.countReached(MmuRule.BLOCK_FLUSHED_BEFORE_SET);
            }
            // expect counts in the same way, and also reports the violation unless it is null.
            checks.expect(MmuRule.BREAK_BEFORE_MAKE, findConflict(near, newStore, now));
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
        // The exemption accepts that. The old translation then stays stale until the flush, whatever is stored later.
        // From then on, stale.setAgain holds the latest store to the entry.
        boolean wasExemptedBefore = stale.setAgain != null;
        if ((skipsBlockFlush && checks.exempts(Exemption.LATE_BLOCK_FLUSH)) || wasExemptedBefore) {
            stale.setAgain = newStore;
            return;
        }
        if (skipsBlockFlush) {
            checks.add(stale.breach(MmuRule.BLOCK_FLUSHED_BEFORE_SET, newStore));
        }
        stale.restored = isHarmlessInTlb(stale.held, now);
    }

    /** Whether it does no harm if a TLB holds one descriptor while the page table has the other. */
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
        return differsOnlyInFlags || (held.allowsNoMoreThan(now) && checks.exempts(Exemption.SPURIOUS_FAULT));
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
            if (stale.allowsDeferredFlush(store, installed) && checks.exempts(Exemption.DEFERRED_FLUSH)) {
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
        // The address space runs again, so it was not being torn down: report all its suspected violations.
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
     * Returns the event by which the translation had to be flushed, or null if there is still time.
     *
     * <p>A user thread must flush before it returns to user space. A kernel thread never returns, and must flush before
     * it sleeps. It was surely asleep at {@code stale.idle}: the first moment since its store at which no thread could
     * run, or null if none has come yet. That deadline is checked when a thread of the address space returns.
     */
    private @Nullable MmuEvent missedDeadline(StaleTranslation stale, Returned returned) {
        if (stale.store.thread() == returned.thread()) {
            return returned;
        }
        boolean isOfKernelThread = !userThreads.contains(stale.store.thread());
        return stale.store.entry().asid() == returned.asid() && isOfKernelThread ? stale.idle : null;
    }

    /**
     * Applies an event to the stale translations, and forgets those that it ends. {@code update} is no pure test: it
     * may change a translation or report it, and returns whether to forget it. Address spaces with none left go too.
     */
    private void updateAndRetire(MmuEvent event, Predicate<StaleTranslation> update) {
        if (!staleByAsid.isEmpty()) {
            staleByAsid.values().removeIf(space -> space.retire(event, update));
        }
    }

    /** Settles the suspected violations, after the last event. */
    void end() {
        suspects.settleAll();
    }
}
