package dev.pagetwin.spec.op.access;

import static dev.pagetwin.spec.op.Actor.PROGRAM;
import static dev.pagetwin.spec.op.Operation.HARDWARE;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.HeapTags;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.AccessFlags;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Tags;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Tags a whole page as a heap of objects, with the {@link HeapTags}. One object for each granule gives tags that do not
 * compress. Modelled as atomic. Locks: none.
 *
 * @param objects the number of runs of equal tags, 1 to the granules of a page
 * @param tag the highest tag that an object may get, 0 to 15
 */
@Operation(kernel = HARDWARE, by = PROGRAM, text = "{mm} tags a heap in {va}")
public record TagHeap(MmId mm, Va va, int objects, int tag) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        return new Stg(mm, va, 0, tag).guard(m);
    }

    @Override
    public Outcome step(Machine m) {
        Pfn page = m.mm(mm).presentAt(va).page();
        Tags tags = Tags.of(HeapTags.of(m.bounds().granules(), objects, tag));
        return Outcome.ok(AccessFlags.markYoungAndDirty(m, mm, va)
                .withPage(page, m.page(page).withTags(tags))
                .withGhost(mm, va, ghost -> ghost.withTags(tags)));
    }
}
