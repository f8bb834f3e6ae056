package dev.pagetwin.spec.op.swap;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Swap readahead reads a slot into the swap cache; tags are not restored yet. */
@Operation(kernel = "read_swap_cache_async", text = "{slot} is read ahead into {page}")
public record Readahead(SlotId slot, Pfn page) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = SlotReads.canReadSlot(m, slot);
        return rejection == null ? Guards.canAllocate(m, page, /* tagged= */ false) : rejection;
    }

    @Override
    public Outcome step(Machine m) {
        return Outcome.ok(
                SlotReads.readIntoNewFolio(m, slot, page, /* order= */ 0, /* tagged= */ false, /* bypass= */ false));
    }
}
