package dev.pagetwin.checker.model.random.suite;

import dev.pagetwin.checker.model.design.AdiDesign;
import dev.pagetwin.checker.model.design.ContpteDesign;
import dev.pagetwin.checker.model.design.Mte2020Design;
import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.design.StoreDesign;
import dev.pagetwin.checker.model.design.SuiteDesigns;
import dev.pagetwin.checker.model.design.hooks.BufferHooks;
import dev.pagetwin.checker.model.design.hooks.EagerBlockHooks;
import dev.pagetwin.checker.model.design.hooks.FoldingHooks;
import dev.pagetwin.checker.model.design.hooks.LazyBlockHooks;
import dev.pagetwin.checker.model.design.hooks.TrackingHooks;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.mte.MteScrubbing;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Lists the runs of each {@link SuitePart} that consists mainly of runs from random searches. Each method adds the runs
 * of the part with the same name.
 *
 * <p>A <em>design</em> is an implementation under test, and a <em>preset</em> is a machine size with a set of allowed
 * operations. {@link Compare#STATE} demands the specification's own states. {@link Compare#REFINEMENT} lets a design
 * make other choices, as long as they are safe. A {@link RunSchedule} plans the runs of one search. A <em>stress
 * run</em> is a long run on a large machine.
 */
final class RandomSuiteParts {
    private static final Predicate<Preset> EVERY_PRESET = preset -> true;
    private static final Predicate<Preset> SWAPS = Preset::swapsOut;
    private static final Predicate<Preset> HAS_CONTPTE =
            preset -> preset.bounds().cont() > 1;
    private static final Predicate<Preset> HAS_TAG_STORAGE =
            preset -> !preset.bounds().regions().isEmpty();

    /** Selects the presets for ADI, the memory tagging of SPARC. */
    private static final Predicate<Preset> IS_SPARC = preset -> preset.name().contains("adi");

    /** Selects three stress machines: one with many slots, one with 64 KB pages, and one with two swap devices. */
    private static final List<Predicate<Bounds>> SWAP_STRESS_RUNS = List.of(
            bounds -> bounds.slots() == 4096 && bounds.mms() > 1,
            bounds -> bounds.granules() == 4096,
            bounds -> bounds.devices() > 1);

    /** Selects two stress machines: one whose folios are one contpte block, and one whose folios are several. */
    private static final List<Predicate<Bounds>> CONTPTE_STRESS_RUNS = List.of(
            bounds -> bounds.cont() == 32 && folioPages(bounds) == bounds.cont(),
            bounds -> bounds.cont() > 1 && folioPages(bounds) > bounds.cont());

    /** The built-in designs that differ from the reference only in how they store saved tags. */
    static final List<Design> STORES = List.of(StoreDesign.SLAB, StoreDesign.COMPRESSED, StoreDesign.SPILLED);

    private RandomSuiteParts() {}

    static void coreMm(SuiteRuns runs) {
        RunSchedule schedule =
                new RunSchedule(Reference.MTE, Compare.STATE, Presets.forRandomTests(), SeededBugRun.committed());
        runs.addFirstRuns(schedule, /* count= */ 4_000);
        List<Preset> presetsWithUniqueOperation = presetsWithUniqueOperation();
        runs.addFirstRuns(schedule.onlyFromBootIn(presetsWithUniqueOperation), 50 * presetsWithUniqueOperation.size());
    }

    /**
     * The small presets that enable an operation which no other small preset has. They get extra runs, since a search
     * over all presets would reach that operation only by luck.
     */
    private static List<Preset> presetsWithUniqueOperation() {
        List<Preset> small =
                Presets.forRandomTests().stream().filter(Preset::isTiny).toList();
        List<String> operations =
                small.stream().flatMap(preset -> preset.operations().stream()).toList();
        // An operation is unique if it occurs once in the combined list.
        return small.stream()
                .filter(preset ->
                        preset.operations().stream().anyMatch(name -> Collections.frequency(operations, name) == 1))
                .toList();
    }

    static void tagStores(SuiteRuns runs) {
        for (Design store : STORES) {
            runs.addReplaysAndSample(comparingFullState(store, SWAPS), /* count= */ 40, SWAP_STRESS_RUNS);
        }
        // These designs write tags to swap with the data, store a uniform page without an allocation, or restore tags
        // in the swap cache. They may differ from the reference, so they are compared by refinement.
        for (Design design : List.of(StoreDesign.WITH_DATA, StoreDesign.INLINE, Mte2020Design.CACHED)) {
            runs.addReplaysAndSample(
                    RunSchedule.forPresetsMatching(design, Compare.REFINEMENT, SWAPS), /* count= */ 30);
        }
        runs.addReplaysAndSample(
                RunSchedule.forPresetsMatching(AdiDesign.REPAIRED, Compare.REFINEMENT, IS_SPARC), /* count= */ 200);
        runs.addReplaysAndSample(
                RunSchedule.forPresetsMatching(AdiDesign.REPAIRED, Compare.REFINEMENT, SWAPS), /* count= */ 60);
        // The MTE swap patch series of 2020, with its fixes, is correct only for the kernel of its time, which frees a
        // swap slot after it has set the PTE. So it runs only in these presets.
        List<Preset> presetsOf2020 = Stream.of("tiny-swap", "swap+fork+migration@linux-5.10", "swapoff+shmem")
                .map(Presets::get)
                .toList();
        runs.addFirstRuns(
                new RunSchedule(Mte2020Design.FIXED, Compare.REFINEMENT, presetsOf2020, /* bugRuns= */ List.of()),
                /* count= */ 40);
    }

    /**
     * Tests contpte as merged in Linux, a variant for CPUs that need no TLB flush to form or split a block (BBML3), and
     * a variant without PTE batching.
     */
    static void contpte(SuiteRuns runs) {
        runs.addReplaysAndSample(
                comparingFullState(ContpteDesign.MERGED, HAS_CONTPTE), /* count= */ 300, CONTPTE_STRESS_RUNS);
        runs.addReplaysAndSample(comparingFullState(ContpteDesign.BBML3, HAS_CONTPTE), /* count= */ 75);
        runs.addReplaysAndSample(comparingFullState(ContpteDesign.PER_PAGE, HAS_CONTPTE), /* count= */ 36);
    }

    /**
     * Tests a region that begins at frame 2, blocks of three pages, folios that lie in two regions, and each
     * {@link Claim} policy, which says when a page is given its tag storage.
     */
    static void tagStorage(SuiteRuns runs) {
        Region fromFrameTwo = new Region(
                /* memStart= */ 2,
                /* memPages= */ 8,
                /* tagStart= */ 10,
                /* tagPages= */ 2,
                /* blockPages= */ 1,
                /* ratio= */ 4);
        Region blocksOfThree = new Region(
                /* memStart= */ 1,
                /* memPages= */ 12,
                /* tagStart= */ 14,
                /* tagPages= */ 6,
                /* blockPages= */ 3,
                /* ratio= */ 2);
        Region lowerOfTwo = new Region(
                /* memStart= */ 0,
                /* memPages= */ 6,
                /* tagStart= */ 12,
                /* tagPages= */ 2,
                /* blockPages= */ 2,
                /* ratio= */ 4);
        Region upperOfTwo = new Region(
                /* memStart= */ 6,
                /* memPages= */ 6,
                /* tagStart= */ 14,
                /* tagPages= */ 2,
                /* blockPages= */ 1,
                /* ratio= */ 4);
        Region ordinary = new Region(
                /* memStart= */ 0,
                /* memPages= */ 12,
                /* tagStart= */ 12,
                /* tagPages= */ 4,
                /* blockPages= */ 2,
                /* ratio= */ 4);
        List<Preset> layouts = List.of(
                layout(Claim.ON_DEMAND, fromFrameTwo),
                layout(Claim.ON_DEMAND, blocksOfThree),
                layout(Claim.ON_DEMAND, lowerOfTwo, upperOfTwo),
                layout(Claim.WHEN_TAGGED, ordinary),
                layout(Claim.ALWAYS, ordinary));
        runs.addFirstRuns(
                new RunSchedule(Reference.MTE, Compare.STATE, layouts, /* bugRuns= */ List.of()), /* count= */ 100);
    }

    /** A small machine with these regions of dynamic tag storage, and this policy for when a page gets its storage. */
    private static Preset layout(Claim claim, Region... regions) {
        Bounds bounds = new Bounds(
                /* mms= */ 2,
                /* vas= */ 6,
                /* pages= */ 20,
                /* slots= */ 6,
                /* granules= */ 1,
                /* tags= */ 3,
                /* data= */ 2,
                Profile.DEFAULT.withClaim(claim));
        return SuiteRuns.presetWithAllOperations(
                "tag-layout", bounds.withOrder(2).withOffsets(2).withRegions(List.of(regions)));
    }

    static void hookAdapters(SuiteRuns runs) {
        // Each class of hooks here is a correct sample design. BufferHooks saves tags in kernel buffers.
        Design buffers = loadHooks(BufferHooks.class);
        runs.addReplaysAndSample(
                RunSchedule.forPresetsMatching(buffers, Compare.REFINEMENT, EVERY_PRESET), /* count= */ 40);
        runs.addScriptedRuns("bulk-mix", buffers, /* count= */ 30, BulkMix::machine, BulkMix::run);
        // FoldingHooks implements contpte, and MteScrubbing zeroes the tags of every zeroed page.
        runs.addReplaysAndSample(
                RunSchedule.forPresetsMatching(loadHooks(FoldingHooks.class), Compare.REFINEMENT, HAS_CONTPTE),
                /* count= */ 60);
        runs.addReplaysAndSample(
                RunSchedule.forPresetsMatching(loadHooks(MteScrubbing.class), Compare.REFINEMENT, SWAPS),
                /* count= */ 10);
        // The last two designs manage tag storage. The eager design releases a block with its last page, and the lazy
        // design keeps the block until data needs it.
        runs.addReplaysAndSample(
                RunSchedule.forPresetsMatching(loadHooks(EagerBlockHooks.class), Compare.STATE, HAS_TAG_STORAGE),
                /* count= */ 30);
        Design lazyBlocks = loadHooks(LazyBlockHooks.class);
        runs.addRunsWithSnapshots(
                RunSchedule.forPresetsMatching(lazyBlocks, Compare.REFINEMENT, HAS_TAG_STORAGE), /* count= */ 80);
        // Compare.PROGRESS checks after each step that all memory can be freed. Only that check reclaims all unused
        // blocks of tag storage at once, so it needs a few runs too.
        runs.addFirstRuns(
                RunSchedule.forPresetsMatching(lazyBlocks, Compare.PROGRESS, HAS_TAG_STORAGE), /* count= */ 4);
    }

    static void hookCalls(SuiteRuns runs) {
        // TrackingHooks keeps a copy of the state, which it updates only from the arguments of its hooks. A missing
        // call or a wrong argument makes that copy differ from the specification.
        Design tracking = loadHooks(TrackingHooks.class);
        runs.addReplaysAndSample(
                RunSchedule.forPresetsMatching(tracking, Compare.REFINEMENT, EVERY_PRESET), /* count= */ 200);
        runs.addScriptedRuns("large-folios", tracking, /* count= */ 40, LargeFolioMix::machine, LargeFolioMix::run);
        runs.addScriptedRuns("bulk-mix", tracking, /* count= */ 60, BulkMix::machine, BulkMix::run);
        runs.addScriptedRuns("bulk-edges", tracking, /* count= */ 10, BulkEdges::machine, BulkEdges::run);
    }

    static void snapshots(SuiteRuns runs) {
        runs.addRunsWithSnapshots(comparingFullState(Reference.MTE, EVERY_PRESET), /* count= */ 350);
        for (Design store : STORES) {
            runs.addScriptedRuns("bulk-mix", store, /* count= */ 15, BulkMix::machine, BulkMix::run);
        }
        runs.addRunsWithSnapshots(
                RunSchedule.forPresetsMatching(Mte2020Design.CACHED, Compare.REFINEMENT, SWAPS), /* count= */ 60);
        runs.addScriptedRuns("bulk-mix", Mte2020Design.CACHED, /* count= */ 30, BulkMix::machine, BulkMix::run);
        runs.addRunsWithSnapshots(comparingFullState(ContpteDesign.MERGED, HAS_CONTPTE), /* count= */ 30);
        runs.addRunsWithSnapshots(
                RunSchedule.forPresetsMatching(AdiDesign.REPAIRED, Compare.REFINEMENT, IS_SPARC), /* count= */ 60);
    }

    private static int folioPages(Bounds bounds) {
        return 1 << bounds.order();
    }

    private static RunSchedule comparingFullState(Design design, Predicate<Preset> isRelevant) {
        return RunSchedule.forPresetsMatching(design, Compare.STATE, isRelevant);
    }

    /** Loads a class of hooks as a design, in the way that a user's class is loaded. */
    private static Design loadHooks(Class<? extends DesignHooks> hooks) {
        return SuiteDesigns.load(hooks, /* parameters= */ "");
    }
}
