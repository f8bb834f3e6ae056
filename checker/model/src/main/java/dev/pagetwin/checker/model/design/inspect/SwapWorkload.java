package dev.pagetwin.checker.model.design.inspect;

import dev.pagetwin.checker.model.twin.HangDetector;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.path.FailNth;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.TagSpan;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** Swaps many tagged pages out and releases them, on one instance of a design, and counts its objects meanwhile. */
final class SwapWorkload {
    /** The pages that are in swap together.  */
    static final int PAGES = 256;

    private static final int MM = 0;
    private static final int FRAME = 0;

    /** The tags of a page. A design may store each kind in another place. */
    enum TagKind {
        RANDOM,
        TWO_RUNS,
        UNIFORM,
        ZERO
    }

    /** @param swapsIn whether a page is read back before it is unmapped; if not, its swap entry is zapped */
    record Variant(boolean shmem, boolean swapsIn, TagKind tags, int granules) {
        static List<Variant> all() {
            List<Variant> variants = new ArrayList<>();
            for (TagKind tags : TagKind.values()) {
                for (int granules : List.of(4, 256)) {
                    for (boolean shmem : List.of(false, true)) {
                        variants.add(new Variant(shmem, /* swapsIn= */ false, tags, granules));
                        variants.add(new Variant(shmem, /* swapsIn= */ true, tags, granules));
                    }
                }
            }
            return variants;
        }
    }

    /** The number of objects at each place, and a hash of the contents below each field. */
    record Census(Map<ObjectGraph.Place, Integer> objects, Map<Field, Long> hashes) {
        static Census of(Object design, Collection<Field> fields) {
            Census census = new Census(new HashMap<>(), new HashMap<>());
            for (Field field : fields) {
                ObjectGraph.walk(design, field, (place, object) -> {
                    census.objects.merge(place, 1, Integer::sum);
                    census.hashes.merge(field, (long) ObjectGraph.shallowHash(object), Long::sum);
                });
            }
            return census;
        }

        boolean exceeds(Census earlier) {
            return objects.keySet().stream().anyMatch(place -> at(place) > earlier.at(place));
        }

        int at(ObjectGraph.Place place) {
            return objects.getOrDefault(place, 0);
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

    /** @param pages the largest round. The machine has slots for two such rounds, and addresses for three */
    SwapWorkload(ArchHooks design, Variant variant, int pages, long seed) {
        this.design = design;
        this.variant = variant;
        this.random = new SplittableRandom(seed);
        Geometry geometry = new Geometry(
                1, 3 * pages, 1, 2 * pages, variant.granules(), variant.shmem() ? 3 * pages : 0, 0, 1, 1, List.of());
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
        return Census.of(design, ObjectGraph.fields(design.getClass()));
    }

    boolean hasAllocated() {
        return kernel.tagAccess().hasAllocated();
    }

    /** Swaps consecutive pages out to consecutive slots, and then releases them. */
    Round round(int firstVa, int firstSlot, int pages) {
        int saved = 0;
        for (int i = 0; i < pages; i++) {
            saved += swapOut(firstVa + i, firstSlot + i) ? 1 : 0;
        }
        Census swapped = census();
        Census resident = swapped;
        for (int i = 0; i < pages; i++) {
            HangDetector.begin(kernel.geometry());
            if (variant.swapsIn()) {
                swapIn(firstVa + i);
            }
            if (i == pages - 1) {
                resident = census();
            }
            unmap(firstVa + i);
        }
        if (kernel.tagAccess().anyNonPresent()) {
            throw new IllegalStateException("a slot is still in use");
        }
        Census released = census();
        return new Round(saved, swapped, variant.swapsIn() ? resident : released, released);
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
        if (variant.swapsIn() && !variant.shmem()) {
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

    private void swapIn(int va) {
        if (variant.shmem()) {
            kernel.shmem.lookup(MM, va);
            kernel.swapIn.read(MM, FRAME, /* bypass= */ false);
            kernel.shmem.swapIn(MM);
        } else {
            kernel.swapIn.lookup(MM, va);
            kernel.swapIn.read(MM, FRAME, /* bypass= */ false);
            kernel.swapIn.map(MM);
            kernel.freeSwap.freeSwap(FRAME);
        }
    }

    private void unmap(int va) {
        kernel.munmap.munmap(MM, va, 1);
        kernel.zap.zap(MM);
        if (variant.shmem()) {
            kernel.punch.punch(va);
        }
        kernel.freeSwap.freeSwap(FRAME);
    }
}
