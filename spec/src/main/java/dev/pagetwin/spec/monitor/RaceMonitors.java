package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.monitor.HardwareEvent.Held;
import dev.pagetwin.spec.monitor.HardwareEvent.ReadLockless;
import dev.pagetwin.spec.monitor.HardwareEvent.Translation;
import java.util.List;

/**
 * The monitors for a step during which another CPU uses the page table. {@code Raced} says what that CPU may do: its
 * stores set dirty bits, which the step must not lose, and it may read a PTE without the lock.
 */
final class RaceMonitors {
    static final Monitor NO_LOST_DIRTY_BIT = new Monitor(MmuRule.NO_LOST_DIRTY_BIT, (before, events, checks) -> {
        for (HardwareEvent event : events) {
            if (event instanceof HardwareEvent.Marked mark && mark.dirty()) {
                checks.expect(!events.contains(new HardwareEvent.EndedClean()), mark.va());
            }
        }
    });

    /** The reader may retry, see no PTE, or leave out the flags of the block's other PTEs. */
    static final Monitor LOCKLESS_READ_IS_CONSISTENT = new Monitor(
            "LocklessReadIsConsistent",
            "A lockless reader returns a value that the PTE had, with no flags of another mapping.",
            new Rationale(
                    "the comment in contpte_ptep_get_lockless()",
                    "a lockless reader of {0} gets the young or dirty bit of another mapping"),
            KernelCheck.none("loads of PTEs are not traced; --source tests contpte.c in the model"),
            (before, events, checks) -> {
                for (HardwareEvent event : events) {
                    if (event instanceof ReadLockless read) {
                        checks.expect(isConsistent(read, events), read.va());
                    }
                }
            });

    private RaceMonitors() {}

    /** Whether the PTE had the value that was read, and each young or dirty bit in it comes from the same mapping. */
    private static boolean isConsistent(ReadLockless read, List<HardwareEvent> events) {
        boolean existed = false;
        boolean young = false;
        boolean dirty = false;
        for (HardwareEvent event : events) {
            if (event instanceof Held held && isOfSameMapping(held, read)) {
                existed |= held.va().equals(read.va());
                young |= held.pte().young();
                dirty |= held.pte().dirty();
            }
        }
        return existed
                && (young || !read.pte().young())
                && (dirty || !read.pte().dirty());
    }

    /** Whether the PTE is the reader's own, or one that could be in a contpte block with it. */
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
