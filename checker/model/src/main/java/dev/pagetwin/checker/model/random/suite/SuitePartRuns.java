package dev.pagetwin.checker.model.random.suite;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.cex.OpText;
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
import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.random.generate.ThresholdOpenings;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.mte.MteScrubbing;
import dev.pagetwin.impl.arch.mte.MteSpilled;
import dev.pagetwin.impl.bulk.FastLoop;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The runs of the test suite. Each non-private method adds those of the {@link SuitePart} of its name. */
final class SuitePartRuns {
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
    private static final List<Design> STORES = List.of(StoreDesign.SLAB, StoreDesign.COMPRESSED, StoreDesign.SPILLED);

    private static final Bounds SHARED_FOLIO = new Bounds(
                    /* mms= */ 3,
                    /* vas= */ 256,
                    /* pages= */ 128,
                    /* slots= */ 1,
                    /* granules= */ 1,
                    /* tags= */ 16,
                    /* data= */ 16,
                    Profile.DEFAULT)
            .withOrder(7);

    private SuitePartRuns() {}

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
        List<Preset> layouts = tagStorageLayouts();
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

    /** Small test machines with unusual layouts of dynamic tag storage. */
    private static List<Preset> tagStorageLayouts() {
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
        return List.of(
                layout(Claim.ON_DEMAND, fromFrameTwo),
                layout(Claim.ON_DEMAND, blocksOfThree),
                layout(Claim.ON_DEMAND, lowerOfTwo, upperOfTwo),
                layout(Claim.WHEN_TAGGED, ordinary),
                layout(Claim.ALWAYS, ordinary));
    }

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

    // ---- scripted runs

    static void bulkCalls(SuiteRuns runs) {
        runs.addScriptedRuns("bulk-mix", Reference.MTE, /* count= */ 200, BulkMix::machine, BulkMix::run);
        runs.addScriptedRuns("bulk-mix", Reference.MTE, /* count= */ 20, BulkMix::withTagStorage, BulkMix::run);
        runs.addScriptedRuns("bulk-mix", ContpteDesign.MERGED, /* count= */ 20, BulkMix::withContpte, BulkMix::run);
        runs.addScriptedRuns(
                "bulk-mix",
                AdiDesign.REPAIRED,
                /* count= */ 80,
                BulkMix::machine,
                SuitePartRuns::bulkMixWithoutLargeSwapIn);
    }

    /** SPARC's ADI restores tags PTE by PTE, so it may differ from the reference after a large folio is swapped in. */
    private static void bulkMixWithoutLargeSwapIn(LiveRun run, RandomNumbers random) {
        Predicate<Op> isLargeSwapIn = op -> Ops.kindOf(op).codePath().equals("large-swap-in");
        BulkMix.run(run.restrictedTo(isLargeSwapIn.negate()), random);
    }

    static void fastLoops(SuiteRuns runs) {
        runs.addScriptedRuns("bulk-plain", Reference.MTE, /* count= */ 8, FastLoopCheck::machine, FastLoopCheck::run);
    }

    static void largeFolios(SuiteRuns runs) {
        runs.addScriptedRuns(
                "large-folios", Reference.MTE, /* count= */ 200, LargeFolioMix::machine, LargeFolioMix::run);
    }

    static void tinyThresholds(SuiteRuns runs) {
        for (Design design : List.of(Reference.MTE, StoreDesign.SLAB, StoreDesign.COMPRESSED)) {
            runs.addScriptedRuns("tiny-thresholds", design, /* count= */ 70, BulkMix::crowded, BulkMix::run);
        }
        runs.addScriptedRuns(
                "bulk-stress", StoreDesign.COMPRESSED, /* count= */ 12, BulkStress::tinyMachine, BulkStress::run);
    }

    static void spilledTags(SuiteRuns runs) {
        for (int pagesInMemory : List.of(0, 2, 4, 7)) {
            Design store = SuiteDesigns.load(MteSpilled.class, "(" + pagesInMemory + ")");
            runs.addScriptedRuns("tiny-thresholds", store, /* count= */ 12, BulkMix::crowded, BulkMix::run);
            runs.addScriptedRuns("bulk-stress", store, /* count= */ 6, BulkStress::tinyMachine, BulkStress::run);
        }
    }

    static void bulkSearch(SuiteRuns runs) {
        Presets.members(Preset.BULK).forEach(preset -> runs.addSearch(preset, Reference.MTE));
    }

    /** The real values have bugs of their own, such as an int for 64 bits. The stress runs of core mm have them too. */
    static void realThresholds(SuiteRuns runs) {
        for (Design store :
                List.of(StoreDesign.SLAB, StoreDesign.COMPRESSED, SuiteDesigns.load(MteSpilled.class, "(24)"))) {
            addBulkStress(runs, store, /* pages= */ 80, /* granules= */ 256);
        }
        addBulkStress(runs, StoreDesign.COMPRESSED, /* pages= */ 20, /* granules= */ 4096);
        addBulkStress(runs, StoreDesign.COMPRESSED, /* pages= */ 36, /* granules= */ 1024);
        // The numbers of objects and slots outgrow a byte, also in the slab of the frames' tags.
        Function<RandomNumbers, Bounds> manyObjects = BulkStress.machine(/* pages= */ 300, /* granules= */ 8);
        runs.addScriptedRuns(
                "bulk-stress",
                StoreDesign.SLAB,
                /* count= */ 1,
                manyObjects.andThen(bounds -> bounds.withThresholds(2)),
                BulkStress::run);
        runs.addScriptedRuns(
                "wide-counts", Reference.MTE, /* count= */ 1, _ -> SHARED_FOLIO, (run, _) -> shareFolio(run));
    }

    /** The folio's refcount outgrows its field, and the PTEs fill more than a block. */
    private static void shareFolio(LiveRun run) {
        MmId mm = MmId.of(0);
        int pages = 1 << SHARED_FOLIO.order();
        Va va = Va.of(pages);
        List.of(
                        new Mmap(mm, va, pages, Prot.RW, /* mte= */ true),
                        new Large.Fault(mm, va, SHARED_FOLIO.order(), Pfn.of(0)),
                        new Bulk.Fork(mm, MmId.of(1)),
                        new Bulk.Munmap(mm, va, /* len= */ 1),
                        new Bulk.Snapshot(),
                        new Bulk.Munmap(mm, va.plus(1), /* len= */ 1),
                        new Bulk.Fork(mm, MmId.of(2)),
                        new Bulk.Snapshot())
                .forEach(run::take);
    }

    private static void addBulkStress(SuiteRuns runs, Design store, int pages, int granules) {
        runs.addScriptedRuns(
                "bulk-stress", store, /* count= */ 1, BulkStress.machine(pages, granules), BulkStress::run);
    }

    /**
     * Swaps out many tagged pages, and replaces some again and again, so that the tag store must grow and reuse memory.
     */
    private static final class BulkStress {
        private static final int ROUNDS = 3;
        private static final MmId MM = MmId.of(0);
        private static final MmId CHILD = MmId.of(1);

        private BulkStress() {}

        /**
         * A freed slot may wait in the slot cache, so the machines have enough slots for each round to use new ones.
         */
        static Function<RandomNumbers, Bounds> machine(int pages, int granules) {
            return random -> new Bounds(
                    /* mms= */ 2,
                    /* vas= */ pages,
                    pages,
                    /* slots= */ ROUNDS * pages,
                    granules,
                    /* tags= */ 16,
                    /* data= */ 16,
                    RandomBulkCalls.randomSwapProfile(random));
        }

        static Bounds tinyMachine(RandomNumbers random) {
            return machine(/* pages= */ 16, random.pick(ThresholdOpenings.GRANULES))
                    .apply(random)
                    .withThresholds(1 + random.nextInt(Bounds.MAX_THRESHOLDS));
        }

        static void run(LiveRun run, RandomNumbers random) {
            int pages = run.machine().bounds().vas();
            int granules = run.machine().bounds().granules();
            Va start = Va.of(0);
            mapAndFill(run, start, pages, /* data= */ 1);
            run.take(new Bulk.SetTags(MM, start, pages, /* objects= */ granules, /* tag= */ 15));
            run.take(new Bulk.SwapOut(MM, start, pages, SlotId.of(0)));
            for (int round = 0; round < ROUNDS; round++) {
                int len = pages / 4 + random.nextInt(pages / 4);
                Va va = Va.of(random.nextInt(pages - len + 1));
                run.take(new Bulk.Munmap(MM, va, len));
                mapAndFill(run, va, len, /* data= */ 2 + round);
                // A store may compress tags: the more objects a page has, the larger its buffer. The last page keeps
                // tag 0.
                int randomObjects = random.nextLogUniform(granules);
                run.take(new Bulk.SetTags(MM, va, len - 1, randomObjects, /* tag= */ 1 + random.nextInt(15)));
                // These pages need the same sizes of buffer in every round, so the store can reuse freed buffers.
                run.take(new Bulk.SetTags(MM, va, len / 2, /* objects= */ 16 + round, /* tag= */ 15));
                run.take(new Bulk.SetTags(MM, va, len / 4, /* objects= */ granules, /* tag= */ 15 - round));
                run.take(new Bulk.SwapOut(MM, va, len, SlotId.of(0)));
            }
            // A design that saves tags at each unmap saves a shared page twice, and must overwrite the first copy.
            run.take(new Bulk.SwapIn(MM, start, pages / 4, Pfn.of(0)));
            run.take(new Bulk.Fork(MM, CHILD));
            run.take(new Bulk.SwapOut(MM, start, pages, SlotId.of(0)));
            run.take(new Bulk.SwapOut(CHILD, start, pages, SlotId.of(0)));
            run.take(new Bulk.Exit(CHILD));
            run.take(new Bulk.Swapoff(SwapDeviceId.FIRST, Pfn.of(0)));
            run.take(new Bulk.Munmap(MM, start, pages));
        }

        private static void mapAndFill(LiveRun run, Va va, int len, int data) {
            run.take(new Mmap(MM, va, len, Prot.RW, /* mte= */ true));
            run.take(new Bulk.Populate(MM, va, len, Pfn.of(0), data));
        }
    }

    /**
     * Checks that bulk calls really use their fast loops, by counting PTEs. The slow path has the same result, so the
     * other tests could pass without ever entering a loop.
     */
    private static final class FastLoopCheck {
        private static final MmId MM = MmId.of(0);
        private static final MmId CHILD = MmId.of(1);
        private static final int FEWEST_PAGES = 4;
        private static final int MOST_PAGES = 12;

        private final LiveRun run;

        private FastLoopCheck(LiveRun run) {
            this.run = run;
        }

        /** The fast loops need a machine that, like arm64, saves tags at writeback and does not scrub. */
        static Bounds machine(RandomNumbers random) {
            Profile profile = RandomBulkCalls.randomSwapProfile(random)
                    .withTagHandling(Profile.SaveAt.WRITEBACK, /* scrubs= */ false);
            return new Bounds(
                    /* mms= */ 2,
                    /* vas= */ 3 * MOST_PAGES,
                    /* pages= */ 2 * MOST_PAGES,
                    /* slots= */ 3 * MOST_PAGES,
                    /* granules= */ 1,
                    /* tags= */ 2,
                    /* data= */ 2,
                    profile);
        }

        /** @throws Unsupported if a loop leaves PTEs to the slow path */
        static void run(LiveRun run, RandomNumbers random) {
            new FastLoopCheck(run).takeCalls(random);
        }

        private void takeCalls(RandomNumbers random) {
            int pages = FEWEST_PAGES + random.nextInt(MOST_PAGES - FEWEST_PAGES + 1);
            Va low = Va.of(random.nextInt(MOST_PAGES / 2));
            Va high = low.plus(MOST_PAGES + random.nextInt(MOST_PAGES / 2));
            Pfn frame = Pfn.of(random.nextInt(MOST_PAGES));
            boolean mte = random.nextBoolean();
            run.take(new Mmap(MM, low, pages, Prot.RW, mte));
            run.take(new Bulk.Populate(MM, low, pages, frame, /* data= */ 1));
            // Taking access away needs only the PTEs. Giving it back uses another loop, which also reads page flags.
            callAndExpectFastLoop(new Bulk.Mprotect(MM, low, pages, Prot.NONE, mte), FastLoop.PROTECT, pages);
            callAndExpectFastLoop(new Bulk.Mprotect(MM, low, pages, Prot.RW, mte), FastLoop.PROTECT_BY_PAGE, pages);
            callAndExpectFastLoop(new Bulk.Mremap(MM, low, pages, pages, high), FastLoop.MOVE, pages);
            run.take(new Bulk.SwapOut(MM, high, pages, SlotId.of(random.nextInt(MOST_PAGES))));
            callAndExpectFastLoop(new Bulk.Mremap(MM, high, pages, pages, low), FastLoop.MOVE, pages);
            run.take(new Bulk.SwapIn(MM, low, pages, frame));
            callAndExpectFastLoop(new Bulk.Fork(MM, CHILD), FastLoop.FORK, pages);
            callAndExpectFastLoop(new Bulk.Exit(CHILD), FastLoop.ZAP, pages);
            unmapByMremapAndMunmap(low, pages, random);
        }

        private void unmapByMremapAndMunmap(Va start, int pages, RandomNumbers random) {
            // This mremap zaps two PTEs: the one that is cut off, and the one at the destination.
            boolean movesUp = random.nextBoolean();
            Va source = movesUp ? start : start.plus(1);
            Va destination = movesUp ? start.plus(2) : start;
            int oldLength = 2;
            int newLength = 1;
            callAndExpectFastLoop(
                    new Bulk.Mremap(MM, source, oldLength, newLength, destination), FastLoop.ZAP, /* ptes= */ 2);
            callAndExpectFastLoop(new Bulk.Munmap(MM, start.plus(3), pages - 3), FastLoop.ZAP, pages - 3);
        }

        private void callAndExpectFastLoop(Bulk call, FastLoop loop, int ptes) {
            Implementation impl = run.twin().implementation();
            long before = impl.batchedPtes(loop);
            run.take(call);
            long batched = impl.batchedPtes(loop) - before;
            if (batched != ptes && !run.isOver()) {
                throw new Unsupported(OpText.of(call) + ": found " + batched + " PTEs in the fast loop " + loop
                        + ", expected " + ptes + "; a loop that is skipped is not tested. The loops are in "
                        + FastLoop.class.getPackageName());
            }
        }
    }
}
