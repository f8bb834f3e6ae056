package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.monitor.HardwareEvent.Held;
import dev.pagetwin.spec.monitor.HardwareEvent.ReadLockless;
import dev.pagetwin.spec.monitor.HardwareEvent.Translation;
import java.util.List;

/**
 * Checks a step during which another CPU uses the page table. That CPU may store to a page, which sets a dirty bit, or
 * may read a PTE without taking the lock.
 */
final class RaceMonitors {
    /**
     * A dirty {@code Marked} event says that the other CPU's store made a PTE dirty. An {@code EndedClean} event says
     * that this dirty bit was missing after the step.
     */
    static final Monitor NO_LOST_DIRTY_BIT = new Monitor(MmuRule.NO_LOST_DIRTY_BIT, (_, events, checks) -> {
        for (HardwareEvent event : events) {
            if (event instanceof HardwareEvent.Marked mark && mark.dirty()) {
                checks.expect(!events.contains(new HardwareEvent.EndedClean()), mark.va());
            }
        }
    });

    /**
     * {@code ptep_get_lockless} collects the young and dirty bits from all PTEs of a contpte block, while the step may
     * be changing them. The reader is allowed to retry, to find no PTE, or to miss bits of the block's other PTEs. But
     * it must not return a bit that belongs to another mapping.
     */
    static final Monitor LOCKLESS_READ_IS_CONSISTENT = new Monitor(
            "LocklessReadIsConsistent",
            "A lockless reader returns a value that the PTE had, with no flags of another mapping.",
            new Rationale(
                    "the comment in contpte_ptep_get_lockless()",
                    "a lockless reader of {0} gets the young or dirty bit of another mapping"),
            KernelCheck.none("loads of PTEs are not traced; --source tests contpte.c in the model"),
            (_, events, checks) -> {
                for (HardwareEvent event : events) {
                    if (event instanceof ReadLockless read) {
                        checks.expect(isConsistent(read, events), read.va());
                    }
                }
            });

    private RaceMonitors() {}

    /**
     * Whether the result of the read is justified by the {@link Held} events, which list every value that the block's
     * PTEs had during the read. The mapping that was returned must have existed at the reader's address. If the result
     * is young or dirty, then some PTE of the same mapping must have been so too.
     */
    private static boolean isConsistent(ReadLockless read, List<HardwareEvent> events) {
        boolean existed = false;
        boolean mayBeYoung = false;
        boolean mayBeDirty = false;
        for (HardwareEvent event : events) {
            if (event instanceof Held held && isOfSameMapping(held, read)) {
                existed |= held.va().equals(read.va());
                mayBeYoung |= held.pte().young();
                mayBeDirty |= held.pte().dirty();
            }
        }
        return existed
                && (mayBeYoung || !read.pte().young())
                && (mayBeDirty || !read.pte().dirty());
    }

    /** Whether the held value is the PTE that was read, or could be in one contpte block with that PTE. */
    private static boolean isOfSameMapping(Held held, ReadLockless read) {
        Translation pte = held.pte();
        // Within a block, frame and address advance together, so their difference is the same for all its PTEs.
        int heldOffset = pte.page().index() - held.va().index();
        int readOffset = read.pte().page().index() - read.va().index();
        return heldOffset == readOffset
                && pte.writable() == read.pte().writable()
                && pte.tagged() == read.pte().tagged();
    }
}
