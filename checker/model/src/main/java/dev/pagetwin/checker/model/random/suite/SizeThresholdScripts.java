package dev.pagetwin.checker.model.random.suite;

import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.impl.SparseIntArray;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.page.TagMemory;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.fork.Pin;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.op.vma.Zap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import java.util.List;

/**
 * Machines and test scripts for the large forms of the implementation's data structures. Some structures switch to
 * another representation above a size, such as from an array to a hash table. All other test machines lie below these
 * thresholds, and the machines here lie just above them. {@link SuitePart#SIZE_THRESHOLDS} runs them.
 */
final class SizeThresholdScripts {
    /** The number of granules in a 64K page. A granule is the 16 bytes that share one tag. */
    static final int GRANULES_64K = 4096;

    /** A tag has 4 bits. */
    private static final int TAG_BYTES_64K = GRANULES_64K / 2;

    /**
     * A few more 64K pages than the flat array of {@link TagMemory} has room for, so that it uses a slab instead. If
     * all these pages are tagged, the slab also outgrows its first chunk of memory.
     */
    static final int FRAMES_FOR_SLAB = TagMemory.FLAT / TAG_BYTES_64K + 4;

    /** The order of a folio whose reference count outgrows a byte once two processes map it. */
    private static final int WIDE_ORDER = 7;

    private static final int WIDE_FOLIO_PAGES = 1 << WIDE_ORDER;

    private SizeThresholdScripts() {}

    /** The usual machine of the script {@link BulkMix}, with enough 64K pages that their tags are kept in a slab. */
    static Bounds slabOfTags(RandomNumbers random) {
        return BulkMix.machine(random).withGranules(GRANULES_64K).withPages(FRAMES_FOR_SLAB);
    }

    /**
     * The machine for {@link #shareAndPin}. It has just over {@link SparseIntArray#MAX_DENSE_LENGTH} PTEs in all, so
     * pins and shmem offsets are kept in hash tables instead of arrays. To speed up scans, the implementation also
     * counts PTEs in blocks of 512 and in groups of 128 blocks. Here the last process reaches into a second group.
     */
    static Bounds manyPtes(RandomNumbers random) {
        return new Bounds(
                        /* mms= */ SparseIntArray.MAX_DENSE_LENGTH / Va.MAX + 1,
                        /* vas= */ Va.MAX,
                        /* pages= */ 8,
                        /* slots= */ 8,
                        /* granules= */ 1,
                        /* tags= */ 16,
                        /* data= */ 16,
                        RandomBulkCalls.randomSwapProfile(random))
                .withOffsets(4);
    }

    /**
     * Maps shmem at both ends of an address space, and private pages across the boundary between two blocks of PTEs.
     * Then hands the mappings to the last process by fork, and pins a page there. A {@code Snapshot} step saves and
     * restores the implementation's state.
     */
    static void shareAndPin(LiveRun run, RandomNumbers random) {
        Bounds bounds = run.machine().bounds();
        // Any process but the first and the last.
        MmId parent = MmId.of(1 + random.nextInt(bounds.mms() - 2));
        MmId last = MmId.of(bounds.mms() - 1);
        MmId neighbour = MmId.of(parent.index() - 1);
        Va top = Va.of(bounds.vas() - 1);
        // The last address in a block of PTEs, so that a range from here crosses into the next block.
        Va blockEnd = Va.of(PageTables.BLOCK * (1 + random.nextInt(4)) - 1);
        List.of(
                        new Bulk.Snapshot(),
                        // Replace the initial process by the parent.
                        new Fork(MmId.of(0), parent),
                        new Exit(MmId.of(0)),
                        new Shmem.Mmap(parent, Va.of(0), /* len= */ 2, Offset.of(1), Prot.RW, /* mte= */ true),
                        new Shmem.Mmap(parent, top, /* len= */ 1, Offset.of(3), Prot.RW, /* mte= */ false),
                        // Fill three private pages, and swap out the first two.
                        new Mmap(parent, blockEnd, /* len= */ 3, Prot.RW, /* mte= */ true),
                        new Bulk.Populate(parent, blockEnd, /* len= */ 3, Pfn.of(0), /* data= */ 1),
                        new Bulk.SwapOut(parent, blockEnd, /* len= */ 2, SlotId.of(0)),
                        new Bulk.Fork(parent, neighbour),
                        new Bulk.Fork(neighbour, last),
                        new Bulk.Exit(neighbour),
                        new Bulk.Snapshot(),
                        new Bulk.Exit(parent),
                        // Only the last process is left. Make the third page exclusive to it, and pin that page.
                        new Cow.Reuse(last, blockEnd.plus(2)),
                        new Pin(last, blockEnd.plus(2), /* write= */ true),
                        new Bulk.Snapshot(),
                        new Bulk.Swapoff(SwapDeviceId.FIRST, Pfn.of(0)))
                .forEach(run::take);
    }

    /** The machine for {@link #shareWidely}, with room for two folios of 128 pages. */
    static Bounds wideCounts(RandomNumbers random) {
        return new Bounds(
                        /* mms= */ 3,
                        /* vas= */ 2 * WIDE_FOLIO_PAGES,
                        /* pages= */ 2 * WIDE_FOLIO_PAGES,
                        /* slots= */ 1,
                        /* granules= */ 1,
                        /* tags= */ 16,
                        /* data= */ 16,
                        Profile.DEFAULT)
                .withOrder(WIDE_ORDER);
    }

    /**
     * Shares a folio of 128 pages by fork, so that its reference count reaches 256 and outgrows a byte. Then unmaps
     * parts of the folio. After each call, the implementation's state is saved and restored.
     */
    static void shareWidely(LiveRun run, RandomNumbers random) {
        MmId mm = MmId.of(0);
        int pages = WIDE_FOLIO_PAGES;
        Va va = Va.of(pages);
        List<Op> calls = List.of(
                new Mmap(mm, va, pages, Prot.RW, /* mte= */ true),
                new Large.Fault(mm, va, WIDE_ORDER, /* page= */ Pfn.of(pages)),
                new Bulk.Fork(mm, MmId.of(1)),
                // Unmap one page in a single call, and the next page in two steps: Munmap begins, and Zap finishes.
                new Bulk.Munmap(mm, va, /* len= */ 1),
                new Munmap(mm, va.plus(1), /* len= */ 1),
                new Zap(mm),
                new Bulk.Fork(mm, MmId.of(2)),
                new Bulk.Exit(MmId.of(random.nextInt(3))));
        for (Op call : calls) {
            run.take(call);
            run.take(new Bulk.Snapshot());
        }
    }
}
