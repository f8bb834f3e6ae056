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

/**
 * Builds each core (a small specification of one subject) at the size at which {@link CoreExplorer} searches it: a
 * start state, and the values that the parameters of its steps may take. Only the proof covers larger sizes.
 */
public final class CoreSizes {
    private CoreSizes() {}

    /** The searches of a default {@code check}. Swap needs two processes for fork, and two addresses for mremap. */
    public static List<SizedCore> all() {
        return List.of(swap(2, 1), swap(1, 2), contpte(), tagStorage());
    }

    /** {@link TaggedSwap} with two frames, two slots and two tags. */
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
     * {@link ContpteBlocks} with one block of two PTEs, two protections and four pages. Folio 0 fills physical block 0
     * and the first page of block 1. Folio 1 has the second page of block 1.
     */
    private static SizedCore contpte() {
        List<ContpteBlocks.Address> addresses =
                List.of(new ContpteBlocks.Address(0, 0), new ContpteBlocks.Address(0, 1));
        // A page is its folio, its physical block and its index in that block.
        List<Page> pages = List.of(new Page(0, 0, 0), new Page(0, 0, 1), new Page(0, 1, 0), new Page(1, 1, 1));
        return new SizedCore(
                "one block of two PTEs",
                new ContpteBlocks(Set.copyOf(addresses), Map.of(), Map.of(), Set.of(), Set.of()),
                CoreStep.withAllArguments(
                        ContpteBlocks.class,
                        Map.of(ContpteBlocks.Address.class, addresses, Page.class, pages, int.class, List.of(0, 1))));
    }

    /**
     * {@link DynamicTagStorage} with seven frames. Frames 0 to 3 hold data. The tags of 0 and 1 are in the large block,
     * frames 4 and 5. The tags of 2 and 3 are in the small block, frame 6. A folio has one page or two.
     */
    private static SizedCore tagStorage() {
        List<Pfn> frames = Pfn.first(7);
        Block large = new Block(frames.get(4));
        Block small = new Block(frames.get(6));
        Map<Pfn, Block> tagsIn =
                Map.of(frames.get(0), large, frames.get(1), large, frames.get(2), small, frames.get(3), small);
        Map<Pfn, Block> partOf = Map.of(frames.get(4), large, frames.get(5), large, frames.get(6), small);
        List<Set<Pfn>> folios = new ArrayList<>();
        for (int first = 0; first < tagsIn.size(); first++) {
            folios.add(Set.of(frames.get(first)));
            folios.add(new LinkedHashSet<>(frames.subList(first, first + 2)));
        }
        return new SizedCore(
                "four pages and two blocks",
                new DynamicTagStorage(tagsIn, partOf, Set.of(), Set.of(), Set.of(), Set.of(), Set.of(), Set.of()),
                CoreStep.withAllArguments(
                        DynamicTagStorage.class,
                        Map.of(Pfn.class, frames, Block.class, List.of(large, small), Set.class, folios)));
    }
}
