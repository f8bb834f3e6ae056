package dev.pagetwin.checker.model.random.bulk;

import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.design.StoreDesign;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.bulk.Bulk;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Large;
import dev.pagetwin.spec.op.Mlock;
import dev.pagetwin.spec.op.Mmap;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Pin;
import dev.pagetwin.spec.op.Swapon;
import dev.pagetwin.spec.op.ZeroPage;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Generates the chains of a {@link BulkCheck}. Many short chains have arguments near the edges of page table blocks, of
 * words of 64 slots and of swap devices. A few chains fill and drain the tag store in waves, with pages of real size.
 */
final class BulkChains {
    private static final int EDGE_CHAINS = 270;
    private static final int RANDOM_CALLS = 10;
    private static final int WAVES = 3;

    private static final List<Design> DESIGNS = List.of(Reference.MTE, StoreDesign.SLAB, StoreDesign.COMPRESSED);
    private static final Profile SYNC_DEVICE =
            new Profile(Profile.SaveAt.WRITEBACK, /* slotCache= */ false, Profile.Device.SYNC);
    private static final Profile SAVE_AT_UNMAP =
            new Profile(Profile.SaveAt.UNMAP, /* slotCache= */ false, Profile.Device.ASYNC);

    // All address spaces share one array of PTEs. With 42 pages each, a block starts at page 8 of mm 12 and at page 16
    // of mm 24. So the specification stays small, and fork's source and destination have different edges.
    private static final int VAS = 42;
    private static final int PARENT = PageTables.BLOCK / VAS;
    private static final int CHILD = 2 * PageTables.BLOCK / VAS;
    private static final int EDGE = PageTables.BLOCK % VAS;
    private static final int MAPPED_PAGES = 2 * EDGE + 2;
    private static final int FRAMES = Long.SIZE + 8;
    private static final List<Integer> ADDRESSES =
            List.of(0, EDGE - 3, EDGE - 1, EDGE, EDGE, EDGE + 1, 2 * EDGE, MAPPED_PAGES);

    /** In both layouts, {@link #EDGE} pages from {@code firstSlot} exactly fill a device or a slot word. */
    private record SwapLayout(int devices, int slots, int firstSlot) {
        static final SwapLayout TWO_SMALL_DEVICES = new SwapLayout(2, 2 * EDGE, 0);
        static final SwapLayout ONE_LARGE_DEVICE = new SwapLayout(1, Long.SIZE + 8, Long.SIZE - EDGE);
    }

    private final SplittableRandom random;

    private BulkChains(long seed) {
        random = new SplittableRandom(seed);
    }

    /** The small machines come first, because their failures are easier to read. */
    static List<BulkChain> generate(long seed) {
        BulkChains generator = new BulkChains(seed);
        List<BulkChain> chains = new ArrayList<>();
        for (int i = 0; i < EDGE_CHAINS; i++) {
            chains.add(generator.edgeChain(DESIGNS.get(i % DESIGNS.size())));
        }
        // A slab's chunk holds the tags of 4 pages of 64K, 16 of 16K or 64 of 4K. The fifth chunk enlarges its table.
        for (Design design : DESIGNS) {
            chains.add(generator.waveChain(design, SYNC_DEVICE, /* granules= */ 4096, /* pages= */ 20));
            chains.add(generator.waveChain(design, SAVE_AT_UNMAP, /* granules= */ 1024, /* pages= */ 36));
            chains.add(generator.waveChain(design, Profile.DEFAULT, /* granules= */ 256, /* pages= */ 80));
        }
        return chains;
    }

    // ---- edges

    private BulkChain edgeChain(Design design) {
        SwapLayout swap = pick(List.of(SwapLayout.TWO_SMALL_DEVICES, SwapLayout.ONE_LARGE_DEVICE));
        Profile profile = oneIn(7) ? SAVE_AT_UNMAP : pick(List.of(Profile.DEFAULT, SYNC_DEVICE));
        Bounds bounds = new Bounds(CHILD + 1, VAS, FRAMES, swap.slots, 3, 16, 16, profile);
        List<BulkCall> calls = startState(swap);
        for (int i = 0; i < RANDOM_CALLS; i++) {
            calls.add(edgeCall(swap));
        }
        return new BulkChain(design, bounds.withDevices(swap.devices).withOrder(1), calls);
    }

    /** Maps the parent's pages. Most stay untagged, as the fast loops of swap require. */
    private List<BulkCall> startState(SwapLayout swap) {
        int firstTagged = pick(MAPPED_PAGES, MAPPED_PAGES, MAPPED_PAGES, EDGE + 2, 0);
        List<BulkCall> calls = new ArrayList<>();
        calls.add(BulkCall.fork(0, PARENT));
        calls.add(BulkCall.mmap(parentSpan(0, MAPPED_PAGES + 1), /* mte= */ false));
        calls.add(BulkCall.mprotect(parentSpan(firstTagged, MAPPED_PAGES + 1), Prot.RW, /* mte= */ true));
        int va = pick(0, 0, 0, EDGE);
        int end = pick(MAPPED_PAGES, MAPPED_PAGES, MAPPED_PAGES, 2 * EDGE, EDGE);
        int firstWithTags = Math.max(va, firstTagged);
        while (va < end) {
            // Each piece has a value of its own, so that a page in the wrong place shows.
            int next = Math.min(end, va + random.nextInt(1, MAPPED_PAGES));
            calls.add(BulkCall.populate(parentSpan(va, next), va, 1 + va % 15));
            va = next;
            if (va < end && oneIn(6)) {
                calls.add(BulkCall.step(new ZeroPage.Fault(MmId.of(PARENT), Va.of(va++))));
            }
        }
        if (firstWithTags < end) {
            calls.add(BulkCall.setTags(parentSpan(firstWithTags, end), tagRuns(1)));
        }
        int swappedPages = pick(0, 0, EDGE, MAPPED_PAGES, MAPPED_PAGES);
        if (swappedPages > 0) {
            calls.add(BulkCall.swapOut(parentSpan(0, swappedPages), swap.firstSlot));
        }
        return calls;
    }

    private BulkCall edgeCall(SwapLayout swap) {
        int mm = oneIn(6) ? CHILD : PARENT;
        PageSpan span = spanBetween(mm, pick(ADDRESSES), pick(ADDRESSES));
        int frame = pick(0, MAPPED_PAGES, 2 * MAPPED_PAGES, Long.SIZE - 2);
        return switch (pick(CallKind.WEIGHTED)) {
            case FORK -> BulkCall.fork(mm, mm == PARENT ? CHILD : PARENT);
            case EXIT -> BulkCall.exit(pick(PARENT, CHILD));
            case MUNMAP -> BulkCall.munmap(span);
            case MPROTECT ->
                BulkCall.mprotect(span, pick(List.of(Prot.RW, Prot.RW, Prot.RO, Prot.NONE)), /* mte= */ oneIn(2));
            case MREMAP ->
                BulkCall.mremap(
                        span,
                        Math.max(1, span.len() + pick(-1, 0, 1)),
                        pick(Ids.NO_VPN, 0, EDGE - 1, EDGE, 2 * EDGE - 1, VAS - MAPPED_PAGES));
            case MOVE_ONTO_EDGE -> moveOntoEdge();
            case POPULATE -> BulkCall.populate(span, Math.min(frame, FRAMES - span.len()), random.nextInt(16));
            case SET_TAGS -> BulkCall.setTags(span, tagRuns(1));
            case SWAP_OUT ->
                BulkCall.swapOut(span, pick(0, Long.SIZE - EDGE, Long.SIZE - 3, Long.SIZE - 1, Long.SIZE) % swap.slots);
            case SWAP_IN -> BulkCall.swapIn(span, frame);
            case SWAPOFF -> BulkCall.swapoff(random.nextInt(swap.devices), frame);
            case SINGLE_STEP -> BulkCall.step(singleStep(span));
        };
    }

    /** Moves PTEs from within a block to both sides of an edge. Random ranges rarely do, because they overlap. */
    private BulkCall moveOntoEdge() {
        int len = pick(2, 3, 4);
        return BulkCall.mremap(new PageSpan(PARENT, pick(0, EDGE + 2), len), len, EDGE - len / 2);
    }

    private enum CallKind {
        FORK(2),
        EXIT(1),
        MUNMAP(2),
        MPROTECT(3),
        MREMAP(4),
        MOVE_ONTO_EDGE(1),
        POPULATE(4),
        SET_TAGS(2),
        SWAP_OUT(6),
        SWAP_IN(8),
        SWAPOFF(3),
        SINGLE_STEP(3);

        /** Each kind as many times as its weight. */
        static final List<CallKind> WEIGHTED = Stream.of(values())
                .flatMap(kind -> Collections.nCopies(kind.weight, kind).stream())
                .toList();

        private final int weight;

        CallKind(int weight) {
            this.weight = weight;
        }
    }

    /** A step that {@link Bulk} lacks. Most create a PTE, page or VMA that ends a run. */
    private Op singleStep(PageSpan span) {
        MmId mm = MmId.of(span.mm());
        Va va = Va.of(span.va());
        return pick(List.<Op>of(
                new Mmap(mm, va, span.len(), Prot.RW, /* mte= */ false),
                new Mlock(mm, va, span.len()),
                new Pin(mm, va, /* write= */ true),
                new ZeroPage.Fault(mm, va),
                new Large.Fault(mm, va, 1, Pfn.of(Long.SIZE)),
                new Swapon(SwapDeviceId.of(0))));
    }

    private static PageSpan parentSpan(int va, int end) {
        return new PageSpan(PARENT, va, end - va);
    }

    // ---- waves

    /** Saves incompressible tags for all pages, replaces a range of them in each wave, and reads everything back. */
    private BulkChain waveChain(Design design, Profile profile, int granules, int pages) {
        PageSpan mapping = new PageSpan(0, 0, pages);
        List<BulkCall> calls = new ArrayList<>();
        calls.add(BulkCall.mmap(mapping, /* mte= */ true));
        calls.add(BulkCall.populate(mapping, 0, 1));
        calls.add(BulkCall.setTags(mapping, tagRuns(1)));
        calls.add(BulkCall.swapOut(mapping, 0));
        for (int wave = 0; wave < WAVES; wave++) {
            int len = random.nextInt(pages / 4, pages / 2);
            PageSpan span = new PageSpan(0, random.nextInt(pages - len + 1), len);
            calls.add(BulkCall.munmap(span));
            calls.add(BulkCall.mmap(span, /* mte= */ true));
            calls.add(BulkCall.populate(span, 0, 2 + wave));
            // The length of the runs selects the size class of the compressed store. The last page keeps tag 0.
            int runLength = 1 + random.nextInt(granules >> random.nextInt(8));
            calls.add(BulkCall.setTags(new PageSpan(0, span.va(), len - 1), tagRuns(runLength)));
            // These size classes are the same in each wave, so that their objects are reused.
            calls.add(BulkCall.setTags(new PageSpan(0, span.va(), len / 2), tagRuns(granules / 16)));
            calls.add(BulkCall.setTags(new PageSpan(0, span.va(), len / 4), tagRuns(1)));
            calls.add(BulkCall.swapOut(span, 0));
        }
        // A design that saves at unmap overwrites the saved tags of a shared page.
        calls.add(BulkCall.swapIn(new PageSpan(0, 0, pages / 4), 0));
        calls.add(BulkCall.fork(0, 1));
        calls.add(BulkCall.swapOut(mapping, 0));
        calls.add(BulkCall.swapOut(new PageSpan(1, 0, pages), 0));
        calls.add(BulkCall.exit(1));
        calls.add(BulkCall.swapoff(0, 0));
        // A freed slot that waits in the swap slot cache is not allocated again.
        int slots = profile.slotCache() ? WAVES * pages : pages;
        return new BulkChain(design, new Bounds(2, pages, pages, slots, granules, 16, 16, profile), calls);
    }

    // ---- random values

    private static PageSpan spanBetween(int mm, int from, int to) {
        return new PageSpan(mm, Math.min(from, to), Math.max(1, Math.abs(to - from)));
    }

    private RandomTagRuns tagRuns(int runLength) {
        return new RandomTagRuns(runLength, random.nextInt(1000));
    }

    private boolean oneIn(int chances) {
        return random.nextInt(chances) == 0;
    }

    private int pick(int... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
