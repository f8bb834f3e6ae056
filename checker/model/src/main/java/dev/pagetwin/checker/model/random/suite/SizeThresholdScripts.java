package dev.pagetwin.checker.model.random.suite;

import dev.pagetwin.checker.model.random.generate.Opening;
import dev.pagetwin.checker.model.random.generate.RandomNumbers;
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
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Machines and scripts just above the sizes at which data structures change form: frame tags move to a slab, pins and
 * shmem offsets move to hash tables, and a reference count outgrows a byte.
 */
public final class SizeThresholdScripts {
    static final int GRANULES_64K = 4096;

    /** A tag has 4 bits. */
    private static final int TAG_BYTES_64K = GRANULES_64K / 2;

    /**
     * Too many 64K pages for the flat array of {@link TagMemory}. If all are tagged, the slab also outgrows its first
     * chunk.
     */
    static final int FRAMES_FOR_SLAB = TagMemory.MAX_FLAT_BYTES / TAG_BYTES_64K + 4;

    /** The order of a folio whose reference count outgrows a byte once two processes map it. */
    private static final int FOLIO_ORDER = 7;

    private static final int FOLIO_PAGES = 1 << FOLIO_ORDER;

    private SizeThresholdScripts() {}

    /** The slab has the most code, and many PTEs cost the most time. */
    public static Opening anyOpening(RandomNumbers random) {
        return switch (random.nextInt(8)) {
            case 0 -> {
                Bounds bounds = machineWithManyPtes(random);
                yield Opening.on("many-ptes", bounds, sharingAndPinning(bounds, random));
            }
            case 1, 2 -> Opening.on("wide-counts", machineWithLargeFolios(random), sharingOfLargeFolio(random));
            default ->
                Opening.on(
                        "slab-of-tags",
                        Opening.SCATTERED.withGranules(GRANULES_64K).withPages(FRAMES_FOR_SLAB),
                        Opening.scatteredPages(random).ops());
        };
    }

    static Bounds machineWithTagsInSlab(RandomNumbers random) {
        return BulkMix.machine(random).withGranules(GRANULES_64K).withPages(FRAMES_FOR_SLAB);
    }

    /** The PTEs just outnumber {@link SparseIntArray#MAX_DENSE_LENGTH}. */
    static Bounds machineWithManyPtes(RandomNumbers random) {
        int ptesPerProcess = Va.MAX;
        return new Bounds(
                        /* mms= */ SparseIntArray.MAX_DENSE_LENGTH / ptesPerProcess + 1,
                        /* vas= */ ptesPerProcess,
                        /* pages= */ 8,
                        /* slots= */ 8,
                        /* granules= */ 1,
                        /* tags= */ 16,
                        /* data= */ 16,
                        RandomBulkCalls.randomSwapProfile(random))
                .withOffsets(4);
    }

    /** Gives both hash tables entries, and forks them to the last process, which has the highest PTEs. */
    static List<Op> sharingAndPinning(Bounds bounds, RandomNumbers random) {
        List<Op> ops = new ArrayList<>();
        // Any process but the first and the last.
        MmId parent = MmId.of(1 + random.nextInt(bounds.mms() - 2));
        MmId child = MmId.of(parent.index() - 1);
        MmId grandchild = MmId.of(bounds.mms() - 1);
        // The implementation counts PTEs in blocks. Three pages from this address on cross into the next block.
        Va privateStart = Va.of(PageTables.BLOCK * (1 + random.nextInt(4)) - 1);
        Va residentPage = privateStart.plus(2);
        Va lastAddress = Va.of(bounds.vas() - 1);

        ops.add(new Bulk.Snapshot());
        ops.add(new Fork(MmId.of(0), parent));
        ops.add(new Exit(MmId.of(0)));

        // Map shmem at the parent's first and last PTEs, which lie next to the PTEs of other processes.
        ops.add(new Shmem.Mmap(parent, Va.of(0), /* len= */ 2, Offset.of(1), Prot.RW, /* mte= */ true));
        ops.add(new Shmem.Mmap(parent, lastAddress, /* len= */ 1, Offset.of(3), Prot.RW, /* mte= */ false));

        ops.add(new Mmap(parent, privateStart, /* len= */ 3, Prot.RW, /* mte= */ true));
        ops.add(new Bulk.Populate(parent, privateStart, /* len= */ 3, Pfn.of(0), /* data= */ 1));
        ops.add(new Bulk.SwapOut(parent, privateStart, /* len= */ 2, SlotId.of(0)));

        // Copy the mappings down to lower PTEs, and then up to the highest. Leave only the grandchild alive.
        ops.add(new Bulk.Fork(parent, child));
        ops.add(new Bulk.Fork(child, grandchild));
        ops.add(new Bulk.Exit(child));
        ops.add(new Bulk.Snapshot());
        ops.add(new Bulk.Exit(parent));

        // The forks have write-protected the resident page. A write fault reuses it, so it can be pinned for writing.
        ops.add(new Cow.Reuse(grandchild, residentPage));
        ops.add(new Pin(grandchild, residentPage, /* write= */ true));
        ops.add(new Bulk.Snapshot());
        ops.add(new Bulk.Swapoff(SwapDeviceId.FIRST, Pfn.of(0)));
        return ops;
    }

    static Bounds machineWithLargeFolios(RandomNumbers random) {
        return new Bounds(
                        /* mms= */ 3,
                        /* vas= */ 2 * FOLIO_PAGES,
                        /* pages= */ 2 * FOLIO_PAGES,
                        /* slots= */ 1,
                        /* granules= */ 1,
                        /* tags= */ 16,
                        /* data= */ 16,
                        Profile.DEFAULT)
                .withOrder(FOLIO_ORDER);
    }

    /** Shares a folio of 128 pages by fork, so that its reference count reaches 256 and outgrows a byte. */
    static List<Op> sharingOfLargeFolio(RandomNumbers random) {
        MmId mm = MmId.of(0);
        int pages = FOLIO_PAGES;
        Va va = Va.of(pages);
        List<Op> calls = List.of(
                new Mmap(mm, va, pages, Prot.RW, /* mte= */ true),
                new Large.Fault(mm, va, FOLIO_ORDER, /* page= */ Pfn.of(pages)),
                new Bulk.Fork(mm, MmId.of(1)),
                // Unmap one page in a single call, and the next page in two steps: Munmap begins, and Zap finishes.
                new Bulk.Munmap(mm, va, /* len= */ 1),
                new Munmap(mm, va.plus(1), /* len= */ 1),
                new Zap(mm),
                new Bulk.Fork(mm, MmId.of(2)),
                new Bulk.Exit(MmId.of(random.nextInt(3))));
        return calls.stream()
                .flatMap(call -> Stream.of(call, new Bulk.Snapshot()))
                .toList();
    }
}
