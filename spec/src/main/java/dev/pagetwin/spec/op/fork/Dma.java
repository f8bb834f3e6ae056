package dev.pagetwin.spec.op.fork;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Actor.PROGRAM;
import static dev.pagetwin.spec.op.Operation.HARDWARE;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.PinnedPage;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A device writes data to a pinned page; every process that maps the page must see it. Tags are unchanged. Drivers
 * dirty the page on unpin ({@code unpin_user_pages_dirty_lock}); the model does so at once, as nothing can clean a
 * pinned page. Locks: none.
 *
 * @param mm the process that has pinned the page
 * @param va the address at which the page was pinned
 * @param data the page's new data, which the model represents by one number
 */
@Operation(kernel = HARDWARE, by = PROGRAM, text = "the device stores to the page pinned at {va} of {mm}")
public record Dma(MmId mm, Va va, int data) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        if (!m.alive(mm)) {
            return NO_SUCH_MM;
        }
        PinnedPage pin = m.mm(mm).pins().get(va);
        if (pin == null) {
            return NOT_PINNED;
        }
        return pin.write() ? null : NOT_PERMITTED;
    }

    @Override
    public Outcome step(Machine m) {
        Pfn page = m.mm(mm).pins().at(va).page();
        Machine out = m.withPage(page, m.page(page).withData(data))
                .withFolio(page, m.folio(page).withDirty(true));
        Offset offset = m.file().offsetOf(page);
        if (offset != null) {
            // The page belongs to the model's shmem file, which has one ghost for each offset.
            var expected = out.file().ghost().at(offset).withData(data);
            return Outcome.ok(out.withFile(out.file().withGhost(offset, expected)));
        }
        // A private page has a ghost at each address that maps it.
        for (MmId id : m.mms().keys()) {
            for (Va address : m.mm(id).ptes().keys()) {
                var entry = m.mm(id).present(address);
                boolean mapsPage = entry != null && entry.page().equals(page);
                if (mapsPage) {
                    out = out.withGhost(id, address, expected -> expected.withData(data));
                }
            }
        }
        return Outcome.ok(out);
    }
}
