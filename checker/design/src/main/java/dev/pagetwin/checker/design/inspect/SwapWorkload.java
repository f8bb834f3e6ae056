package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.guard.JavaLocks;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph.Place;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.model.guard.BusyLock;
import dev.pagetwin.checker.model.guard.StepListener;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.spec.op.compound.LockRace;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Drives one instance of a design (the implementation under test) through many swap-outs, and counts the Java objects
 * that the design holds meanwhile. The leak check uses the counts to learn where the design keeps the memory tags of
 * swapped-out pages. The workload does not check that the tags are right. Objects are counted by {@link Place}, such
 * as "the values of the map in the field {@code saved}". A <em>census</em> has the counts of all places at one moment.
 *
 * <p>The workload has a kernel of its own, on which it runs {@linkplain #round rounds}. A round has two halves:
 *
 * <ol>
 *   <li>Each page is mapped, given tags, and swapped out.
 *   <li>Each page is released: it takes a <em>release path</em>, such as a page fault or a migration, and is then
 *       unmapped. The workload's settings, a {@link WorkloadVariant}, choose that path.
 * </ol>
 */
final class SwapWorkload {
    /** The number of pages of a full round, which are all in swap at the same time. */
    static final int PAGES = 256;

    /**
     * The object counts of one round.
     *
     * @param savedPages the number of pages that reached swap. A design whose store is full refuses the other pages
     * @param allInSwap the counts with all those pages in swap
     * @param lastPageResident the counts with swap empty and the last page still mapped. If the release path does not
     *     swap pages in, this equals {@code allReleased}
     * @param allReleased the counts after all pages are unmapped
     */
    record Round(int savedPages, ObjectCensus allInSwap, ObjectCensus lastPageResident, ObjectCensus allReleased) {}

    private final ArchHooks design;
    private final WorkloadVariant variant;
    private final WorkloadKernel kernel;
    /** Tracks the design's Java locks, so that a trylock can be made to fail. */
    private final JavaLocks locks;

    /**
     * Boots a kernel with the design.
     *
     * @param pages the size of the largest round. The machine has slots for two such rounds, and addresses for three
     * @param seed the seed of the pages' tags
     */
    SwapWorkload(ArchHooks design, WorkloadVariant variant, int pages, long seed) {
        this.design = design;
        this.variant = variant;
        this.locks = new DesignLocks(design, /* classes= */ List.of()).locks();
        this.kernel = new WorkloadKernel(design, variant, pages, seed);
    }

    /** Restarts the random tags, so that the same seed gives the next pages the same tags again. */
    void reseed(long seed) {
        kernel.reseed(seed);
    }

    /** Whether the design has ever asked the kernel for a tag buffer, which is memory for one page's saved tags. */
    boolean hasAllocatedTagBuffer() {
        return kernel.hasAllocatedTagBuffer();
    }

    /** Counts the objects that the design holds now. */
    ObjectCensus census() {
        Map<Place, Integer> objects = new HashMap<>();
        ReflectedClasses.fields(design.getClass()).forEach(field -> objects.putAll(ObjectGraph.count(design, field)));
        return new ObjectCensus(objects);
    }

    /** Summarises the values that the design holds now at each place. */
    Map<Place, PlaceContents> contents() {
        Map<Place, PlaceContents> contents = new HashMap<>();
        for (Field field : ReflectedClasses.fields(design.getClass())) {
            ObjectGraph.walk(
                    design,
                    field,
                    (place, object) -> contents.merge(place, PlaceContents.of(object), PlaceContents::followedBy));
        }
        return contents;
    }

    /** Swaps consecutive pages out to consecutive slots, and then releases them. */
    Round round(int firstVa, int firstSlot, int pages) {
        int saved = swapOutAll(firstVa, firstSlot, pages);
        ObjectCensus allInSwap = census();
        // The callback below adds at most one census. A list is used because a lambda cannot assign a local.
        List<ObjectCensus> resident = new ArrayList<>();
        Runnable beforeLastMunmap = () -> {
            if (variant.path().swapsIn()) {
                resident.add(census());
            }
        };
        releaseAll(firstVa, firstSlot, pages, beforeLastMunmap);
        ObjectCensus allReleased = census();
        ObjectCensus lastPageResident = resident.isEmpty() ? allReleased : resident.get(0);
        return new Round(saved, allInSwap, lastPageResident, allReleased);
    }

    /** A {@link #round} that counts no objects. */
    void uncountedRound(int firstVa, int firstSlot, int pages) {
        swapOutAll(firstVa, firstSlot, pages);
        releaseAll(firstVa, firstSlot, pages, /* beforeLastMunmap= */ () -> {});
    }

    /** The first half of a round: swaps the pages out, and returns how many have reached swap. */
    int swapOutAll(int firstVa, int firstSlot, int pages) {
        int saved = 0;
        for (int i = 0; i < pages; i++) {
            // The stride is 1, or 2 to leave a gap after each page.
            int va = (firstVa + i) * variant.stride();
            int slot = (firstSlot + i) * variant.stride();
            // Returns the number of pages that have reached swap, since locks.runGuarded needs a long result.
            LongSupplier swapOut = () -> kernel.swapOut(va, slot) ? 1 : 0;
            // In a variant with a failing trylock, runGuarded tracks the design's locks. But no trylock fails yet: the
            // design might then refuse to save the page, and a page that never reaches swap tests nothing.
            saved += (int) (variant.hasFailingTrylock() ? locks.runGuarded(swapOut) : swapOut.getAsLong());
        }
        return saved;
    }

    /** The second half of a round: takes each page along the release path, and unmaps it. */
    private void releaseAll(int firstVa, int firstSlot, int pages, Runnable beforeLastMunmap) {
        kernel.beginRelease();
        for (int i = 0; i < pages; i++) {
            kernel.restartHangDetector();
            int originalVa = (firstVa + i) * variant.stride();
            int slot = (firstSlot + i) * variant.stride();
            // The release path may be mremap, which moves the page to another address.
            int newVa = (int) runReleaseAction(originalVa, () -> kernel.followReleasePath(originalVa, slot));
            if (i == pages - 1) {
                beforeLastMunmap.run();
            }
            runReleaseAction(originalVa, () -> kernel.unmap(newVa));
        }
        kernel.finishRelease();
    }

    /**
     * Runs a part of a page's release, and returns its result. The variant may ask that one of the design's trylock
     * calls fails, as if another CPU held the lock. That happens only for the pages at even addresses. The other pages
     * are released undisturbed.
     */
    private long runReleaseAction(int va, LongSupplier action) {
        if (!variant.hasFailingTrylock()) {
            return action.getAsLong();
        }
        LockRace race = new LockRace(variant.failingTrylock());
        LongSupplier withFailingTrylock = () -> BusyLock.runStepWithRace(race, StepListener.NONE, action);
        boolean isEvenAddress = va % 2 == 0;
        return locks.runGuarded(isEvenAddress ? withFailingTrylock : action);
    }
}
