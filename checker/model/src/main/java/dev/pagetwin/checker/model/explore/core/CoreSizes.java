package dev.pagetwin.checker.model.explore.core;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.core.ContpteBlocks;
import dev.pagetwin.spec.core.ContpteBlocks.Page;
import dev.pagetwin.spec.core.DynamicTagStorage;
import dev.pagetwin.spec.core.DynamicTagStorage.Block;
import dev.pagetwin.spec.core.TaggedSwap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/** The sizes at which {@link CoreExplorer} searches each core. A separate proof by induction covers larger ones. */
public final class CoreSizes {
    private CoreSizes() {}

    /** The swap core comes in two sizes, because fork needs two processes and mremap needs two addresses. */
    public static List<SizedCore> all() {
        return List.of(
                swap(/* processes= */ 2, /* addresses= */ 1),
                swap(/* processes= */ 1, /* addresses= */ 2),
                contpte(),
                tagStorage());
    }

    public static SizedCore swap(int processes, int addresses) {
        Bounds bounds = new Bounds(
                processes,
                addresses,
                /* pages= */ 2,
                /* slots= */ 2,
                /* granules= */ 1,
                /* tags= */ 2,
                /* data= */ 1,
                Profile.DEFAULT);
        return new SizedCore("mms=" + processes + " vas=" + addresses, SwapStates.empty(), swapSteps(bounds));
    }

    /** An int argument is a tag. */
    static List<CoreStep> swapSteps(Bounds bounds) {
        return CoreStep.withAllArguments(
                TaggedSwap.class,
                Map.of(
                        TaggedSwap.Address.class, SwapStates.addresses(bounds),
                        MmId.class, bounds.mmIds(),
                        Va.class, bounds.vaIds(),
                        Pfn.class, bounds.pfns(),
                        SlotId.class, bounds.slotIds(),
                        int.class, IntStream.range(0, bounds.tags()).boxed().toList()));
    }

    /**
     * {@link ContpteBlocks} with one contpte block of two PTEs, two protections and four pages. The pages form two
     * aligned physical blocks of two. The first three pages belong to folio 0, and the last to folio 1.
     */
    private static SizedCore contpte() {
        List<ContpteBlocks.Address> addresses =
                List.of(new ContpteBlocks.Address(0, 0), new ContpteBlocks.Address(0, 1));
        // The arguments are: new Page(folio, physical block, index in that block).
        List<Page> pages = List.of(new Page(0, 0, 0), new Page(0, 0, 1), new Page(0, 1, 0), new Page(1, 1, 1));
        List<Integer> protections = List.of(0, 1);
        return new SizedCore(
                "one block of two PTEs",
                new ContpteBlocks(
                        Set.copyOf(addresses),
                        /* ptes= */ Map.of(),
                        /* held= */ Map.of(),
                        /* unflushed= */ Set.of(),
                        /* tlb= */ Set.of()),
                CoreStep.withAllArguments(
                        ContpteBlocks.class,
                        Map.of(ContpteBlocks.Address.class, addresses, Page.class, pages, int.class, protections)));
    }

    /**
     * {@link DynamicTagStorage} with four pages of data (frames 0 to 3) and two blocks of tag storage (frames 4 to 6).
     * The large block (frames 4 and 5) holds the tags of frames 0 and 1. The small block (frame 6) holds the tags of
     * frames 2 and 3.
     */
    private static SizedCore tagStorage() {
        List<Pfn> frames = Pfn.first(7);
        Block large = new Block(frames.get(4));
        Block small = new Block(frames.get(6));
        Map<Pfn, Block> blockHoldingTags =
                Map.of(frames.get(0), large, frames.get(1), large, frames.get(2), small, frames.get(3), small);
        Map<Pfn, Block> enclosingBlock = Map.of(frames.get(4), large, frames.get(5), large, frames.get(6), small);
        // A folio of one page and a folio of two pages start at each data frame.
        int dataFrames = blockHoldingTags.size();
        List<Set<Pfn>> folios = new ArrayList<>();
        for (int first = 0; first < dataFrames; first++) {
            folios.add(Set.of(frames.get(first)));
            folios.add(new LinkedHashSet<>(frames.subList(first, first + 2)));
        }
        return new SizedCore(
                "four pages and two blocks",
                new DynamicTagStorage(
                        blockHoldingTags,
                        enclosingBlock,
                        /* allocated= */ Set.of(),
                        /* tagBlocks= */ Set.of(),
                        /* reserving= */ Set.of(),
                        /* reserved= */ Set.of(),
                        /* tagged= */ Set.of(),
                        /* parked= */ Set.of()),
                CoreStep.withAllArguments(
                        DynamicTagStorage.class,
                        Map.of(Pfn.class, frames, Block.class, List.of(large, small), Set.class, folios)));
    }
}
