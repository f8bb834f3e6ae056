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
 * Lists the random runs of the implementation's test suite. The suite is divided into {@link SuitePart}s, and each
 * non-private method here adds the runs of the part with the same name.
 *
 * <p>A run takes random steps on the specification and on a <em>design</em> (an implementation under test). With
 * {@link Compare#STATE}, their states must be equal after each step. With {@link Compare#REFINEMENT}, the design may
 * make other choices, as long as they are safe. A <em>preset</em> is a machine size with a set of allowed operations.
 *
 * <p>A {@link RunSchedule} is an endless series of runs for one design. The series starts with <em>replays</em> of the
 * steps that expose known bugs. It goes on with short runs on small machines, and a few long <em>stress runs</em> on
 * large machines. {@code addFirstRuns} takes the start of the series. {@code addReplaysAndSample} takes all replays,
 * some short runs, and any stress runs that it is given.
 */
final class RandomSuiteParts {
    private static final Predicate<Preset> EVERY_PRESET = preset -> true;
    private static final Predicate<Preset> SWAPS = Preset::swapsOut;
    private static final Predicate<Preset> HAS_CONTPTE = preset -> ptesPerBlock(preset.bounds()) > 1;
    private static final Predicate<Preset> HAS_TAG_STORAGE =
            preset -> !preset.bounds().regions().isEmpty();

    /** Selects the presets for ADI, the memory tagging of SPARC. */
    private static final Predicate<Preset> IS_SPARC = preset -> preset.name().contains("adi");

    /** Selects three stress runs: with many swap slots, with 64 KB pages (4096 granules), and with two swap devices. */
    private static final List<Predicate<Bounds>> SWAP_STRESS_RUNS = List.of(
            bounds -> bounds.slots() == 4096 && bounds.mms() > 1,
            bounds -> bounds.granules() == 4096,
            bounds -> bounds.devices() > 1);

    /** Selects two stress runs. In the first, a folio fills one contpte block. In the second, it spans several. */
    private static final List<Predicate<Bounds>> CONTPTE_STRESS_RUNS = List.of(
            bounds -> ptesPerBlock(bounds) == 32 && folioPages(bounds) == ptesPerBlock(bounds),
            bounds -> ptesPerBlock(bounds) > 1 && folioPages(bounds) > ptesPerBlock(bounds));

    /** The built-in designs that differ from the reference only in how they store saved tags. */
    static final List<Design> STORES = List.of(StoreDesign.SLAB, StoreDesign.COMPRESSED, StoreDesign.SPILLED);

    private RandomSuiteParts() {}

    /** Tests the reference implementation in all presets. */
    static void coreMm(SuiteRuns runs) {
        List<Preset> presets = Presets.forRandomTests();
        List<SeededBugRun> knownBugs = SeededBugRun.committed();
        RunSchedule schedule = new RunSchedule(Reference.MTE, Compare.STATE, presets, knownBugs);
        runs.addFirstRuns(schedule, /* count= */ 4_000);
        List<Preset> presetsWithUniqueOperation = presetsWithUniqueOperation();
        RunSchedule withoutReplays = schedule.withoutReplaysIn(presetsWithUniqueOperation);
        runs.addFirstRuns(withoutReplays, /* count= */ 50 * presetsWithUniqueOperation.size());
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

    /** Tests the built-in designs that save a page's tags while the page is in swap. */
    static void tagStores(SuiteRuns runs) {
        for (Design store : STORES) {
            runs.addReplaysAndSample(comparingFullState(store, SWAPS), /* shortRuns= */ 40, SWAP_STRESS_RUNS);
        }
        // WITH_DATA writes the tags to swap with the data. INLINE allocates nothing for a page that has the same tag
        // throughout. CACHED restores tags in the swap cache. So their states may differ from the specification's.
        for (Design design : List.of(StoreDesign.WITH_DATA, StoreDesign.INLINE, Mte2020Design.CACHED)) {
            runs.addReplaysAndSample(allowingSafeChoices(design, SWAPS), /* shortRuns= */ 30);
        }
        runs.addReplaysAndSample(allowingSafeChoices(AdiDesign.REPAIRED, IS_SPARC), /* shortRuns= */ 200);
        runs.addReplaysAndSample(allowingSafeChoices(AdiDesign.REPAIRED, SWAPS), /* shortRuns= */ 60);
        // The MTE swap patches of 2020, even with their fixes, rely on the kernel of that time, which frees a swap slot
        // only after it has set the PTE. So they run only in these presets.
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
                comparingFullState(ContpteDesign.MERGED, HAS_CONTPTE), /* shortRuns= */ 300, CONTPTE_STRESS_RUNS);
        runs.addReplaysAndSample(comparingFullState(ContpteDesign.BBML3, HAS_CONTPTE), /* shortRuns= */ 75);
        runs.addReplaysAndSample(comparingFullState(ContpteDesign.PER_PAGE, HAS_CONTPTE), /* shortRuns= */ 36);
    }

    /**
     * Tests unusual layouts of dynamic tag storage, which is RAM that holds either tags or data. A {@link Region} has
     * data pages ({@code mem}) and the pages for their tags. Each tag page serves {@code ratio} data pages, and tag
     * pages are reserved in blocks. The {@link Claim} policy says when a block is reserved for tags.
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
        // These two regions meet at frame 6, so a folio of frames 4 to 7 lies in both.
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

    /** A small machine with these regions and this policy. It has folios of up to 4 pages, and 2 pages of shmem. */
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

    /** Tests the code that calls a design's <em>hooks</em> (its methods), with correct sample designs. */
    static void hookAdapters(SuiteRuns runs) {
        // BufferHooks saves tags in kernel buffers.
        Design buffers = loadHooks(BufferHooks.class);
        runs.addReplaysAndSample(allowingSafeChoices(buffers, EVERY_PRESET), /* shortRuns= */ 40);
        // The script BulkMix alternates random steps with whole system calls on ranges of pages.
        runs.addScriptedRuns("bulk-mix", buffers, /* count= */ 30, BulkMix::machine, BulkMix::run);
        // FoldingHooks implements contpte, and MteScrubbing zeroes the tags of every zeroed page.
        runs.addReplaysAndSample(allowingSafeChoices(loadHooks(FoldingHooks.class), HAS_CONTPTE), /* shortRuns= */ 60);
        runs.addReplaysAndSample(allowingSafeChoices(loadHooks(MteScrubbing.class), SWAPS), /* shortRuns= */ 10);
        // The last two designs manage tag storage. The eager design releases a block as soon as no page has its tags
        // there. The lazy design keeps the block until the memory is needed for data.
        Design eagerBlocks = loadHooks(EagerBlockHooks.class);
        runs.addReplaysAndSample(comparingFullState(eagerBlocks, HAS_TAG_STORAGE), /* shortRuns= */ 30);
        Design lazyBlocks = loadHooks(LazyBlockHooks.class);
        runs.addRunsWithSnapshots(allowingSafeChoices(lazyBlocks, HAS_TAG_STORAGE), /* count= */ 80);
        // Compare.PROGRESS checks after each step that all memory can be freed. No other check makes the lazy design
        // release all its unused blocks at once, so add a few such runs.
        runs.addFirstRuns(
                RunSchedule.forPresetsMatching(lazyBlocks, Compare.PROGRESS, HAS_TAG_STORAGE), /* count= */ 4);
    }

    /** Tests that the implementation calls every hook, and with the right arguments. */
    static void hookCalls(SuiteRuns runs) {
        // TrackingHooks keeps a copy of the state, which it updates only from the arguments of its hooks. A missing
        // call or a wrong argument makes that copy differ from the specification.
        Design tracking = loadHooks(TrackingHooks.class);
        runs.addReplaysAndSample(allowingSafeChoices(tracking, EVERY_PRESET), /* shortRuns= */ 200);
        runs.addScriptedRuns("large-folios", tracking, /* count= */ 40, LargeFolioMix::machine, LargeFolioMix::run);
        runs.addScriptedRuns("bulk-mix", tracking, /* count= */ 60, BulkMix::machine, BulkMix::run);
        runs.addScriptedRuns("bulk-edges", tracking, /* count= */ 10, BulkEdges::machine, BulkEdges::run);
    }

    /** Tests that each design's state can be saved and restored during a run. BulkMix takes such snapshots itself. */
    static void snapshots(SuiteRuns runs) {
        runs.addRunsWithSnapshots(comparingFullState(Reference.MTE, EVERY_PRESET), /* count= */ 350);
        for (Design store : STORES) {
            runs.addScriptedRuns("bulk-mix", store, /* count= */ 15, BulkMix::machine, BulkMix::run);
        }
        runs.addRunsWithSnapshots(allowingSafeChoices(Mte2020Design.CACHED, SWAPS), /* count= */ 60);
        runs.addScriptedRuns("bulk-mix", Mte2020Design.CACHED, /* count= */ 30, BulkMix::machine, BulkMix::run);
        runs.addRunsWithSnapshots(comparingFullState(ContpteDesign.MERGED, HAS_CONTPTE), /* count= */ 30);
        runs.addRunsWithSnapshots(allowingSafeChoices(AdiDesign.REPAIRED, IS_SPARC), /* count= */ 60);
    }

    /** The size of a contpte block; 0 without contpte. */
    private static int ptesPerBlock(Bounds bounds) {
        return bounds.cont();
    }

    private static int folioPages(Bounds bounds) {
        return 1 << bounds.order();
    }

    private static RunSchedule comparingFullState(Design design, Predicate<Preset> isRelevant) {
        return RunSchedule.forPresetsMatching(design, Compare.STATE, isRelevant);
    }

    private static RunSchedule allowingSafeChoices(Design design, Predicate<Preset> isRelevant) {
        return RunSchedule.forPresetsMatching(design, Compare.REFINEMENT, isRelevant);
    }

    /** Loads a class of hooks as a design, in the way that a user's class is loaded. */
    private static Design loadHooks(Class<? extends DesignHooks> hooks) {
        return SuiteDesigns.load(hooks, /* parameters= */ "");
    }
}
