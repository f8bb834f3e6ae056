package outside;

import dev.pagetwin.impl.arch.Always;
import dev.pagetwin.impl.arch.PageTableEnv;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.Sometimes;
import dev.pagetwin.impl.arch.mte.Mte;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.NibbleTags;
import dev.pagetwin.spec.Machine;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntSupplier;

/**
 * Designs of tag hooks as a user would write them. They are outside pagetwin's packages, so that they are loaded like a
 * user's.
 */
@SuppressWarnings("this-escape") // subclasses choose the map of Plain
public final class TagDesigns {
    private TagDesigns() {}

    /** Keeps tags in a map by slot. */
    public static class Plain extends Mte {
        final Map<Integer, byte[]> saved = newMap();

        Map<Integer, byte[]> newMap() {
            return new HashMap<>();
        }

        byte[] read(int pfn) {
            byte[] tags = new byte[env().geometry().tagBytes()];
            env().readTags(pfn, tags);
            return tags;
        }

        boolean keep(int slot, byte[] tags) {
            if (!env().allocTagBuffer()) {
                return false;
            }
            saved.put(slot, tags);
            return true;
        }

        @Override
        public boolean prepareToSwap(int pfn, int slot) {
            if (!env().tagged(pfn)) {
                saved.remove(slot);
                return true;
            }
            return keep(slot, read(pfn));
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
            saved.remove(slot);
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

    /** Restores only what was read from swap, so the tags that it leaves behind are never seen. */
    public static class NeverFrees extends Plain {
        private final BitSet read = new BitSet();

        @Override
        public void swapSlotRead(int slot) {
            read.set(slot);
        }

        @Override
        public void swapRestore(int slot, int pfn) {
            if (read.get(slot)) {
                super.swapRestore(slot, pfn);
            }
        }

        @Override
        public void swapInvalidatePage(int slot) {
            read.clear(slot);
        }
    }

    /** The map is the swap device. */
    public static class OnDevice extends NeverFrees {

        @Override
        boolean keep(int slot, byte[] tags) {
            saved.put(slot, tags);
            return true;
        }
    }

    /** Does not save tags that are all zero. */
    public static class SkipsZero extends Plain {

        @Override
        boolean keep(int slot, byte[] tags) {
            if (Arrays.equals(tags, new byte[tags.length])) {
                saved.remove(slot);
                return true;
            }
            return super.keep(slot, tags);
        }
    }

    /** Restores each page of a large folio before it is mapped. */
    public static class PageByPage extends Plain {

        @Override
        public void swapRestoreFolio(int slot, int head, int pages) {}

        @Override
        public void restoreOne(int mm, int va, long pte, int slot, int pfn) {
            swapRestore(slot, pfn);
        }
    }

    /** Keeps up to eight free buffers. */
    public static class Pooled extends Plain {
        private final Deque<byte[]> pool = new ArrayDeque<>();

        @Override
        boolean keep(int slot, byte[] tags) {
            byte[] buffer = pool.isEmpty() ? env().allocateTagStorage() : pool.pop();
            if (buffer == null) {
                return false;
            }
            swapInvalidatePage(slot);
            System.arraycopy(tags, 0, buffer, 0, tags.length);
            saved.put(slot, buffer);
            return true;
        }

        @Override
        public void swapInvalidatePage(int slot) {
            byte[] buffer = saved.remove(slot);
            if (buffer != null && pool.size() < 8) {
                pool.push(buffer);
            } else if (buffer != null) {
                env().freeTagStorage(buffer);
            }
        }
    }

    /** Has a table of objects that only grows. */
    public static class GrownTable extends Plain {
        private final List<boolean[]> inUse = new ArrayList<>();

        @Override
        boolean keep(int slot, byte[] tags) {
            while (inUse.size() <= slot) {
                inUse.add(new boolean[1]);
            }
            return super.keep(slot, tags);
        }
    }

    /** Refuses a save while its only buffer is in use. */
    public static class OneBuffer extends Plain {

        @Override
        boolean keep(int slot, byte[] tags) {
            return (saved.isEmpty() || saved.containsKey(slot)) && super.keep(slot, tags);
        }
    }

    /** Resets tags and flags at allocation, takes no lock, and sets the flag in a later step. */
    public static class ZeroesEarly extends Plain {

        @Override
        public void freePagesPrepare(int pfn) {}

        @Override
        public void prepNewPage(int pfn, boolean zero, boolean zeroTags) {
            env().clearTagFlags(pfn);
            env().zeroTags(pfn);
        }

        @Override
        public void clearTags(int pfn) {}
    }

    /** Keeps one bit of each tag. */
    public static class OneBit extends Plain {

        @Override
        boolean keep(int slot, byte[] tags) {
            for (int i = 0; i < tags.length; i++) {
                tags[i] &= 0x11;
            }
            return super.keep(slot, tags);
        }
    }

    /** Loses nothing, since no tagged page reaches swap. */
    public static class NeverSaves extends Plain {

        @Override
        boolean keep(int slot, byte[] tags) {
            return false;
        }
    }

    /** Reports success after a failed allocation. */
    public static class IgnoresFailure extends Plain {

        @Override
        boolean keep(int slot, byte[] tags) {
            super.keep(slot, tags);
            return true;
        }
    }

    /** Sets the flag before the tags. */
    public static class FlagFirst extends Plain {

        @Override
        public void swapRestore(int slot, int pfn) {
            if (saved.containsKey(slot) && env().tryTagLock(pfn)) {
                env().setTagged(pfn);
                env().writeTags(pfn, saved.get(slot));
            }
        }
    }

    /** Keeps a second copy of the tags by address, which zap does not remove. */
    public static class LeaksAtZap extends Plain {
        private final Map<String, byte[]> byAddress = new TreeMap<>();

        @Override
        public boolean unmapOne(int mm, int va, long pte, int pfn, int slot) {
            byAddress.put(mm + ":" + va, read(pfn));
            return true;
        }

        @Override
        public void restoreOne(int mm, int va, long pte, int slot, int pfn) {
            byAddress.remove(mm + ":" + va);
        }
    }

    /** Puts freed tags on a list that nothing drains. */
    public static class LeaksInList extends Plain {
        private Node retired;

        private record Node(byte[] tags, Node next) {}

        @Override
        public void swapInvalidatePage(int slot) {
            if (saved.containsKey(slot)) {
                retired = new Node(saved.remove(slot), retired);
            }
        }
    }

    /** Expects saved tags for every slot. */
    public static class Throws extends Plain {

        @Override
        public void swapRestore(int slot, int pfn) {
            env().writeTags(pfn, saved.get(slot).clone());
        }
    }

    /** Has an invariant that two slots break, and a condition that nothing meets. */
    public static class WithProperties extends Plain {
        @Always
        boolean atMostOneRecord() {
            return saved.size() < 2;
        }

        @Sometimes
        boolean saves() {
            return !saved.isEmpty();
        }

        @Sometimes
        boolean moreRecordsThanSlots(Machine machine) {
            return saved.size() > machine.bounds().slots();
        }
    }

    /** A design whose property returns void. */
    public static class BadProperty extends Plain {
        @Always
        void isEmpty() {}
    }

    /** All instances share the map. */
    public static class StaticMap extends Plain {
        private static final Map<Integer, byte[]> SHARED = new HashMap<>();

        @Override
        Map<Integer, byte[]> newMap() {
            return SHARED;
        }
    }

    /** Has a map whose state the JDK hides. */
    public static class Uncopyable extends Plain {

        @Override
        Map<Integer, byte[]> newMap() {
            return Collections.synchronizedMap(new HashMap<>());
        }
    }

    /** Has infinitely many states. */
    public static class Counts extends Plain {
        private long saves;

        @Override
        boolean keep(int slot, byte[] tags) {
            saves++;
            return super.keep(slot, tags);
        }
    }

    /** Has the kinds of field that a careless copy would change. */
    public static class OddFields extends Plain {
        private static final byte[][] CONSTANTS = {{}};
        private final Map<String, Integer> recent = new LinkedHashMap<>(4, 1, true);
        private final IntSupplier size = () -> saved.size();
        private final Inner inner = new Inner();
        private final byte[] last = CONSTANTS[0];

        private final class Inner {
            transient int initialised = 1;

            Object outer() {
                return OddFields.this;
            }
        }

        @Override
        Map<Integer, byte[]> newMap() {
            return new TreeMap<>(Comparator.comparingInt(slot -> -slot));
        }

        @Override
        public void initNewContext(int mm) {
            recent.put("a", 0);
            recent.put("b", 0);
            recent.get("a");
        }

        @Always
        boolean isCopiedExactly() {
            return last == CONSTANTS[0]
                    && inner.initialised == 1
                    && inner.outer() == this
                    && size.getAsInt() == saved.size()
                    && recent.keySet().iterator().next().equals("b");
        }
    }

    /** Fails at its second read from swap. The inherited save and load do not know its field. */
    public static class AddsAField extends MteSwapTags {
        private boolean restoredBefore;

        @Override
        public void swapSlotRead(int slot) {
            if (restoredBefore) {
                freeTags(slot);
            }
            restoredBefore = true;
        }
    }

    /** Frees in batches of four. */
    public static class DefersFrees extends Plain {
        private final List<Integer> log = new ArrayList<>();

        private void append(int slot) {
            log.add(slot);
            if (log.size() - saved.size() >= 4) {
                log.clear();
                log.addAll(saved.keySet());
            }
        }

        @Override
        boolean keep(int slot, byte[] tags) {
            boolean kept = super.keep(slot, tags);
            append(slot);
            return kept;
        }

        @Override
        public void swapInvalidatePage(int slot) {
            if (saved.remove(slot) != null) {
                append(slot);
            }
        }
    }

    /** Frees the buffer that it keeps. */
    public static class UsesAfterFree extends Plain {
        @Override
        boolean keep(int slot, byte[] tags) {
            byte[] buffer = env().allocateTagStorage();
            if (buffer == null) {
                return false;
            }
            System.arraycopy(tags, 0, buffer, 0, tags.length);
            saved.put(slot, buffer);
            env().freeTagStorage(buffer);
            return true;
        }
    }

    /** Loses a buffer when three pages are in swap. */
    public static class LosesThirdBuffer extends Plain {
        @Override
        boolean keep(int slot, byte[] tags) {
            if (saved.size() > 2) {
                env().allocateTagStorage();
            }
            return super.keep(slot, tags);
        }
    }

    /** Keeps a copy whenever a page that is still tagged is restored, in even slots. */
    public static class LeaksOnSomeCacheHits extends Plain {
        private final List<byte[]> copies = new ArrayList<>();

        @Override
        public void swapRestore(int slot, int pfn) {
            if (env().tagged(pfn) && slot % 2 == 0) {
                copies.add(read(pfn));
            }
            super.swapRestore(slot, pfn);
        }
    }

    /** Frees only the tags of odd slots. */
    public static class FreesOddSlots extends NeverFrees {

        @Override
        public void swapInvalidatePage(int slot) {
            super.swapInvalidatePage(slot);
            if (slot % 2 == 1) {
                saved.remove(slot);
            }
        }
    }

    /** Frees in batches of 1,024. */
    public static class LargeBatch extends Plain {
        private final List<byte[]> batch = new ArrayList<>();

        @Override
        public void swapInvalidatePage(int slot) {
            batch.add(saved.remove(slot));
            if (batch.size() == 1024) {
                batch.clear();
            }
        }
    }

    /** A design whose comparator has captured an array. */
    public static class CapturesState extends Plain {
        @Override
        Map<Integer, byte[]> newMap() {
            int[] sign = {1};
            return new TreeMap<>(Comparator.comparingInt(slot -> sign[0] * slot));
        }
    }

    /** Leaks, and needs the services of its second interface to do so. */
    public static class TwoInterfaces extends NeverFrees implements PageTableHooks {
        private PageTableEnv tables;

        @Override
        public void attach(PageTableEnv env) {
            tables = env;
        }

        @Override
        public long get(int mm, int va) {
            return tables.read(mm, va);
        }

        @Override
        public void set(int mm, int va, long pte) {
            tables.write(mm, va, pte);
        }

        @Override
        public long getAndClear(int mm, int va) {
            return tables.exchange(mm, va, PteCodec.NONE);
        }

        @Override
        public boolean prepareToSwap(int pfn, int slot) {
            return tables.folioPages(pfn) > 0 && super.prepareToSwap(pfn, slot);
        }
    }

    /** Trusts a test of the flag. */
    public static class NoTagLock extends Plain {
        @Override
        public void clearTags(int pfn) {
            if (!env().tagged(pfn)) {
                env().zeroTags(pfn);
                env().setTagged(pfn);
            }
        }
    }

    /** Takes its lock after the test. */
    public static class LocksTooLate extends Plain {
        @Override
        public void clearTags(int pfn) {
            if (!env().tagged(pfn)) {
                synchronized (this) {
                    env().zeroTags(pfn);
                    env().setTagged(pfn);
                }
            }
        }
    }

    /** Tests the flag under its monitor. */
    public static class MonitorLock extends NoTagLock {
        @Override
        public synchronized void clearTags(int pfn) {
            super.clearTags(pfn);
        }
    }

    /** Tests the flag under a lock of the JDK. */
    public static class JdkLock extends NoTagLock {
        private final ReentrantLock lock = new ReentrantLock();

        @Override
        public void clearTags(int pfn) {
            lock.lock();
            try {
                super.clearTags(pfn);
            } finally {
                lock.unlock();
            }
        }
    }

    /** Tests the flag under a bit lock for each page. */
    public static class BitLock extends NoTagLock {
        private final BitSet locked = new BitSet();

        @Override
        public void clearTags(int pfn) {
            locked.set(pfn);
            super.clearTags(pfn);
            locked.clear(pfn);
        }
    }

    /** Only says where a kernel would lock. */
    public static class DeclaredLock extends NoTagLock {
        @Override
        public void clearTags(int pfn) {
            env().ownLockTaken();
            super.clearTags(pfn);
        }
    }

    /** Has a lock that stays set like PG_mte_lock. The loser polls the flag. */
    public static class PollsFlag extends NoTagLock {
        private final BitSet claimed = new BitSet();

        @Override
        public void clearTags(int pfn) {
            if (!claimed.get(pfn)) {
                claimed.set(pfn);
                super.clearTags(pfn);
            }
            while (!env().tagged(pfn)) {
                Thread.onSpinWait();
            }
        }

        @Override
        public void freePagesPrepare(int pfn) {
            claimed.clear(pfn);
            super.freePagesPrepare(pfn);
        }
    }
}
