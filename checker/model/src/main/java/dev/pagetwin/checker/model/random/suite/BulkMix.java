package dev.pagetwin.checker.model.random.suite;

import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.ModelSize;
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

/**
 * A test script that alternates bulk calls (whole system calls on a range of pages) with random single steps. The
 * single steps create states that the bulk calls must cope with: shmem, pins, large folios, locked pages and calls in
 * progress. {@link SuitePart} runs the script on the machines defined here.
 */
final class BulkMix {
    private static final int ROUNDS = 12;

    // The size of the machine: address spaces, virtual pages in each, page frames, swap slots, pages of the shmem file.
    private static final int MMS = 2;
    private static final int VAS = 8;
    private static final int FRAMES = 12;
    private static final int SLOTS = 8;
    private static final int FILE_PAGES = 4;

    private static final int ROUNDS_PER_SNAPSHOT = 3;

    private BulkMix() {}

    /** A small machine with shmem and large folios. */
    static Bounds machine(RandomNumbers random) {
        return new Bounds(
                        MMS,
                        VAS,
                        FRAMES,
                        SLOTS,
                        /* granules= */ 3,
                        /* tags= */ 16,
                        /* data= */ 16,
                        RandomBulkCalls.randomSwapProfile(random))
                .withOffsets(FILE_PAGES)
                .withOrder(random.nextInt(3))
                .withDevices(1 + random.nextInt(2));
    }

    /** The small machine, with contpte blocks of two or four PTEs. */
    static Bounds withContpte(RandomNumbers random) {
        return machine(random).withOrder(2).withCont(random.pick(List.of(2, 4)));
    }

    /** The small machine, with extra frames that hold tags and are reserved on demand. Each serves four data frames. */
    static Bounds withTagStorage(RandomNumbers random) {
        int tagPages = FRAMES / 4;
        Region region = new Region(
                /* memStart= */ 0, FRAMES, /* tagStart= */ FRAMES, tagPages, /* blockPages= */ 1, /* ratio= */ 4);
        return machine(random)
                .withProfile(Profile.DEFAULT)
                .withPages(FRAMES + tagPages)
                .withRegions(List.of(region));
    }

    /** Fills the address space with private memory and shmem. Each round then takes single steps and bulk calls. */
    static void run(LiveRun run, RandomNumbers random) {
        // The caller may supply a large machine. The script then uses only its first few addresses, frames and slots,
        // because steps from the whole machine would never touch the same page.
        Bounds whole = run.machine().bounds();
        Bounds bounds =
                ModelSize.isLarge(whole) ? whole.withSizes(MMS, VAS, SLOTS).withPages(FRAMES) : whole;
        RandomBulkCalls bulkCalls = new RandomBulkCalls(bounds, RandomBulkCalls.ArgumentPool.anywhere(bounds), random);
        Generator.RandomRun singleSteps =
                new Generator(SuiteRuns.presetWithAllOperations("bulk-mix", bounds)).randomRun(random.nextLong());
        Cleanup cleanup = Cleanup.of(run);
        leaveStaleTags(run, bounds, random);
        int privatePages = bounds.vas() - random.nextInt(FILE_PAGES + 1);
        fillWithPrivateMemory(run, bounds, privatePages, random);
        fillWithShmem(run, Va.of(privatePages), VAS - privatePages, random);
        // With the strictest comparison, also test that the implementation rejects what the specification rejects.
        boolean testsRejections = run.twin().comparison() == Compare.STATE;
        for (int round = 0; round < ROUNDS; round++) {
            singleSteps.takeSteps(run, random.nextInt(6), testsRejections);
            if (random.nextBoolean()) {
                cleanup.finishCalls();
            }
            run.take(bulkCalls.drawCall(run.machine()));
            // Make a second call, or test with a Snapshot step that the implementation can save and restore its state.
            run.take(round % ROUNDS_PER_SNAPSHOT == 0 ? new Bulk.Snapshot() : bulkCalls.drawCall(run.machine()));
        }
    }

    /** Tags some frames and frees them, so that their next owner finds stale tags in them. */
    private static void leaveStaleTags(LiveRun run, Bounds bounds, RandomNumbers random) {
        MmId mm = MmId.of(0);
        run.take(new Mmap(mm, Va.of(0), VAS, Prot.RW, /* mte= */ true));
        run.take(new Bulk.Populate(mm, Va.of(0), VAS, Pfn.of(0), /* data= */ 2));
        // SetTags divides each page into objects, and gives each object a tag.
        int objectsPerPage = random.pick(List.of(1, bounds.granules()));
        run.take(new Bulk.SetTags(mm, Va.of(0), VAS, objectsPerPage, /* tag= */ 15));
        run.take(new Bulk.Munmap(mm, Va.of(0), VAS));
    }

    /** Maps {@code mapped} pages from address 0, and populates some of them with large folios or with single pages. */
    private static void fillWithPrivateMemory(LiveRun run, Bounds bounds, int mapped, RandomNumbers random) {
        MmId mm = MmId.of(0);
        run.take(new Mmap(mm, Va.of(0), mapped, Prot.RW, /* mte= */ random.nextBoolean()));
        if (bounds.order() > 0 && random.nextBoolean()) {
            // The first folio is always mapped. Each further folio that fits follows with a chance of one half. Further
            // folios test other positions in the implementation's tables.
            int folioPages = 1 << bounds.order();
            for (int va = 0; va + folioPages <= mapped && (va == 0 || random.nextBoolean()); va += folioPages) {
                Pfn page = Pfn.of((va + folioPages) % FRAMES);
                // Map the folio with one PMD, or with PTEs.
                run.take(
                        random.nextBoolean()
                                ? new Pmd.Fault(mm, Va.of(va), page)
                                : new Large.Fault(mm, Va.of(va), bounds.order(), page));
            }
        } else {
            run.take(new Bulk.Populate(mm, Va.of(0), 1 + random.nextInt(mapped), Pfn.of(0), /* data= */ 1));
            run.take(new Bulk.SetTags(mm, Va.of(0), mapped, bounds.granules(), /* tag= */ 14));
        }
    }

    /** Maps the shmem file from a random offset. Each page stays a hole, gets a tag, or goes to swap with a tag. */
    private static void fillWithShmem(LiveRun run, Va start, int pages, RandomNumbers random) {
        MmId mm = MmId.of(0);
        Offset first = Offset.of(random.nextInt(FILE_PAGES - pages + 1));
        if (pages == 0 || !run.takeIfEnabled(new Shmem.Mmap(mm, start, pages, first, Prot.RW, /* mte= */ true))) {
            return;
        }
        // A goal supplies the steps of a whole action: here, the faults for a write, or a swap-out.
        KernelGoals goals = new KernelGoals(run.machine().bounds(), run::allows);
        for (int i = 0; i < pages; i++) {
            Va va = start.plus(i);
            if (!random.oneIn(3) && run.takeStepsOf(goals.access(mm, va, /* write= */ true))) {
                run.takeIfEnabled(new Stg(mm, va, /* granule= */ 0, /* tag= */ 1 + i));
                Pfn page = run.machine().mm(mm).page(va);
                if (page != null && random.nextBoolean()) {
                    run.takeStepsOf(goals.swapOut(page));
                }
            }
        }
    }
}
