package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** Steps from boot that set up a relation between sizes or numbers, which independent random choices seldom meet. */
public record Opening(Preset preset, List<Op> ops) {
    private static final MmId MM = MmId.of(0);
    private static final Va START = Va.of(0);
    private static final int MAX_SCATTERED_PAGES = 6;

    /** The sizes of a contpte block in short runs. */
    static final List<Integer> TINY_BLOCKS = List.of(2, 4);

    public static final Bounds SCATTERED = machine(/* vas= */ 12, /* frames= */ 20, /* slots= */ 16);

    private static Bounds machine(int vas, int frames, int slots) {
        return new Bounds(
                /* mms= */ 2, vas, frames, slots, /* granules= */ 1, /* tags= */ 16, /* data= */ 16, Profile.DEFAULT);
    }

    public static Opening on(String name, Bounds bounds, List<Op> ops) {
        return new Opening(
                new Preset(name, "a relation of sizes or numbers", bounds, Preset.OPTIONAL_PATHS, Set.of()), ops);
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

    /** Only some pages have tags, since the others were in swap before the VMA became tagged. */
    public static Opening scatteredPages(RandomNumbers random) {
        int pages = 2 + random.nextInt(MAX_SCATTERED_PAGES - 1);
        List<Integer> frames = inSomeOrder(pages, random);
        List<Integer> slots = inSomeOrder(pages, random);
        List<Op> ops = new ArrayList<>(List.of(new Mmap(MM, START, pages, Prot.RW, /* mte= */ false)));
        List<Op> onceTagged = new ArrayList<>(List.of(new Bulk.Mprotect(MM, START, pages, Prot.RW, /* mte= */ true)));
        for (int page = 0; page < pages; page++) {
            Va va = Va.of(page);
            ops.add(new Bulk.Populate(MM, va, /* len= */ 1, Pfn.of(frames.get(page)), /* data= */ 1 + page));
            Op swapOut = new Bulk.SwapOut(MM, va, /* len= */ 1, SlotId.of(slots.get(page)));
            if (random.nextBoolean()) {
                ops.add(swapOut);
            } else {
                onceTagged.add(new Bulk.SetTags(MM, va, /* len= */ 1, /* objects= */ 1, /* tag= */ 1 + page));
                if (!random.oneIn(4)) {
                    onceTagged.add(swapOut);
                }
            }
        }
        ops.addAll(onceTagged);
        // Without access no PTE exposes tags, so even a tagged VMA takes the fast loops.
        ops.add(new Bulk.Mprotect(MM, START, pages, random.pick(List.of(Prot.NONE, Prot.RW)), /* mte= */ true));
        ops.add(random.nextBoolean() ? new Bulk.Swapoff(SwapDeviceId.FIRST, Pfn.of(0)) : otherCall(pages, random));
        return on("scattered-pages", SCATTERED, ops);
    }

    private static Op otherCall(int pages, RandomNumbers random) {
        return random.pick(List.<Op>of(
                new Bulk.SwapIn(MM, START, pages, Pfn.of(0)),
                new Bulk.SwapOut(MM, START, pages, SlotId.of(0)),
                new Bulk.Fork(MM, MmId.of(1)),
                new Bulk.Mremap(MM, START, pages, pages, Va.of(MAX_SCATTERED_PAGES)),
                new Bulk.Munmap(MM, START, pages)));
    }

    private static List<Integer> inSomeOrder(int count, RandomNumbers random) {
        int stride = 1 + random.nextInt(2);
        List<Integer> numbers = new ArrayList<>(
                IntStream.range(0, count).mapToObj(i -> i * stride).toList());
        switch (random.nextInt(3)) {
            case 0 -> Collections.reverse(numbers);
            case 1 -> Collections.shuffle(numbers, random);
            default -> {}
        }
        return numbers;
    }
}
