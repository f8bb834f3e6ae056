package dev.pagetwin.checker.model.random.suite;

import dev.pagetwin.checker.common.result.Output;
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
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.mte.MteScrubbing;
import dev.pagetwin.impl.arch.mte.MteSpilled;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The runs that verify the reference implementation, in parts. Each part is one property of
 * {@code ReferenceSearchTest}. A default {@code check} runs them too, and mutation analysis measures them.
 */
public enum SuitePart {
    /** The search of {@code check}, as far as one stress run of each size. */
    CORE_MM(SuitePart::coreMm),
    TAG_STORES(SuitePart::tagStores),
    CONTPTE(SuitePart::contpte),
    TAG_STORAGE(SuitePart::tagStorage),
    LARGE_FOLIOS(SuitePart::largeFolios),
    HOOK_ADAPTERS(SuitePart::hookAdapters),
    HOOK_CALLS(SuitePart::hookCalls),
    BULK_CALLS(SuitePart::bulkCalls),
    FAST_LOOPS(SuitePart::fastLoops),
    SNAPSHOTS(SuitePart::snapshots),
    SIZE_THRESHOLDS(SuitePart::sizeThresholds);

    /** The seed of mutation analysis. {@code check} has another by default, and so tests other runs. */
    public static final long SEED = 1;

    private static final Predicate<Preset> SWAPS = Preset::swapsOut;
    private static final Predicate<Preset> FOLDS = preset -> preset.bounds().cont() > 1;
    private static final Predicate<Preset> HAS_TAG_STORAGE =
            preset -> !preset.bounds().regions().isEmpty();
    private static final Predicate<Preset> IS_SPARC = preset -> preset.name().contains("adi");
    /** Many slots, 64 KB pages, and two devices. */
    private static final List<Predicate<Bounds>> SWAP_STRESS_RUNS = List.of(
            bounds -> bounds.slots() == 4096 && bounds.mms() > 1,
            bounds -> bounds.granules() == 4096,
            bounds -> bounds.devices() > 1);

    /** Folios of one contpte block and of several. */
    private static final List<Predicate<Bounds>> CONTPTE_STRESS_RUNS = List.of(
            bounds -> bounds.cont() == 32 && 1 << bounds.order() == bounds.cont(),
            bounds -> bounds.cont() > 1 && 1 << bounds.order() > bounds.cont());

    private static final List<Design> STORES = List.of(StoreDesign.SLAB, StoreDesign.COMPRESSED, StoreDesign.SPILLED);

    private final Consumer<SuiteRuns> plan;

    SuitePart(Consumer<SuiteRuns> plan) {
        this.plan = plan;
    }

    /** The part's runs. They depend only on the seed. */
    public List<PlannedRun> runs(long seed) {
        SuiteRuns runs = new SuiteRuns(seed);
        plan.accept(runs);
        return runs.list();
    }

    /** The part's name in reports, such as "bulk calls". */
    public String text() {
        return Output.lower(this).replace('_', ' ');
    }

    private static void coreMm(SuiteRuns runs) {
        RunSchedule schedule =
                new RunSchedule(Reference.MTE, Compare.STATE, Presets.forRandomTests(), SeededBugRun.committed());
        runs.search(schedule, 4_000);
        List<Preset> soleSources = soleSources();
        runs.search(schedule.onlyFromBootIn(soleSources), 50 * soleSources.size());
    }

    /**
     * The small presets with an operation that no other has. Among all presets, only luck would reach that operation.
     */
    private static List<Preset> soleSources() {
        List<Preset> small =
                Presets.forRandomTests().stream().filter(Preset::isTiny).toList();
        List<String> operations =
                small.stream().flatMap(preset -> preset.operations().stream()).toList();
        return small.stream()
                .filter(preset ->
                        preset.operations().stream().anyMatch(name -> Collections.frequency(operations, name) == 1))
                .toList();
    }

    private static void tagStores(SuiteRuns runs) {
        for (Design store : STORES) {
            runs.sample(strictly(store, SWAPS), 40, SWAP_STRESS_RUNS);
        }
        for (Design design : List.of(StoreDesign.WITH_DATA, StoreDesign.INLINE, Mte2020Design.CACHED)) {
            runs.sample(RunSchedule.focused(design, Compare.REFINEMENT, SWAPS), 30);
        }
        runs.sample(RunSchedule.focused(AdiDesign.REPAIRED, Compare.REFINEMENT, IS_SPARC), 200);
        runs.sample(RunSchedule.focused(AdiDesign.REPAIRED, Compare.REFINEMENT, SWAPS), 60);
        // The series of 2020 is correct for the kernel of its time, which frees a swap slot only after it has set the
        // PTE.
        List<Preset> of2020 = Stream.of("tiny-swap", "swap+fork+migration@linux-5.10", "swapoff+shmem")
                .map(Presets::get)
                .toList();
        runs.search(new RunSchedule(Mte2020Design.FIXED, Compare.REFINEMENT, of2020, List.of()), 40);
    }

    private static void contpte(SuiteRuns runs) {
        runs.sample(strictly(ContpteDesign.MERGED, FOLDS), 300, CONTPTE_STRESS_RUNS);
        runs.sample(strictly(ContpteDesign.BBML3, FOLDS), 75);
        runs.sample(strictly(ContpteDesign.PER_PAGE, FOLDS), 36);
    }

    /** A region that begins at 2, blocks of three pages, folios that lie in two regions, and each policy. */
    private static void tagStorage(SuiteRuns runs) {
        List<Preset> layouts = List.of(
                layout(Claim.ON_DEMAND, new Region(2, 8, 10, 2, 1, 4)),
                layout(Claim.ON_DEMAND, new Region(1, 12, 14, 6, 3, 2)),
                layout(Claim.ON_DEMAND, new Region(0, 6, 12, 2, 2, 4), new Region(6, 6, 14, 2, 1, 4)),
                layout(Claim.WHEN_TAGGED, new Region(0, 12, 12, 4, 2, 4)),
                layout(Claim.ALWAYS, new Region(0, 12, 12, 4, 2, 4)));
        runs.search(new RunSchedule(Reference.MTE, Compare.STATE, layouts, List.of()), 100);
    }

    private static Preset layout(Claim claim, Region... regions) {
        Bounds bounds = new Bounds(2, 6, 20, 6, 1, 3, 2, Profile.DEFAULT.withClaim(claim));
        return SuiteRuns.preset("tag-layout", bounds.withOrder(2).withOffsets(2).withRegions(List.of(regions)));
    }

    private static void largeFolios(SuiteRuns runs) {
        runs.scripted("large-folios", Reference.MTE, 200, LargeFolioMix::machine, LargeFolioMix::run);
    }

    private static void hookAdapters(SuiteRuns runs) {
        Design buffers = loaded(BufferHooks.class);
        runs.sample(RunSchedule.focused(buffers, Compare.REFINEMENT, preset -> true), 40);
        runs.scripted("bulk-mix", buffers, 30, BulkMix::machine, BulkMix::run);
        runs.sample(RunSchedule.focused(loaded(FoldingHooks.class), Compare.REFINEMENT, FOLDS), 60);
        runs.sample(RunSchedule.focused(loaded(MteScrubbing.class), Compare.REFINEMENT, SWAPS), 10);
        runs.sample(RunSchedule.focused(loaded(EagerBlockHooks.class), Compare.STATE, HAS_TAG_STORAGE), 30);
        Design lazyBlocks = loaded(LazyBlockHooks.class);
        runs.withSnapshots(RunSchedule.focused(lazyBlocks, Compare.REFINEMENT, HAS_TAG_STORAGE), 80);
        // Only the progress check reclaims all idle blocks at once.
        runs.search(RunSchedule.focused(lazyBlocks, Compare.PROGRESS, HAS_TAG_STORAGE), 4);
    }

    private static void hookCalls(SuiteRuns runs) {
        Design tracking = loaded(TrackingHooks.class);
        runs.sample(RunSchedule.focused(tracking, Compare.REFINEMENT, preset -> true), 200);
        runs.scripted("large-folios", tracking, 40, LargeFolioMix::machine, LargeFolioMix::run);
        runs.scripted("bulk-mix", tracking, 60, BulkMix::machine, BulkMix::run);
        runs.scripted("bulk-edges", tracking, 10, BulkEdges::machine, BulkEdges::run);
    }

    private static void bulkCalls(SuiteRuns runs) {
        runs.scripted("bulk-mix", Reference.MTE, 300, BulkMix::machine, BulkMix::run);
        runs.scripted("bulk-mix", Reference.MTE, 20, BulkMix::withTagStorage, BulkMix::run);
        runs.scripted("bulk-mix", ContpteDesign.MERGED, 20, BulkMix::withContpte, BulkMix::run);
        // ADI restores tags for each PTE, so after a large swap-in it has the right to differ from the reference.
        runs.scripted(
                "bulk-mix",
                AdiDesign.REPAIRED,
                80,
                BulkMix::machine,
                (run, random) -> BulkMix.run(
                        run.restrictedTo(op -> !Ops.kindOf(op).path().equals("large-swap-in")), random));
        runs.scripted("bulk-edges", Reference.MTE, 120, BulkEdges::machine, BulkEdges::run);
        for (Design store : STORES) {
            runs.scripted("bulk-edges", store, 30, BulkEdges::machine, BulkEdges::run);
            // A slab's chunk holds the tags of 4 pages of 64K, 16 of 16K or 64 of 4K. The fifth chunk enlarges its
            // table.
            runs.scripted("bulk-stress", store, 1, BulkStress.machine(20, 4096), BulkStress::run);
            runs.scripted("bulk-stress", store, 1, BulkStress.machine(36, 1024), BulkStress::run);
            runs.scripted("bulk-stress", store, 1, BulkStress.machine(80, 256), BulkStress::run);
        }
    }

    /** The loop of swap-in needs a store that can tell which slots have no tags. */
    private static void fastLoops(SuiteRuns runs) {
        for (Design design : List.of(StoreDesign.SLAB, StoreDesign.COMPRESSED)) {
            runs.scripted("bulk-plain", design, 8, BulkReach::machine, BulkReach::run);
        }
    }

    private static void snapshots(SuiteRuns runs) {
        runs.withSnapshots(strictly(Reference.MTE, preset -> true), 350);
        for (Design store : STORES) {
            runs.scripted("bulk-mix", store, 15, BulkMix::machine, BulkMix::run);
        }
        runs.withSnapshots(RunSchedule.focused(Mte2020Design.CACHED, Compare.REFINEMENT, SWAPS), 60);
        runs.scripted("bulk-mix", Mte2020Design.CACHED, 30, BulkMix::machine, BulkMix::run);
        runs.withSnapshots(strictly(ContpteDesign.MERGED, FOLDS), 30);
        runs.withSnapshots(RunSchedule.focused(AdiDesign.REPAIRED, Compare.REFINEMENT, IS_SPARC), 60);
    }

    private static void sizeThresholds(SuiteRuns runs) {
        // The spill store keeps its pages in memory in a queue, which grows at 16.
        for (int pagesInMemory : List.of(0, 3, 24)) {
            Design store = SuiteDesigns.load(MteSpilled.class, "(" + pagesInMemory + ")");
            runs.scripted("bulk-stress", store, 2, BulkStress.machine(80, 4), BulkStress::run);
            runs.scripted("bulk-mix", store, 10, BulkMix::machine, BulkMix::run);
        }
        runs.scripted("slab-of-tags", Reference.MTE, 8, LargeForms::slabOfTags, BulkMix::run);
        runs.scripted(
                "slab-of-tags",
                Reference.MTE,
                1,
                BulkStress.machine(LargeForms.FRAMES_FOR_SLAB, LargeForms.GRANULES_64K),
                BulkStress::run);
        runs.scripted("many-ptes", Reference.MTE, 1, LargeForms::manyPtes, LargeForms::shareAndPin);
        runs.scripted("wide-counts", Reference.MTE, 1, LargeForms::wideCounts, LargeForms::shareWidely);
    }

    private static RunSchedule strictly(Design design, Predicate<Preset> matters) {
        return RunSchedule.focused(design, Compare.STATE, matters);
    }

    private static Design loaded(Class<? extends DesignHooks> hooks) {
        return SuiteDesigns.load(hooks, "");
    }
}
