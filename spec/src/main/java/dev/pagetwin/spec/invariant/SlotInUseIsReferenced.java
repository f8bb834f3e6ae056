package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.SlotState;

/** An allocated swap slot without a reference is never freed. */
final class SlotInUseIsReferenced implements Invariant {
    @Override
    public String sentence() {
        return "A slot in use is held by a swap entry, shmem, the swap cache or a swap cache bypass read.";
    }

    @Override
    public String harm() {
        return "swap slot {0} leaks: it is allocated but unreferenced";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.slots().forEach((id, slot) -> {
            if (slot.state() == SlotState.IN_USE) {
                checks.expect(m.users(id) > 0 || m.cachedAt(id) != null || m.claimed(id), id);
            }
        });
    }
}
