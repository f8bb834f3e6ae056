package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;

/** Steps from boot that set up a relation between sizes or numbers, which independent random choices seldom meet. */
public record Opening(Preset preset, List<Op> ops) {
    private static final MmId MM = MmId.of(0);
    private static final Va START = Va.of(0);

    /** The sizes of a contpte block in short runs. */
    static final List<Integer> TINY_BLOCKS = List.of(2, 4);

    private static Bounds machine(int vas, int frames, int slots) {
        return new Bounds(
                /* mms= */ 2, vas, frames, slots, /* granules= */ 1, /* tags= */ 16, /* data= */ 16, Profile.DEFAULT);
    }

    public static Opening on(String name, Bounds bounds, List<Op> ops) {
        return new Opening(Preset.withAllOperations(name, "a relation of sizes or numbers", bounds), ops);
    }

    /** One machine each for a folio that is smaller than a contpte block, as large, and larger. */
    static List<Bounds> machinesWithBlock(int contPtes) {
        int orderOfBlock = Integer.numberOfTrailingZeros(contPtes);
        return IntStream.rangeClosed(Math.max(1, orderOfBlock - 1), orderOfBlock + 1)
                .mapToObj(order -> machine(3 * (1 << order) + 2 * contPtes, 2 << order, 1 << order)
                        .withOrder(order)
                        .withCont(contPtes))
                .toList();
    }

    /** A folio that mremap moves out of line by each power of two up to a block, in one batch and PTE by PTE. */
    static List<Opening> movedFolios(Bounds bounds) {
        int pages = 1 << bounds.order();
        List<Opening> openings = new ArrayList<>();
        for (int offset = 1; offset <= bounds.cont(); offset *= 2) {
            List<List<Op>> ways = List.of(
                    List.of(new Batch.Move(MM)), Collections.nCopies(pages, new Mremap.MovePte(MM, Op.Alloc.OK)));
            for (List<Op> moves : ways) {
                List<Op> ops = new ArrayList<>();
                ops.add(new Mmap(MM, START, pages, Prot.RW, /* mte= */ true));
                ops.add(new Large.Fault(MM, START, bounds.order(), Pfn.of(0)));
                ops.add(new Mremap(MM, START, pages, pages, Va.of(2 * pages + offset)));
                ops.addAll(moves);
                openings.add(on("moved-folio", bounds, ops));
            }
        }
        return openings;
    }

    public static Opening movedFolio(RandomNumbers random) {
        return random.pick(movedFolios(random.pick(machinesWithBlock(random.pick(TINY_BLOCKS)))));
    }
}
