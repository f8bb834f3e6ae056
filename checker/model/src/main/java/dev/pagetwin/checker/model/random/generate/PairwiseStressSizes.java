package dev.pagetwin.checker.model.random.generate;

import static dev.pagetwin.checker.model.random.generate.StressMachines.FEW_FRAMES;
import static dev.pagetwin.checker.model.random.generate.StressMachines.FEW_GRANULES;
import static dev.pagetwin.checker.model.random.generate.StressMachines.GRANULES_16K;
import static dev.pagetwin.checker.model.random.generate.StressMachines.GRANULES_4K;
import static dev.pagetwin.checker.model.random.generate.StressMachines.GRANULES_64K;
import static dev.pagetwin.checker.model.random.generate.StressMachines.REGION_STARTS;
import static dev.pagetwin.checker.model.random.generate.StressMachines.minimalMachine;
import static dev.pagetwin.checker.model.random.generate.StressMachines.stressSizeFor;
import static dev.pagetwin.checker.model.random.generate.StressMachines.withTagStorage;

import dev.pagetwin.checker.model.random.generate.PairwiseTable.Parameter;
import dev.pagetwin.checker.model.random.generate.PairwiseTable.Row;
import dev.pagetwin.spec.Bounds;
import java.util.ArrayList;
import java.util.List;

/** Machines of medium size for stress runs, in which any two values of two parameters occur together. */
final class PairwiseStressSizes {
    private static final List<Boolean> NO_OR_YES = List.of(false, true);

    private static final int MIN_PAGES_WITH_TAG_STORAGE = 72;

    private record SwappedMemory(boolean isShmem, int folioOrder) {}

    private static final List<SwappedMemory> SWAPPED_MEMORIES = List.of(
            new SwappedMemory(/* isShmem= */ false, /* folioOrder= */ 0),
            new SwappedMemory(/* isShmem= */ true, /* folioOrder= */ 0),
            new SwappedMemory(/* isShmem= */ false, /* folioOrder= */ 2),
            new SwappedMemory(/* isShmem= */ false, /* folioOrder= */ 4));

    private PairwiseStressSizes() {}

    static List<StressSize> fillingSwap(RandomNumbers random) {
        PairwiseTable table = new PairwiseTable();
        Parameter<Integer> filledPages = table.addParameter(List.of(32, 80, 144));
        Parameter<Integer> processes = table.addParameter(List.of(1, 2, 3));
        // The granules per page stand for the page size.
        Parameter<Integer> granules = table.addParameter(List.of(GRANULES_4K, GRANULES_16K, GRANULES_64K));
        Parameter<SwappedMemory> memory = table.addParameter(SWAPPED_MEMORIES);
        Parameter<Integer> devices = table.addParameter(List.of(1, 2));
        Parameter<Boolean> hasSpareSlots = table.addParameter(NO_OR_YES);
        Parameter<Boolean> hasSpareFrames = table.addParameter(NO_OR_YES);
        Parameter<Boolean> hasSlotCache = table.addParameter(NO_OR_YES);
        Parameter<Boolean> isAsync = table.addParameter(NO_OR_YES);

        List<StressSize> sizes = new ArrayList<>();
        for (Row row : table.generateRows(random)) {
            int pages = row.get(filledPages);
            int order = row.get(memory).folioOrder();
            // Without spare slots, swap has little more room than the pages need.
            int nextMultipleOf32 = (pages / 32 + 1) * 32;
            int slots = row.get(hasSpareSlots) ? 4096 : nextMultipleOf32;
            // Without spare frames, memory has room for only a few folios at a time.
            int framesOfThreeFolios = 3 * (1 << order);
            int frames = row.get(hasSpareFrames) ? pages + 16 : Math.max(FEW_FRAMES, framesOfThreeFolios);
            // A shmem file is a little longer than the range that maps it. Without shmem, the file is empty.
            int shmemFilePages = row.get(memory).isShmem() ? pages + 3 : 0;
            // There are twice as many addresses as pages, so that mremap can move them.
            int addresses = 2 * pages;
            Bounds bounds = minimalMachine(row.get(hasSlotCache), row.get(isAsync))
                    .withPages(frames)
                    .withSizes(row.get(processes), addresses, slots)
                    .withGranules(row.get(granules))
                    .withOffsets(shmemFilePages)
                    .withOrder(order)
                    .withDevices(row.get(devices));
            int number = sizes.size() + 1;
            sizes.add(stressSizeFor("swap-" + number, bounds, pages, /* steps= */ 1200));
        }
        return sizes;
    }

    static List<StressSize> fillingContpteBlocks(RandomNumbers random) {
        PairwiseTable table = new PairwiseTable();
        Parameter<Integer> blocksPerFolio = table.addParameter(List.of(1, 2));
        Parameter<Integer> folios = table.addParameter(List.of(2, 3));
        Parameter<Integer> processes = table.addParameter(List.of(2, 3));
        // A block has 16 PTEs with 4 KB pages, and 32 with 64 KB pages.
        Parameter<Integer> ptesPerContpteBlock = table.addParameter(List.of(16, 32));

        List<StressSize> sizes = new ArrayList<>();
        for (Row row : table.generateRows(random)) {
            int folioPages = row.get(ptesPerContpteBlock) * row.get(blocksPerFolio);
            int pages = folioPages * row.get(folios);
            int folioOrder = Integer.numberOfTrailingZeros(folioPages);
            int frames = pages + folioPages;
            int addresses = 2 * pages;
            int slots = folioPages;
            Bounds bounds = minimalMachine(/* slotCache= */ false, /* async= */ false)
                    .withGranules(FEW_GRANULES)
                    .withPages(frames)
                    .withSizes(row.get(processes), addresses, slots)
                    .withOrder(folioOrder)
                    .withCont(row.get(ptesPerContpteBlock));
            int number = sizes.size() + 1;
            sizes.add(stressSizeFor("contpte-" + number, bounds, pages, /* steps= */ 300));
        }
        return sizes;
    }

    static List<StressSize> fillingTagStorage(RandomNumbers random) {
        PairwiseTable table = new PairwiseTable();
        Parameter<Integer> blocks = table.addParameter(List.of(8, 18));
        Parameter<Integer> pagesPerBlock = table.addParameter(List.of(1, 3));
        Parameter<Integer> folioOrder = table.addParameter(List.of(2, 7));
        Parameter<Integer> processes = table.addParameter(List.of(1, 2));
        Parameter<Boolean> isRegionUnaligned = table.addParameter(NO_OR_YES);

        List<Integer> unalignedStarts = REGION_STARTS.subList(1, REGION_STARTS.size());
        List<StressSize> sizes = new ArrayList<>();
        for (Row row : table.generateRows(random)) {
            int order = row.get(folioOrder);
            int folioPages = 1 << order;
            int pages = Math.max(MIN_PAGES_WITH_TAG_STORAGE, folioPages);
            int addresses = pages + folioPages;
            int slots = 4;
            Bounds machine = minimalMachine(/* slotCache= */ false, /* async= */ false)
                    .withSizes(row.get(processes), addresses, slots);
            int regionStart = row.get(isRegionUnaligned) ? random.pick(unalignedStarts) : 0;
            Bounds bounds = withTagStorage(machine, row.get(blocks), row.get(pagesPerBlock), regionStart);
            int number = sizes.size() + 1;
            sizes.add(stressSizeFor("tag-blocks-" + number, bounds.withOrder(order), pages, /* steps= */ 2000));
        }
        return sizes;
    }
}
