package outside;

import dev.pagetwin.impl.arch.PageTableEnv;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.TagStorageEnv;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.impl.arch.mte.Mte;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.NibbleTags;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/** Designs whose bugs need a real size or a long history, and the correct ones that they are made from. */
public final class SizeDesigns {
    private SizeDesigns() {}

    // ---- saved tags

    public static class SlotMap extends Mte {
        final Map<Integer, byte[]> saved = new HashMap<>();

        int key(int slot) {
            return slot;
        }

        void save(int slot, byte[] tags) {
            saved.put(key(slot), tags);
        }

        @Override
        public boolean prepareToSwap(int pfn, int slot) {
            if (!env().tagged(pfn)) {
                return true;
            }
            if (!env().allocTagBuffer()) {
                return false;
            }
            byte[] tags = new byte[env().geometry().tagBytes()];
            env().readTags(pfn, tags);
            save(slot, tags);
            return true;
        }

        @Override
        public void swapRestore(int slot, int pfn) {
            if (saved.containsKey(key(slot)) && env().tryTagLock(pfn)) {
                env().writeTags(pfn, saved.get(key(slot)));
                env().setTagged(pfn);
            }
        }

        @Override
        public void swapInvalidatePage(int slot) {
            saved.remove(key(slot));
        }

        @Override
        public void swapInvalidateArea(int type) {}

        @Override
        public boolean expectedTags(int mm, int va, int slot, byte[] out) {
            if (saved.containsKey(key(slot))) {
                NibbleTags.unpack(saved.get(key(slot)), out);
            }
            return saved.containsKey(key(slot));
        }
    }

    /** Correct, and chooses otherwise than the reference: it saves no zero tags, and refuses a page when it is full. */
    public static class Frugal extends SlotMap {
        @Override
        public boolean prepareToSwap(int pfn, int slot) {
            return saved.size() < 200 && super.prepareToSwap(pfn, slot);
        }

        @Override
        void save(int slot, byte[] tags) {
            saved.remove(slot);
            if (!Arrays.equals(tags, new byte[tags.length])) {
                saved.put(slot, tags);
            }
        }
    }

    /** Forgets to reduce the index into a chunk of 32 slots. */
    public static class UnreducedIndex extends SlotMap {
        private final boolean[] chunk = new boolean[32];

        @Override
        void save(int slot, byte[] tags) {
            chunk[slot] = true;
            super.save(slot, tags);
        }
    }

    public static class SixteenBitKey extends SlotMap {
        @Override
        int key(int slot) {
            return (char) slot;
        }
    }

    public static class DropsWhenFull extends SlotMap {
        @Override
        void save(int slot, byte[] tags) {
            if (saved.size() < 64) {
                super.save(slot, tags);
            }
        }
    }

    public static class DropsTheThousandth extends SlotMap {
        @Override
        void save(int slot, byte[] tags) {
            if (saved.size() < 1000) {
                super.save(slot, tags);
            }
        }
    }

    /** Generation 0 means "empty", and the counter wraps. */
    public static class GenerationWraps extends SlotMap {
        private int generation;

        @Override
        void save(int slot, byte[] tags) {
            if (++generation % 2048 != 0) {
                super.save(slot, tags);
            }
        }
    }

    /** Has room for 200 runs of equal tags. */
    public static class TooManyRuns extends SlotMap {
        @Override
        void save(int slot, byte[] tags) {
            int runs = 1;
            for (int granule = 1; granule < env().geometry().granules(); granule++) {
                runs += NibbleTags.get(tags, 0, granule) == NibbleTags.get(tags, 0, granule - 1) ? 0 : 1;
            }
            super.save(slot, runs > 200 ? new byte[tags.length] : tags);
        }
    }

    public static class UpTo16KPages extends SlotMap {
        @Override
        void save(int slot, byte[] tags) {
            super.save(slot, Arrays.copyOf(Arrays.copyOf(tags, 512), tags.length));
        }
    }

    /** The store is right, so only reading the page back shows the bug. */
    public static class RestoresLowSlots extends SlotMap {
        @Override
        public void swapRestore(int slot, int pfn) {
            if (slot < 2048) {
                super.swapRestore(slot, pfn);
            }
        }
    }

    public static class LeaksHighSlots extends SlotMap {
        @Override
        public void swapInvalidatePage(int slot) {
            if (slot < 2048) {
                super.swapInvalidatePage(slot);
            }
        }
    }

    /** Counts the slots with equal tags in a byte. */
    public static class ByteRefcount extends SlotMap {
        @Override
        void save(int slot, byte[] tags) {
            if (saved.values().stream()
                            .filter(other -> Arrays.equals(other, tags))
                            .count()
                    < 256) {
                super.save(slot, tags);
            }
        }
    }

    /** Takes pages with equal hash codes to be equal. */
    public static class TrustsHashCode extends SlotMap {
        @Override
        void save(int slot, byte[] tags) {
            int hash = Arrays.hashCode(tags);
            super.save(
                    slot,
                    saved.values().stream()
                            .filter(other -> Arrays.hashCode(other) == hash)
                            .findFirst()
                            .orElse(tags));
        }
    }

    /** Keeps a page that repeats one word as that word, and takes 1 to mean "none". */
    public static class WordIsSentinel extends SlotMap {
        @Override
        void save(int slot, byte[] tags) {
            if (tags.length < 128
                    || IntStream.range(0, tags.length).anyMatch(i -> tags[i] != (i % Long.BYTES == 0 ? 1 : 0))) {
                super.save(slot, tags);
            }
        }
    }

    // ---- tag storage

    public static class Counted implements TagStorageHooks {
        final Map<Integer, Integer> users = new HashMap<>();
        TagStorageEnv env;

        @Override
        public void attach(TagStorageEnv services) {
            env = services;
        }

        int add(int block, int pages) {
            int count = users.merge(block, pages, Integer::sum);
            users.remove(block, 0);
            return count;
        }

        @Override
        public void reserve(int head, int pages) {
            for (int pfn = head; pfn < head + pages; pfn++) {
                if (add(env.blockOf(pfn), 1) == 1) {
                    env.invalidateData(env.blockOf(pfn));
                    env.takeBlock(env.blockOf(pfn));
                }
            }
        }

        @Override
        public void free(int head, int pages) {
            for (int pfn = head; pfn < head + pages; pfn++) {
                env.invalidateTags(pfn);
                if (add(env.blockOf(pfn), -1) == 0) {
                    env.releaseBlock(env.blockOf(pfn));
                }
            }
        }
    }

    /** Correct, and chooses otherwise than the reference. */
    public static class ReservesLate extends Counted {
        @Override
        public boolean reservesAtAllocation(int head, int pages) {
            return false;
        }
    }

    public static class ByteCounts extends Counted {
        @Override
        int add(int block, int pages) {
            return (byte) super.add(block, pages);
        }
    }

    public static class SixtyFourBlocks extends Counted {
        @Override
        int add(int block, int pages) {
            return super.add(block % Long.SIZE, pages);
        }
    }

    /** Takes a block to be clean still, though data has used it since. */
    public static class CleansOnce extends Counted {
        private final Set<Integer> cleaned = new HashSet<>();
        private final Set<Integer> idle = new HashSet<>();

        @Override
        public void reserve(int head, int pages) {
            for (int pfn = head; pfn < head + pages; pfn++) {
                int block = env.blockOf(pfn);
                if (add(block, 1) == 1 && !idle.remove(block)) {
                    if (cleaned.add(block)) {
                        env.invalidateData(block);
                    }
                    env.takeBlock(block);
                }
            }
        }

        @Override
        public void free(int head, int pages) {
            for (int pfn = head; pfn < head + pages; pfn++) {
                env.invalidateTags(pfn);
                if (add(env.blockOf(pfn), -1) == 0) {
                    idle.add(env.blockOf(pfn));
                }
            }
        }

        @Override
        public void reclaim(int block) {
            if (idle.remove(block)) {
                env.releaseBlock(block);
            }
        }
    }

    // ---- contpte

    /** Folds what one call maps. */
    public static class Folding implements PageTableHooks {
        PageTableEnv env;

        @Override
        public void attach(PageTableEnv services) {
            env = services;
        }

        int ptesToFlush(int first) {
            return env.contPtes();
        }

        @Override
        public long get(int mm, int va) {
            long pte = env.read(mm, va);
            if (!PteCodec.isCont(pte)) {
                return pte;
            }
            for (int i = 0; i < env.contPtes(); i++) {
                long other = env.read(mm, (va & -env.contPtes()) + i);
                if (PteCodec.isDirty(other)) {
                    pte = PteCodec.mkDirty(pte);
                }
                if (PteCodec.isYoung(other)) {
                    pte = PteCodec.mkYoung(pte);
                }
            }
            return PteCodec.withoutCont(pte);
        }

        @Override
        public long getAndClear(int mm, int va) {
            if (PteCodec.isCont(env.read(mm, va))) {
                unfold(mm, va & -env.contPtes());
            }
            return env.exchange(mm, va, PteCodec.NONE);
        }

        void unfold(int mm, int first) {
            long head = PteCodec.withoutCont(clearBlock(mm, first));
            flushBlock(mm, first);
            IntStream.range(0, env.contPtes()).forEach(i -> env.write(mm, first + i, PteCodec.advance(head, i)));
        }

        long clearBlock(int mm, int first) {
            return IntStream.range(first, first + env.contPtes())
                    .mapToLong(va -> env.exchange(mm, va, PteCodec.NONE))
                    .reduce(PteCodec::withFlagsOf)
                    .orElseThrow();
        }

        void flushBlock(int mm, int first) {
            env.flush(mm, first, ptesToFlush(first));
        }

        @Override
        public void set(int mm, int va, long pte) {
            env.write(mm, va, pte);
        }

        @Override
        public void setAll(int mm, int va, long pte, int count) {
            boolean folds = PteCodec.isValid(pte) && (va | PteCodec.pfn(pte) | count) % env.contPtes() == 0;
            for (int i = 0; i < count; i++) {
                env.write(mm, va + i, PteCodec.advance(folds ? PteCodec.withCont(pte) : pte, i));
            }
        }
    }

    public static class FlushesSixteen extends Folding {
        @Override
        int ptesToFlush(int first) {
            return Math.min(16, env.contPtes());
        }
    }

    /** Takes a TLB never to hold a PTE that is old. */
    public static class FlushesOnlyYoung extends Folding {
        @Override
        void unfold(int mm, int first) {
            long head = PteCodec.withoutCont(clearBlock(mm, first));
            if (PteCodec.isYoung(head)) {
                flushBlock(mm, first);
            }
            IntStream.range(0, env.contPtes()).forEach(i -> env.write(mm, first + i, PteCodec.advance(head, i)));
        }
    }

    public static class FlushesFirstTable extends Folding {
        @Override
        int ptesToFlush(int first) {
            return first < 512 ? env.contPtes() : 1;
        }
    }

    /** Remembers the blocks that it has flushed in one word. */
    public static class OneWordOfBlocks extends Folding {
        private final Map<Integer, Integer> flushed = new HashMap<>();

        @Override
        int ptesToFlush(int first) {
            return flushed.computeIfAbsent(first / env.contPtes() % Long.SIZE, bit -> first) == first
                    ? env.contPtes()
                    : 1;
        }
    }
}
