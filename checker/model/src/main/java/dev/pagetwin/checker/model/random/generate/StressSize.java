package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.ToIntFunction;

/**
 * The size of one {@link StressRun}, which is a long random run on a large machine: its machine, how many pages it
 * fills, and how long it goes on. {@link #ofLap} lists the sizes for one <em>lap</em>, which is one pass of the search
 * through all kinds of stress machine.
 *
 * <p>There are three kinds of stress machine. The first fills swap. The second fills <em>contpte blocks</em>, which are
 * groups of contiguous PTEs that share a TLB entry. The third fills <em>dynamic tag storage</em>, where a
 * <em>region</em> of data frames has its tags in <em>blocks</em> of other frames.
 *
 * @param preset the machine, and the operations that random steps may use
 * @param pages the number of pages that the stress run fills
 * @param steps the length to aim for. The run fills and drains its pages in rounds: at least two, and more until it has
 *     taken this many steps
 */
public record StressSize(Preset preset, int pages, int steps) {
    /** The start of the name of each stress run's preset. */
    public static final String PREFIX = "stress-";

    /** The number of granules in a page of 4 KB. A granule is 16 bytes that share one tag. */
    private static final int GRANULES_4K = 256;

    private static final int GRANULES_16K = 1024;
    private static final int GRANULES_64K = 4096;

    /** Enough for machines that test page tables or tag storage, since that code never looks at the tags themselves. */
    private static final int FEW_GRANULES = 2;

    /** Enough frames for a few races, since a stress run swaps each page out before it touches the next. */
    private static final int FEW_FRAMES = 6;

    /**
     * The frames at which a region of tagged memory may start. The values other than 0 are deliberately not aligned to
     * the region's blocks.
     */
    private static final List<Integer> REGION_STARTS = List.of(0, 2, 16);

    /**
     * A <em>path</em> is a group of operations, such as all steps of migration. These are the optional paths that the
     * random steps of a stress run may use.
     */
    private static final Set<String> PATHS = Set.of(
            "tag-range",
            "tag-heap",
            "mremap",
            "migrate",
            "large",
            "split",
            "shmem",
            "pageout",
            "punch",
            "large-swap-in",
            "lazy-free",
            "willneed");

    /** Replaces {@link #PATHS} on a machine with contpte. */
    private static final Set<String> CONTPTE_PATHS =
            Set.of("tag-heap", "mremap", "migrate", "large", "split", "age", "batch", "smmu", "collapse");

    /** The operations that random steps may not use, since the stress run itself starts and ends processes. */
    private static final Set<String> EXCLUDED_OPERATIONS = Set.of("fork", "exit");

    /**
     * The sizes of one lap, in random order. There are two groups:
     *
     * <ul>
     *   <li>Machines at a limit. Each is large in one way only, since it would otherwise be too slow. Its counts lie
     *       just above a power of two, where tables and fields overflow.
     *   <li>Machines of medium size for swap, contpte and tag storage. Their parameters are combined by pairwise
     *       testing: any two values of two parameters occur together in some machine.
     * </ul>
     *
     * @param lap the number of the lap, counted from 0. Each lap has other combinations, and every second lap doubles
     *     some limits
     */
    public static List<StressSize> ofLap(long lap) {
        RandomNumbers random = RandomNumbers.of(lap);
        int scale = lap % 2 == 0 ? 1 : 2;
        List<StressSize> sizes = new ArrayList<>(atLimits(random, scale));
        addSwapMachines(sizes, random);
        addContpteMachines(sizes, random);
        addTagStorageMachines(sizes, random);
        // Mix the kinds of machine, so that even a short search meets each kind.
        Collections.shuffle(sizes, random);
        return sizes;
    }

    /** A minimal machine with 4 KB pages, which the callers enlarge. */
    private static Bounds minimalMachine(boolean slotCache, boolean async) {
        Profile profile =
                new Profile(Profile.SaveAt.WRITEBACK, slotCache, async ? Profile.Device.ASYNC : Profile.Device.SYNC);
        return new Bounds(
                /* mms= */ 1,
                /* vas= */ 1,
                FEW_FRAMES,
                /* slots= */ 1,
                GRANULES_4K,
                /* tags= */ 16,
                /* data= */ 1,
                profile);
    }

    /**
     * The machines that are large in one way. {@code withPages} sets the number of frames. {@code withOrder} sets the
     * largest folio order, and {@code withCont} the PTEs in a contpte block. A machine with "history" in its name is
     * small, but is run for many steps.
     *
     * @param scale 1 or 2; multiplies some of the counts
     */
    private static List<StressSize> atLimits(RandomNumbers random, int scale) {
        Bounds base = minimalMachine(/* slotCache= */ random.oneIn(3), /* async= */ random.oneIn(3));
        Bounds contpte = base.withGranules(FEW_GRANULES);
        return List.of(
                newSize(
                        "full-swap",
                        base.withSizes(/* mms= */ 2, /* vas= */ 640, /* slots= */ 320),
                        /* pages= */ 300,
                        /* steps= */ 4500),
                newSize(
                        "history",
                        base.withSizes(/* mms= */ 2, /* vas= */ 12, /* slots= */ 8),
                        /* pages= */ 6,
                        /* steps= */ 40_000),
                newSize(
                        "processes",
                        base.withSizes(/* mms= */ Bounds.MAX_MMS, /* vas= */ 4, /* slots= */ 16),
                        /* pages= */ 3,
                        /* steps= */ 1200),
                newSize(
                        "high-numbers",
                        base.withSizes(/* mms= */ 2, /* vas= */ Va.MAX, /* slots= */ 3 * 32_768),
                        /* pages= */ 24,
                        /* steps= */ 100),
                newSize(
                        "many-pages",
                        base.withSizes(/* mms= */ 1, /* vas= */ 1200 * scale, /* slots= */ 2048 * scale),
                        /* pages= */ 1200 * scale,
                        /* steps= */ 100),
                newSize(
                        "contpte-history",
                        contpte.withPages(48)
                                .withSizes(/* mms= */ 3, /* vas= */ 48, /* slots= */ 16)
                                .withOrder(4)
                                .withCont(16),
                        /* pages= */ 32,
                        /* steps= */ 4000 * scale),
                newSize(
                        "contpte-blocks",
                        contpte.withPages(1152)
                                .withSizes(/* mms= */ 1, /* vas= */ 1152, /* slots= */ 16)
                                .withOrder(4)
                                .withCont(16),
                        /* pages= */ 1152,
                        /* steps= */ 200),
                newSize(
                        "contpte-16k",
                        contpte.withPages(384)
                                .withSizes(/* mms= */ 2, /* vas= */ 384, /* slots= */ 1)
                                .withOrder(7)
                                .withCont(128),
                        /* pages= */ 256,
                        /* steps= */ 100),
                newSize(
                        "full-tag-blocks",
                        withTagStorage(
                                        base.withSizes(/* mms= */ 1, /* vas= */ 544, /* slots= */ 4),
                                        /* blocks= */ 2,
                                        /* blockPages= */ 9,
                                        randomRegionStart(random))
                                .withOrder(5),
                        /* pages= */ 544,
                        /* steps= */ 200),
                newSize(
                        "tag-block-history",
                        withTagStorage(
                                        base.withSizes(/* mms= */ 2, /* vas= */ 8, /* slots= */ 4),
                                        /* blocks= */ 3,
                                        /* blockPages= */ 1,
                                        randomRegionStart(random))
                                .withOrder(1),
                        /* pages= */ 6,
                        /* steps= */ 4000 * scale),
                newSize(
                        "many-tag-blocks",
                        withTagStorage(
                                base.withSizes(/* mms= */ 1, /* vas= */ 72, /* slots= */ 4),
                                /* blocks= */ 68,
                                /* blockPages= */ 1,
                                randomRegionStart(random)),
                        /* pages= */ 72,
                        /* steps= */ 100));
    }

    private static int randomRegionStart(RandomNumbers random) {
        return random.pick(REGION_STARTS);
    }

    /**
     * Chooses combinations of parameters by pairwise testing. Parameter {@code i} has {@code valueCounts[i]} possible
     * values. In each returned array, element {@code i} is the index of the value chosen for that parameter.
     */
    private static List<int[]> pairwiseChoices(RandomNumbers random, int... valueCounts) {
        return Pairs.covering(random, valueCounts);
    }

    /**
     * Adds machines that fill swap.
     */
    private static void addSwapMachines(List<StressSize> sizes, RandomNumbers random) {
        int number = 0;
        for (int[] choice : pairwiseChoices(random, 3, 3, 3, 4, 2, 2, 2, 2, 2)) {
            int pages = List.of(32, 80, 144).get(choice[0]);
            int processes = 1 + choice[1];
            int granules = List.of(GRANULES_4K, GRANULES_16K, GRANULES_64K).get(choice[2]);
            // Kind 0 is private pages, kind 1 is shmem, and kinds 2 and 3 are folios of order 2 and 4.
            int memoryKind = choice[3];
            boolean isShmem = memoryKind == 1;
            int order = List.of(0, 0, 2, 4).get(memoryKind);
            int devices = 1 + choice[4];
            boolean hasSpareSlots = choice[5] == 1;
            boolean hasSpareFrames = choice[6] == 1;
            boolean hasSlotCache = choice[7] == 1;
            boolean isAsync = choice[8] == 1;
            int nextMultipleOf32 = (pages / 32 + 1) * 32;
            int slots = hasSpareSlots ? 4096 : nextMultipleOf32;
            int framesOfThreeFolios = 3 * (1 << order);
            int frames = hasSpareFrames ? pages + 16 : Math.max(FEW_FRAMES, framesOfThreeFolios);
            // A shmem file is a little longer than the range that maps it. Without shmem, the file is empty.
            int filePages = isShmem ? pages + 3 : 0;
            // There are twice as many addresses as pages, so that mremap can move them.
            Bounds bounds = minimalMachine(hasSlotCache, isAsync)
                    .withPages(frames)
                    .withSizes(processes, /* vas= */ 2 * pages, slots)
                    .withGranules(granules)
                    .withOffsets(filePages)
                    .withOrder(order)
                    .withDevices(devices);
            number++;
            sizes.add(newSize("swap-" + number, bounds, pages, /* steps= */ 1200));
        }
    }

    /**
     * Adds machines that fill memory with contpte blocks. A block has 16 PTEs with 4 KB pages, and 32 with 64 KB pages.
     */
    private static void addContpteMachines(List<StressSize> sizes, RandomNumbers random) {
        int number = 0;
        for (int[] choice : pairwiseChoices(random, 2, 2, 2, 2)) {
            int blocksPerFolio = 1 + choice[0];
            int folios = 2 + choice[1];
            int processes = 2 + choice[2];
            int blockPtes = List.of(16, 32).get(choice[3]);
            int folioPages = blockPtes * blocksPerFolio;
            int pages = folioPages * folios;
            int folioOrder = Integer.numberOfTrailingZeros(folioPages);
            Bounds bounds = minimalMachine(/* slotCache= */ false, /* async= */ false)
                    .withGranules(FEW_GRANULES)
                    .withPages(pages + folioPages)
                    .withSizes(processes, /* vas= */ 2 * pages, /* slots= */ folioPages)
                    .withOrder(folioOrder)
                    .withCont(blockPtes);
            number++;
            sizes.add(newSize("contpte-" + number, bounds, pages, /* steps= */ 300));
        }
    }

    /** Adds machines that fill the blocks of dynamic tag storage. */
    private static void addTagStorageMachines(List<StressSize> sizes, RandomNumbers random) {
        int number = 0;
        for (int[] choice : pairwiseChoices(random, 2, 2, 2, 2, 2)) {
            int blocks = List.of(8, 18).get(choice[0]);
            int blockPages = List.of(1, 3).get(choice[1]);
            int order = List.of(2, 7).get(choice[2]);
            int processes = 1 + choice[3];
            boolean isAligned = choice[4] == 0;
            int folioPages = 1 << order;
            int pages = Math.max(72, folioPages);
            Bounds machine = minimalMachine(/* slotCache= */ false, /* async= */ false)
                    .withSizes(processes, /* vas= */ pages + folioPages, /* slots= */ 4);
            List<Integer> unalignedStarts = REGION_STARTS.subList(1, REGION_STARTS.size());
            int start = isAligned ? 0 : random.pick(unalignedStarts);
            Bounds bounds = withTagStorage(machine, blocks, blockPages, start);
            number++;
            sizes.add(newSize("tag-blocks-" + number, bounds.withOrder(order), pages, /* steps= */ 2000));
        }
    }

    /** A size whose preset allows the operations that suit the machine. */
    private static StressSize newSize(String name, Bounds bounds, int pages, int steps) {
        boolean hasContpte = bounds.cont() > 1;
        boolean hasDynamicTagStorage = !bounds.regions().isEmpty();
        Set<String> paths = new HashSet<>(hasContpte ? CONTPTE_PATHS : PATHS);
        if (hasDynamicTagStorage) {
            paths.addAll(Set.of("batch", "tagged-alloc"));
        }
        return new StressSize(
                new Preset(PREFIX + name, "real sizes", bounds, paths, EXCLUDED_OPERATIONS), pages, steps);
    }

    /**
     * Gives the machine one region of dynamic tag storage, with as many data pages for each page of tags as real
     * hardware has. The data pages begin at frame {@code start}, and the pages of tags follow them.
     */
    private static Bounds withTagStorage(Bounds bounds, int blocks, int blockPages, int start) {
        int tagPages = blocks * blockPages;
        int dataPages = tagPages * Region.RATIO;
        int tagStart = start + dataPages;
        Region region = new Region(start, dataPages, tagStart, tagPages, blockPages, Region.RATIO);
        return bounds.withGranules(FEW_GRANULES).withPages(tagStart + tagPages).withRegions(List.of(region));
    }

    /**
     * Whether the stress run fills swap. A run that does not fill swap fills memory: contpte blocks, or blocks of tag
     * storage.
     */
    public boolean fillsSwap() {
        boolean lacksContpte = preset.bounds().cont() == 0;
        boolean lacksDynamicTagStorage = preset.bounds().regions().isEmpty();
        return lacksContpte && lacksDynamicTagStorage;
    }

    /** Names, for the report, the largest counts among the sizes: of tagged pages, swap slots, granules and so on. */
    public static String describe(List<StressSize> sizes) {
        List<String> parts = new ArrayList<>();
        addLargest(parts, sizes, "tagged page", StressSize::pages);
        addLargest(
                parts,
                sizes,
                "swap slot",
                size -> size.fillsSwap() ? size.preset.bounds().slots() : 0);
        addLargest(
                parts,
                sizes,
                "granule",
                size -> size.fillsSwap() ? size.preset.bounds().granules() : 0);
        addLargest(parts, sizes, "contiguous PTE", size -> size.preset.bounds().cont());
        addLargest(
                parts,
                sizes,
                "tag block",
                size -> size.preset.bounds().regions().stream()
                        .mapToInt(region -> region.tagPages() / region.blockPages())
                        .sum());
        return "with " + String.join(", ", parts);
    }

    /** Adds a phrase such as "320 swap slots" for the largest {@code number} among the sizes, unless that is 0. */
    private static void addLargest(
            List<String> parts, List<StressSize> sizes, String noun, ToIntFunction<StressSize> number) {
        int largest = sizes.stream().mapToInt(number).max().orElse(0);
        if (largest > 0) {
            parts.add(Phrases.count(largest, noun));
        }
    }
}
