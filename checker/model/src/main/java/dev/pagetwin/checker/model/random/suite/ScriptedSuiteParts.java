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
 * Lists the runs of the implementation's test suite that follow hand-written scripts. The suite is divided into
 * {@link SuitePart}s, and each non-private method here adds the runs of the part with the same name. A script is given
 * by two functions: the first picks the machine's size at random, and the second takes the steps.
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
        // SPARC's ADI restores tags PTE by PTE, so it may differ from the reference after a large folio is swapped in.
        // Its runs therefore leave out those operations.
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
            // A store may keep tags in a slab, which grows in chunks of 8 KB. A chunk holds the tags of 4 pages of 64K
            // (4096 granules), 16 of 16K, or 64 of 4K. So each of these runs needs several chunks. The first needs
            // five, which also outgrows the slab's initial table of four chunks.
            addBulkStress(runs, store, /* count= */ 1, /* pages= */ 20, /* granules= */ 4096);
            addBulkStress(runs, store, /* count= */ 1, /* pages= */ 36, /* granules= */ 1024);
            addBulkStress(runs, store, /* count= */ 1, /* pages= */ 80, /* granules= */ 256);
        }
    }

    /**
     * Checks that bulk calls do use their fast loops: {@link FastLoopCheck} counts the PTEs that each loop handles. The
     * fast loop of swap-in must know which slots have no saved tags, so only the stores that can tell it are used.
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
        // MteSpilled keeps the saved tags of a given number of pages in memory, and spills the rest to a file. It lists
        // the pages in memory in a queue, which has to grow if there are more than 16.
        for (int pagesInMemory : List.of(0, 3, 24)) {
            String constructorArguments = "(" + pagesInMemory + ")";
            Design store = SuiteDesigns.load(MteSpilled.class, constructorArguments);
            addBulkStress(runs, store, /* count= */ 2, /* pages= */ 80, /* granules= */ 4);
            runs.addScriptedRuns("bulk-mix", store, /* count= */ 10, BulkMix::machine, BulkMix::run);
        }
        // Some data structures change their form above a size, such as from an array to a hash table. The machines of
        // SizeThresholdScripts lie just above these sizes.
        // First, enough 64K pages that the tags of the page frames move from a flat array to a slab.
        runs.addScriptedRuns(
                "slab-of-tags", Reference.MTE, /* count= */ 8, SizeThresholdScripts::slabOfTags, BulkMix::run);
        runs.addScriptedRuns(
                "slab-of-tags",
                Reference.MTE,
                /* count= */ 1,
                BulkStress.machine(SizeThresholdScripts.FRAMES_FOR_SLAB, SizeThresholdScripts.GRANULES_64K),
                BulkStress::run);
        // Then so many PTEs that pins and shmem offsets move to hash tables.
        runs.addScriptedRuns(
                "many-ptes",
                Reference.MTE,
                /* count= */ 1,
                SizeThresholdScripts::manyPtes,
                SizeThresholdScripts::shareAndPin);
        // Last, a folio whose reference count outgrows a byte.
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
