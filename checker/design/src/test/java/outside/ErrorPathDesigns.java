package outside;

import dev.pagetwin.impl.arch.Symmetric;
import dev.pagetwin.impl.arch.mte.Mte;
import dev.pagetwin.impl.page.NibbleTags;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.concurrent.locks.StampedLock;

/** Stores with error paths and locks. A class is wrong unless its comment says that it is correct. */
public final class ErrorPathDesigns {
    private ErrorPathDesigns() {}

    /** Correct: allocates a buffer and then a node, and frees the buffer if the node fails. */
    @Symmetric
    public static class TwoAllocations extends Mte {
        final Map<Integer, byte[]> saved = new HashMap<>();

        @Override
        public boolean prepareToSwap(int pfn, int slot) {
            if (!env().tagged(pfn)) {
                return true;
            }
            byte[] tags = env().allocateTagStorage();
            if (tags == null) {
                return false;
            }
            if (!env().allocTagBuffer()) {
                return nodeFailed(tags);
            }
            env().readTags(pfn, tags);
            free(saved.put(slot, tags));
            return true;
        }

        boolean nodeFailed(byte[] tags) {
            free(tags);
            return false;
        }

        void free(byte[] tags) {
            if (tags != null) {
                env().freeTagStorage(tags);
            }
        }

        @Override
        public void swapRestore(int slot, int pfn) {
            if (saved.containsKey(slot) && env().tryTagLock(pfn)) {
                env().writeTags(pfn, saved.get(slot));
                env().setTagged(pfn);
            }
        }

        @Override
        public void swapInvalidatePage(int slot) {
            free(saved.remove(slot));
        }

        @Override
        public void swapInvalidateArea(int type) {}

        @Override
        public boolean expectedTags(int mm, int va, int slot, byte[] out) {
            if (saved.containsKey(slot)) {
                NibbleTags.unpack(saved.get(slot), out);
            }
            return saved.containsKey(slot);
        }
    }

    // ---- allocations

    public static class LeaksFirstBuffer extends TwoAllocations {
        @Override
        boolean nodeFailed(byte[] tags) {
            return false;
        }
    }

    /** A second try after one failure succeeds only if the failure does not last. */
    public static class RetryForgetsTags extends TwoAllocations {
        @Override
        boolean nodeFailed(byte[] tags) {
            free(tags);
            return env().allocTagBuffer();
        }
    }

    public static class ForgetsRollback extends TwoAllocations {
        @Override
        public boolean prepareToSwapFolio(int head, int slot, int pages) {
            for (int i = 0; i < pages; i++) {
                if (!prepareToSwap(head + i, slot + i)) {
                    return i > 0;
                }
            }
            return true;
        }
    }

    /** Fills a reserve of eight whenever memory is available, and reports success once that is empty. */
    public static class EmptyReserve extends TwoAllocations {
        private final Deque<byte[]> reserve = new ArrayDeque<>();
        private boolean everFilled;

        @Override
        public boolean prepareToSwap(int pfn, int slot) {
            if (!env().tagged(pfn)) {
                return true;
            }
            while (reserve.size() < 8 && env().allocTagBuffer()) {
                reserve.add(new byte[env().geometry().tagBytes()]);
            }
            if (reserve.isEmpty()) {
                return whenEmpty();
            }
            everFilled |= reserve.size() == 8;
            env().readTags(pfn, reserve.peek());
            saved.put(slot, reserve.remove());
            return true;
        }

        boolean whenEmpty() {
            return everFilled;
        }

        @Override
        void free(byte[] tags) {}
    }

    /** Correct. */
    public static class HonestReserve extends EmptyReserve {
        @Override
        boolean whenEmpty() {
            return false;
        }
    }

    // ---- locks

    public static class KeepsLockOnError extends TwoAllocations {
        private final Lock tableLock = new ReentrantLock();

        @Override
        public boolean prepareToSwap(int pfn, int slot) {
            tableLock.lock();
            if (!super.prepareToSwap(pfn, slot)) {
                return false;
            }
            tableLock.unlock();
            return true;
        }
    }

    /** Takes a lock in one hook, and releases it in a later one of the same step. */
    public static class UnlocksInNextHook extends TwoAllocations {
        private final ReentrantLock tableLock = new ReentrantLock();

        @Override
        public void swapRestore(int slot, int pfn) {
            tableLock.lock();
            super.swapRestore(slot, pfn);
        }

        @Override
        public void setPte(int mm, int va, long pte) {
            while (tableLock.isHeldByCurrentThread()) {
                tableLock.unlock();
            }
            super.setPte(mm, va, pte);
        }
    }

    /** Runs a save under two locks, and a free under the same two. Each subclass says how it takes them. */
    public abstract static class TwoLocks extends TwoAllocations {
        final Lock poolLock = new ReentrantLock();
        final Lock tableLock = new ReentrantLock();

        abstract void aroundSave(Runnable work);

        abstract void aroundFree(Runnable work);

        static void under(Lock lock, Runnable work) {
            lock.lock();
            try {
                work.run();
            } finally {
                lock.unlock();
            }
        }

        @Override
        public boolean prepareToSwap(int pfn, int slot) {
            boolean[] succeeded = new boolean[1];
            aroundSave(() -> succeeded[0] = super.prepareToSwap(pfn, slot));
            return succeeded[0];
        }

        @Override
        public void swapInvalidatePage(int slot) {
            aroundFree(() -> super.swapInvalidatePage(slot));
        }
    }

    /** Correct, and takes the outer lock twice. */
    public static class OneOrder extends TwoLocks {
        @Override
        void aroundSave(Runnable work) {
            under(poolLock, () -> under(tableLock, work));
        }

        @Override
        void aroundFree(Runnable work) {
            under(poolLock, () -> under(tableLock, () -> under(poolLock, work)));
        }
    }

    public static class BothOrders extends OneOrder {
        @Override
        void aroundFree(Runnable work) {
            under(tableLock, () -> under(poolLock, work));
        }
    }

    /** Correct: takes the locks in the other order only with a trylock, and backs off if that fails. */
    public static class TriesInnerLock extends OneOrder {
        @Override
        void aroundFree(Runnable work) {
            boolean[] isDone = new boolean[1];
            under(tableLock, () -> {
                if (poolLock.tryLock()) {
                    work.run();
                    poolLock.unlock();
                    isDone[0] = true;
                }
            });
            if (!isDone[0]) {
                super.aroundFree(work);
            }
        }
    }

    /** Correct: the monitor of the design is outside both. */
    public static class UnderOuterLock extends BothOrders {
        @Override
        synchronized void aroundSave(Runnable work) {
            super.aroundSave(work);
        }

        @Override
        synchronized void aroundFree(Runnable work) {
            super.aroundFree(work);
        }
    }

    /** Readers do not exclude each other. */
    public static class UnderOuterReadLock extends BothOrders {
        private final ReentrantReadWriteLock outer = new ReentrantReadWriteLock();

        @Override
        void aroundSave(Runnable work) {
            under(outer.readLock(), () -> super.aroundSave(work));
        }

        @Override
        void aroundFree(Runnable work) {
            under(outer.readLock(), () -> super.aroundFree(work));
        }
    }

    /** Correct: a writer excludes a reader. */
    public static class UnderOuterWriteLock extends BothOrders {
        private final ReentrantReadWriteLock outer = new ReentrantReadWriteLock();

        @Override
        void aroundSave(Runnable work) {
            under(outer.writeLock(), () -> super.aroundSave(work));
        }

        @Override
        void aroundFree(Runnable work) {
            under(outer.readLock(), () -> super.aroundFree(work));
        }
    }

    public static class MonitorsInBothOrders extends TwoLocks {
        @Override
        synchronized void aroundSave(Runnable work) {
            synchronized (saved) {
                work.run();
            }
        }

        @Override
        void aroundFree(Runnable work) {
            synchronized (saved) {
                synchronized (this) {
                    work.run();
                }
            }
        }
    }

    /** No two hooks disagree, but three can deadlock. */
    public static class CycleOfThree extends OneOrder {
        private final StampedLock indexLock = new StampedLock();

        @Override
        void aroundFree(Runnable work) {
            under(tableLock, () -> {
                long stamp = indexLock.writeLock();
                work.run();
                indexLock.unlock(stamp);
            });
        }

        @Override
        public void swapRestore(int slot, int pfn) {
            long stamp = indexLock.readLock();
            under(poolLock, () -> super.swapRestore(slot, pfn));
            indexLock.unlockRead(stamp);
        }
    }

    // ---- symmetry

    /** Has no room for the tags of odd slots. */
    @Symmetric
    public static class PrefersEvenSlots extends TwoAllocations {
        @Override
        public boolean prepareToSwap(int pfn, int slot) {
            return slot % 2 == 0 ? super.prepareToSwap(pfn, slot) : !env().tagged(pfn);
        }
    }

    /** Symmetric, and keeps a frame's number where the checker's queries do not show it. */
    @Symmetric
    public static class RemembersFrame extends TwoAllocations {
        private int lastSaved = -1;

        @Override
        public boolean prepareToSwap(int pfn, int slot) {
            lastSaved = pfn;
            return super.prepareToSwap(pfn, slot);
        }
    }
}
