package dev.pagetwin.impl.path;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.path.access.Age;
import dev.pagetwin.impl.path.access.DirtyPte;
import dev.pagetwin.impl.path.access.Fault;
import dev.pagetwin.impl.path.access.GupWrite;
import dev.pagetwin.impl.path.access.Ldg;
import dev.pagetwin.impl.path.access.Load;
import dev.pagetwin.impl.path.access.Ptrace;
import dev.pagetwin.impl.path.access.Smmu;
import dev.pagetwin.impl.path.access.Stg;
import dev.pagetwin.impl.path.access.Store;
import dev.pagetwin.impl.path.access.TagHeap;
import dev.pagetwin.impl.path.access.TagRange;
import dev.pagetwin.impl.path.fork.Cow;
import dev.pagetwin.impl.path.fork.Dma;
import dev.pagetwin.impl.path.fork.Fork;
import dev.pagetwin.impl.path.fork.ForkCopy;
import dev.pagetwin.impl.path.fork.Ksm;
import dev.pagetwin.impl.path.fork.Pin;
import dev.pagetwin.impl.path.fork.Unpin;
import dev.pagetwin.impl.path.fork.Unshare;
import dev.pagetwin.impl.path.fork.ZeroPage;
import dev.pagetwin.impl.path.large.Batch;
import dev.pagetwin.impl.path.large.Collapse;
import dev.pagetwin.impl.path.large.Large;
import dev.pagetwin.impl.path.large.LargeReuse;
import dev.pagetwin.impl.path.large.LargeSwapIn;
import dev.pagetwin.impl.path.large.Pmd;
import dev.pagetwin.impl.path.large.ReplaceFolio;
import dev.pagetwin.impl.path.large.Split;
import dev.pagetwin.impl.path.large.WritableSwapIn;
import dev.pagetwin.impl.path.migrate.Migrate;
import dev.pagetwin.impl.path.migrate.MigrateAlloc;
import dev.pagetwin.impl.path.migrate.SoftOffline;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.impl.path.shmem.Pageout;
import dev.pagetwin.impl.path.shmem.Punch;
import dev.pagetwin.impl.path.shmem.Shmem;
import dev.pagetwin.impl.path.swap.FlushSlot;
import dev.pagetwin.impl.path.swap.FreeSwap;
import dev.pagetwin.impl.path.swap.LazyFree;
import dev.pagetwin.impl.path.swap.Readahead;
import dev.pagetwin.impl.path.swap.Reclaim;
import dev.pagetwin.impl.path.swap.SwapIn;
import dev.pagetwin.impl.path.swap.SwapInFree;
import dev.pagetwin.impl.path.swap.Swapoff;
import dev.pagetwin.impl.path.swap.Swapon;
import dev.pagetwin.impl.path.swap.Unuse;
import dev.pagetwin.impl.path.swap.Willneed;
import dev.pagetwin.impl.path.tagstorage.Storage;
import dev.pagetwin.impl.path.tagstorage.TaggedAlloc;
import dev.pagetwin.impl.path.vma.Exit;
import dev.pagetwin.impl.path.vma.Madvise;
import dev.pagetwin.impl.path.vma.MadviseFork;
import dev.pagetwin.impl.path.vma.Mlock;
import dev.pagetwin.impl.path.vma.Mmap;
import dev.pagetwin.impl.path.vma.Mprotect;
import dev.pagetwin.impl.path.vma.Mremap;
import dev.pagetwin.impl.path.vma.Munlock;
import dev.pagetwin.impl.path.vma.Munmap;
import dev.pagetwin.impl.path.vma.TagInit;
import dev.pagetwin.impl.path.vma.Zap;

/**
 * Creates and holds all paths of the kernel. A path is a class for one activity, such as mmap or reclaim, with a public
 * method for each of its steps. A step is deterministic, because every choice, such as which frame to allocate, is one
 * of its arguments.
 *
 * <p>Each step has an operation of the same name in the specification, and the checker finds the step by that name:
 * {@code Reclaim.Unmap} runs {@code reclaim.unmap(...)}.
 *
 * <p>To test the checker, {@code paths.make} can return a subclass of a path with a seeded bug.
 */
public class KernelPaths {
    protected final Core core;

    public final Mmap mmap;
    public final Munmap munmap;
    public final Mprotect mprotect;
    public final Mremap mremap;
    public final Madvise madvise;
    public final Store store;
    public final Stg stg;
    public final Load load;
    public final Ldg ldg;
    public final Fork fork;
    public final Exit exit;
    public final Zap zap;
    public final Fault fault;
    public final Cow cow;
    public final SwapIn swapIn;
    public final Reclaim reclaim;
    public final Large large;
    public final Readahead readahead;
    public final FreeSwap freeSwap;
    public final FlushSlot flushSlot;
    public final Swapon swapon;
    public final Swapoff swapoff;
    public final Unuse unuse;
    public final Migrate migrate;
    public final Shmem shmem;
    public final Punch punch;
    public final Pageout pageout;
    public final ZeroPage zeroPage;
    public final LazyFree lazyFree;
    public final Ksm ksm;
    public final Split split;
    public final Collapse collapse;
    public final Ptrace ptrace;
    public final SoftOffline softOffline;
    public final Pin pin;
    public final Unpin unpin;
    public final Dma dma;
    public final GupWrite gupWrite;
    public final DirtyPte dirtyPte;
    public final Unshare unshare;
    public final ForkCopy forkCopy;
    public final Mlock mlock;
    public final Munlock munlock;
    public final Willneed willneed;
    public final Batch batch;
    public final Smmu smmu;
    public final Age age;
    public final Pmd pmd;
    public final Storage storage;
    public final MadviseFork madviseFork;
    public final LargeSwapIn largeSwapIn;
    public final TagRange tagRange;
    public final TagHeap tagHeap;
    public final SwapInFree swapInFree;
    public final MigrateAlloc migrateAlloc;
    public final TaggedAlloc taggedAlloc;
    public final TagInit tagInit;
    public final WritableSwapIn writableSwapIn;
    public final LargeReuse largeReuse;
    public final ReplaceFolio replaceFolio;

    protected KernelPaths(Geometry geometry, Tuning tuning, ArchHooks design, Paths paths) {
        core = new Core(
                geometry,
                tuning,
                design,
                paths,
                k -> paths.make(Zap.class, k, Zap::new),
                k -> paths.make(Pmd.class, k, Pmd::new));
        mmap = paths.make(Mmap.class, core, Mmap::new);
        munmap = paths.make(Munmap.class, core, Munmap::new);
        mprotect = paths.make(Mprotect.class, core, Mprotect::new);
        mremap = paths.make(Mremap.class, core, Mremap::new);
        madvise = paths.make(Madvise.class, core, Madvise::new);
        store = paths.make(Store.class, core, Store::new);
        stg = paths.make(Stg.class, core, Stg::new);
        load = paths.make(Load.class, core, Load::new);
        ldg = paths.make(Ldg.class, core, Ldg::new);
        fork = paths.make(Fork.class, core, Fork::new);
        exit = paths.make(Exit.class, core, Exit::new);
        // Core has created Zap and Pmd already, because its shared helpers call them.
        zap = (Zap) core.zap;
        fault = paths.make(Fault.class, core, Fault::new);
        cow = paths.make(Cow.class, core, Cow::new);
        swapIn = paths.make(SwapIn.class, core, SwapIn::new);
        reclaim = paths.make(Reclaim.class, core, Reclaim::new);
        large = paths.make(Large.class, core, Large::new);
        readahead = paths.make(Readahead.class, core, Readahead::new);
        freeSwap = paths.make(FreeSwap.class, core, FreeSwap::new);
        flushSlot = paths.make(FlushSlot.class, core, FlushSlot::new);
        swapon = paths.make(Swapon.class, core, Swapon::new);
        swapoff = paths.make(Swapoff.class, core, Swapoff::new);
        unuse = paths.make(Unuse.class, core, Unuse::new);
        migrate = paths.make(Migrate.class, core, Migrate::new);
        shmem = paths.make(Shmem.class, core, Shmem::new);
        punch = paths.make(Punch.class, core, Punch::new);
        pageout = paths.make(Pageout.class, core, Pageout::new);
        zeroPage = paths.make(ZeroPage.class, core, ZeroPage::new);
        lazyFree = paths.make(LazyFree.class, core, LazyFree::new);
        ksm = paths.make(Ksm.class, core, Ksm::new);
        split = paths.make(Split.class, core, Split::new);
        collapse = paths.make(Collapse.class, core, Collapse::new);
        ptrace = paths.make(Ptrace.class, core, Ptrace::new);
        softOffline = paths.make(SoftOffline.class, core, SoftOffline::new);
        pin = paths.make(Pin.class, core, Pin::new);
        unpin = paths.make(Unpin.class, core, Unpin::new);
        dma = paths.make(Dma.class, core, Dma::new);
        gupWrite = paths.make(GupWrite.class, core, GupWrite::new);
        dirtyPte = paths.make(DirtyPte.class, core, DirtyPte::new);
        unshare = paths.make(Unshare.class, core, Unshare::new);
        forkCopy = paths.make(ForkCopy.class, core, ForkCopy::new);
        mlock = paths.make(Mlock.class, core, Mlock::new);
        munlock = paths.make(Munlock.class, core, Munlock::new);
        willneed = paths.make(Willneed.class, core, Willneed::new);
        batch = paths.make(Batch.class, core, Batch::new);
        smmu = paths.make(Smmu.class, core, Smmu::new);
        age = paths.make(Age.class, core, Age::new);
        pmd = (Pmd) core.pmd;
        storage = paths.make(Storage.class, core, Storage::new);
        madviseFork = paths.make(MadviseFork.class, core, MadviseFork::new);
        largeSwapIn = paths.make(LargeSwapIn.class, core, LargeSwapIn::new);
        tagRange = paths.make(TagRange.class, core, TagRange::new);
        tagHeap = paths.make(TagHeap.class, core, TagHeap::new);
        // A path that is passed another path shares any deliberate bug of that path.
        swapInFree = paths.make(SwapInFree.class, core, k -> new SwapInFree(k, swapIn));
        migrateAlloc = paths.make(MigrateAlloc.class, core, k -> new MigrateAlloc(k, migrate));
        taggedAlloc = paths.make(TaggedAlloc.class, core, TaggedAlloc::new);
        tagInit = paths.make(TagInit.class, core, k -> new TagInit(k, mprotect));
        writableSwapIn =
                paths.make(WritableSwapIn.class, core, k -> new WritableSwapIn(k, swapIn, largeSwapIn, swapInFree));
        largeReuse = paths.make(LargeReuse.class, core, LargeReuse::new);
        replaceFolio = paths.make(ReplaceFolio.class, core, k -> new ReplaceFolio(k, large));
    }
}
