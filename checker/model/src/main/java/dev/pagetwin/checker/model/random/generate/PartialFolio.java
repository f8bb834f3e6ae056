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

/**
 * A start for random runs: a tagged large folio with one page dropped or replaced. It exposes code that assumes all
 * pages of a folio are alike. A short run from boot would seldom get there with enough steps left.
 */
public record PartialFolio(Preset preset, List<Op> ops) {
    private static final MmId MM = MmId.of(0);

    public static List<PartialFolio> all() {
        List<PartialFolio> starts = new ArrayList<>();
        for (int order : List.of(1, 2)) {
            // The number of PTEs in a contpte block. 0 turns contpte off.
            for (int contPtes : List.of(0, 2)) {
                Preset preset = preset(order, contPtes);
                Va lastPage = Va.of((1 << order) - 1);
                for (Va va : List.of(Va.of(0), lastPage)) {
                    starts.add(new PartialFolio(preset, stepsToDrop(order, va)));
                    starts.add(new PartialFolio(preset, stepsToReplace(order, va)));
                }
            }
        }
        return starts;
    }

    private static Preset preset(int order, int contPtes) {
        int folioPages = 1 << order;
        Bounds bounds = new Bounds(
                        /* mms= */ 2,
                        /* vas= */ 2 * folioPages,
                        /* pages= */ 3 * folioPages,
                        /* slots= */ 2 * folioPages,
                        /* granules= */ 1,
                        /* tags= */ 16,
                        /* data= */ 2,
                        Profile.DEFAULT)
                .withOrder(order)
                .withCont(contPtes);
        return Preset.withAllOperations("partial-folio", "a folio that lacks a page", bounds);
    }

    private static List<Op> stepsToDrop(int order, Va dropped) {
        int folioPages = 1 << order;
        List<Op> ops = new ArrayList<>();
        ops.add(new Mmap(MM, Va.of(0), folioPages, Prot.RW, /* mte= */ true));
        ops.add(new Large.Fault(MM, Va.of(0), order, Pfn.of(0)));
        for (int page = 0; page < folioPages; page++) {
            ops.add(new Stg(MM, Va.of(page), /* granule= */ 0, /* tag= */ 1 + page));
        }
        // The Madvise step only begins the call. The Zap step clears the PTE.
        ops.add(new Madvise(MM, dropped, /* len= */ 1, Advice.DONTNEED));
        ops.add(new Zap(MM));
        return ops;
    }

    private static List<Op> stepsToReplace(int order, Va replaced) {
        List<Op> ops = stepsToDrop(order, replaced);
        Pfn frameAfterFolio = Pfn.of(1 << order);
        ops.add(new Fault(MM, replaced, /* write= */ true, frameAfterFolio));
        return ops;
    }
}
