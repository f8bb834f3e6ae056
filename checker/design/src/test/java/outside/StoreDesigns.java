package outside;

import dev.pagetwin.impl.arch.Always;
import dev.pagetwin.impl.arch.Scratch;
import dev.pagetwin.impl.arch.TagStorageEnv;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.impl.arch.mte.Mte;
import dev.pagetwin.impl.page.NibbleTags;
import java.lang.foreign.Arena;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Stores of saved tags with different structures, and relatives of them that leak. */
public final class StoreDesigns {
    private StoreDesigns() {}

    /** The hooks of a store by slot. */
    public abstract static class Store extends Mte {
        /** The tags of a slot, or null. */
        abstract byte[] find(int slot);

        /** Stores the tags of a slot that has none. Returns false if the store is full. */
        abstract boolean add(int slot, byte[] tags);

        /** Frees the tags of a slot that has some. */
        abstract void release(int slot);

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
            swapInvalidatePage(slot);
            return add(slot, tags);
        }

        @Override
        public void swapRestore(int slot, int pfn) {
            byte[] tags = find(slot);
            if (tags != null && env().tryTagLock(pfn)) {
                env().writeTags(pfn, tags);
                env().setTagged(pfn);
            }
        }

        @Override
        public void swapInvalidatePage(int slot) {
            if (find(slot) != null) {
                release(slot);
            }
        }

        @Override
        public void swapInvalidateArea(int type) {}

        @Override
        public boolean expectedTags(int mm, int va, int slot, byte[] out) {
            byte[] tags = find(slot);
            if (tags != null) {
                NibbleTags.unpack(tags, out);
            }
            return tags != null;
        }
    }

    /** Slots with equal tags share a record, which counts its users. */
    public static class Shared extends Store {
        final Map<String, Blob> blobs = new HashMap<>();
        final Map<Integer, Blob> bySlot = new HashMap<>();

        static final class Blob {
            byte[] tags;
            int users;
        }

        @Override
        byte[] find(int slot) {
            return bySlot.containsKey(slot) ? bySlot.get(slot).tags : null;
        }

        @Override
        boolean add(int slot, byte[] tags) {
            Blob blob = blobs.computeIfAbsent(HexFormat.of().formatHex(tags), key -> new Blob());
            blob.tags = tags;
            blob.users++;
            bySlot.put(slot, blob);
            return true;
        }

        @Override
        void release(int slot) {
            Blob blob = bySlot.get(slot);
            bySlot.remove(slot);
            blob.users--;
            if (blob.users == 0) {
                blobs.remove(HexFormat.of().formatHex(blob.tags));
            }
        }
    }

    /** Never lowers the count of users. */
    public static class SharedForEver extends Shared {
        @Override
        void release(int slot) {
            bySlot.remove(slot);
        }
    }

    /** Never lowers a count above one. The tags that are shared are so few that the leak looks like a cache. */
    public static class SharedStaysShared extends Shared {
        @Override
        void release(int slot) {
            if (bySlot.get(slot).users == 1) {
                super.release(slot);
            }
            bySlot.remove(slot);
        }
    }

    /** Keeps a list for each run of consecutive slots, by its first slot. */
    public static class Extents extends Store {
        final TreeMap<Integer, List<byte[]>> extents = new TreeMap<>();

        @Override
        byte[] find(int slot) {
            Integer first = extents.floorKey(slot);
            return first != null && slot - first < extents.get(first).size()
                    ? extents.get(first).get(slot - first)
                    : null;
        }

        @Override
        boolean add(int slot, byte[] tags) {
            int first = find(slot - 1) == null ? slot : extents.floorKey(slot - 1);
            extents.computeIfAbsent(first, key -> new ArrayList<>()).add(tags);
            return true;
        }

        @Override
        void release(int slot) {
            int first = extents.floorKey(slot);
            List<byte[]> extent = extents.get(first);
            List<byte[]> tail = new ArrayList<>(extent.subList(slot - first + 1, extent.size()));
            extent.subList(slot - first, extent.size()).clear();
            if (extent.isEmpty()) {
                extents.remove(first);
            }
            if (!tail.isEmpty()) {
                extents.put(slot + 1, tail);
            }
        }
    }

    /** Allocates the memory of 16 slots together, and frees it with the last of them. */
    public static class Groups extends Store {
        static final int SLOTS = 16;

        final Map<Integer, Group> groups = new HashMap<>();

        static final class Group {
            byte[] tags;
            int valid;
            int used;
        }

        @Override
        byte[] find(int slot) {
            Group group = groups.get(slot / SLOTS);
            if (group == null || (group.valid & 1 << slot % SLOTS) == 0) {
                return null;
            }
            int bytes = env().geometry().tagBytes();
            return Arrays.copyOfRange(group.tags, slot % SLOTS * bytes, (slot % SLOTS + 1) * bytes);
        }

        @Override
        boolean add(int slot, byte[] tags) {
            Group group = groups.computeIfAbsent(slot / SLOTS, key -> new Group());
            if (group.tags == null) {
                group.tags = new byte[SLOTS * tags.length];
            }
            System.arraycopy(tags, 0, group.tags, slot % SLOTS * tags.length, tags.length);
            group.valid |= 1 << slot % SLOTS;
            group.used++;
            return true;
        }

        @Override
        void release(int slot) {
            Group group = groups.get(slot / SLOTS);
            group.valid &= ~(1 << slot % SLOTS);
            group.used--;
            if (group.used == 0) {
                groups.remove(slot / SLOTS);
            }
        }
    }

    /** Counts a slot twice when its tags are saved again. */
    public static class GroupsCountTwice extends Groups {
        @Override
        public boolean prepareToSwap(int pfn, int slot) {
            if (find(slot) != null) {
                groups.get(slot / SLOTS).used++;
            }
            return super.prepareToSwap(pfn, slot);
        }
    }

    /** Keeps empty groups, like a table that has grown. */
    public static class GroupsStay extends Groups {
        @Override
        void release(int slot) {
            Group group = groups.get(slot / SLOTS);
            group.valid &= ~(1 << slot % SLOTS);
            group.used--;
        }
    }

    /** Hands out the cells of one slab, with a bitmap. */
    public static class Slab extends Store {
        final Map<Integer, Integer> cells = new HashMap<>();
        final BitSet taken = new BitSet();
        byte[][] slab;

        @Override
        byte[] find(int slot) {
            return cells.containsKey(slot) ? slab[cells.get(slot)] : null;
        }

        @Override
        boolean add(int slot, byte[] tags) {
            if (slab == null) {
                slab = new byte[env().geometry().slots()][tags.length];
            }
            int cell = taken.nextClearBit(0);
            if (cell == slab.length) {
                return false;
            }
            taken.set(cell);
            System.arraycopy(tags, 0, slab[cell], 0, tags.length);
            cells.put(slot, cell);
            return true;
        }

        @Override
        void release(int slot) {
            int cell = cells.get(slot);
            cells.remove(slot);
            Arrays.fill(slab[cell], (byte) 0);
            taken.clear(cell);
        }
    }

    /** A {@link Slab} with the lines that pagetwin asks for. */
    public static class CheckedSlab extends Slab {
        @Override
        public void leakedTags(Consumer<String> report) {
            long needed = cells.keySet().stream()
                    .filter(slot -> !env().slotFree(slot))
                    .count();
            long held = Math.max(taken.cardinality(), cells.size());
            if (held > needed) {
                report.accept((held - needed) + " entries of slab");
            }
            if (slab != null && slab.length > env().geometry().slots()) {
                report.accept("more cells than slots");
            }
        }
    }

    /** Never gives a cell back. */
    public static class LeakingSlab extends CheckedSlab {
        @Override
        void release(int slot) {
            cells.remove(slot);
        }
    }

    /** Has a leakedTags that cannot report anything. */
    public static class SilentSlab extends Slab {
        @Override
        public void leakedTags(Consumer<String> report) {}
    }

    /** Adds a pool that the inherited leakedTags cannot know. */
    public static class SlabWithSpares extends CheckedSlab {
        private final Deque<byte[]> spares = new ArrayDeque<>();

        @Override
        void release(int slot) {
            if (spares.size() < 4) {
                spares.push(find(slot).clone());
            }
            super.release(slot);
        }
    }

    /** Takes its buffers from a list that is filled at the first save. */
    public static class FreeList extends Store {
        private final Map<Integer, byte[]> saved = new HashMap<>();
        private final Deque<byte[]> free = new ArrayDeque<>();
        private boolean isFilled;

        @Override
        byte[] find(int slot) {
            return saved.get(slot);
        }

        @Override
        boolean add(int slot, byte[] tags) {
            while (!isFilled && free.size() < 32) {
                free.push(new byte[tags.length]);
            }
            isFilled = true;
            if (free.isEmpty()) {
                return false;
            }
            saved.put(slot, free.pop());
            System.arraycopy(tags, 0, saved.get(slot), 0, tags.length);
            return true;
        }

        @Override
        void release(int slot) {
            free.push(saved.remove(slot));
        }
    }

    /** Has a quota of eight pages, which a counter keeps. */
    public static class Quota extends TagDesigns.Plain {
        private int used;

        @Override
        boolean keep(int slot, byte[] tags) {
            swapInvalidatePage(slot);
            if (used == 8 || !super.keep(slot, tags)) {
                return false;
            }
            used++;
            return true;
        }

        @Override
        public void swapInvalidatePage(int slot) {
            if (saved.remove(slot) != null) {
                used--;
            }
        }
    }

    /** Has a cell for each slot, a scratch buffer and a statistic. */
    public static class FlatTable extends Store {
        private final BitSet valid = new BitSet();
        private byte[][] table;

        @Scratch
        private byte[] scratch;

        @Scratch
        long saves;

        @Override
        byte[] find(int slot) {
            return valid.get(slot) ? table[slot] : null;
        }

        @Override
        boolean add(int slot, byte[] tags) {
            if (table == null) {
                table = new byte[env().geometry().slots()][tags.length];
            }
            scratch = tags;
            System.arraycopy(scratch, 0, table[slot], 0, tags.length);
            valid.set(slot);
            saves++;
            return true;
        }

        @Override
        void release(int slot) {
            valid.clear(slot);
        }
    }

    /** A correct store by address, with a map for each process. */
    public static class ByProcess extends TagDesigns.Plain {
        private final Map<Integer, Map<Integer, byte[]>> copies = new HashMap<>();

        private Map<Integer, byte[]> of(int mm) {
            return copies.computeIfAbsent(mm, key -> new HashMap<>());
        }

        void forget(int mm, int va) {
            of(mm).remove(va);
        }

        @Override
        public boolean unmapOne(int mm, int va, long pte, int pfn, int slot) {
            of(mm).put(va, read(pfn));
            return true;
        }

        @Override
        public void remapOne(int mm, int va, long pte, int pfn) {
            forget(mm, va);
        }

        @Override
        public void restoreOne(int mm, int va, long pte, int slot, int pfn) {
            forget(mm, va);
        }

        @Override
        public void movePte(int mm, int from, int to, long pte) {
            byte[] tags = of(mm).remove(from);
            if (tags != null) {
                of(mm).put(to, tags);
            }
        }

        @Override
        public void zapPte(int mm, int va, long pte) {
            forget(mm, va);
        }
    }

    /** Leaks at zap. */
    public static class ByProcessWithoutZap extends ByProcess {
        @Override
        public void zapPte(int mm, int va, long pte) {}
    }

    /** Keeps a copy of each page that it saves. */
    public static class Appends extends TagDesigns.Plain {
        private final List<byte[]> history = new ArrayList<>();

        @Override
        boolean keep(int slot, byte[] tags) {
            history.add(tags);
            return super.keep(slot, tags);
        }
    }

    /** Has hooks for tag storage, which no preset can run. */
    public static class ScrubsWithBlocks extends TagDesigns.Plain implements TagStorageHooks {
        @Override
        public boolean scrubs() {
            return true;
        }

        @Override
        public void attach(TagStorageEnv env) {}

        @Override
        public void reserve(int head, int pages) {}

        @Override
        public void free(int head, int pages) {}
    }

    /** Cannot be copied, and throws when its state is saved. */
    public static class SaveThrows extends TagDesigns.Plain {
        final Map<Integer, Integer> uncopyable = Collections.synchronizedMap(new HashMap<>());

        @Override
        public boolean canSave() {
            return true;
        }
    }

    /** An array by slot, whose empty cells hold a constant. */
    public static class FilledArray extends Store {
        static final byte[] NO_TAGS = {};
        byte[][] saved;

        @Override
        byte[] find(int slot) {
            return saved == null || slot < 0 || saved[slot] == NO_TAGS ? null : saved[slot];
        }

        @Override
        boolean add(int slot, byte[] tags) {
            if (saved == null) {
                saved = new byte[env().geometry().slots()][];
                Arrays.fill(saved, NO_TAGS);
            }
            saved[slot] = tags;
            return true;
        }

        @Override
        void release(int slot) {
            saved[slot] = NO_TAGS;
        }
    }

    /** Marks a slot as free, and keeps its buffer. */
    public static class FilledArrayKeeps extends FilledArray {
        final BitSet valid = new BitSet();

        @Override
        byte[] find(int slot) {
            return slot >= 0 && valid.get(slot) ? saved[slot] : null;
        }

        @Override
        boolean add(int slot, byte[] tags) {
            valid.set(slot);
            return super.add(slot, tags);
        }

        @Override
        void release(int slot) {
            valid.clear(slot);
        }
    }

    /** A map by slot. */
    @SuppressWarnings("this-escape") // subclasses choose the map
    public static class Mapped extends Store {
        final Map<Integer, byte[]> saved = table();

        Map<Integer, byte[]> table() {
            return new HashMap<>();
        }

        @Override
        byte[] find(int slot) {
            return saved.get(slot);
        }

        @Override
        boolean add(int slot, byte[] tags) {
            saved.put(slot, tags);
            return true;
        }

        @Override
        void release(int slot) {
            saved.remove(slot);
        }
    }

    /** Has a subclass of a map, which keeps every buffer that is removed. */
    public static class MapKeeps extends Mapped {
        @SuppressWarnings("serial") // it is never serialised
        static final class Table extends HashMap<Integer, byte[]> {
            final List<byte[]> deferred = new ArrayList<>();

            @Override
            public byte[] remove(Object slot) {
                deferred.add(get(slot));
                return super.remove(slot);
            }
        }

        @Override
        Map<Integer, byte[]> table() {
            return new Table();
        }
    }

    /** Forgets a buffer in a list if its second allocation fails. */
    public static class LeaksOnErrorPath extends Mapped {
        final List<byte[]> inFlight = new ArrayList<>();

        @Override
        boolean add(int slot, byte[] tags) {
            inFlight.add(tags);
            if (!env().allocTagBuffer()) {
                return false;
            }
            inFlight.remove(tags);
            return super.add(slot, tags);
        }
    }

    /** Keeps the tags of the last refused save. */
    public static class RemembersRefusal extends Mapped {
        record Refusal(int key, byte[] values) {}

        Refusal lastRefusal;

        @Override
        boolean add(int slot, byte[] tags) {
            if (!env().allocTagBuffer()) {
                lastRefusal = new Refusal(slot, tags);
                return false;
            }
            return super.add(slot, tags);
        }
    }

    /** Appends all tags to a text, and never takes any out. */
    public static class AppendsText extends Mapped {
        final StringBuilder log = new StringBuilder();

        @Override
        boolean add(int slot, byte[] tags) {
            log.append(HexFormat.of().formatHex(tags));
            return super.add(slot, tags);
        }
    }

    /** Has the {@code leakedTags} that an editor generates. */
    public static class SlabWithStub extends Slab {
        @Override
        public void leakedTags(Consumer<String> report) {
            super.leakedTags(report);
        }
    }

    /** Never frees the tags of a slot, until they are replaced. */
    public static class KeepsAfterZap extends Mapped {
        @Override
        public boolean prepareToSwap(int pfn, int slot) {
            saved.remove(slot);
            return super.prepareToSwap(pfn, slot);
        }

        @Override
        void release(int slot) {}
    }

    /** Looks like {@link KeepsAfterZap}, but sweeps its map now and then. */
    public static class Sweeps extends KeepsAfterZap {
        @Override
        boolean add(int slot, byte[] tags) {
            if (slot % 16 == 15) {
                saved.keySet().removeIf(env()::slotFree);
            }
            return super.add(slot, tags);
        }
    }

    /** Charges each save against a limit that no run reaches, and forgets to uncharge one that it replaces. */
    public static class ChargesTwice extends Mapped {
        int charged;

        @Override
        public boolean prepareToSwap(int pfn, int slot) {
            if (env().tagged(pfn) && find(slot) != null) {
                charged++;
            }
            return charged < 100_000 && super.prepareToSwap(pfn, slot);
        }
    }

    /** Has a table for each 512 slots, and never frees one. */
    public static class KeepsTables extends Store {
        final Map<Integer, byte[][]> tables = new TreeMap<>();

        @Override
        byte[] find(int slot) {
            byte[][] table = tables.get(slot >> 9);
            return table == null ? null : table[slot & 511];
        }

        @Override
        boolean add(int slot, byte[] tags) {
            tables.computeIfAbsent(slot >> 9, _ -> new byte[512][])[slot & 511] = tags;
            return true;
        }

        @Override
        void release(int slot) {
            tables.get(slot >> 9)[slot & 511] = null;
        }
    }

    /** Fills its free list at boot, and gets the cells back in another order. */
    public static class ShuffledFreeList extends Mapped {
        final Deque<Integer> free =
                new ArrayDeque<>(IntStream.range(0, 8).boxed().toList());
        final Map<Integer, Integer> cells = new HashMap<>();

        @Override
        boolean add(int slot, byte[] tags) {
            if (!free.isEmpty()) {
                cells.put(slot, free.removeFirst());
            }
            return super.add(slot, tags);
        }

        @Override
        void release(int slot) {
            if (cells.containsKey(slot)) {
                free.addLast(cells.remove(slot));
            }
            super.release(slot);
        }
    }

    /** Leaks into an object of the JDK that is no collection. */
    public static class JoinsText extends Mapped {
        final StringJoiner log = new StringJoiner(",");

        @Override
        boolean add(int slot, byte[] tags) {
            log.add(HexFormat.of().formatHex(tags));
            return super.add(slot, tags);
        }
    }

    /** Restores only what an invariant has moved out of its batch. */
    public static class FlushesInInvariant extends Mapped {
        final Map<Integer, byte[]> batch = new HashMap<>();

        @Override
        boolean add(int slot, byte[] tags) {
            batch.put(slot, tags);
            return true;
        }

        @Always
        boolean batchIsSmall() {
            saved.putAll(batch);
            batch.clear();
            return true;
        }
    }

    /** Counts the checker's questions, in a field that is not declared. */
    public static class CountsQuestions extends Mapped {
        int questions;

        @Override
        public boolean expectedTags(int mm, int va, int slot, byte[] out) {
            questions++;
            return super.expectedTags(mm, va, slot, out);
        }
    }

    /** Empties its map when it is asked for leaks. */
    public static class TidiesWhenAsked extends KeepsAfterZap {
        @Override
        public void leakedTags(Consumer<String> report) {
            saved.keySet().removeIf(env()::slotFree);
        }
    }

    /** Caches the tags of the last restore, which its save leaves out. */
    public static class CachesRestore extends Mapped {
        int lastSlot = -1;
        byte[] lastTags;

        @Override
        public void swapRestore(int slot, int pfn) {
            if (slot != lastSlot) {
                lastTags = find(slot);
                lastSlot = lastTags == null ? -1 : slot;
            }
            if (lastTags != null && env().tryTagLock(pfn)) {
                env().writeTags(pfn, lastTags);
                env().setTagged(pfn);
            }
        }

        @Override
        void release(int slot) {
            super.release(slot);
            forget();
        }

        void forget() {
            lastSlot = -1;
            lastTags = null;
        }

        @Override
        public boolean canSave() {
            return true;
        }

        @Override
        public long[] save() {
            // The presets of an exhaustive search have one byte of tags.
            return new TreeMap<>(saved)
                    .entrySet().stream()
                            .mapToLong(entry -> entry.getKey() << 8 | entry.getValue()[0] & 0xff)
                            .toArray();
        }

        @Override
        public void load(long[] words) {
            saved.clear();
            LongStream.of(words).forEach(word -> saved.put((int) word >> 8, new byte[] {(byte) word}));
            lastSlot = -1;
            lastTags = null;
        }
    }

    /** Never empties that cache. */
    public static class CachesForEver extends CachesRestore {
        @Override
        void forget() {}
    }

    /** A {@link CachesForEver} with a map that pagetwin cannot copy. */
    public static class CachesUncopyably extends CachesForEver {
        @Override
        Map<Integer, byte[]> table() {
            return Collections.synchronizedMap(new HashMap<>());
        }
    }

    /** Has an invariant that does not hold at boot. */
    public static class NeverEmpty extends Mapped {
        @Always
        boolean hasTags() {
            return !saved.isEmpty();
        }
    }

    /** Has an invariant that throws. */
    public static class InvariantThrows extends Mapped {
        @Always
        boolean firstSlotIsShort() {
            return saved.isEmpty() || saved.get(-1).length < 2;
        }
    }

    /** Has an invariant in an object that it holds. */
    public static class InvariantInPart extends Mapped {
        final NeverEmpty part = new NeverEmpty();
    }

    /** Has an invariant in an object that exists only while tags are saved. */
    public static class InvariantInLaterPart extends Mapped {
        final Map<Integer, NeverEmpty> parts = new HashMap<>();

        @Override
        boolean add(int slot, byte[] tags) {
            parts.put(slot, new NeverEmpty());
            return super.add(slot, tags);
        }

        @Override
        void release(int slot) {
            parts.remove(slot);
            super.release(slot);
        }
    }

    /** Counts its saves in a byte, which multiplies the states by 256. */
    public static class CountsInByte extends Mapped {
        byte saves;

        @Override
        boolean add(int slot, byte[] tags) {
            saves++;
            return super.add(slot, tags);
        }
    }

    /** Tests the flag without a lock, after it has counted the call. */
    public static class CountsInPlaceOfLock extends TagDesigns.NoTagLock {
        @Scratch
        long calls;

        @Override
        public void clearTags(int pfn) {
            calls++;
            super.clearTags(pfn);
        }
    }

    /** Counts the users of each block of tag storage, and skips a large folio in a block that has other users. */
    public static class SkipsLargeFree implements TagStorageHooks {
        final Map<Integer, Integer> users = new TreeMap<>();
        TagStorageEnv env;

        @Override
        public void attach(TagStorageEnv services) {
            env = services;
        }

        @Override
        public void reserve(int head, int pages) {
            IntStream.range(head, head + pages).map(env::blockOf).forEach(block -> {
                if (users.merge(block, 1, Integer::sum) == 1) {
                    env.invalidateData(block);
                    env.takeBlock(block);
                }
            });
        }

        @Override
        public void free(int head, int pages) {
            IntStream.range(head, head + pages).forEach(env::invalidateTags);
            if (pages == 1 || users.get(env.blockOf(head)) <= pages) {
                IntStream.range(head, head + pages).map(env::blockOf).forEach(block -> {
                    if (users.merge(block, -1, Integer::sum) == 0) {
                        users.remove(block);
                        env.releaseBlock(block);
                    }
                });
            }
        }
    }

    /** Opens an arena at each save, and never closes it. */
    public static class OpensArenas extends Mapped {
        @Override
        boolean add(int slot, byte[] tags) {
            Arena.ofConfined().allocate(tags.length);
            return super.add(slot, tags);
        }
    }

    /** Describes its leak at length. */
    public static class DescribesAtLength extends KeepsAfterZap {
        @Override
        public void leakedTags(Consumer<String> report) {
            if (saved.keySet().stream().anyMatch(env()::slotFree)) {
                report.accept("an  entry\n".repeat(30));
            }
        }
    }
}
