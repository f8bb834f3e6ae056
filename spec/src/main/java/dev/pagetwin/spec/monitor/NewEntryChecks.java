package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.monitor.MmuEvent.Stored;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks a new, valid page table entry against the old entries that a TLB may still hold ({@link StaleTranslation}s).
 * There are two rules:
 *
 * <ul>
 *   <li>Break-before-make: the new entry must not conflict with a stale one, for example by mapping another frame.
 *   <li>A thread that has cleared a contiguous block (PTEs with {@code PTE_CONT}) must flush it before it sets the
 *       block again with other permissions.
 * </ul>
 */
final class NewEntryChecks {
    private final MmuChecks checks;
    /** The CPU's level of FEAT_BBM, which says what may change without break-before-make. */
    private final int bbmLevel;

    NewEntryChecks(MmuChecks checks, int bbmLevel) {
        this.checks = checks;
        this.bbmLevel = bbmLevel;
    }

    /** @param near the stale translations that may overlap the store's entry */
    void check(Stored newStore, Descriptor installed, List<StaleTranslation> near) {
        for (StaleTranslation stale : near) {
            if (!stale.restored && isFromEarlierStoreToSameEntry(stale, newStore)) {
                checkEntrySetAgain(stale, newStore, installed);
            }
        }
        boolean wasInvalid = newStore.was() == null;
        if (wasInvalid && installed.contiguous()) {
            checks.countReached(MmuRule.BLOCK_FLUSHED_BEFORE_SET); // for coverage: the rule applies here
        }
        Breach conflict = findConflict(near, newStore, installed);
        checks.expect(MmuRule.BREAK_BEFORE_MAKE, conflict);
    }

    private static boolean isFromEarlierStoreToSameEntry(StaleTranslation stale, Stored newStore) {
        return stale.store != newStore && stale.store.entry().equals(newStore.entry());
    }

    /**
     * Checks the rule for contiguous blocks. Also marks the stale translation as {@code restored}, and so as harmless,
     * if the entry gets an equivalent value again.
     */
    private void checkEntrySetAgain(StaleTranslation stale, Stored newStore, Descriptor installed) {
        boolean skipsBlockFlush = stale.isSetAgainBy(newStore.thread(), installed);
        boolean isExemptedNow = skipsBlockFlush && checks.tryExempt(Exemption.LATE_BLOCK_FLUSH);
        boolean wasExemptedBefore = stale.setAgain != null;
        if (isExemptedNow || wasExemptedBefore) {
            // The flush may come late, but it must come. So the translation stays stale, whatever is stored meanwhile.
            stale.setAgain = newStore;
            return;
        }
        if (skipsBlockFlush) {
            checks.add(stale.breach(MmuRule.BLOCK_FLUSHED_BEFORE_SET, newStore));
        }
        stale.restored = isHarmlessInTlb(stale.held, installed);
    }

    private @Nullable Breach findConflict(List<StaleTranslation> near, Stored newStore, Descriptor installed) {
        for (StaleTranslation stale : near) {
            if (stale.restored || !stale.conflictsWith(newStore.entry(), installed)) {
                continue;
            }
            if (bbmLevel >= Cpu.BBM_WITHOUT_ABORTS && stale.differsOnlyInSize(newStore.entry(), installed)) {
                continue; // this CPU allows a change of size without a break
            }
            if (stale.allowsDeferredFlush(newStore, installed) && checks.tryExempt(Exemption.DEFERRED_FLUSH)) {
                continue; // another thread has cleared the PTE and will flush later, which Linux does on purpose
            }
            return stale.breach(MmuRule.BREAK_BEFORE_MAKE, newStore);
        }
        return null;
    }

    /** Whether it is harmless for a TLB to keep {@code old} while the page table has {@code now} (null: invalid). */
    boolean isHarmlessInTlb(Descriptor old, @Nullable Descriptor now) {
        if (now == null) {
            return false;
        }
        // At this level of FEAT_BBM, PTE_CONT may be set or cleared without a flush.
        if (bbmLevel >= Cpu.BBM_WITHOUT_ABORTS && old.isRefoldedAs(now)) {
            return true;
        }
        if (!old.hasSameMappingAs(now)) {
            return false;
        }
        boolean differsOnlyInAgeOrDirty = old.withoutAgeAndSoftwareDirty().equals(now.withoutAgeAndSoftwareDirty());
        if (differsOnlyInAgeOrDirty) {
            return true;
        }
        // An old entry that permits less than the new one can only cause a needless fault.
        return old.allowsNoMoreThan(now) && checks.tryExempt(Exemption.SPURIOUS_FAULT);
    }
}
