package dev.pagetwin.checker.model.random.generate;

import static java.util.Map.entry;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Age;
import dev.pagetwin.spec.op.access.DirtyPte;
import dev.pagetwin.spec.op.access.GupWrite;
import dev.pagetwin.spec.op.access.Ldg;
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.op.access.Ptrace;
import dev.pagetwin.spec.op.access.Smmu;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.access.TagHeap;
import dev.pagetwin.spec.op.access.TagRange;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.fork.Dma;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.fork.Ksm;
import dev.pagetwin.spec.op.fork.Pin;
import dev.pagetwin.spec.op.fork.Unpin;
import dev.pagetwin.spec.op.fork.Unshare;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.large.Collapse;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.large.LargeSwapIn;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.large.ReplaceFolio;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.migrate.MigrateAlloc;
import dev.pagetwin.spec.op.migrate.SoftOffline;
import dev.pagetwin.spec.op.shmem.Pageout;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.FlushSlot;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.swap.Willneed;
import dev.pagetwin.spec.op.tagstorage.Storage;
import dev.pagetwin.spec.op.tagstorage.TaggedAlloc;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.MadviseFork;
import dev.pagetwin.spec.op.vma.Mlock;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.op.vma.Munlock;
import dev.pagetwin.spec.op.vma.Munmap;
import java.util.Map;

/** How often the {@link Generator} picks each operation, relative to the others. */
final class WeightTable {
    /** The weight of every operation that is not listed below. */
    private static final int USUAL = 8;

    private static final Map<Class<? extends Op>, Integer> WEIGHTS = Map.<Class<? extends Op>, Integer>ofEntries(
            entry(Age.Cold.class, 4),
            entry(Age.Reference.class, 3),
            entry(Age.Touch.class, 3),
            entry(Batch.Discard.class, 4),
            entry(Batch.Fork.class, 10),
            entry(Batch.Free.class, 4),
            entry(Batch.Move.class, 10),
            entry(Batch.Protect.class, 10),
            entry(Batch.Zap.class, 10),
            entry(Collapse.class, 24),
            entry(Collapse.Abort.class, 2),
            entry(Cow.Reuse.class, 6),
            entry(DirtyPte.class, 2),
            entry(Dma.class, 3),
            entry(Exit.class, 1),
            entry(FlushSlot.class, 3),
            entry(Fork.class, 3),
            entry(FreeSwap.class, 2),
            entry(GupWrite.class, 2),
            entry(Ksm.Merge.class, 24),
            entry(Ksm.MergeZero.class, 2),
            entry(Large.Fault.class, 12),
            entry(LargeSwapIn.Map.class, 12),
            entry(LargeSwapIn.Read.class, 12),
            entry(LazyFree.Discard.class, 4),
            entry(LazyFree.Mark.class, 2),
            entry(Ldg.class, 3),
            entry(Load.class, 2),
            entry(Madvise.class, 2),
            entry(MadviseFork.class, 2),
            entry(Migrate.Isolate.class, 4),
            entry(Migrate.Remap.class, 12),
            entry(Migrate.Undo.class, 2),
            entry(Migrate.Unmap.class, 12),
            entry(MigrateAlloc.class, 6),
            entry(Mlock.class, 2),
            entry(Mmap.class, 3),
            entry(Mprotect.class, 5),
            entry(Mprotect.ChangePte.class, 4),
            entry(Mremap.class, 3),
            entry(Munlock.class, 2),
            entry(Munmap.class, 2),
            entry(Pageout.Drop.class, 2),
            entry(Pageout.Isolate.class, 3),
            entry(Pageout.Putback.class, 1),
            entry(Pageout.Unmap.class, 5),
            entry(Pageout.Writepage.class, 5),
            entry(Pin.class, 3),
            entry(Pmd.Fault.class, 64),
            entry(Pmd.Remap.class, 24),
            entry(Pmd.Reuse.class, 24),
            entry(Pmd.Split.class, 1),
            entry(Pmd.Unmap.class, 24),
            entry(Ptrace.Finish.class, 4),
            entry(Ptrace.Peek.class, 1),
            entry(Ptrace.Poke.class, 2),
            entry(Punch.class, 1),
            entry(Readahead.class, 3),
            entry(Reclaim.AddToSwap.class, 5),
            entry(Reclaim.Drop.class, 16),
            entry(Reclaim.Isolate.class, 4),
            entry(Reclaim.Putback.class, 1),
            entry(Reclaim.Unmap.class, 12),
            entry(Reclaim.Writeback.class, 14),
            entry(ReplaceFolio.class, 2),
            entry(Shmem.Add.class, 2),
            entry(Shmem.Fault.class, 3),
            entry(Shmem.Lookup.class, 3),
            entry(Shmem.Mmap.class, 2),
            entry(Shmem.SwapIn.class, 4),
            entry(Shmem.Unuse.class, 2),
            entry(Smmu.Store.class, 3),
            entry(Smmu.Touch.class, 2),
            entry(SoftOffline.class, 4),
            entry(Stg.class, 6),
            entry(Storage.Evacuate.class, 6),
            entry(Storage.Fail.class, 2),
            entry(Storage.Map.class, 12),
            entry(Storage.Pin.class, 2),
            entry(Storage.Reserve.class, 12),
            entry(Store.class, 3),
            entry(SwapIn.Lookup.class, 6),
            entry(Swapoff.class, 2),
            entry(Swapoff.Interrupt.class, 1),
            entry(TagHeap.class, 6),
            entry(TagRange.class, 6),
            entry(TaggedAlloc.Large.class, 48),
            entry(Unpin.class, 2),
            entry(Unshare.Copy.class, 3),
            entry(Unshare.Reuse.class, 3),
            entry(Willneed.class, 3),
            entry(ZeroPage.Cow.class, 4),
            entry(ZeroPage.Fault.class, 2),
            entry(ZeroPage.Remap.class, 24));

    private WeightTable() {}

    static int weightOf(OpKind kind) {
        return WEIGHTS.getOrDefault(kind.type(), USUAL);
    }
}
