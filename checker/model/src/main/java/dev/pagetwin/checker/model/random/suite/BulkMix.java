package dev.pagetwin.checker.model.random.suite;

import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.random.generate.ThresholdOpenings;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.List;

/** Alternates bulk calls with random single steps, which create states that the bulk calls must cope with. */
final class BulkMix {
    private static final int ROUNDS = 12;

    private static final int MMS = 2;
    private static final int CROWD = 5;
    private static final int VAS = 8;
    private static final int FRAMES = 12;
    private static final int SLOTS = 8;
    private static final int GRANULES = 3;
    private static final int FILE_PAGES = 4;

    private static final int ROUNDS_PER_SNAPSHOT = 3;

    private static final MmId MM = MmId.of(0);

    private final LiveRun run;
    private final RandomNumbers random;

    private final Bounds bounds;

    private BulkMix(LiveRun run, RandomNumbers random) {
        this.run = run;
        this.random = random;
        this.bounds = run.machine().bounds();
    }

    static Bounds machine(RandomNumbers random) {
        return new Bounds(
                        MMS,
                        VAS,
                        FRAMES,
                        SLOTS,
                        GRANULES,
                        /* tags= */ 16,
                        /* data= */ 16,
                        RandomBulkCalls.randomSwapProfile(random))
                .withOffsets(FILE_PAGES)
                .withOrder(random.nextInt(3))
                .withDevices(1 + random.nextInt(2))
                .withThresholds(random.nextInt(Bounds.MAX_THRESHOLDS + 1));
    }

    /** Enough processes for each count to overflow. With an odd number of addresses, each has other blocks of PTEs. */
    static Bounds crowded(RandomNumbers random) {
        return machine(random)
                .withSizes(CROWD, VAS + 1, SLOTS)
                .withGranules(random.pick(ThresholdOpenings.GRANULES))
                .withThresholds(1 + random.nextInt(Bounds.MAX_THRESHOLDS));
    }

    static Bounds withContpte(RandomNumbers random) {
        return machine(random).withOrder(2).withCont(random.pick(List.of(2, 4)));
    }

    static Bounds withTagStorage(RandomNumbers random) {
        int tagPages = FRAMES / 4;
        Region region = new Region(
                /* memStart= */ 0, FRAMES, /* tagStart= */ FRAMES, tagPages, /* blockPages= */ 1, /* ratio= */ 4);
        return machine(random)
                .withProfile(Profile.DEFAULT)
                .withPages(FRAMES + tagPages)
                .withRegions(List.of(region));
    }

    static void run(LiveRun run, RandomNumbers random) {
        long seedOfSingleSteps = random.nextLong();
        BulkMix mix = new BulkMix(run, random);
        mix.leaveStaleTags();
        mix.fillAddressSpace();
        if (mix.isCrowded()) {
            ThresholdOpenings.tagSwapAndShare(mix.bounds, VAS, random).forEach(run::take);
        }
        mix.playRounds(seedOfSingleSteps);
    }

    private boolean isCrowded() {
        return bounds.mms() == CROWD;
    }

    /** Tags some frames and frees them, so that their next owner finds stale tags in them. */
    private void leaveStaleTags() {
        run.take(new Mmap(MM, Va.of(0), VAS, Prot.RW, /* mte= */ true));
        run.take(new Bulk.Populate(MM, Va.of(0), VAS, Pfn.of(0), /* data= */ 2));
        int objectsPerPage = random.pick(List.of(1, bounds.granules()));
        run.take(new Bulk.SetTags(MM, Va.of(0), VAS, objectsPerPage, /* tag= */ 15));
        run.take(new Bulk.Munmap(MM, Va.of(0), VAS));
    }

    private void fillAddressSpace() {
        int privatePages = VAS - random.nextInt(FILE_PAGES + 1);
        // Most thresholds need many tagged pages that can go to swap.
        int oneIn = isCrowded() ? 6 : 2;
        run.take(new Mmap(MM, Va.of(0), privatePages, Prot.RW, /* mte= */ !random.oneIn(oneIn)));
        if (bounds.order() > 0 && random.oneIn(oneIn)) {
            faultInLargeFolios(privatePages);
        } else {
            int filled = isCrowded() ? privatePages : 1 + random.nextInt(privatePages);
            run.take(new Bulk.Populate(MM, Va.of(0), filled, Pfn.of(0), /* data= */ 1));
            run.take(new Bulk.SetTags(MM, Va.of(0), privatePages, bounds.granules(), /* tag= */ 14));
        }
        fillWithShmem(Va.of(privatePages), VAS - privatePages);
    }

    private void faultInLargeFolios(int privatePages) {
        int folioPages = 1 << bounds.order();
        for (int va = 0; va + folioPages <= privatePages; va += folioPages) {
            if (va > 0 && !random.nextBoolean()) {
                return;
            }
            // The folio at address 0 gets the second group of frames, the next folio the third, and so on.
            Pfn page = Pfn.of(va + folioPages);
            boolean mapsWithPmd = random.nextBoolean();
            if (mapsWithPmd) {
                run.take(new Pmd.Fault(MM, Va.of(va), page));
            } else {
                run.take(new Large.Fault(MM, Va.of(va), bounds.order(), page));
            }
        }
    }

    private void fillWithShmem(Va start, int pages) {
        Offset first = Offset.of(random.nextInt(FILE_PAGES - pages + 1));
        if (pages == 0 || !run.takeIfEnabled(new Shmem.Mmap(MM, start, pages, first, Prot.RW, /* mte= */ true))) {
            return;
        }
        KernelGoals goals = new KernelGoals(run.machine().bounds(), run::allows);
        for (int i = 0; i < pages; i++) {
            Va va = start.plus(i);
            boolean staysHole = random.oneIn(3);
            if (staysHole || !run.takeStepsOf(goals.access(MM, va, /* write= */ true))) {
                continue;
            }
            run.takeIfEnabled(new Stg(MM, va, /* granule= */ 0, /* tag= */ 1 + i));
            Pfn page = run.machine().mm(MM).page(va);
            if (page != null && random.nextBoolean()) {
                run.takeStepsOf(goals.swapOut(page));
            }
        }
    }

    private void playRounds(long seedOfSingleSteps) {
        RandomBulkCalls bulkCalls = new RandomBulkCalls(bounds, RandomBulkCalls.ArgumentPool.anywhere(bounds), random);
        // Steps from the whole of a crowded machine would seldom touch the same page.
        Bounds ofSingleSteps = bounds.withSizes(MMS, VAS, SLOTS).withGranules(GRANULES);
        Generator.RandomRun singleSteps = new Generator(SuiteRuns.presetWithAllOperations("bulk-mix", ofSingleSteps))
                .randomRun(seedOfSingleSteps);
        Cleanup cleanup = Cleanup.withoutRandomChoices(run);
        boolean testsRejections = run.twin().comparison() == Compare.STATE;
        for (int round = 0; round < ROUNDS; round++) {
            singleSteps.takeSteps(run, /* steps= */ random.nextInt(6), testsRejections);
            if (random.nextBoolean()) {
                cleanup.finishCalls();
            }
            run.take(bulkCalls.drawCall(run.machine()));
            if (round % ROUNDS_PER_SNAPSHOT == 0) {
                // Test that the implementation can save and restore its state.
                run.take(new Bulk.Snapshot());
            } else {
                run.take(bulkCalls.drawCall(run.machine()));
            }
        }
    }
}
