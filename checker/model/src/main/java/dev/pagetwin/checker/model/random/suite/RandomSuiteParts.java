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
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The mostly random runs of the test suite. Each non-private method adds those of the {@link SuitePart} of its name.
 */
final class RandomSuiteParts {
    private static final Predicate<Preset> EVERY_PRESET = _ -> true;
    private static final Predicate<Preset> HAS_SWAP = Preset::swapsOut;
    private static final Predicate<Preset> HAS_CONTPTE = preset -> ptesPerBlock(preset.bounds()) > 1;
    private static final Predicate<Preset> HAS_TAG_STORAGE =
            preset -> !preset.bounds().regions().isEmpty();

    private static final Predicate<Preset> HAS_ADI = preset -> preset.name().contains("adi");

    private static final List<Predicate<Bounds>> SWAP_STRESS_RUNS = List.of(
            bounds -> bounds.slots() == 4096 && bounds.mms() > 1,
            bounds -> bounds.granules() == 4096,
            bounds -> bounds.devices() > 1);

    /** In the first, a folio fills one contpte block. In the second, it spans several. */
    private static final List<Predicate<Bounds>> CONTPTE_STRESS_RUNS = List.of(
            bounds -> ptesPerBlock(bounds) == 32 && folioPages(bounds) == ptesPerBlock(bounds),
            bounds -> ptesPerBlock(bounds) > 1 && folioPages(bounds) > ptesPerBlock(bounds));

    /** The designs that differ from the reference only in where they keep the tags of swapped pages. */
    static final List<Design> STORES = List.of(StoreDesign.SLAB, StoreDesign.COMPRESSED, StoreDesign.SPILLED);

    private RandomSuiteParts() {}

    static void coreMm(SuiteRuns runs) {
        List<Preset> presets = Presets.forRandomTests();
        List<SeededBugRun> knownBugs = SeededBugRun.committed();
        RunSchedule schedule = new RunSchedule(Reference.MTE, Compare.STATE, presets, knownBugs);
        runs.addFirstRuns(schedule, /* count= */ 4_000);
        List<Preset> easilyMissed = presetsWithUniqueOperation();
        RunSchedule extraRuns = new RunSchedule(Reference.MTE, Compare.STATE, easilyMissed, /* bugRuns= */ List.of());
        runs.addFirstRuns(extraRuns, /* count= */ 50 * easilyMissed.size());
    }

    /** Such presets get extra runs, since a search over all presets would reach such an operation only by luck. */
    private static List<Preset> presetsWithUniqueOperation() {
        List<Preset> small =
                Presets.forRandomTests().stream().filter(Preset::isTiny).toList();
        List<String> allOperations =
                small.stream().flatMap(preset -> preset.operations().stream()).toList();
        Predicate<String> isUnique = operation -> Collections.frequency(allOperations, operation) == 1;
        return small.stream()
                .filter(preset -> preset.operations().stream().anyMatch(isUnique))
                .toList();
    }

    static void tagStores(SuiteRuns runs) {
        for (Design store : STORES) {
            runs.addReplaysAndRandomRuns(comparingFullState(store, HAS_SWAP), /* shortRuns= */ 40, SWAP_STRESS_RUNS);
        }
        List<Design> differingFromSpecification = List.of(
                StoreDesign.WITH_DATA, // writes the tags to swap with the data
                StoreDesign.INLINE, // allocates nothing for a page that has the same tag throughout
                Mte2020Design.CACHED); // restores tags in the swap cache
        for (Design design : differingFromSpecification) {
            runs.addReplaysAndRandomRuns(allowingSafeChoices(design, HAS_SWAP), /* shortRuns= */ 30);
        }
        runs.addReplaysAndRandomRuns(allowingSafeChoices(AdiDesign.REPAIRED, HAS_ADI), /* shortRuns= */ 200);
        runs.addReplaysAndRandomRuns(allowingSafeChoices(AdiDesign.REPAIRED, HAS_SWAP), /* shortRuns= */ 60);
        // The 2020 patches rely on the kernel of that time, which frees a slot only after it has set the PTE.
        List<Preset> presetsOf2020 = Stream.of("tiny-swap", "swap+fork+migration@linux-5.10", "swapoff+shmem")
                .map(Presets::get)
                .toList();
        runs.addFirstRuns(
                new RunSchedule(Mte2020Design.FIXED, Compare.REFINEMENT, presetsOf2020, /* bugRuns= */ List.of()),
                /* count= */ 40);
    }

    static void contpte(SuiteRuns runs) {
        runs.addReplaysAndRandomRuns(
                comparingFullState(ContpteDesign.MERGED, HAS_CONTPTE), /* shortRuns= */ 300, CONTPTE_STRESS_RUNS);
        runs.addReplaysAndRandomRuns(comparingFullState(ContpteDesign.BBML3, HAS_CONTPTE), /* shortRuns= */ 75);
        runs.addReplaysAndRandomRuns(comparingFullState(ContpteDesign.PER_PAGE, HAS_CONTPTE), /* shortRuns= */ 36);
    }

    static void tagStorage(SuiteRuns runs) {
        List<Preset> layouts = TagStorageLayouts.presets();
        runs.addFirstRuns(
                new RunSchedule(Reference.MTE, Compare.STATE, layouts, /* bugRuns= */ List.of()), /* count= */ 100);
    }

    static void hookAdapters(SuiteRuns runs) {
        Design savesTagsInBuffers = loadHooks(BufferHooks.class);
        runs.addReplaysAndRandomRuns(allowingSafeChoices(savesTagsInBuffers, EVERY_PRESET), /* shortRuns= */ 40);
        runs.addScriptedRuns("bulk-mix", savesTagsInBuffers, /* count= */ 30, BulkMix::machine, BulkMix::run);

        Design foldsContpte = loadHooks(FoldingHooks.class);
        runs.addReplaysAndRandomRuns(allowingSafeChoices(foldsContpte, HAS_CONTPTE), /* shortRuns= */ 60);

        Design zeroesTagsWithData = loadHooks(MteScrubbing.class);
        runs.addReplaysAndRandomRuns(allowingSafeChoices(zeroesTagsWithData, HAS_SWAP), /* shortRuns= */ 10);

        Design eagerBlocks = loadHooks(EagerBlockHooks.class);
        runs.addReplaysAndRandomRuns(comparingFullState(eagerBlocks, HAS_TAG_STORAGE), /* shortRuns= */ 30);
        Design lazyBlocks = loadHooks(LazyBlockHooks.class);
        runs.addRunsWithSnapshots(allowingSafeChoices(lazyBlocks, HAS_TAG_STORAGE), /* count= */ 80);
        // Only Compare.PROGRESS asks the lazy design to release the blocks that it has kept.
        runs.addFirstRuns(
                RunSchedule.forPresetsMatching(lazyBlocks, Compare.PROGRESS, HAS_TAG_STORAGE), /* count= */ 4);
    }

    static void hookCalls(SuiteRuns runs) {
        Design tracking = loadHooks(TrackingHooks.class);
        runs.addReplaysAndRandomRuns(allowingSafeChoices(tracking, EVERY_PRESET), /* shortRuns= */ 200);
        runs.addScriptedRuns("large-folios", tracking, /* count= */ 40, LargeFolioMix::machine, LargeFolioMix::run);
        runs.addScriptedRuns("bulk-mix", tracking, /* count= */ 60, BulkMix::machine, BulkMix::run);
        runs.addScriptedRuns("bulk-edges", tracking, /* count= */ 10, BulkEdges::machine, BulkEdges::run);
    }

    /** BulkMix takes snapshots itself. */
    static void snapshots(SuiteRuns runs) {
        runs.addRunsWithSnapshots(comparingFullState(Reference.MTE, EVERY_PRESET), /* count= */ 350);
        for (Design store : STORES) {
            runs.addScriptedRuns("bulk-mix", store, /* count= */ 15, BulkMix::machine, BulkMix::run);
        }
        runs.addRunsWithSnapshots(allowingSafeChoices(Mte2020Design.CACHED, HAS_SWAP), /* count= */ 60);
        runs.addScriptedRuns("bulk-mix", Mte2020Design.CACHED, /* count= */ 30, BulkMix::machine, BulkMix::run);
        runs.addRunsWithSnapshots(comparingFullState(ContpteDesign.MERGED, HAS_CONTPTE), /* count= */ 30);
        runs.addRunsWithSnapshots(allowingSafeChoices(AdiDesign.REPAIRED, HAS_ADI), /* count= */ 60);
    }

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

    private static Design loadHooks(Class<? extends DesignHooks> hooks) {
        return SuiteDesigns.load(hooks, /* parameters= */ "");
    }
}
