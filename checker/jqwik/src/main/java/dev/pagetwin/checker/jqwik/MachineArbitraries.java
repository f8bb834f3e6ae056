package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.design.PresetVariants;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.Profile.Device;
import dev.pagetwin.spec.Profile.SaveAt;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Tuple;
import net.jqwik.api.Tuple.Tuple2;

/**
 * Generates the machines of jqwik's random tests: first a preset, then a variant of it.
 *
 * <p>A wide variant has more addresses, frames and swap slots, to make room for calls on whole ranges of pages
 * ({@link RangeActions}). Randomly drawn single steps still use only the preset's few addresses and frames, so that
 * they often touch the same page.
 */
final class MachineArbitraries {
    private static final int PRESET_WEIGHT = 100;

    private static final int MIN_MMS = 3;
    private static final int MIN_VAS = 12;
    private static final int MIN_FRAMES = 20;
    private static final int MIN_SLOTS_PER_DEVICE = 16;
    private static final int TAG_VALUES = 16;
    private static final int DATA_VALUES = 16;

    /**
     * Each pair is (weight, granules in a page of a wide machine). The odd numbers test a half-used byte, since a byte
     * holds two tags. 256 is the number in a real page, and is large enough to test designs that compress tags.
     */
    private static final Arbitrary<Integer> GRANULES =
            Arbitraries.frequency(Tuple.of(2, 1), Tuple.of(2, 3), Tuple.of(3, 4), Tuple.of(1, 32), Tuple.of(1, 256));

    private MachineArbitraries() {}

    /**
     * The weights make sure that a preset with a rare operation comes up often enough:
     *
     * <ol>
     *   <li>Each preset starts with a weight of 100 ({@link #PRESET_WEIGHT}).
     *   <li>Each kind of operation adds another 100, divided evenly among the tiny presets (the presets that are small
     *       enough for an exhaustive search) that have this kind. If four tiny presets have mremap, for example, each
     *       of them gains 25.
     *   <li>If the design only stores the tags of swapped-out pages, the weight of each preset that swaps is doubled.
     * </ol>
     */
    static Arbitrary<Preset> presets(List<Preset> presets, Design design) {
        Map<String, Long> tinyPresetCountByOperation = presets.stream()
                .filter(Preset::isTiny)
                .flatMap(preset -> preset.operations().stream())
                .collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));
        List<Tuple2<Integer, Preset>> weighted = new ArrayList<>();
        for (Preset preset : presets) {
            long weight = PRESET_WEIGHT;
            if (preset.isTiny()) {
                weight += preset.operations().stream()
                        .mapToLong(name -> PRESET_WEIGHT / tinyPresetCountByOperation.getOrDefault(name, 1L))
                        .sum();
            }
            if (design.onlyStoresSwapTags() && preset.swapsOut()) {
                weight *= 2;
            }
            weighted.add(Tuple.of((int) weight, preset));
        }
        return Arbitraries.frequency(weighted);
    }

    /**
     * Draws a variant of a preset. Variants differ in the number of granules and of tag values. If a variant has
     * contpte and names no CPU model, one of the design's CPU models is drawn too.
     */
    static Arbitrary<Preset> variants(Preset preset, Design design) {
        Arbitrary<Preset> variants = Arbitraries.of(PresetVariants.forRandomRuns(preset, design));
        return Combinators.combine(variants, Arbitraries.of(design.cpus()))
                .as((variant, cpu) -> variant.runsOnAnyCpu() ? variant.withCpu(cpu) : variant);
    }

    /**
     * A wide machine tests the implementation's optimised loops over ranges. Those loops are not used if the machine
     * has regions of tag storage that it lends out as ordinary RAM.
     */
    static boolean canWiden(Preset preset) {
        return preset.bounds().regions().isEmpty();
    }

    static Arbitrary<Preset> wideVariants(Preset preset, Design design) {
        return Combinators.combine(GRANULES, profiles(design))
                .as((granules, profile) -> preset.withBounds(widened(preset.bounds(), granules, profile)));
    }

    private static Arbitrary<Profile> profiles(Design design) {
        Arbitrary<SaveAt> whenTagsAreSaved =
                Arbitraries.frequency(Tuple.of(3, SaveAt.WRITEBACK), Tuple.of(1, SaveAt.UNMAP));
        Arbitrary<Boolean> hasSwapSlotCache = Arbitraries.of(true, false);
        // "Scrub" means that every zeroed page also gets zero tags, as on SPARC.
        Arbitrary<Boolean> scrubs = Arbitraries.frequency(Tuple.of(7, false), Tuple.of(1, true));
        Arbitrary<Device> swapDevices = Arbitraries.of(Device.class);
        return Combinators.combine(
                        whenTagsAreSaved, hasSwapSlotCache, swapDevices, scrubs, Arbitraries.of(design.cpus()))
                .as((save, slotCache, device, scrub, cpu) ->
                        design.adaptProfile(new Profile(save, slotCache, device, scrub, Claim.ON_DEMAND, cpu)));
    }

    private static Bounds widened(Bounds small, int granules, Profile profile) {
        return new Bounds(
                Math.max(small.mms(), MIN_MMS),
                Math.max(small.vas(), MIN_VAS),
                Math.max(small.pages(), MIN_FRAMES),
                Math.max(small.slots(), small.devices() * MIN_SLOTS_PER_DEVICE),
                Math.max(small.granules(), granules),
                TAG_VALUES,
                DATA_VALUES,
                profile,
                small.offsets(),
                small.order(),
                small.devices(),
                small.cont(),
                small.regions());
    }
}
