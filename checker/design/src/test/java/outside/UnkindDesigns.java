package outside;

import dev.pagetwin.impl.TagRegion;
import dev.pagetwin.impl.mm.PteCodec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.StampedLock;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;
import java.util.stream.IntStream;

/** Designs that are wrong only if the machine is not kind to them, and their correct relatives. */
public final class UnkindDesigns {
    private UnkindDesigns() {}

    // ---- stale memory

    /** Takes the tags of a frame's first owner to be zero. */
    public static class TrustsFreshFrames extends TagDesigns.Plain {
        private final BitSet used = new BitSet();

        @Override
        public void clearTags(int pfn) {
            if (env().tryTagLock(pfn) && used.get(pfn)) {
                env().zeroTags(pfn);
            }
        }

        @Override
        public void freePagesPrepare(int pfn) {
            super.freePagesPrepare(pfn);
            used.set(pfn);
        }
    }

    /** Copies only the bytes that are not zero to a new buffer. */
    public static class TrustsFreshBuffers extends TagDesigns.Plain {
        @Override
        boolean keep(int slot, byte[] tags) {
            byte[] buffer = env().allocateTagStorage();
            if (buffer == null) {
                return false;
            }
            IntStream.range(0, tags.length).filter(i -> tags[i] != 0).forEach(i -> buffer[i] = tags[i]);
            saved.put(slot, buffer.clone());
            env().freeTagStorage(buffer);
            return true;
        }
    }

    // ---- trylocks

    /** Correct: refuses a save if the lock is busy, and waits for it to free. */
    public static class RefusesWhenBusy extends TagDesigns.Plain {
        final ReentrantLock lock = new ReentrantLock();

        @Override
        boolean keep(int slot, byte[] tags) {
            if (!lock.tryLock()) {
                return false;
            }
            try {
                return super.keep(slot, tags);
            } finally {
                lock.unlock();
            }
        }

        @Override
        public void swapInvalidatePage(int slot) {
            if (lockToFree(slot)) {
                saved.remove(slot);
                lock.unlock();
            }
        }

        boolean lockToFree(int slot) {
            lock.lock();
            return true;
        }
    }

    public static class GivesUpFree extends RefusesWhenBusy {
        @Override
        boolean lockToFree(int slot) {
            return lock.tryLock();
        }
    }

    public static class GivesUpAfterThreeTries extends RefusesWhenBusy {
        @Override
        boolean lockToFree(int slot) {
            return lock.tryLock() || lock.tryLock() || lock.tryLock();
        }
    }

    /** Correct. */
    public static class SpinsOnTrylock extends RefusesWhenBusy {
        @Override
        boolean lockToFree(int slot) {
            while (!lock.tryLock()) {
                Thread.onSpinWait();
            }
            return true;
        }
    }

    /** Correct: leaves a free to the next holder of the lock. */
    public static class DefersWhenBusy extends RefusesWhenBusy {
        final Set<Integer> deferred = new HashSet<>();

        @Override
        boolean lockToFree(int slot) {
            deferred.add(slot);
            if (!lock.tryLock()) {
                return false;
            }
            freeDeferred();
            return true;
        }

        @Override
        public boolean prepareToSwap(int pfn, int slot) {
            lock.lock();
            freeDeferred();
            lock.unlock();
            return super.prepareToSwap(pfn, slot);
        }

        private void freeDeferred() {
            deferred.forEach(saved::remove);
            deferred.clear();
        }
    }

    /** Correct: every task takes the inner lock under the outer, so nobody else can hold it. */
    public static class TriesUnderOuterLock extends TagDesigns.Plain {
        private final ReentrantLock inner = new ReentrantLock();

        @Override
        public synchronized void swapInvalidatePage(int slot) {
            if (inner.tryLock()) {
                saved.remove(slot);
                inner.unlock();
            }
        }
    }

    /** The outer lock does not help, since a save takes the inner one alone. */
    public static class TriesUnderUselessLock extends GivesUpFree {
        @Override
        public synchronized void swapInvalidatePage(int slot) {
            super.swapInvalidatePage(slot);
        }
    }

    /** A save drops the outer lock while it still has the inner one. */
    public static class TriesAfterHandOver extends TagDesigns.Plain {
        private final ReentrantLock table = new ReentrantLock();
        private final ReentrantLock bucket = new ReentrantLock();

        @Override
        boolean keep(int slot, byte[] tags) {
            table.lock();
            bucket.lock();
            table.unlock();
            boolean kept = super.keep(slot, tags);
            bucket.unlock();
            return kept;
        }

        @Override
        public void swapInvalidatePage(int slot) {
            table.lock();
            if (bucket.tryLock()) {
                saved.remove(slot);
                bucket.unlock();
            }
            table.unlock();
        }
    }

    /** Correct: no other task knows a new lock. It also tries another lock first, and defers only at the second. */
    public static class TriesSeveralLocks extends DefersWhenBusy {
        private final ReentrantLock statistics = new ReentrantLock();

        @Override
        public void leakedTags(Consumer<String> report) {
            if (saved.keySet().stream().anyMatch(slot -> env().slotFree(slot) && !deferred.contains(slot))) {
                report.accept("an entry of saved");
            }
        }

        @Override
        public void swapInvalidatePage(int slot) {
            ReentrantLock fresh = new ReentrantLock();
            if (!fresh.tryLock()) {
                throw new AssertionError();
            }
            fresh.unlock();
            if (statistics.tryLock()) {
                statistics.unlock();
            }
            super.swapInvalidatePage(slot);
        }
    }

    /** Defers frees correctly, which must not hide the entry that a failed save leaves. */
    public static class DefersAndLeaksOnFailure extends DefersWhenBusy {
        @Override
        boolean keep(int slot, byte[] tags) {
            if (!env().allocTagBuffer()) {
                saved.put(-1 - slot, tags);
                return false;
            }
            return super.keep(slot, tags);
        }
    }

    public static class GivesUpRestore extends TagDesigns.Plain {
        private final StampedLock lock = new StampedLock();

        @Override
        public void swapRestore(int slot, int pfn) {
            long stamp = lock.tryReadLock();
            if (stamp != 0) {
                super.swapRestore(slot, pfn);
                lock.unlockRead(stamp);
            }
        }
    }

    // ---- neighbours

    /**
     * Keeps the tags of a slot that is being read in one place. A fault on an untagged page takes them if they are
     * newer than its own read.
     */
    public static class TakesNeighboursTags extends TagDesigns.Plain {
        private byte[] lastRead;
        private final BitSet bypassing = new BitSet();

        @Override
        public void swapSlotRead(int slot) {
            lastRead = saved.get(slot);
            bypassing.set(slot);
        }

        @Override
        public void swapRestore(int slot, int pfn) {
            if (!saved.containsKey(slot) && bypassing.get(slot) && lastRead != null && env().tryTagLock(pfn)) {
                env().writeTags(pfn, lastRead);
                env().setTagged(pfn);
            }
            super.swapRestore(slot, pfn);
            bypassing.clear(slot);
        }

        @Override
        public void swapInvalidatePage(int slot) {
            super.swapInvalidatePage(slot);
            bypassing.clear(slot);
        }
    }

    // ---- leaks on other ways than a fault or a zap

    /** Correct: keeps a copy of the tags from the read of a slot until their restore. */
    public static class Prefetches extends TagDesigns.Plain {
        final Map<Integer, byte[]> prefetched = new HashMap<>();

        @Override
        public void swapSlotRead(int slot) {
            if (saved.containsKey(slot)) {
                prefetched.put(slot, saved.get(slot).clone());
            }
        }

        @Override
        public void swapRestore(int slot, int pfn) {
            prefetched.remove(slot);
            super.swapRestore(slot, pfn);
        }

        @Override
        public void swapInvalidatePage(int slot) {
            super.swapInvalidatePage(slot);
            dropPrefetched(slot);
        }

        void dropPrefetched(int slot) {
            prefetched.remove(slot);
        }
    }

    public static class PilesUpPrefetches extends Prefetches {
        @Override
        void dropPrefetched(int slot) {}
    }

    /** Correct: what is never restored stays in a cache of 16. */
    public static class CachesPrefetches extends Prefetches {
        @Override
        void dropPrefetched(int slot) {
            if (prefetched.size() > 16) {
                prefetched.remove(Collections.min(prefetched.keySet()));
            }
        }

        @Override
        public void leakedTags(Consumer<String> report) {
            if (prefetched.keySet().stream().filter(env()::slotFree).count() > 16) {
                report.accept("more than 16 prefetched entries of free slots");
            }
        }
    }

    /** Keeps a record of each event of one kind, for ever. */
    public static class Logs extends TagDesigns.Plain {
        private final List<int[]> log = new ArrayList<>();
        private final String event;

        public Logs(String event) {
            this.event = event;
        }

        private void log(String happened, int number) {
            if (happened.equals(event)) {
                log.add(new int[] {number});
            }
        }

        @Override
        public void copyPte(int mm, int child, int va, long pte) {
            log("fork", va);
        }

        @Override
        public void movePte(int mm, int from, int to, long pte) {
            log("mremap", to);
        }

        @Override
        public void copyHighpage(int to, int from) {
            super.copyHighpage(to, from);
            log("migration", to);
        }

        @Override
        public void swapCacheRead(int slot, int pfn) {
            log("read", slot);
        }
    }

    // ---- blocks of tag storage

    /** Cleans a block only if it has seen data there, and looks only at its first frame. */
    public static class OverlooksSecondFrame extends CacheDesigns.OnlyAtBoot {
        @Override
        public void freePagesPrepare(int pfn) {
            super.freePagesPrepare(pfn);
            for (TagRegion region : storage.geometry().regions()) {
                if ((pfn - region.tagStart()) % region.block() == 0) {
                    cleanBlockAround(pfn);
                }
            }
        }
    }

    /** Cleans a block when a frame is freed, but only once for the frames that were allocated together. */
    public static class OverlooksStoreAfterFree extends CacheDesigns.OnlyAtBoot {
        private boolean hasAllocated;

        @Override
        public void prepNewPage(int pfn, boolean zero, boolean zeroTags) {
            super.prepNewPage(pfn, zero, zeroTags);
            hasAllocated = true;
        }

        @Override
        public void freePagesPrepare(int pfn) {
            super.freePagesPrepare(pfn);
            if (hasAllocated) {
                cleanBlockAround(pfn);
            }
            hasAllocated = false;
        }
    }

    /** Correct: keeps up to six idle blocks, and releases the oldest. */
    public static class KeepsIdleBlocks extends SizeDesigns.Counted {
        private static final int MOST_IDLE = 6;

        final Deque<Integer> idle = new ArrayDeque<>();
        final Set<Integer> taken = new HashSet<>();

        @Override
        public void reserve(int head, int pages) {
            for (int pfn = head; pfn < head + pages; pfn++) {
                int block = env.blockOf(pfn);
                if (add(block, 1) == 1) {
                    useAgain(block);
                }
                if (taken.add(block)) {
                    clean(block);
                    env.takeBlock(block);
                }
            }
        }

        void useAgain(int block) {
            idle.remove(block);
        }

        void clean(int block) {
            env.invalidateData(block);
        }

        @Override
        public void free(int head, int pages) {
            for (int pfn = head; pfn < head + pages; pfn++) {
                env.invalidateTags(pfn);
                int block = env.blockOf(pfn);
                if (add(block, -1) == 0 && !idle.contains(block)) {
                    idle.add(block);
                }
                if (idle.size() > MOST_IDLE) {
                    evict(idle.remove());
                }
            }
        }

        void evict(int block) {
            reclaim(block);
        }

        @Override
        public void reclaim(int block) {
            idle.remove(block);
            taken.remove(block);
            env.releaseBlock(block);
        }
    }

    /** A block that is in use again stays on the list, and is released when its turn comes. */
    public static class EvictsBlockInUse extends KeepsIdleBlocks {
        @Override
        void useAgain(int block) {}
    }

    /** Takes an evicted block to be clean still, though data may have used it. */
    public static class TrustsEvictedBlocks extends KeepsIdleBlocks {
        private final Set<Integer> evicted = new HashSet<>();

        @Override
        void evict(int block) {
            super.evict(block);
            evicted.add(block);
        }

        @Override
        void clean(int block) {
            if (!evicted.remove(block)) {
                super.clean(block);
            }
        }
    }

    // ---- page table accessors

    /** Correct: ages and cleans in place, whole blocks at a time. */
    public static class InPlace extends SizeDesigns.Folding {
        @Override
        public boolean clearYoungAll(int mm, int va, int count) {
            int end = va + count;
            int from = PteCodec.isCont(env.read(mm, va)) ? va & -env.contPtes() : va;
            int to = PteCodec.isCont(env.read(mm, end - 1)) ? (end - 1 | env.contPtes() - 1) + 1 : end;
            boolean wasYoung = false;
            for (int i = from; i < to; i++) {
                wasYoung |= PteCodec.isYoung(update(mm, i, PteCodec::mkOld));
            }
            env.flush(mm, from, to - from);
            return wasYoung;
        }

        @Override
        public boolean clearYoungDirtyAll(int mm, int va, int count, boolean clean) {
            for (int i = va; i < va + count; i++) {
                update(mm, i, pte -> PteCodec.mkOld(clean ? PteCodec.clean(pte) : pte));
            }
            return true;
        }

        long update(int mm, int va, LongUnaryOperator change) {
            long was;
            do {
                was = env.read(mm, va);
            } while (env.compareAndExchange(mm, va, was, change.applyAsLong(was)) != was);
            return was;
        }
    }

    public static class AgesOnlyTheFirst extends InPlace {
        @Override
        public boolean clearYoungAll(int mm, int va, int count) {
            return super.clearYoungAll(mm, va, 1);
        }
    }

    public static class NeverReportsYoung extends InPlace {
        @Override
        public boolean clearYoungAll(int mm, int va, int count) {
            super.clearYoungAll(mm, va, count);
            return false;
        }
    }

    public static class AlwaysReportsYoung extends InPlace {
        @Override
        public boolean clearYoungAll(int mm, int va, int count) {
            super.clearYoungAll(mm, va, count);
            return true;
        }
    }

    /** Answers from a read that hardware may have overtaken. */
    public static class ReportsYoungTooEarly extends InPlace {
        @Override
        public boolean clearYoungAll(int mm, int va, int count) {
            boolean wasYoung = IntStream.range(va, va + count).anyMatch(at -> PteCodec.isYoung(get(mm, at)));
            super.clearYoungAll(mm, va, count);
            return wasYoung;
        }
    }

    /**
     * Only a folded, clean block shows this bug, so cleaning must leave blocks folded for a design without that hook.
     */
    public static class ProtectsNinthPteUnsafely extends SizeDesigns.Folding {
        @Override
        public void wrprotectAll(int mm, int va, int count) {
            if ((va | count) % env.contPtes() != 0 || !PteCodec.isCont(env.read(mm, va))) {
                super.wrprotectAll(mm, va, count);
                return;
            }
            for (int i = va; i < va + count; i++) {
                long was;
                long found;
                do {
                    was = env.read(mm, i);
                    long now =
                            PteCodec.isCont(was) ? PteCodec.withCont(PteCodec.wrprotect(was)) : PteCodec.wrprotect(was);
                    found = i - va == 8 ? env.exchange(mm, i, now) : env.compareAndExchange(mm, i, was, now);
                } while (found != was && i - va != 8);
            }
        }
    }

    public static class AlwaysCleans extends InPlace {
        @Override
        public boolean clearYoungDirtyAll(int mm, int va, int count, boolean clean) {
            return super.clearYoungDirtyAll(mm, va, count, /* clean= */ true);
        }
    }

    /** Folds by the range of the start, though a commit may cover only a part of a block. */
    public static class FoldsEachCommit extends InPlace {
        private boolean startWasAligned;

        @Override
        public long modifyProtStart(int mm, int va, int count) {
            long pte = super.modifyProtStart(mm, va, count);
            startWasAligned = (va | count | PteCodec.pfn(pte)) % env.contPtes() == 0;
            return pte;
        }

        @Override
        public void modifyProtCommit(int mm, int va, long oldPte, long newPte, int count) {
            long pte = startWasAligned && PteCodec.isValid(newPte) ? PteCodec.withCont(newPte) : newPte;
            IntStream.range(0, count).forEach(i -> env.write(mm, va + i, PteCodec.advance(pte, i)));
        }
    }

    /** Reads the flags, and leaves the PTEs to hardware until the commit. */
    public static class StartOnlyReads extends InPlace {
        @Override
        public long modifyProtStart(int mm, int va, int count) {
            return IntStream.range(va, va + count)
                    .mapToLong(at -> get(mm, at))
                    .reduce(PteCodec::withFlagsOf)
                    .orElseThrow();
        }

        @Override
        public void modifyProtCommit(int mm, int va, long oldPte, long newPte, int count) {
            getAndClearAll(mm, va, count);
            env.flush(mm, va, count);
            super.modifyProtCommit(mm, va, oldPte, newPte, count);
        }
    }

    /**
     * Correct: the same, but the commit adds the flags that hardware has set meanwhile. It also ages only the PTEs that
     * change.
     */
    public static class CommitGathersFlags extends StartOnlyReads {
        @Override
        long update(int mm, int va, LongUnaryOperator change) {
            long pte = env.read(mm, va);
            return change.applyAsLong(pte) == pte ? pte : super.update(mm, va, change);
        }

        @Override
        public void modifyProtCommit(int mm, int va, long oldPte, long newPte, int count) {
            long pte = PteCodec.withFlagsOf(newPte, getAndClearAll(mm, va, count));
            env.flush(mm, va, count);
            for (int i = 0; i < count; i++) {
                set(mm, va + i, PteCodec.advance(pte, i));
            }
        }
    }
}
