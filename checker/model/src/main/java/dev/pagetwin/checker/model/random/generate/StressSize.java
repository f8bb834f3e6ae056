package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.ToIntFunction;

/**
 * The size of one {@link StressRun}, which fills swap, contpte blocks or dynamic tag storage.
 *
 * @param steps the length to aim for; the run takes at least two rounds
 */
public record StressSize(Preset preset, int pages, int steps) {
    public static final String PRESET_NAME_PREFIX = "stress-";

    /** Each lap, counted from 0, has other machines. In odd laps, some of the extreme sizes are doubled. */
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

    public boolean fillsSwap() {
        boolean lacksContpte = preset.bounds().cont() == 0;
        boolean lacksDynamicTagStorage = preset.bounds().regions().isEmpty();
        return lacksContpte && lacksDynamicTagStorage;
    }

    /** A phrase such as "with 144 tagged pages, 4096 swap slots". Each number is the largest among the sizes. */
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

    private static void addLargest(
            List<String> parts, List<StressSize> sizes, String noun, ToIntFunction<StressSize> number) {
        int largest = sizes.stream().mapToInt(number).max().orElse(0);
        if (largest > 0) {
            parts.add(Phrases.count(largest, noun));
        }
    }
}
