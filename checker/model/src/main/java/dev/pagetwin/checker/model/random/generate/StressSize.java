package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.ToIntFunction;

/**
 * The size of one {@link StressRun}: its machine, how many pages it fills, and how long it goes on. A stress run is a
 * long random run on a large machine. There are three kinds:
 *
 * <ul>
 *   <li>A run that fills swap.
 *   <li>A run that fills contpte blocks, which are groups of contiguous PTEs that share a TLB entry.
 *   <li>A run that fills <em>dynamic tag storage</em>. There, the tags of a <em>region</em> of data frames are kept in
 *       <em>blocks</em> of other frames, which the kernel reserves on demand.
 * </ul>
 *
 * @param preset the machine, and the operations that random steps may use
 * @param pages the number of pages that the stress run fills
 * @param steps the length to aim for. The run fills and drains its pages in rounds: at least two, and more until it has
 *     taken this many steps
 */
public record StressSize(Preset preset, int pages, int steps) {
    /** The name of each stress run's preset begins with this. */
    public static final String PRESET_NAME_PREFIX = "stress-";

    /**
     * The sizes for one <em>lap</em>, in random order. In each lap, a random search makes stress runs of all kinds.
     *
     * @param lap the number of the lap, counted from 0. It seeds the random choices, so each lap has other machines. In
     *     odd laps, some of the extreme sizes are doubled
     */
    public static List<StressSize> ofLap(long lap) {
        RandomNumbers random = RandomNumbers.of(lap);
        int scale = lap % 2 == 0 ? 1 : 2;
        List<StressSize> sizes = new ArrayList<>(ExtremeStressSizes.generate(random, scale));
        sizes.addAll(PairwiseStressSizes.fillingSwap(random));
        sizes.addAll(PairwiseStressSizes.fillingContpteBlocks(random));
        sizes.addAll(PairwiseStressSizes.fillingTagStorage(random));
        // Mix the kinds of machine, so that even a short search meets each kind.
        Collections.shuffle(sizes, random);
        return sizes;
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

    /**
     * A phrase for the report, such as "with 144 tagged pages, 4096 swap slots". Each number is the largest among the
     * sizes.
     */
    public static String describe(List<StressSize> sizes) {
        List<String> parts = new ArrayList<>();
        addLargest(parts, sizes, "tagged page", StressSize::pages);
        List<StressSize> swapSizes =
                sizes.stream().filter(StressSize::fillsSwap).toList();
        addLargest(parts, swapSizes, "swap slot", size -> size.preset.bounds().slots());
        addLargest(parts, swapSizes, "granule", size -> size.preset.bounds().granules());
        addLargest(parts, sizes, "contiguous PTE", size -> size.preset.bounds().cont());
        addLargest(parts, sizes, "tag block", StressSize::tagBlockCount);
        return "with " + String.join(", ", parts);
    }

    private int tagBlockCount() {
        int blocks = 0;
        for (Region region : preset.bounds().regions()) {
            blocks += region.tagPages() / region.blockPages();
        }
        return blocks;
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
