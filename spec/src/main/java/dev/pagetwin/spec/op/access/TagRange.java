package dev.pagetwin.spec.op.access;

import static dev.pagetwin.spec.op.Actor.PROGRAM;
import static dev.pagetwin.spec.op.Operation.HARDWARE;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.TagSpan;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.AccessFlags;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Tags;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Sets a range of granules to one tag, as a heap allocator does. Modelled as atomic. Locks: none.
 *
 * @param tag 0 to 15
 */
@Operation(kernel = HARDWARE, by = PROGRAM, text = "{mm} tags a granule range of {va}")
public record TagRange(MmId mm, Va va, TagSpan granules, int tag) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        return new Stg(mm, va, 0, tag).guard(m);
    }

    @Override
    public Outcome step(Machine m) {
        Pfn page = m.mm(mm).presentAt(va).page();
        Page content = m.page(page);
        return Outcome.ok(AccessFlags.markYoungAndDirty(m, mm, va)
                .withPage(page, content.withTags(tagged(content.tags())))
                .withGhost(mm, va, ghost -> ghost.withTags(tagged(ghost.tags()))));
    }

    private Tags tagged(Tags before) {
        return before.with(granules.first(before.granules()), granules.end(before.granules()), tag);
    }
}
