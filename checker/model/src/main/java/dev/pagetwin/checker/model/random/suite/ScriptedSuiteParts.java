package dev.pagetwin.checker.model.random.suite;

import dev.pagetwin.checker.model.design.AdiDesign;
import dev.pagetwin.checker.model.design.ContpteDesign;
import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.design.StoreDesign;
import dev.pagetwin.checker.model.design.SuiteDesigns;
import dev.pagetwin.checker.model.random.generate.Opening;
import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.impl.arch.mte.MteSpilled;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.List;
import java.util.function.Predicate;

/** The scripted runs of the test suite. Each non-private method adds those of the {@link SuitePart} of its name. */
final class ScriptedSuiteParts {
    private ScriptedSuiteParts() {}

    static void bulkCalls(SuiteRuns runs) {
        runs.addScriptedRuns("bulk-mix", Reference.MTE, /* count= */ 300, BulkMix::machine, BulkMix::run);
        runs.addScriptedRuns("bulk-mix", Reference.MTE, /* count= */ 20, BulkMix::withTagStorage, BulkMix::run);
        runs.addScriptedRuns("bulk-mix", ContpteDesign.MERGED, /* count= */ 20, BulkMix::withContpte, BulkMix::run);
        runs.addScriptedRuns(
                "bulk-mix",
                AdiDesign.REPAIRED,
                /* count= */ 80,
                BulkMix::machine,
                ScriptedSuiteParts::bulkMixWithoutLargeSwapIn);
        runs.addScriptedRuns("bulk-edges", Reference.MTE, /* count= */ 120, BulkEdges::machine, BulkEdges::run);
        for (Design store : RandomSuiteParts.STORES) {
            runs.addScriptedRuns("bulk-edges", store, /* count= */ 30, BulkEdges::machine, BulkEdges::run);
            addRunsThatGrowTheSlab(runs, store);
        }
        for (Design store : List.of(Reference.MTE, StoreDesign.SLAB)) {
            runs.addScriptedRuns(
                    "scattered-pages",
                    store,
                    /* count= */ 50,
                    _ -> Opening.SCATTERED,
                    (run, random) -> Opening.scatteredPages(random).ops().forEach(run::take));
        }
    }

    /** SPARC's ADI restores tags PTE by PTE, so it may differ from the reference after a large folio is swapped in. */
    private static void bulkMixWithoutLargeSwapIn(LiveRun run, RandomNumbers random) {
        Predicate<Op> isLargeSwapIn = op -> Ops.kindOf(op).codePath().equals("large-swap-in");
        BulkMix.run(run.restrictedTo(isLargeSwapIn.negate()), random);
    }

    /** A slab grows in chunks of 8 KB, which it lists in a table that starts with room for four. */
    private static void addRunsThatGrowTheSlab(SuiteRuns runs, Design store) {
        addBulkStress(runs, store, /* count= */ 1, /* pages= */ 20, /* granules= */ 4096); // 5 chunks: the table grows
        addBulkStress(runs, store, /* count= */ 1, /* pages= */ 36, /* granules= */ 1024); // 3 chunks
        addBulkStress(runs, store, /* count= */ 1, /* pages= */ 80, /* granules= */ 256); // 2 chunks
    }

    static void fastLoops(SuiteRuns runs) {
        // The fast loop of swap-in asks the store whether a slot has saved tags. These two stores can answer that.
        for (Design store : List.of(StoreDesign.SLAB, StoreDesign.COMPRESSED)) {
            runs.addScriptedRuns("bulk-plain", store, /* count= */ 8, FastLoopCheck::machine, FastLoopCheck::run);
        }
    }

    static void largeFolios(SuiteRuns runs) {
        runs.addScriptedRuns(
                "large-folios", Reference.MTE, /* count= */ 200, LargeFolioMix::machine, LargeFolioMix::run);
    }

    static void sizeThresholds(SuiteRuns runs) {
        addRunsThatSpillTags(runs);
        addRunsWithFrameTagsInSlab(runs);
        runs.addScriptedRuns(
                "many-ptes",
                Reference.MTE,
                /* count= */ 1,
                SizeThresholdScripts::machineWithManyPtes,
                (run, random) -> SizeThresholdScripts.sharingAndPinning(
                                run.machine().bounds(), random)
                        .forEach(run::take));
        runs.addScriptedRuns(
                "wide-counts",
                Reference.MTE,
                /* count= */ 1,
                SizeThresholdScripts::machineWithLargeFolios,
                (run, random) ->
                        SizeThresholdScripts.sharingOfLargeFolio(random).forEach(run::take));
    }

    /** {@link MteSpilled} lists its pages in memory in a queue, which has to grow if there are more than 16. */
    private static void addRunsThatSpillTags(SuiteRuns runs) {
        for (int pagesInMemory : List.of(0, 3, 24)) {
            String constructorArguments = "(" + pagesInMemory + ")";
            Design store = SuiteDesigns.load(MteSpilled.class, constructorArguments);
            addBulkStress(runs, store, /* count= */ 2, /* pages= */ 80, /* granules= */ 4);
            runs.addScriptedRuns("bulk-mix", store, /* count= */ 10, BulkMix::machine, BulkMix::run);
        }
    }

    /** Uses so many 64K pages that the tags of the page frames no longer fit in a flat array, and go to a slab. */
    private static void addRunsWithFrameTagsInSlab(SuiteRuns runs) {
        runs.addScriptedRuns(
                "slab-of-tags",
                Reference.MTE,
                /* count= */ 8,
                SizeThresholdScripts::machineWithTagsInSlab,
                BulkMix::run);
        runs.addScriptedRuns(
                "slab-of-tags",
                Reference.MTE,
                /* count= */ 1,
                BulkStress.machine(SizeThresholdScripts.FRAMES_FOR_SLAB, SizeThresholdScripts.GRANULES_64K),
                BulkStress::run);
    }

    private static void addBulkStress(SuiteRuns runs, Design store, int count, int pages, int granules) {
        runs.addScriptedRuns("bulk-stress", store, count, BulkStress.machine(pages, granules), BulkStress::run);
    }
}
