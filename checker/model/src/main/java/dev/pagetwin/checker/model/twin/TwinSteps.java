package dev.pagetwin.checker.model.twin;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.bulk.TagPattern;
import dev.pagetwin.impl.manager.Steps;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.ForkAdvice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Age;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.fork.ForkCopy;
import dev.pagetwin.spec.op.fork.Pin;
import dev.pagetwin.spec.op.fork.Unpin;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.large.Split;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.shmem.Pageout;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.swap.Swapon;
import dev.pagetwin.spec.op.swap.Unuse;
import dev.pagetwin.spec.op.tagstorage.Storage;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.MadviseFork;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.op.vma.Zap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.List;

/**
 * Runs each step of a memory manager on a {@link Twin}, so that the specification judges every decision. The design
 * must save tags when the reference does, and the machine must be within the limits of {@link Bounds}.
 */
public final class TwinSteps extends Steps {
    private static final SwapDeviceId DEVICE = SwapDeviceId.of(0);
    private static final int TAG_VALUES = 16;
    private static final int DATA_VALUES = 2;
    private static final int MAX_OFFSETS = 1024;

    private final Twin twin;
    private final LiveRun run;

    /** The first divergence. Its steps fail by themselves, without the manager. */
    public static final class Diverged extends RuntimeException {
        private static final long serialVersionUID = 1;

        private final transient Bounds bounds;
        private final transient Run run;

        Diverged(Bounds bounds, Run run) {
            super("step " + run.ops().size() + ": " + run.failure().summary());
            this.bounds = bounds;
            this.run = run;
        }

        public Bounds bounds() {
            return bounds;
        }

        public Run run() {
            return run;
        }
    }

    public TwinSteps(Kernel kernel) {
        super(kernel);
        twin = new Twin(boundsOf(kernel.geometry(), kernel.tuning()), kernel, Compare.STATE, RunObserver.NONE);
        run = new LiveRun(twin);
    }

    private static Bounds boundsOf(Geometry geometry, Tuning tuning) {
        Profile profile = new Profile(
                Profile.SaveAt.WRITEBACK,
                tuning.slotCache(),
                tuning.syncDevice() ? Profile.Device.SYNC : Profile.Device.ASYNC,
                /* scrub= */ false,
                Profile.Claim.valueOf(tuning.claim().name()));
        List<Region> regions = geometry.regions().stream()
                .map(r -> new Region(r.memStart(), r.memPages(), r.tagStart(), r.tagPages(), r.block(), r.ratio()))
                .toList();
        return new Bounds(
                geometry.mms(),
                geometry.vas(),
                geometry.frames(),
                geometry.slots(),
                geometry.granules(),
                TAG_VALUES,
                DATA_VALUES,
                profile,
                // The manager uses the lowest offsets first.
                Math.min(geometry.offsets(), MAX_OFFSETS),
                geometry.order(),
                geometry.devices(),
                geometry.cont() == 1 ? 0 : geometry.cont(),
                regions,
                geometry.thresholds().ordinal());
    }

    public List<Op> ops() {
        return twin.ops();
    }

    private long take(Op op) {
        run.take(op);
        if (run.hasFailed()) {
            throw new Diverged(twin.machine().bounds(), run.recorded());
        }
        return switch (twin.result()) {
            case Result.Rejected rejected -> ResultCode.rejected(rejected.reason());
            case Result.Failed failed -> ResultCode.failed(failed.errno());
            default -> ResultCode.OK;
        };
    }

    @Override
    protected long mmap(int mm, int va, int len, Prot prot, boolean mte) {
        return take(new Mmap(MmId.of(mm), Va.of(va), len, prot, mte));
    }

    @Override
    protected long munmap(int mm, int va, int len) {
        return take(new Bulk.Munmap(MmId.of(mm), Va.of(va), len));
    }

    @Override
    protected long mprotect(int mm, int va, int len, Prot prot, boolean mte) {
        return take(new Bulk.Mprotect(MmId.of(mm), Va.of(va), len, prot, mte));
    }

    @Override
    protected long mremap(int mm, int va, int len, int newLen, int to) {
        return take(new Bulk.Mremap(MmId.of(mm), Va.of(va), len, newLen, to == Kernel.NONE ? null : Va.of(to)));
    }

    @Override
    protected long adviseFork(int mm, int va, int len, ForkAdvice advice) {
        return take(new MadviseFork(MmId.of(mm), Va.of(va), len, advice));
    }

    @Override
    protected long dontNeed(int mm, int va, int len) {
        return take(new Madvise(MmId.of(mm), Va.of(va), len, Advice.DONTNEED));
    }

    @Override
    protected long zap(int mm) {
        return take(new Zap(MmId.of(mm)));
    }

    @Override
    protected long fork(int mm, int child) {
        return take(new Bulk.Fork(MmId.of(mm), MmId.of(child)));
    }

    @Override
    protected long exit(int mm) {
        return take(new Bulk.Exit(MmId.of(mm)));
    }

    @Override
    protected long beginMunmap(int mm, int va, int len) {
        return take(new Munmap(MmId.of(mm), Va.of(va), len));
    }

    @Override
    protected long beginExit(int mm) {
        return take(new Exit(MmId.of(mm)));
    }

    @Override
    protected long zapBatch(int mm) {
        return take(new Batch.Zap(MmId.of(mm)));
    }

    @Override
    protected long beginMprotect(int mm, int va, int len, Prot prot, boolean mte) {
        return take(new Mprotect(MmId.of(mm), Va.of(va), len, prot, mte));
    }

    @Override
    protected long protectBatch(int mm) {
        return take(new Batch.Protect(MmId.of(mm)));
    }

    @Override
    protected long protectPte(int mm) {
        return take(new Mprotect.ChangePte(MmId.of(mm)));
    }

    @Override
    protected long clearTags(int mm) {
        return take(new Mprotect.ClearTags(MmId.of(mm)));
    }

    @Override
    protected long beginMremap(int mm, int va, int len, int newLen, int to) {
        return take(new Mremap(MmId.of(mm), Va.of(va), len, newLen, to == Kernel.NONE ? null : Va.of(to)));
    }

    @Override
    protected long clearForMove(int mm) {
        return take(new Mremap.Clear(MmId.of(mm)));
    }

    @Override
    protected long moveBatch(int mm) {
        return take(new Batch.Move(MmId.of(mm)));
    }

    @Override
    protected long movePte(int mm) {
        return take(new Mremap.MovePte(MmId.of(mm), Op.Alloc.OK));
    }

    @Override
    protected long beginFork(int mm, int child) {
        return take(new Fork(MmId.of(mm), MmId.of(child)));
    }

    @Override
    protected long forkBatch(int mm) {
        return take(new Batch.Fork(MmId.of(mm)));
    }

    @Override
    protected long forkPte(int mm) {
        return take(new Fork.CopyPte(MmId.of(mm), Op.Alloc.OK));
    }

    @Override
    protected long forkCopy(int mm, int frame) {
        return take(new ForkCopy(MmId.of(mm), frame == Kernel.NONE ? null : Pfn.of(frame)));
    }

    @Override
    protected long zeroPageFault(int mm, int va) {
        return take(new ZeroPage.Fault(MmId.of(mm), Va.of(va)));
    }

    @Override
    protected long zeroPageCow(int mm, int va, int frame) {
        return take(new ZeroPage.Cow(MmId.of(mm), Va.of(va), Pfn.of(frame)));
    }

    @Override
    protected long writeFault(int mm, int va, int frame) {
        return take(new Fault(MmId.of(mm), Va.of(va), /* write= */ true, Pfn.of(frame)));
    }

    @Override
    protected long largeFault(int mm, int va, int order, int head) {
        return take(new Large.Fault(MmId.of(mm), Va.of(va), order, Pfn.of(head)));
    }

    @Override
    protected long dirty(int mm, int va) {
        return take(new Store(MmId.of(mm), Va.of(va), /* data= */ 1));
    }

    @Override
    protected long stg(int mm, int va, int granule, int tag) {
        return take(new Stg(MmId.of(mm), Va.of(va), granule, tag));
    }

    /** The specification has no step for any tags of a whole page. */
    @Override
    protected long setTags(int mm, int va, TagPattern tags) {
        long result = ResultCode.OK;
        for (int granule = 0; granule < twin.machine().bounds().granules() && result == ResultCode.OK; granule++) {
            result = stg(mm, va, granule, tags.tag(/* page= */ 0, granule));
        }
        return result;
    }

    @Override
    protected long cowReuse(int mm, int va) {
        return take(new Cow.Reuse(MmId.of(mm), Va.of(va)));
    }

    @Override
    protected long cowCopy(int mm, int va, int to) {
        return take(new Cow.Copy(MmId.of(mm), Va.of(va), Pfn.of(to), /* busy= */ false));
    }

    @Override
    protected long cowMap(int mm) {
        return take(new Cow.Map(MmId.of(mm)));
    }

    @Override
    protected long pin(int mm, int va) {
        return take(new Storage.Pin(MmId.of(mm), Va.of(va), /* write= */ true));
    }

    @Override
    protected long pinLongTerm(int mm, int va) {
        return take(new Pin(MmId.of(mm), Va.of(va), /* write= */ true));
    }

    @Override
    protected long unpin(int mm, int va) {
        return take(new Unpin(MmId.of(mm), Va.of(va)));
    }

    @Override
    protected long ageByReclaim(int mm, int va) {
        return take(new Age.Reference(MmId.of(mm), Va.of(va)));
    }

    @Override
    protected long ageByAdvice(int mm, int va) {
        return take(new Age.Cold(MmId.of(mm), Va.of(va), /* races= */ false));
    }

    @Override
    protected long addToSwap(int head, int slot) {
        return take(new Reclaim.AddToSwap(Pfn.of(head), SlotId.of(slot)));
    }

    @Override
    protected long reclaimIsolate(int head) {
        return take(new Reclaim.Isolate(Pfn.of(head)));
    }

    @Override
    protected long reclaimUnmap(int mm, int va) {
        return take(new Reclaim.Unmap(MmId.of(mm), Va.of(va), Op.Alloc.OK, Op.Alloc.OK));
    }

    @Override
    protected long reclaimPutback(int head) {
        return take(new Reclaim.Putback(Pfn.of(head)));
    }

    @Override
    protected long writeback(int head) {
        return take(new Reclaim.Writeback(Pfn.of(head), Op.Alloc.OK));
    }

    @Override
    protected long drop(int head) {
        return take(new Reclaim.Drop(Pfn.of(head), /* busy= */ false));
    }

    @Override
    protected long swapLookup(int mm, int va) {
        return take(new SwapIn.Lookup(MmId.of(mm), Va.of(va)));
    }

    @Override
    protected long swapRead(int mm, int frame, boolean bypass) {
        return take(new SwapIn.Read(MmId.of(mm), Pfn.of(frame), bypass));
    }

    @Override
    protected long swapMap(int mm) {
        return take(new SwapIn.Map(MmId.of(mm)));
    }

    @Override
    protected long freeSwap(int frame) {
        return take(new FreeSwap(Pfn.of(frame)));
    }

    @Override
    protected long swapon() {
        return take(new Swapon(DEVICE));
    }

    @Override
    protected long swapoff() {
        return take(new Swapoff(DEVICE));
    }

    @Override
    protected long readahead(int slot, int frame) {
        return take(new Readahead(SlotId.of(slot), Pfn.of(frame)));
    }

    @Override
    protected long unuse(int mm, int va) {
        return take(new Unuse(MmId.of(mm), Va.of(va)));
    }

    @Override
    protected long swapoffFinish() {
        return take(new Swapoff.Finish(DEVICE));
    }

    @Override
    protected long swapoffInterrupt() {
        return take(new Swapoff.Interrupt(DEVICE));
    }

    @Override
    protected long shmemMmap(int mm, int va, int len, int offset, Prot prot, boolean mte) {
        return take(new Shmem.Mmap(MmId.of(mm), Va.of(va), len, Offset.of(offset), prot, mte));
    }

    @Override
    protected long shmemAdd(int offset, int frame) {
        return take(new Shmem.Add(Offset.of(offset), Pfn.of(frame)));
    }

    @Override
    protected long shmemFault(int mm, int va, boolean write) {
        return take(new Shmem.Fault(MmId.of(mm), Va.of(va), write));
    }

    @Override
    protected long shmemIsolate(int frame) {
        return take(new Pageout.Isolate(Pfn.of(frame)));
    }

    @Override
    protected long shmemUnmap(int mm, int va) {
        return take(new Pageout.Unmap(MmId.of(mm), Va.of(va)));
    }

    @Override
    protected long shmemWritepage(int frame, int slot) {
        return take(new Pageout.Writepage(Pfn.of(frame), SlotId.of(slot), Op.Alloc.OK));
    }

    @Override
    protected long shmemLookup(int mm, int va) {
        return take(new Shmem.Lookup(MmId.of(mm), Va.of(va)));
    }

    @Override
    protected long shmemSwapIn(int mm) {
        return take(new Shmem.SwapIn(MmId.of(mm)));
    }

    @Override
    protected long shmemUnuse(int offset) {
        return take(new Shmem.Unuse(Offset.of(offset)));
    }

    @Override
    protected long punch(int offset) {
        return take(new Punch(Offset.of(offset)));
    }

    @Override
    protected long migrateIsolate(int head) {
        return take(new Migrate.Isolate(Pfn.of(head)));
    }

    @Override
    protected long migrateUnmap(int mm, int va) {
        return take(new Migrate.Unmap(MmId.of(mm), Va.of(va)));
    }

    @Override
    protected long migrateCopy(int head, int to) {
        return take(new Migrate.Copy(Pfn.of(head), Pfn.of(to)));
    }

    @Override
    protected long migrateMove(int head) {
        return take(new Migrate.Move(Pfn.of(head), /* busy= */ false));
    }

    @Override
    protected long migrateRemap(int mm, int va) {
        return take(new Migrate.Remap(MmId.of(mm), Va.of(va)));
    }

    @Override
    protected long migrateFinish(int head) {
        return take(new Migrate.Finish(Pfn.of(head)));
    }

    @Override
    protected long split(int head) {
        return take(new Split(Pfn.of(head), /* busy= */ false, /* into= */ 0, /* uneven= */ false));
    }

    @Override
    protected long storageReserve(int mm, int va) {
        return take(new Storage.Reserve(MmId.of(mm), Va.of(va)));
    }

    @Override
    protected long storageClaim(int mm) {
        return take(new Storage.Claim(MmId.of(mm)));
    }

    @Override
    protected long storageMap(int mm, int va) {
        return take(new Storage.Map(MmId.of(mm), Va.of(va)));
    }
}
