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

    /** The address of a page, and the slot to which it is swapped out. */
    private record Page(int va, int slot) {}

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
        this.locks = new DesignLocks(design, /* classes= */ List.of()).tracker();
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

        ObjectCensus lastPageResident = null;
        kernel.beginRelease();
        for (int i = 0; i < pages; i++) {
            Page page = pageAt(firstVa + i, firstSlot + i);
            int currentVa = followReleasePath(page);
            if (i == pages - 1 && variant.path().swapsIn()) {
                lastPageResident = census();
            }
            unmap(page, currentVa);
        }
        kernel.finishRelease();

        ObjectCensus allReleased = census();
        return new Round(saved, allInSwap, lastPageResident == null ? allReleased : lastPageResident, allReleased);
    }

    /** A {@link #round} that counts no objects. */
    void uncountedRound(int firstVa, int firstSlot, int pages) {
        swapOutAll(firstVa, firstSlot, pages);
        kernel.beginRelease();
        for (int i = 0; i < pages; i++) {
            Page page = pageAt(firstVa + i, firstSlot + i);
            int currentVa = followReleasePath(page);
            unmap(page, currentVa);
        }
        kernel.finishRelease();
    }

    /** The first half of a round: swaps the pages out, and returns how many have reached swap. */
    int swapOutAll(int firstVa, int firstSlot, int pages) {
        int saved = 0;
        for (int i = 0; i < pages; i++) {
            if (swapOut(pageAt(firstVa + i, firstSlot + i))) {
                saved++;
            }
        }
        return saved;
    }

    /** Scales an address and a slot by the variant's stride, which is 1, or 2 to leave a gap after each page. */
    private Page pageAt(int va, int slot) {
        return new Page(va * variant.stride(), slot * variant.stride());
    }

    /**
     * Swaps a page out, and returns whether it has reached swap. No trylock is made to fail here: the design might then
     * refuse to save the page, and a page that never reaches swap tests nothing.
     */
    private boolean swapOut(Page page) {
        return runTrackingLocks(() -> kernel.swapOut(page.va(), page.slot()) ? 1 : 0) == 1;
    }

    /** Takes a page along the release path, and returns its address afterwards, which mremap changes. */
    private int followReleasePath(Page page) {
        kernel.restartHangDetector();
        return (int) runWithFailingTrylock(page, () -> kernel.followReleasePath(page.va(), page.slot()));
    }

    private void unmap(Page page, int currentVa) {
        runWithFailingTrylock(page, () -> kernel.unmap(currentVa));
    }

    /**
     * Runs a part of a page's release. If the variant asks for it, one of the design's trylock calls fails meanwhile,
     * as if another CPU held the lock. That happens only to the pages at even addresses.
     */
    private long runWithFailingTrylock(Page page, LongSupplier action) {
        if (variant.hasFailingTrylock() && page.va() % 2 == 0) {
            LockRace race = new LockRace(variant.failingTrylock());
            return runTrackingLocks(() -> BusyLock.runStepWithRace(race, StepListener.NONE, action));
        }
        return runTrackingLocks(action);
    }

    /** Runs kernel code, and returns its result. Only a variant with a failing trylock needs the locks tracked. */
    private long runTrackingLocks(LongSupplier action) {
        return variant.hasFailingTrylock() ? locks.runGuarded(action) : action.getAsLong();
    }
}
