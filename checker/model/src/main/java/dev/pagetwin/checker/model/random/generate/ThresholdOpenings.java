package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.fork.Pin;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;

/** Steps that take a machine with tiny thresholds past them: many tags, many pages in swap, and many sharers. */
public final class ThresholdOpenings {
    /** A word has 16 tags. These fill none, or one or two and a part, or enough for each smaller size of object. */
    public static final List<Integer> GRANULES = List.of(3, 8, 17, 35, 35, 64, 131);

    private static final MmId MM = MmId.of(0);
    private static final int PAGES = 6;

    private ThresholdOpenings() {}

    public static Opening any(RandomNumbers random) {
        Bounds bounds = new Bounds(
                        /* mms= */ 5,
                        /* vas= */ 2 * PAGES + 1,
                        /* pages= */ 2 * PAGES,
                        /* slots= */ 2 * PAGES,
                        random.pick(GRANULES),
                        /* tags= */ 16,
                        /* data= */ 16,
                        Profile.DEFAULT)
                .withThresholds(1 + random.nextInt(Bounds.MAX_THRESHOLDS));
        List<Op> ops = new ArrayList<>(List.of(
                new Mmap(MM, Va.of(0), PAGES, Prot.RW, /* mte= */ true),
                new Bulk.Populate(MM, Va.of(0), PAGES, Pfn.of(random.nextInt(PAGES)), /* data= */ 1)));
        ops.addAll(tagSwapAndShare(bounds, PAGES, random));
        return Opening.on("tiny-thresholds", bounds, ops);
    }

    /** For a first process that has filled its first {@code pages}. A step that does not fit them is only rejected. */
    public static List<Op> tagSwapAndShare(Bounds bounds, int pages, RandomNumbers random) {
        List<Op> ops = new ArrayList<>();
        for (int page = 0; page < pages; page++) {
            int objects = random.nextLogUniform(bounds.granules());
            ops.add(new Bulk.SetTags(MM, Va.of(page), /* len= */ 1, objects, /* tag= */ 8 + random.nextInt(8)));
        }
        int first = random.nextInt(pages / 2);
        ops.add(new Bulk.SwapOut(MM, Va.of(first), 1 + random.nextInt(pages - first), SlotId.of(random.nextInt(2))));
        // Pages that come back leave a gap in the store, and go out again into that.
        for (int rounds = random.nextInt(4); rounds > 0; rounds--) {
            Va va = Va.of(first + random.nextInt(pages - first));
            int len = Math.min(1 + random.nextInt(3), pages - va.index());
            ops.add(new Bulk.SwapIn(MM, va, len, Pfn.of(0)));
            ops.add(new Bulk.SwapOut(MM, va, len, SlotId.of(0)));
        }
        // A pin switches the fast loops off, so their slower siblings cross the thresholds.
        if (random.oneIn(3)) {
            ops.add(new Pin(MM, Va.of(random.nextBoolean() ? 0 : pages - 1), /* write= */ true));
        }
        int children = random.nextInt(bounds.mms());
        for (int child = 1; child <= children; child++) {
            ops.add(new Bulk.Fork(MmId.of(random.nextInt(child)), MmId.of(child)));
        }
        return ops;
    }
}
