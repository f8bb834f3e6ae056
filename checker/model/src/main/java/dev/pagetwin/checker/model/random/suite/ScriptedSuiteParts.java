package dev.pagetwin.checker.model.random.suite;

import dev.pagetwin.checker.model.design.AdiDesign;
import dev.pagetwin.checker.model.design.ContpteDesign;
import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.design.StoreDesign;
import dev.pagetwin.checker.model.design.SuiteDesigns;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.arch.mte.MteSpilled;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.List;

/**
 * Lists the runs of each {@link SuitePart} that consists of hand-written test scripts. Each method adds the runs of the
 * part with the same name. A script is given by two functions: one draws the machine, and one takes the steps.
 *
 * <p>A <em>design</em> is an implementation under test, and a <em>store</em> is a design that differs from the
 * reference only in where it keeps the tags of swapped pages. A <em>bulk call</em> is a whole system call on a range of
 * pages, which the implementation may run in a fast loop instead of step by step.
 */
final class ScriptedSuiteParts {
    private ScriptedSuiteParts() {}

    /**
     * Runs three scripts. {@link BulkMix} alternates bulk calls with random steps. {@link BulkEdges} makes calls across
     * the boundaries in the implementation's data structures. {@link BulkStress} fills swap with pages of real size.
     */
    static void bulkCalls(SuiteRuns runs) {
        runs.addScriptedRuns("bulk-mix", Reference.MTE, /* count= */ 300, BulkMix::machine, BulkMix::run);
        runs.addScriptedRuns("bulk-mix", Reference.MTE, /* count= */ 20, BulkMix::withTagStorage, BulkMix::run);
        runs.addScriptedRuns("bulk-mix", ContpteDesign.MERGED, /* count= */ 20, BulkMix::withContpte, BulkMix::run);
        // ADI restores tags for each PTE, so it may differ from the reference after a large swap-in. Leave that out.
        runs.addScriptedRuns(
                "bulk-mix",
                AdiDesign.REPAIRED,
                /* count= */ 80,
                BulkMix::machine,
                (run, random) -> BulkMix.run(
                        run.restrictedTo(op -> !Ops.kindOf(op).path().equals("large-swap-in")), random));
        runs.addScriptedRuns("bulk-edges", Reference.MTE, /* count= */ 120, BulkEdges::machine, BulkEdges::run);
        for (Design store : RandomSuiteParts.STORES) {
            runs.addScriptedRuns("bulk-edges", store, /* count= */ 30, BulkEdges::machine, BulkEdges::run);
            // Each size needs five chunks of a slab, which makes its table of chunks grow. A chunk holds the tags of 4
            // pages of 64K, or 16 of 16K, or 64 of 4K.
            addBulkStress(runs, store, /* count= */ 1, /* pages= */ 20, /* granules= */ 4096);
            addBulkStress(runs, store, /* count= */ 1, /* pages= */ 36, /* granules= */ 1024);
            addBulkStress(runs, store, /* count= */ 1, /* pages= */ 80, /* granules= */ 256);
        }
    }

    /**
     * The script {@link FastLoopCheck} counts the PTEs that each fast loop handles. It uses only the tag stores that
     * can tell which slots have no tags, because the fast loop of swap-in needs that information.
     */
    static void fastLoops(SuiteRuns runs) {
        for (Design design : List.of(StoreDesign.SLAB, StoreDesign.COMPRESSED)) {
            runs.addScriptedRuns("bulk-plain", design, /* count= */ 8, FastLoopCheck::machine, FastLoopCheck::run);
        }
    }

    static void largeFolios(SuiteRuns runs) {
        runs.addScriptedRuns(
                "large-folios", Reference.MTE, /* count= */ 200, LargeFolioMix::machine, LargeFolioMix::run);
    }

    static void sizeThresholds(SuiteRuns runs) {
        // The spill store keeps the tags of some pages in memory, and lists these pages in a queue. With more than 16
        // pages, the queue has to grow.
        for (int pagesInMemory : List.of(0, 3, 24)) {
            String constructorArguments = "(" + pagesInMemory + ")";
            Design store = SuiteDesigns.load(MteSpilled.class, constructorArguments);
            addBulkStress(runs, store, /* count= */ 2, /* pages= */ 80, /* granules= */ 4);
            runs.addScriptedRuns("bulk-mix", store, /* count= */ 10, BulkMix::machine, BulkMix::run);
        }
        // Some data structures change their form above a size, such as from an array to a hash table. The machines of
        // SizeThresholdScripts lie just above these sizes.
        runs.addScriptedRuns(
                "slab-of-tags", Reference.MTE, /* count= */ 8, SizeThresholdScripts::slabOfTags, BulkMix::run);
        runs.addScriptedRuns(
                "slab-of-tags",
                Reference.MTE,
                /* count= */ 1,
                BulkStress.machine(SizeThresholdScripts.FRAMES_FOR_SLAB, SizeThresholdScripts.GRANULES_64K),
                BulkStress::run);
        runs.addScriptedRuns(
                "many-ptes",
                Reference.MTE,
                /* count= */ 1,
                SizeThresholdScripts::manyPtes,
                SizeThresholdScripts::shareAndPin);
        runs.addScriptedRuns(
                "wide-counts",
                Reference.MTE,
                /* count= */ 1,
                SizeThresholdScripts::wideCounts,
                SizeThresholdScripts::shareWidely);
    }

    private static void addBulkStress(SuiteRuns runs, Design store, int count, int pages, int granules) {
        runs.addScriptedRuns("bulk-stress", store, count, BulkStress.machine(pages, granules), BulkStress::run);
    }
}
