package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Zap;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * A start state of short runs: a large folio with tags, of which one page was dropped or replaced. Code that takes one
 * page for the whole folio goes wrong there, and random steps seldom get there with steps to spare.
 *
 * @param ops the steps from boot
 */
public record PartialFolio(Preset preset, List<Op> ops) {
    private static final MmId MM = MmId.of(0);

    /** Folios of two and four pages, with and without contpte, that lack their first or last page. */
    public static List<PartialFolio> all() {
        List<PartialFolio> starts = new ArrayList<>();
        for (int order : List.of(1, 2)) {
            for (int contPtes : List.of(0, 2)) {
                Preset preset = preset(order, contPtes);
                for (Va va : List.of(Va.of(0), Va.of((1 << order) - 1))) {
                    starts.add(new PartialFolio(preset, dropping(order, va)));
                    starts.add(new PartialFolio(preset, replacing(order, va)));
                }
            }
        }
        return starts;
    }

    private static Preset preset(int order, int contPtes) {
        int pages = 1 << order;
        Bounds bounds = new Bounds(
                        /* mms= */ 2,
                        2 * pages,
                        3 * pages,
                        2 * pages,
                        /* granules= */ 1,
                        /* tags= */ 16,
                        /* data= */ 2,
                        Profile.DEFAULT)
                .withOrder(order)
                .withCont(contPtes);
        return new Preset("partial-folio", "a folio that lacks a page", bounds, Preset.MORE, Set.of());
    }

    private static List<Op> dropping(int order, Va dropped) {
        List<Op> ops = new ArrayList<>();
        ops.add(new Mmap(MM, Va.of(0), 1 << order, Prot.RW, /* mte= */ true));
        ops.add(new Large.Fault(MM, Va.of(0), order, Pfn.of(0)));
        for (int page = 0; page < 1 << order; page++) {
            ops.add(new Stg(MM, Va.of(page), /* granule= */ 0, /* tag= */ 1 + page));
        }
        ops.add(new Madvise(MM, dropped, 1, Advice.DONTNEED));
        ops.add(new Zap(MM));
        return ops;
    }

    private static List<Op> replacing(int order, Va replaced) {
        List<Op> ops = dropping(order, replaced);
        ops.add(new Fault(MM, replaced, /* write= */ true, Pfn.of(1 << order)));
        return ops;
    }
}
