package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.design.DesignPresets;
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
 * Draws the simulated machine on which a chain, a random sequence of actions, runs. {@link TestSetup} first draws a
 * <em>preset</em>, which is a named machine size with a set of operations. It then draws either an ordinary or a wide
 * variant of that preset. An {@link Arbitrary} is jqwik's generator of random values, and a <em>design</em> is the
 * implementation under test.
 *
 * <p>A <em>wide</em> machine is enlarged, so that {@link RangeActions} have room for ranges of pages. Single steps
 * still use only the preset's own few addresses and frames, or else they would seldom touch the same page.
 */
final class MachineArbitraries {
    /** The base weight of a preset. See {@link #presets}. */
    private static final int PRESET_WEIGHT = 100;

    // The sizes of a wide machine.
    private static final int MIN_MMS = 3;
    private static final int MIN_VAS = 12;
    private static final int MIN_FRAMES = 20;
    private static final int MIN_SLOTS_PER_DEVICE = 16;
    private static final int TAG_VALUES = 16;
    private static final int DATA_VALUES = 16;

    /**
     * The tag granules of a page on a wide machine, as pairs of weight and count. An odd count leaves half a byte of
     * tags unused. A real page has 256, which is enough for a compressed encoding.
     */
    private static final Arbitrary<Integer> GRANULES =
            Arbitraries.frequency(Tuple.of(2, 1), Tuple.of(2, 3), Tuple.of(3, 4), Tuple.of(1, 32), Tuple.of(1, 256));

    private MachineArbitraries() {}

    /**
     * Draws a preset. The weights make sure that a preset with a rare operation comes up often enough:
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
     * Draws a variant of a preset. Variants differ in the number of granules (the tagged units of a page) and of tag
     * values. If the CPU model matters to the variant and is not prescribed, one of the design's CPU models is drawn.
     */
    static Arbitrary<Preset> variants(Preset preset, Design design) {
        return Combinators.combine(
                        Arbitraries.of(DesignPresets.forRandomRuns(preset, design)), Arbitraries.of(design.cpus()))
                .as((variant, cpu) -> variant.runsOnAnyCpu() ? variant.on(cpu) : variant);
    }

    /** Whether the preset has no tag storage regions. With such regions, the implementation runs no fast loop. */
    static boolean canWiden(Preset preset) {
        return preset.bounds().regions().isEmpty();
    }

    /** The preset on a wide machine, with any size of page and any kind of swap that the design has. */
    static Arbitrary<Preset> wideVariants(Preset preset, Design design) {
        return Combinators.combine(GRANULES, profiles(design))
                .as((granules, profile) -> preset.withBounds(widened(preset.bounds(), granules, profile)));
    }

    private static Arbitrary<Profile> profiles(Design design) {
        Arbitrary<SaveAt> saves = Arbitraries.frequency(Tuple.of(3, SaveAt.WRITEBACK), Tuple.of(1, SaveAt.UNMAP));
        Arbitrary<Boolean> slotCaches = Arbitraries.of(true, false);
        Arbitrary<Boolean> scrubs = Arbitraries.frequency(Tuple.of(7, false), Tuple.of(1, true));
        return Combinators.combine(
                        saves, slotCaches, Arbitraries.of(Device.class), scrubs, Arbitraries.of(design.cpus()))
                .as((save, slotCache, device, scrub, cpu) ->
                        design.profile(new Profile(save, slotCache, device, scrub, Claim.ON_DEMAND, cpu)));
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
