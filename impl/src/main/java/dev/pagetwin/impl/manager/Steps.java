package dev.pagetwin.impl.manager;

import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.bulk.TagPattern;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.ForkAdvice;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;

/**
 * The only way in which the manager changes the kernel. Each method is one operation of the specification, and returns
 * its {@link ResultCode}. The checker overrides them all, to put a twin in between.
 */
public class Steps {
    private final Kernel k;

    public Steps(Kernel kernel) {
        k = kernel;
    }

    static void must(long result) {
        if (result != ResultCode.OK) {
            throw new IllegalStateException("a step that must succeed was " + ResultCode.text(result));
        }
    }

    /** For a step that may fail, but whose preconditions must hold. */
    static boolean succeeds(long result) {
        if (ResultCode.isFailed(result)) {
            return false;
        }
        must(result);
        return true;
    }

    protected long mmap(int mm, @VpnNo int va, int len, Prot prot, boolean mte) {
        return k.mmap.mmap(mm, va, len, prot, mte);
    }

    protected long munmap(int mm, @VpnNo int va, int len) {
        return k.bulk().munmap(mm, va, len);
    }

    protected long mprotect(int mm, @VpnNo int va, int len, Prot prot, boolean mte) {
        return k.bulk().mprotect(mm, va, len, prot, mte);
    }

    protected long mremap(int mm, @VpnNo int va, int len, int newLen, @VpnNo int to) {
        return k.bulk().mremap(mm, va, len, newLen, to);
    }

    protected long adviseFork(int mm, @VpnNo int va, int len, ForkAdvice advice) {
        return k.madviseFork.madviseFork(mm, va, len, advice);
    }

    protected long dontNeed(int mm, @VpnNo int va, int len) {
        return k.madvise.madvise(mm, va, len, Advice.DONTNEED);
    }

    protected long zap(int mm) {
        return k.zap.zap(mm);
    }

    protected long fork(int mm, int child) {
        return k.bulk().fork(mm, child);
    }

    protected long exit(int mm) {
        return k.bulk().exit(mm);
    }

    protected long beginMunmap(int mm, @VpnNo int va, int len) {
        return k.munmap.munmap(mm, va, len);
    }

    protected long beginExit(int mm) {
        return k.exit.exit(mm);
    }

    protected long zapBatch(int mm) {
        return k.batch.zap(mm);
    }

    protected long beginMprotect(int mm, @VpnNo int va, int len, Prot prot, boolean mte) {
        return k.mprotect.mprotect(mm, va, len, prot, mte);
    }

    protected long protectBatch(int mm) {
        return k.batch.protect(mm);
    }

    protected long protectPte(int mm) {
        return k.mprotect.changePte(mm);
    }

    protected long clearTags(int mm) {
        return k.mprotect.clearTags(mm);
    }

    protected long beginMremap(int mm, @VpnNo int va, int len, int newLen, @VpnNo int to) {
        return k.mremap.mremap(mm, va, len, newLen, to);
    }

    protected long clearForMove(int mm) {
        return k.mremap.clear(mm);
    }

    protected long moveBatch(int mm) {
        return k.batch.move(mm);
    }

    protected long movePte(int mm) {
        return k.mremap.movePte(mm, /* tableFails= */ false);
    }

    protected long beginFork(int mm, int child) {
        return k.fork.fork(mm, child);
    }

    protected long forkBatch(int mm) {
        return k.batch.fork(mm);
    }

    protected long forkPte(int mm) {
        return k.fork.copyPte(mm, /* dupFails= */ false);
    }

    protected long forkCopy(int mm, @PfnNo int frame) {
        return k.forkCopy.forkCopy(mm, frame);
    }

    protected long zeroPageFault(int mm, @VpnNo int va) {
        return k.zeroPage.fault(mm, va);
    }

    protected long zeroPageCow(int mm, @VpnNo int va, @PfnNo int frame) {
        return k.zeroPage.cow(mm, va, frame);
    }

    protected long writeFault(int mm, @VpnNo int va, @PfnNo int frame) {
        return k.fault.fault(mm, va, /* write= */ true, frame);
    }

    protected long largeFault(int mm, @VpnNo int va, int order, @PfnNo int head) {
        return k.large.fault(mm, va, order, head);
    }

    protected long dirty(int mm, @VpnNo int va) {
        return k.store.store(mm, va, /* data= */ 1);
    }

    protected long stg(int mm, @VpnNo int va, int granule, int tag) {
        return k.stg.stg(mm, va, granule, tag);
    }

    /** {@link #stg} on each granule of a page. */
    protected long setTags(int mm, @VpnNo int va, TagPattern tags) {
        return k.bulk().setTags(mm, va, /* len= */ 1, tags);
    }

    protected long cowReuse(int mm, @VpnNo int va) {
        return k.cow.reuse(mm, va);
    }

    protected long cowCopy(int mm, @VpnNo int va, @PfnNo int to) {
        return k.cow.copy(mm, va, to, /* busy= */ false);
    }

    protected long cowMap(int mm) {
        return k.cow.map(mm);
    }

    protected long pin(int mm, @VpnNo int va) {
        return k.storage.pin(mm, va, /* write= */ true);
    }

    protected long pinLongTerm(int mm, @VpnNo int va) {
        return k.pin.pin(mm, va, /* write= */ true);
    }

    protected long unpin(int mm, @VpnNo int va) {
        return k.unpin.unpin(mm, va);
    }

    protected long ageByReclaim(int mm, @VpnNo int va) {
        return k.age.reference(mm, va);
    }

    protected long ageByAdvice(int mm, @VpnNo int va) {
        return k.age.cold(mm, va, /* races= */ false);
    }

    protected long addToSwap(@PfnNo int head, @SlotNo int slot) {
        return k.reclaim.addToSwap(head, slot);
    }

    protected long reclaimIsolate(@PfnNo int head) {
        return k.reclaim.isolate(head);
    }

    protected long reclaimUnmap(int mm, @VpnNo int va) {
        return k.reclaim.unmap(mm, va, /* dupFails= */ false, FailNth.NEVER);
    }

    protected long reclaimPutback(@PfnNo int head) {
        return k.reclaim.putback(head);
    }

    protected long writeback(@PfnNo int head) {
        return k.reclaim.writeback(head, FailNth.NEVER);
    }

    protected long drop(@PfnNo int head) {
        return k.reclaim.drop(head, /* busy= */ false);
    }

    protected long swapLookup(int mm, @VpnNo int va) {
        return k.swapIn.lookup(mm, va);
    }

    protected long swapRead(int mm, @PfnNo int frame, boolean bypass) {
        return k.swapIn.read(mm, frame, bypass);
    }

    protected long swapMap(int mm) {
        return k.swapIn.map(mm);
    }

    protected long freeSwap(@PfnNo int frame) {
        return k.freeSwap.freeSwap(frame);
    }

    protected long swapon() {
        return k.swapon.swapon(/* device= */ 0);
    }

    protected long swapoff() {
        return k.swapoff.swapoff(/* device= */ 0);
    }

    protected long readahead(@SlotNo int slot, @PfnNo int frame) {
        return k.readahead.readahead(slot, frame);
    }

    protected long unuse(int mm, @VpnNo int va) {
        return k.unuse.unuse(mm, va);
    }

    protected long swapoffFinish() {
        return k.swapoff.finish(/* device= */ 0);
    }

    protected long swapoffInterrupt() {
        return k.swapoff.interrupt(/* device= */ 0);
    }

    protected long shmemMmap(int mm, @VpnNo int va, int len, int offset, Prot prot, boolean mte) {
        return k.shmem.mmap(mm, va, len, offset, prot, mte);
    }

    protected long shmemAdd(int offset, @PfnNo int frame) {
        return k.shmem.add(offset, frame);
    }

    protected long shmemFault(int mm, @VpnNo int va, boolean write) {
        return k.shmem.fault(mm, va, write);
    }

    protected long shmemIsolate(@PfnNo int frame) {
        return k.pageout.isolate(frame);
    }

    protected long shmemUnmap(int mm, @VpnNo int va) {
        return k.pageout.unmap(mm, va);
    }

    protected long shmemWritepage(@PfnNo int frame, @SlotNo int slot) {
        return k.pageout.writepage(frame, slot, FailNth.NEVER);
    }

    protected long shmemLookup(int mm, @VpnNo int va) {
        return k.shmem.lookup(mm, va);
    }

    protected long shmemSwapIn(int mm) {
        return k.shmem.swapIn(mm);
    }

    protected long shmemUnuse(int offset) {
        return k.shmem.unuse(offset);
    }

    protected long punch(int offset) {
        return k.punch.punch(offset);
    }

    protected long migrateIsolate(@PfnNo int head) {
        return k.migrate.isolate(head);
    }

    protected long migrateUnmap(int mm, @VpnNo int va) {
        return k.migrate.unmap(mm, va);
    }

    protected long migrateCopy(@PfnNo int head, @PfnNo int to) {
        return k.migrate.copy(head, to);
    }

    protected long migrateMove(@PfnNo int head) {
        return k.migrate.move(head, /* busy= */ false);
    }

    protected long migrateRemap(int mm, @VpnNo int va) {
        return k.migrate.remap(mm, va);
    }

    protected long migrateFinish(@PfnNo int head) {
        return k.migrate.finish(head);
    }

    protected long split(@PfnNo int head) {
        return k.split.split(head, /* busy= */ false, /* into= */ 0, /* uneven= */ false);
    }

    protected long storageReserve(int mm, @VpnNo int va) {
        return k.storage.reserve(mm, va);
    }

    protected long storageClaim(int mm) {
        return k.storage.claim(mm);
    }

    protected long storageMap(int mm, @VpnNo int va) {
        return k.storage.map(mm, va);
    }
}
