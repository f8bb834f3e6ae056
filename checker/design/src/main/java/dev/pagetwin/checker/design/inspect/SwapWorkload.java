package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.model.guard.BusyLock;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.design.guard.JavaLocks;
import dev.pagetwin.checker.model.guard.StepListener;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.TagSpan;
import dev.pagetwin.spec.op.compound.LockRace;
import java.io.ByteArrayOutputStream;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Swaps many tagged pages out and releases them, on one instance of a design, and counts its objects meanwhile. */
final class SwapWorkload {
    /** The pages that are in swap together.  */
    static final int PAGES = 256;

    private static final int MM = 0;
    private static final int CHILD = 1;
    private static final int FRAME = 0;
    private static final int SPARE_FRAME = 1;

    /** The tags of a page. A design may store each kind in another place. */
    enum TagKind {
        RANDOM,
        TWO_RUNS,
        UNIFORM,
        ZERO
    }

    /**
     * What happens to a page between its swap-out and its munmap. A design may keep an object for the page on any of
     * these ways.
     */
    enum Way {
        /** Nothing: the swap entry is zapped. */
        ZAP,
        FAULT,
        FAULT_BYPASSING_SWAP_CACHE,
        /** The page is read into the swap cache, and never mapped. */
        READAHEAD,
        /** The page is read into the swap cache, and reclaim drops it again. */
        READAHEAD_AND_DROP,
        SWAPOFF,
        /** The page is read back, and migrates. */
        MIGRATION,
        MREMAP,
        /** A child inherits the swap entry, and exits. */
        FORK;

        boolean swapsIn() {
            return this == FAULT || this == FAULT_BYPASSING_SWAP_CACHE || this == SWAPOFF || this == MIGRATION;
        }
    }

    /**
     * @param busyLock which trylock fails on the way of every second page, from 1; or 0 for none
     * @param stride the distance between the slots of two pages, and between their addresses
     */
    record Variant(boolean shmem, Way way, TagKind tags, int granules, int busyLock, int stride) {
        Variant(boolean shmem, Way way, TagKind tags, int granules, int busyLock) {
            this(shmem, way, tags, granules, busyLock, 1);
        }

        /**
         * The two usual ways meet every kind of page, and busy locks. The others get private pages with tags that no
         * store can compress.
         */
        static List<Variant> all(boolean triesLocks) {
            Set<Variant> variants = new LinkedHashSet<>();
            for (TagKind tags : TagKind.values()) {
                for (int granules : List.of(4, 256)) {
                    for (boolean shmem : List.of(false, true)) {
                        variants.add(new Variant(shmem, Way.ZAP, tags, granules, 0));
                        variants.add(new Variant(shmem, Way.FAULT, tags, granules, 0));
                    }
                }
            }
            Stream.of(Way.values()).forEach(way -> variants.add(dense(way, 0)));
            // With gaps between them, the pages do not merge into one extent.
            variants.add(new Variant(/* shmem= */ false, Way.ZAP, TagKind.RANDOM, 256, 0, 2));
            for (int number = 1; triesLocks && number <= BusyLock.MOST_TRYLOCKS; number++) {
                variants.addAll(List.of(dense(Way.ZAP, number), dense(Way.FAULT, number)));
            }
            return List.copyOf(variants);
        }

        private static Variant dense(Way way, int busyLock) {
            return new Variant(/* shmem= */ false, way, TagKind.RANDOM, 256, busyLock);
        }
    }

    /** The number of objects at each place. */
    record Census(Map<ObjectGraph.Place, Integer> objects) {
        /** The places that have more objects than before. */
        Set<ObjectGraph.Place> grownSince(Census earlier) {
            return objects.keySet().stream()
                    .filter(place -> at(place) > earlier.at(place))
                    .collect(Collectors.toSet());
        }

        int at(ObjectGraph.Place place) {
            return objects.getOrDefault(place, 0);
        }
    }

    /**
     * What the objects at one place hold.
     *
     * @param hash depends on their values and their order
     * @param marks the number of objects, in which a bit set or an array of numbers counts once for each bit that is
     *     set
     */
    record Contents(long hash, long marks) {
        static Contents of(Object object) {
            // The JDK's hashes of bitmaps cannot tell a full word from an empty one.
            Object value = object instanceof long[] words ? BitSet.valueOf(words) : object;
            if (value instanceof BitSet bits) {
                return new Contents(Arrays.hashCode(bits.stream().toArray()), bits.cardinality());
            }
            return new Contents(ObjectGraph.shallowHash(object), marks(object));
        }

        private static long marks(Object object) {
            if (object instanceof byte[] bytes) {
                return BitSet.valueOf(bytes).cardinality();
            }
            if (object instanceof StringBuilder || object instanceof StringBuffer) {
                return ((CharSequence) object).length();
            }
            if (object instanceof ByteArrayOutputStream stream) {
                return stream.size();
            }
            if (ObjectGraph.holdsNothing(object)) {
                return 0;
            }
            if (object instanceof ByteBuffer buffer) {
                return BitSet.valueOf(buffer.duplicate().clear()).cardinality();
            }
            if (!object.getClass().isArray()
                    || object instanceof Object[]
                    || object instanceof float[]
                    || object instanceof double[]) {
                return 1;
            }
            long marks = 0;
            for (int i = 0; i < Array.getLength(object); i++) {
                if (object instanceof boolean[] flags) {
                    marks += flags[i] ? 1 : 0;
                } else {
                    marks += Long.bitCount(Array.getLong(object, i));
                }
            }
            return marks;
        }

        Contents followedBy(Contents next) {
            return new Contents(hash * 1_000_003 + next.hash, marks + next.marks);
        }
    }

    /**
     * The design's objects during one round.
     *
     * @param saved the pages that reached swap; a full store refuses the others
     * @param swapped with all of them in swap
     * @param resident with swap empty, and the last page still mapped if it was read back
     * @param released with all of them gone
     */
    record Round(int saved, Census swapped, Census resident, Census released) {}

    private final ArchHooks design;
    private final Variant variant;
    private SplittableRandom random;
    private final Kernel kernel;
    private final JavaLocks locks;

    /** @param pages the largest round. The machine has slots for two such rounds, and addresses for three */
    SwapWorkload(ArchHooks design, Variant variant, int pages, long seed) {
        this.design = design;
        this.variant = variant;
        this.locks = new DesignLocks(design, List.of()).locks();
        this.random = new SplittableRandom(seed);
        Geometry geometry = new Geometry(
                2,
                3 * pages * variant.stride() + 1,
                2,
                2 * pages * variant.stride(),
                variant.granules(),
                variant.shmem() ? 3 * pages : 0,
                0,
                1,
                1,
                List.of());
        HangDetector.begin(geometry);
        this.kernel = new Kernel(
                geometry,
                new Tuning(/* slotCache= */ false, /* syncDevice= */ true),
                design,
                Wiring.paths(design, service -> {}));
    }

    /** Starts the sequence of tags again. */
    void reseed(long seed) {
        random = new SplittableRandom(seed);
    }

    Census census() {
        Map<ObjectGraph.Place, Integer> objects = new HashMap<>();
        ObjectGraph.fields(design.getClass()).forEach(field -> objects.putAll(ObjectGraph.count(design, field)));
        return new Census(objects);
    }

    Map<ObjectGraph.Place, Contents> contents() {
        Map<ObjectGraph.Place, Contents> contents = new HashMap<>();
        for (Field field : ObjectGraph.fields(design.getClass())) {
            ObjectGraph.walk(
                    design, field, (place, object) -> contents.merge(place, Contents.of(object), Contents::followedBy));
        }
        return contents;
    }

    boolean hasAllocated() {
        return kernel.tagAccess().hasAllocated();
    }

    /** Swaps consecutive pages out to consecutive slots, and then releases them. */
    Round round(int firstVa, int firstSlot, int pages) {
        int saved = swapOutAll(firstVa, firstSlot, pages);
        Census swapped = census();
        List<Census> resident = new ArrayList<>();
        releaseAll(firstVa, firstSlot, pages, () -> {
            if (variant.way().swapsIn()) {
                resident.add(census());
            }
        });
        Census released = census();
        return new Round(saved, swapped, resident.isEmpty() ? released : resident.get(0), released);
    }

    /** A {@link #round} that counts no objects. */
    void uncountedRound(int firstVa, int firstSlot, int pages) {
        swapOutAll(firstVa, firstSlot, pages);
        releaseAll(firstVa, firstSlot, pages, () -> {});
    }

    /** Returns how many pages have reached swap. */
    int swapOutAll(int firstVa, int firstSlot, int pages) {
        int saved = 0;
        for (int i = 0; i < pages; i++) {
            int va = (firstVa + i) * variant.stride();
            int slot = (firstSlot + i) * variant.stride();
            LongSupplier swapOut = () -> swapOut(va, slot) ? 1 : 0;
            // A save that meets a busy lock may fail, and its page would test nothing.
            saved += (int) (variant.busyLock() == 0 ? swapOut.getAsLong() : locks.inStep(swapOut));
        }
        return saved;
    }

    private void releaseAll(int firstVa, int firstSlot, int pages, Runnable beforeLastUnmap) {
        if (variant.way() == Way.FORK) {
            forkAndExit();
        } else if (variant.way() == Way.SWAPOFF) {
            kernel.swapoff.swapoff(0);
        }
        for (int i = 0; i < pages; i++) {
            HangDetector.begin(kernel.geometry());
            int first = (firstVa + i) * variant.stride();
            int slot = (firstSlot + i) * variant.stride();
            int va = (int) work(first, () -> takeWay(first, slot));
            if (i == pages - 1) {
                beforeLastUnmap.run();
            }
            work(first, () -> unmap(va));
        }
        if (variant.way() == Way.SWAPOFF) {
            kernel.swapoff.finish(0);
            kernel.swapon.swapon(0);
        }
        if (kernel.tagAccess().anyNonPresent()) {
            throw new IllegalStateException("a slot is still in use");
        }
    }

    /** If the design refuses to save, the kernel rejects the later steps, and the page is freed. */
    private boolean swapOut(int va, int slot) {
        HangDetector.begin(kernel.geometry());
        if (variant.shmem()) {
            kernel.shmem.mmap(MM, va, 1, va, Prot.RW, /* mte= */ true);
            kernel.shmem.add(va, FRAME);
            kernel.shmem.fault(MM, va, /* write= */ true);
            storeTags(va);
            kernel.pageout.isolate(FRAME);
            kernel.pageout.unmap(MM, va);
            kernel.pageout.writepage(FRAME, slot, FailNth.NEVER);
        } else {
            kernel.mmap.mmap(MM, va, 1, Prot.RW, /* mte= */ true);
            kernel.fault.fault(MM, va, /* write= */ true, FRAME);
            storeTags(va);
            kernel.reclaim.addToSwap(FRAME, slot);
            kernel.reclaim.unmap(MM, va, /* dupFails= */ false, FailNth.NEVER);
        }
        kernel.reclaim.writeback(FRAME, FailNth.NEVER);
        if (variant.way() == Way.FAULT && !variant.shmem()) {
            // A fault that finds the page in the swap cache restores tags that it still has.
            kernel.reclaim.putback(FRAME);
            kernel.swapIn.lookup(MM, va);
            kernel.swapIn.map(MM);
            kernel.reclaim.isolate(FRAME);
            kernel.reclaim.unmap(MM, va, /* dupFails= */ false, FailNth.NEVER);
        }
        if (kernel.reclaim.drop(FRAME, /* busy= */ false) == ResultCode.OK) {
            return true;
        }
        kernel.reclaim.putback(FRAME);
        unmap(va);
        return false;
    }

    private void storeTags(int va) {
        if (variant.tags() != TagKind.ZERO) {
            kernel.tagRange.tagRange(MM, va, TagSpan.ALL, random.nextInt(16));
        }
        if (variant.tags() == TagKind.TWO_RUNS) {
            kernel.tagRange.tagRange(MM, va, TagSpan.HALF, random.nextInt(16));
        }
        if (variant.tags() == TagKind.RANDOM) {
            byte[] packed = new byte[kernel.geometry().tagBytes()];
            random.nextBytes(packed);
            kernel.tagAccess().writeTags(FRAME, packed);
        }
    }

    /** Returns the page's address afterwards. */
    private int takeWay(int va, int slot) {
        switch (variant.way()) {
            case FAULT, FAULT_BYPASSING_SWAP_CACHE -> swapIn(va);
            case READAHEAD -> kernel.readahead.readahead(slot, FRAME);
            case READAHEAD_AND_DROP -> {
                kernel.readahead.readahead(slot, FRAME);
                kernel.reclaim.isolate(FRAME);
                kernel.reclaim.drop(FRAME, /* busy= */ false);
            }
            case SWAPOFF -> {
                kernel.readahead.readahead(slot, FRAME);
                kernel.unuse.unuse(MM, va);
                kernel.freeSwap.freeSwap(FRAME);
            }
            case MIGRATION -> {
                swapIn(va);
                migrate(va);
            }
            case MREMAP -> {
                int spare = kernel.geometry().vas() - 1;
                kernel.mremap.mremap(MM, va, 1, 1, spare);
                kernel.mremap.movePte(MM, /* tableFails= */ false);
                return spare;
            }
            case ZAP, FORK -> {}
        }
        return va;
    }

    private void migrate(int va) {
        kernel.migrate.isolate(FRAME);
        kernel.migrate.unmap(MM, va);
        kernel.migrate.copy(FRAME, SPARE_FRAME);
        kernel.migrate.move(FRAME, /* busy= */ false);
        kernel.migrate.remap(MM, va);
        kernel.migrate.finish(FRAME);
        kernel.migrate.finish(SPARE_FRAME);
    }

    private void forkAndExit() {
        kernel.fork.fork(MM, CHILD);
        repeat(() -> kernel.fork.copyPte(MM, /* dupFails= */ false));
        kernel.exit.exit(CHILD);
        repeat(() -> kernel.zap.zap(CHILD));
    }

    /** Takes the steps of a call until it is over. */
    private void repeat(LongSupplier step) {
        do {
            HangDetector.begin(kernel.geometry());
        } while (step.getAsLong() == ResultCode.OK);
    }

    /** Does one part of the work on a page, with its busy lock if it has one. Returns the result. */
    private long work(int va, LongSupplier part) {
        if (variant.busyLock() == 0) {
            return part.getAsLong();
        }
        LockRace race = new LockRace(variant.busyLock());
        return locks.inStep(va % 2 == 0 ? () -> BusyLock.during(race, StepListener.NONE, part) : part);
    }

    private void swapIn(int va) {
        if (variant.shmem()) {
            kernel.shmem.lookup(MM, va);
            kernel.swapIn.read(MM, FRAME, /* bypass= */ false);
            kernel.shmem.swapIn(MM);
        } else {
            kernel.swapIn.lookup(MM, va);
            kernel.swapIn.read(MM, FRAME, /* bypass= */ variant.way() == Way.FAULT_BYPASSING_SWAP_CACHE);
            kernel.swapIn.map(MM);
            kernel.freeSwap.freeSwap(FRAME);
        }
    }

    private long unmap(int va) {
        kernel.munmap.munmap(MM, va, 1);
        kernel.zap.zap(MM);
        if (variant.shmem()) {
            kernel.punch.punch(va);
        }
        return kernel.freeSwap.freeSwap(FRAME);
    }
}
