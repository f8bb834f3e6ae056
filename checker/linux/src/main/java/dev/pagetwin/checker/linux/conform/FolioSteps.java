package dev.pagetwin.checker.linux.conform;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Batch;
import dev.pagetwin.spec.op.LazyFree;
import dev.pagetwin.spec.op.Migrate;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Pageout;
import dev.pagetwin.spec.op.Pmd;
import dev.pagetwin.spec.op.Reclaim;
import dev.pagetwin.spec.op.Split;
import dev.pagetwin.spec.op.ZeroPage;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Reclaim, migration and splitting of one folio, as operations of the model. Each ends with the folio unlocked. */
final class FolioSteps {
    private record Address(MmId mm, Va va) {}

    private FolioSteps() {}

    /** The first pages of the folios that a process maps in a range. */
    static List<Pfn> mappedAt(Machine m, MmId mm, List<Va> range) {
        Set<Pfn> folios = new LinkedHashSet<>();
        for (Va va : range) {
            Pfn page = m.mm(mm).page(va);
            if (page != null) {
                folios.add(m.head(page));
            }
        }
        return List.copyOf(folios);
    }

    private static List<Address> mappings(Machine m, Pfn folio) {
        List<Address> mappings = new ArrayList<>();
        for (MmId mm : m.mms().keys()) {
            for (Va va : m.mm(mm).ptes().keys()) {
                Pfn page = m.mm(mm).page(va);
                if (page != null && m.head(page).equals(folio)) {
                    mappings.add(new Address(mm, va));
                }
            }
        }
        return mappings;
    }

    /** Attempts an operation on each PTE of a folio, as {@code rmap_walk} does. */
    private static Machines walk(Machines now, Pfn folio, Class<? extends Op> type) {
        return now.forEach(m -> mappings(m, folio), (next, pte) -> next.attempt(type, pte.mm(), pte.va()));
    }

    /** Reclaim may pass a folio over, discard it, write it to swap, and then free it. */
    static Machines reclaim(Machines now, Pfn folio) {
        Machines discarded = walk(walk(now, folio, Batch.Discard.class), folio, LazyFree.Discard.class);
        Machines anonymous = discarded.take(Reclaim.AddToSwap.class, folio).or(now.take(Reclaim.Isolate.class, folio));
        Machines shmem = now.take(Pageout.Isolate.class, folio).repeat(Pageout.Unmap.class);
        Machines written = walk(anonymous, folio, Pmd.Split.class)
                .repeat(Reclaim.Unmap.class)
                .or(shmem.take(Pageout.Writepage.class, folio))
                .attempt(Reclaim.Writeback.class, folio)
                .attempt(Reclaim.EndWriteback.class, folio)
                .attempt(Reclaim.Isolate.class, folio);
        return now.or(discarded)
                .or(shmem.take(Pageout.Putback.class, folio))
                .or(written.maybe(Reclaim.Drop.class, folio).attempt(Reclaim.Putback.class, folio));
    }

    /** Migrates a folio up to the last step, which differs for a soft offline. */
    static Machines migrate(Machines now, Pfn folio) {
        return now.take(Migrate.Isolate.class, folio)
                .repeat(Pmd.Unmap.class)
                .repeat(Migrate.Unmap.class)
                .attempt(Migrate.Copy.class, folio)
                .attempt(Migrate.Move.class, folio)
                .attempt(Migrate.Undo.class, folio)
                .repeat(Pmd.Remap.class)
                .repeat(Migrate.Remap.class);
    }

    /** A large folio may be split into single pages, and those that are zero-filled may give way to the zero page. */
    static Machines maybeSplit(Machines now, Pfn folio) {
        Machines isolated =
                now.where(m -> !m.free(folio) && m.folio(folio).large()).take(Migrate.Isolate.class, folio);
        Machines split = walk(isolated, folio, Pmd.Split.class)
                .repeat(Migrate.Unmap.class)
                .attempt(Split.class, folio);
        return now.or(split.or(split.repeat(ZeroPage.Remap.class))
                .repeat(Migrate.Remap.class)
                .repeat(Migrate.Finish.class));
    }
}
