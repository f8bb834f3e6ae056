package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.guard.JavaLocks;
import dev.pagetwin.checker.model.guard.BusyLock;
import dev.pagetwin.checker.model.guard.HangDetector;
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
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Drives one instance of a design (the implementation under test) through many swap-outs, and counts the Java objects
 * that the design holds meanwhile. {@link LeakTrial} and {@link FixedPools} use the counts to learn where the design
 * keeps the memory tags (arm64's MTE) of swapped-out pages.
 *
 * <p>The workload boots a kernel of its own and calls its steps directly. A step is one atomic part of a kernel path,
 * such as {@code kernel.reclaim.unmap}. If a step is not possible, the kernel rejects it and changes nothing, so most
 * results are ignored here. The workload does not check that the tags are right. The unit of work is a
 * {@linkplain #round round}:
 *
 * <ol>
 *   <li>Each page is mapped, given tags, and swapped out. All pages pass through the same frame.
 *   <li>Each page follows the {@link ReleasePath} of the workload's {@link Variant}, and is unmapped.
 * </ol>
 */
final class SwapWorkload {
    /** The number of pages of a full round, which are all in swap at the same time. */
    static final int PAGES = 256;

    /** The process that owns all pages. */
    private static final int MM = 0;
    /** The process that a fork creates. */
    private static final int CHILD = 1;
    /** The page frame that every page uses in turn. */
    private static final int FRAME = 0;
    /** The page frame to which a page migrates. */
    private static final int SPARE_FRAME = 1;

    private static final int SWAP_DEVICE = 0;
    /** A tag has four bits. */
    private static final int TAG_VALUES = 16;

    /** The granules of a page in the small machines that searches use. A granule is the memory that one tag covers. */
    static final int SMALL_PAGE_GRANULES = 4;

    /** The tag granules of a real 4 KiB page. */
    static final int REAL_PAGE_GRANULES = 256;

    /** The value of {@link Variant#busyLock} if every trylock succeeds. */
    static final int NO_BUSY_LOCK = 0;

    /** The pattern of a page's tags. A design that compresses tags may store each pattern in another place. */
    enum TagKind {
        RANDOM,
        /** One tag for half of the page, and another tag for the other half. */
        TWO_RUNS,
        UNIFORM,
        ZERO
    }

    /**
     * What happens to a page between its swap-out and its munmap. A design may forget to free the page's saved tags on
     * any of these paths.
     */
    enum ReleasePath {
        /** Nothing: the swap entry is zapped. */
        ZAP,
        /** A page fault reads the page back through the swap cache. */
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

        /** Whether the page is mapped again before its munmap. */
        boolean swapsIn() {
            return this == FAULT || this == FAULT_BYPASSING_SWAP_CACHE || this == SWAPOFF || this == MIGRATION;
        }
    }

    /**
     * The settings of a workload.
     *
     * @param shmem whether the pages belong to a shmem file instead of private anonymous memory
     * @param granules the tag granules of a page
     * @param busyLock which of the design's trylock calls fails, as if another CPU held the lock: 1 for the first call,
     *     2 for the second, or {@link #NO_BUSY_LOCK}. The call fails only while a page at an even address is released
     * @param stride the distance between the slots of two consecutive pages, and between their addresses
     */
    record Variant(boolean shmem, ReleasePath path, TagKind tags, int granules, int busyLock, int stride) {
        /** A variant with adjacent pages and without busy locks. */
        Variant(boolean shmem, ReleasePath path, TagKind tags, int granules) {
            this(shmem, path, tags, granules, NO_BUSY_LOCK, /* stride= */ 1);
        }

        /**
         * The variants that every design runs. The two common paths, zap and fault, run with every tag pattern and both
         * page sizes, in private and in shmem memory. They also run with failing trylocks if the design uses trylocks.
         * The other paths run only with {@link #incompressible} pages.
         */
        static List<Variant> all(boolean triesLocks) {
            Set<Variant> variants = new LinkedHashSet<>();
            for (TagKind tags : TagKind.values()) {
                for (int granules : List.of(SMALL_PAGE_GRANULES, REAL_PAGE_GRANULES)) {
                    for (boolean shmem : List.of(false, true)) {
                        variants.add(new Variant(shmem, ReleasePath.ZAP, tags, granules));
                        variants.add(new Variant(shmem, ReleasePath.FAULT, tags, granules));
                    }
                }
            }
            for (ReleasePath path : ReleasePath.values()) {
                variants.add(incompressible(path, NO_BUSY_LOCK, /* stride= */ 1));
            }
            // With gaps between the pages, a design cannot store the tags of several slots in one object.
            variants.add(incompressible(ReleasePath.ZAP, NO_BUSY_LOCK, /* stride= */ 2));
            if (triesLocks) {
                for (int busyLock = 1; busyLock <= BusyLock.MOST_TRYLOCKS; busyLock++) {
                    variants.add(incompressible(ReleasePath.ZAP, busyLock, /* stride= */ 1));
                    variants.add(incompressible(ReleasePath.FAULT, busyLock, /* stride= */ 1));
                }
            }
            return List.copyOf(variants);
        }

        /** A variant with private pages of real size, whose random tags no design can compress. */
        private static Variant incompressible(ReleasePath path, int busyLock, int stride) {
            return new Variant(/* shmem= */ false, path, TagKind.RANDOM, REAL_PAGE_GRANULES, busyLock, stride);
        }

        boolean hasBusyLock() {
            return busyLock != NO_BUSY_LOCK;
        }
    }

    /**
     * The number of objects that the design holds at each place, at one moment. A place is a field of the design with a
     * path below it, such as the values of the map in the field {@code saved}.
     */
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
     * The result of one round.
     *
     * @param saved the number of pages that reached swap. A design whose store is full refuses the other pages
     * @param swapped the census with all those pages in swap
     * @param resident the census with swap empty and the last page still mapped. If the release path does not swap
     *     pages in, this equals {@code released}
     * @param released the census after all pages are unmapped
     */
    record Round(int saved, Census swapped, Census resident, Census released) {}

    private final ArchHooks design;
    private final Variant variant;
    private SplittableRandom random;
    private final Kernel kernel;
    /** Tracks the design's Java locks, so that a trylock can be made to fail. */
    private final JavaLocks locks;

    /**
     * Boots a kernel with the design.
     *
     * @param pages the size of the largest round. The machine has slots for two such rounds, and addresses for three
     * @param seed the seed of the pages' tags
     */
    SwapWorkload(ArchHooks design, Variant variant, int pages, long seed) {
        this.design = design;
        this.variant = variant;
        this.locks = new DesignLocks(design, /* classes= */ List.of()).locks();
        this.random = new SplittableRandom(seed);
        // The size of the machine. mms counts processes, vas their virtual pages, and offsets the pages of the shmem
        // file. Order 0 means no large folios, and cont 1 means no contiguous-PTE blocks.
        Geometry geometry = new Geometry(
                /* mms= */ 2,
                /* vas= */ 3 * pages * variant.stride() + 1, // the last address is the target of mremap
                /* frames= */ 2,
                /* slots= */ 2 * pages * variant.stride(),
                variant.granules(),
                /* offsets= */ variant.shmem() ? 3 * pages : 0,
                /* order= */ 0,
                /* devices= */ 1,
                /* cont= */ 1,
                /* regions= */ List.of());
        // Each begin() gives the design's code a new budget of work. Code that exceeds the budget counts as hung.
        HangDetector.begin(geometry);
        // Without a slot cache, a slot is freed at once. A synchronous device lets faults bypass the swap cache.
        this.kernel = new Kernel(
                geometry,
                new Tuning(/* slotCache= */ false, /* syncDevice= */ true),
                design,
                Wiring.paths(design, /* services= */ ignored -> {}));
    }

    /** Restarts the random tags, so that the same seed gives the next pages the same tags again. */
    void reseed(long seed) {
        random = new SplittableRandom(seed);
    }

    /** Counts the objects that the design holds now. */
    Census census() {
        Map<ObjectGraph.Place, Integer> objects = new HashMap<>();
        ObjectGraph.fields(design.getClass()).forEach(field -> objects.putAll(ObjectGraph.count(design, field)));
        return new Census(objects);
    }

    /** Summarises the values that the design holds now at each place. */
    Map<ObjectGraph.Place, PlaceContents> contents() {
        Map<ObjectGraph.Place, PlaceContents> contents = new HashMap<>();
        for (Field field : ObjectGraph.fields(design.getClass())) {
            ObjectGraph.walk(
                    design,
                    field,
                    (place, object) -> contents.merge(place, PlaceContents.of(object), PlaceContents::followedBy));
        }
        return contents;
    }

    /**
     * Whether the design has ever asked the kernel for a tag buffer, which is memory for the saved tags of one page.
     */
    boolean hasAllocated() {
        return kernel.tagAccess().hasAllocated();
    }

    /** Swaps consecutive pages out to consecutive slots, and then releases them. */
    Round round(int firstVa, int firstSlot, int pages) {
        int saved = swapOutAll(firstVa, firstSlot, pages);
        Census swapped = census();
        // The callback below adds at most one census. A list is used because a lambda cannot assign a local.
        List<Census> resident = new ArrayList<>();
        releaseAll(firstVa, firstSlot, pages, () -> {
            if (variant.path().swapsIn()) {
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

    /** The first half of a round: swaps the pages out, and returns how many have reached swap. */
    int swapOutAll(int firstVa, int firstSlot, int pages) {
        int saved = 0;
        for (int i = 0; i < pages; i++) {
            int va = (firstVa + i) * variant.stride();
            int slot = (firstSlot + i) * variant.stride();
            // locks.inStep runs code while it tracks the design's locks. It needs a long result, so 1 stands for a page
            // that has reached swap.
            LongSupplier swapOut = () -> swapOut(va, slot) ? 1 : 0;
            // No trylock is made to fail here, even in a variant with busy locks. The design might then refuse to save
            // the page, and a page that never reaches swap tests nothing.
            saved += (int) (variant.hasBusyLock() ? locks.inStep(swapOut) : swapOut.getAsLong());
        }
        return saved;
    }

    /** The second half of a round: takes each page along the release path, and unmaps it. */
    private void releaseAll(int firstVa, int firstSlot, int pages, Runnable beforeLastMunmap) {
        // Fork and swapoff concern all pages at once, so they start before the loop.
        if (variant.path() == ReleasePath.FORK) {
            forkAndExit();
        } else if (variant.path() == ReleasePath.SWAPOFF) {
            kernel.swapoff.swapoff(SWAP_DEVICE);
        }
        for (int i = 0; i < pages; i++) {
            HangDetector.begin(kernel.geometry());
            int originalVa = (firstVa + i) * variant.stride();
            int slot = (firstSlot + i) * variant.stride();
            int va = (int) withBusyLock(originalVa, () -> followPath(originalVa, slot));
            if (i == pages - 1) {
                beforeLastMunmap.run();
            }
            withBusyLock(originalVa, () -> unmap(va));
        }
        if (variant.path() == ReleasePath.SWAPOFF) {
            // Complete the swapoff, and enable the device again for the next round.
            kernel.swapoff.finish(SWAP_DEVICE);
            kernel.swapon.swapon(SWAP_DEVICE);
        }
        // All pages are unmapped now, so no page may be left in swap or in migration.
        if (kernel.tagAccess().anyNonPresent()) {
            throw new IllegalStateException("a slot is still in use");
        }
    }

    /**
     * Maps a page, tags it and swaps it out. Returns whether it has reached swap. If the design refuses to save the
     * tags, the kernel rejects the later steps, and the page is unmapped again.
     */
    private boolean swapOut(int va, int slot) {
        HangDetector.begin(kernel.geometry());
        if (variant.shmem()) {
            // Map the file at the offset that equals the address, add a page to the file, and fault that page in.
            kernel.shmem.mmap(MM, va, /* len= */ 1, /* offset= */ va, Prot.RW, /* mte= */ true);
            kernel.shmem.add(/* offset= */ va, FRAME);
            kernel.shmem.fault(MM, va, /* write= */ true);
            storeTags(va);
            // Move the page from the file to the swap cache. FailNth.NEVER means that no allocation is made to fail.
            kernel.pageout.isolate(FRAME);
            kernel.pageout.unmap(MM, va);
            kernel.pageout.writepage(FRAME, slot, FailNth.NEVER);
        } else {
            kernel.mmap.mmap(MM, va, /* len= */ 1, Prot.RW, /* mte= */ true);
            kernel.fault.fault(MM, va, /* write= */ true, FRAME);
            storeTags(va);
            // Give the page a slot, and replace its PTE with a swap entry. dupFails would make swap_duplicate() fail.
            kernel.reclaim.addToSwap(FRAME, slot);
            kernel.reclaim.unmap(MM, va, /* dupFails= */ false, FailNth.NEVER);
        }
        kernel.reclaim.writeback(FRAME, FailNth.NEVER);
        if (variant.path() == ReleasePath.FAULT && !variant.shmem()) {
            // Also cover a fault that finds the page still in the swap cache, and then reclaim the page again.
            kernel.reclaim.putback(FRAME);
            kernel.swapIn.lookup(MM, va);
            kernel.swapIn.map(MM);
            kernel.reclaim.isolate(FRAME);
            kernel.reclaim.unmap(MM, va, /* dupFails= */ false, FailNth.NEVER);
        }
        // Dropping the page frees its frame. The kernel refuses that if the page was not written to swap.
        boolean reachedSwap = kernel.reclaim.drop(FRAME, /* busy= */ false) == ResultCode.OK;
        if (reachedSwap) {
            return true;
        }
        kernel.reclaim.putback(FRAME);
        unmap(va);
        return false;
    }

    /**
     * Gives a mapped page the variant's pattern of tags. First the whole page gets one random tag. Then half of the
     * page, or every granule, is overwritten if the pattern asks for it.
     */
    private void storeTags(int va) {
        if (variant.tags() != TagKind.ZERO) {
            kernel.tagRange.tagRange(MM, va, TagSpan.ALL, random.nextInt(TAG_VALUES));
        }
        if (variant.tags() == TagKind.TWO_RUNS) {
            kernel.tagRange.tagRange(MM, va, TagSpan.HALF, random.nextInt(TAG_VALUES));
        }
        if (variant.tags() == TagKind.RANDOM) {
            byte[] packed = new byte[kernel.geometry().tagBytes()];
            random.nextBytes(packed);
            kernel.tagAccess().writeTags(FRAME, packed);
        }
    }

    /** Takes one page along the release path, and returns its address afterwards. Only mremap changes the address. */
    private int followPath(int va, int slot) {
        switch (variant.path()) {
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
                int spareVa = kernel.geometry().vas() - 1;
                kernel.mremap.mremap(MM, va, /* len= */ 1, /* size= */ 1, spareVa);
                kernel.mremap.movePte(MM, /* tableFails= */ false);
                return spareVa;
            }
            case ZAP, FORK -> {}
        }
        return va;
    }

    /** Takes all steps that move the page from {@link #FRAME} to {@link #SPARE_FRAME}. */
    private void migrate(int va) {
        kernel.migrate.isolate(FRAME);
        kernel.migrate.unmap(MM, va);
        kernel.migrate.copy(FRAME, SPARE_FRAME);
        kernel.migrate.move(FRAME, /* busy= */ false);
        kernel.migrate.remap(MM, va);
        kernel.migrate.finish(FRAME);
        kernel.migrate.finish(SPARE_FRAME);
    }

    /** Forks a child, which copies all swap entries, and lets the child exit, which zaps its copies. */
    private void forkAndExit() {
        kernel.fork.fork(MM, CHILD);
        repeatUntilDone(() -> kernel.fork.copyPte(MM, /* dupFails= */ false));
        kernel.exit.exit(CHILD);
        repeatUntilDone(() -> kernel.zap.zap(CHILD));
    }

    /** Repeats a step of a system call until the kernel rejects the step, which means that the call is over. */
    private void repeatUntilDone(LongSupplier step) {
        do {
            HangDetector.begin(kernel.geometry());
        } while (step.getAsLong() == ResultCode.OK);
    }

    /**
     * Runs an action of a page's release, and returns the action's result. If the variant has a busy lock, the chosen
     * trylock call fails for the pages at even addresses. The other pages are released undisturbed.
     */
    private long withBusyLock(int va, LongSupplier action) {
        if (!variant.hasBusyLock()) {
            return action.getAsLong();
        }
        LockRace race = new LockRace(variant.busyLock());
        LongSupplier withFailingTrylock = () -> BusyLock.during(race, StepListener.NONE, action);
        return locks.inStep(va % 2 == 0 ? withFailingTrylock : action);
    }

    /** Takes the steps of a page fault that reads the page from swap into {@link #FRAME} and maps it. */
    private void swapIn(int va) {
        if (variant.shmem()) {
            kernel.shmem.lookup(MM, va);
            kernel.swapIn.read(MM, FRAME, /* bypass= */ false);
            kernel.shmem.swapIn(MM);
        } else {
            kernel.swapIn.lookup(MM, va);
            kernel.swapIn.read(MM, FRAME, /* bypass= */ variant.path() == ReleasePath.FAULT_BYPASSING_SWAP_CACHE);
            kernel.swapIn.map(MM);
            // Remove the page from the swap cache, which frees its slot.
            kernel.freeSwap.freeSwap(FRAME);
        }
    }

    /**
     * Unmaps a page, and frees its frame and its slot. The result code is returned only because {@link #withBusyLock}
     * needs a result.
     */
    private long unmap(int va) {
        kernel.munmap.munmap(MM, va, /* len= */ 1);
        kernel.zap.zap(MM);
        if (variant.shmem()) {
            // A shmem page outlives its mapping, so also punch it out of the file.
            kernel.punch.punch(va);
        }
        return kernel.freeSwap.freeSwap(FRAME);
    }
}
