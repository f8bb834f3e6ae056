package dev.pagetwin.impl.manager;

import static dev.pagetwin.impl.manager.Steps.must;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.manager.ReverseMap.Mapping;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import java.util.List;

/** Splits and migrates a folio that is not pinned. Either fails if the design cannot save the folio's tags. */
final class Migrator {
    private final Parts parts;
    private final KernelView view;
    private final Steps steps;

    Migrator(Parts parts) {
        this.parts = parts;
        view = parts.view;
        steps = parts.steps;
    }

    /** Splits a large folio into single pages, and so frees those that nobody maps. */
    boolean split(@PfnNo int head) {
        int pages = 1 << view.order(head);
        List<Mapping> mappings = parts.rmap.mappingsOf(head);
        if (!isolateAndUnmap(head, mappings)) {
            return false;
        }
        must(steps.split(head));
        remap(mappings);
        for (int i = 0; i < pages; i++) {
            @PfnNo int frame = Ids.pfn(head + i);
            must(steps.migrateFinish(frame));
            freeIfOnlyCached(frame);
            parts.reclaimable.add(frame);
        }
        parts.count(VmEvent.SPLIT, 1);
        return true;
    }

    /** {@code free_folio_and_swap_cache}. A folio stays in the swap cache if the design has failed to save its tags. */
    private void freeIfOnlyCached(@PfnNo int frame) {
        @SlotNo int slot = view.folioSlot(frame);
        if (slot != Ids.NO_SLOT && view.swapCount(slot) == 0 && view.mapcount(frame) == 0) {
            must(steps.freeSwap(frame));
        }
    }

    /** Moves the folio to frames that the caller has taken. They go back to the free lists if that fails. */
    boolean migrate(@PfnNo int head, @PfnNo int to, VmEvent reason) {
        int pages = 1 << view.order(head);
        List<Mapping> mappings = parts.rmap.mappingsOf(head);
        if (!isolateAndUnmap(head, mappings)) {
            for (int i = 0; i < pages; i++) {
                parts.frames.put(Ids.pfn(to + i));
            }
            return false;
        }
        must(steps.migrateCopy(head, to));
        for (int i = 0; i < pages; i++) {
            parts.bytes.copy(Ids.pfn(to + i), Ids.pfn(head + i));
            parts.referenced[to + i] = parts.referenced[head + i];
        }
        must(steps.migrateMove(head));
        remap(mappings);
        must(steps.migrateFinish(head));
        parts.reclaimable.add(to);
        parts.count(reason, pages);
        return true;
    }

    private boolean isolateAndUnmap(@PfnNo int head, List<Mapping> mappings) {
        must(steps.migrateIsolate(head));
        for (int i = 0; i < mappings.size(); i++) {
            Mapping mapping = mappings.get(i);
            if (!Steps.succeeds(steps.migrateUnmap(mapping.mm(), mapping.va()))) {
                remap(mappings.subList(0, i));
                must(steps.migrateFinish(head));
                return false;
            }
        }
        return true;
    }

    private void remap(List<Mapping> mappings) {
        for (Mapping mapping : mappings) {
            must(steps.migrateRemap(mapping.mm(), mapping.va()));
        }
    }
}
