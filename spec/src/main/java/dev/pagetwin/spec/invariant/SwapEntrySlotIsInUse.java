package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.state.FileEntry;

/** A swap entry for a freed slot would alias the slot's next owner. */
final class SwapEntrySlotIsInUse implements Invariant {
    @Override
    public String sentence() {
        return "A swap entry, in a page table or in shmem, points to a slot in use.";
    }

    @Override
    public String risk() {
        return "the page of {0} at {1} is lost as soon as its swap slot is reused";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        PteWalker.swapped(
                m, (mm, va, entry, stored) -> checks.expect(m.slot(entry.slot()).state() == SlotState.IN_USE, mm, va));
        m.file().entries().forEach((offset, entry) -> {
            if (entry instanceof FileEntry.Swapped s) {
                checks.expect(m.slot(s.slot()).state() == SlotState.IN_USE, offset);
            }
        });
    }
}
