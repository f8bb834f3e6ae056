package dev.pagetwin.spec.op.vma;

import static dev.pagetwin.spec.id.Rejection.PTE_LOCKED;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.state.Call.Protecting;
import dev.pagetwin.spec.state.MmId;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * mprotect enters {@code mte_sync_tags} for an untagged page, and is suspended before it takes {@code PG_mte_lock}.
 * Another process can now initialise the page's tags, and store its own. If one does, this call loses the race in
 * {@code try_page_mte_tagging}, and {@code mprotect.change-pte} must leave the tags alone. If none does,
 * {@code mprotect.clear-tags} follows. Locks: the page table lock, until {@code mprotect.change-pte}.
 */
@Operation(kernel = "mte_sync_tags", text = "{mm} finds its page untagged, and is about to clear the tags")
public record TagInit(MmId mm) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = new Mprotect.ClearTags(mm).guard(m);
        return rejection == null && m.call(mm, Protecting.class).sawUntagged() ? PTE_LOCKED : rejection;
    }

    @Override
    public Outcome step(Machine m) {
        Protecting call = m.call(mm, Protecting.class);
        return Outcome.ok(m.withCall(
                mm, new Protecting(call.next(), call.last(), /* clearing= */ false, /* sawUntagged= */ true)));
    }
}
