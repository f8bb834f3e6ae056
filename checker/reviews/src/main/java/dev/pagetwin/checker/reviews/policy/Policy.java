package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Tuning.Claim;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.PageAlloc;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.spec.id.PfnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * An allocation policy for movable order-0 pages ({@code get_page_from_freelist}). The last quarter of the data frames
 * is ordinary CMA. As in {@code __rmqueue}, CMA is tried first when it holds more than half of the free pages, and is
 * the fallback otherwise.
 */
abstract class Policy {
    private final String name;
    private final String description;
    private @Nullable Core kernel;

    /** Every free frame that is not tag storage nor ordinary CMA. */
    private FreeList ordinary = new FreeList(0);

    /** Every free frame of ordinary CMA; with tag storage among it, if the policy does not keep it apart. */
    private FreeList cma = new FreeList(0);

    /** Every free frame of tag storage, if the policy keeps it apart. */
    private FreeList storage = new FreeList(0);

    protected Policy(String name, String description) {
        this.name = name;
        this.description = description;
    }

    /**
     * The result of an allocation.
     *
     * @param frame the PFN, or {@link Ids#NO_PFN} on failure
     * @param looked the number of free frames scanned
     */
    public record Choice(@PfnNo int frame, int looked) {
        /** Whether the allocation failed. */
        public boolean refused() {
            return frame == Ids.NO_PFN;
        }
    }

    public String name() {
        return name;
    }

    /** A one-line description. */
    public String description() {
        return description;
    }

    /** When tag storage is taken back from data use. */
    public Claim claim() {
        return Claim.ON_DEMAND;
    }

    /** Whether a tagged page may be allocated in tag storage, which violates the specification. */
    public boolean mayTagStorage() {
        return false;
    }

    /** Whether tag storage has a free list of its own. */
    protected abstract boolean keepsSeparate();

    /** The frame for an allocation. */
    public abstract Choice choose(boolean tagged);

    /** The reference implementation's mm paths, with the page allocator hooked to update this policy's free lists. */
    public Paths paths() {
        return Paths.REFERENCE.with(PageAlloc.class, k -> {
            kernel = k;
            return new Watched(k);
        });
    }

    private final class Watched extends PageAlloc {
        private boolean started;

        Watched(Core k) {
            super(k);
        }

        @Override
        public void alloc(@PfnNo int pfn, int order, boolean zero, boolean tagged, boolean zeroTags) {
            super.alloc(pfn, order, zero, tagged, zeroTags);
            if (started) {
                list(pfn).remove(pfn);
            }
        }

        @Override
        public void free(@PfnNo int pfn) {
            super.free(pfn);
            if (started) {
                list(pfn).addFirst(pfn);
            }
        }

        @Override
        public boolean allowsTaggedAlloc(@PfnNo int frame) {
            return mayTagStorage() || super.allowsTaggedAlloc(frame);
        }
    }

    // ---- the lists

    /** Returns the model, filling the free lists on first use. */
    private Core k() {
        Core k = kernel;
        if (k == null) {
            throw new IllegalStateException("the policy is not attached to a kernel");
        }
        if (k.pages instanceof Watched watched && !watched.started) {
            int frames = k.geometry.frames();
            ordinary = new FreeList(frames);
            cma = new FreeList(frames);
            storage = new FreeList(frames);
            for (int i = 0; i < frames; i++) {
                if (k.frames.isFree(Ids.pfn(i))) {
                    begin(Ids.pfn(i));
                }
            }
            watched.started = true;
        }
        return k;
    }

    /** Tag storage goes to the head of the CMA list, because it was released to CMA last. */
    private void begin(@PfnNo int frame) {
        if (isStorage(frame) && !keepsSeparate()) {
            cma.addFirst(frame);
        } else {
            list(frame).addLast(frame);
        }
    }

    private FreeList list(@PfnNo int frame) {
        if (isStorage(frame)) {
            return keepsSeparate() ? storage : cma;
        }
        return isCma(frame) ? cma : ordinary;
    }

    /** Whether the frame is tag storage. */
    protected final boolean isStorage(@PfnNo int frame) {
        return kernel != null && kernel.storage.isStorage(frame);
    }

    private boolean isCma(@PfnNo int frame) {
        return kernel != null && cmaStart(kernel) <= frame;
    }

    /** The data frames are the first of the machine, and its tag storage follows. */
    private static int cmaStart(Core k) {
        int data = k.geometry.regions().stream()
                .mapToInt(region -> region.memPages())
                .sum();
        return data - data / 4;
    }

    /** The free list of ordinary memory. */
    protected final FreeList ordinary() {
        k();
        return ordinary;
    }

    protected final FreeList cma() {
        k();
        return cma;
    }

    protected final FreeList storage() {
        k();
        return storage;
    }

    /** Whether a listed frame can be allocated: it neither holds tags nor is being claimed for them. */
    protected final boolean available(@PfnNo int frame) {
        return !k().pages.unavailableForData(frame);
    }

    // ---- choosing

    /** A filter on candidate frames. */
    protected interface Test {
        boolean fits(@PfnNo int frame);
    }

    /** The first matching frame, trying the lists in order. Counts as one frame scanned. */
    protected final Choice first(Test test, FreeList... lists) {
        for (FreeList list : lists) {
            for (int i = 0; i < list.size(); i++) {
                @PfnNo int frame = Ids.pfn(list.at(i));
                if (available(frame) && test.fits(frame)) {
                    return new Choice(frame, 1);
                }
            }
        }
        return new Choice(Ids.NO_PFN, 0);
    }

    /** Ordinary memory and CMA, in the order in which they are tried. */
    protected final FreeList[] balanced() {
        boolean cmaFirst = count(cma()) > count(ordinary());
        return cmaFirst ? new FreeList[] {cma(), ordinary()} : new FreeList[] {ordinary(), cma()};
    }

    private int count(FreeList list) {
        int n = 0;
        for (int i = 0; i < list.size(); i++) {
            n += available(Ids.pfn(list.at(i))) ? 1 : 0;
        }
        return n;
    }

    // ---- migration targets

    /**
     * Chooses a migration target ({@code alloc_migration_target}). A tagged page prefers a frame whose tag storage is
     * ready. An untagged page prefers a frame outside tag storage.
     */
    public Choice target(boolean tagged) {
        if (tagged) {
            Choice ready = first(this::ready, taggable());
            return ready.refused() ? choose(true) : ready;
        }
        Choice out = first(frame -> !isStorage(frame), balanced());
        return out.refused() ? first(frame -> true, storage(), cma()) : out;
    }

    /** The free lists for tagged allocations. */
    protected FreeList[] taggable() {
        return balanced();
    }

    /** Whether the frame's tag storage is available without waiting. */
    protected final boolean ready(@PfnNo int frame) {
        if (isStorage(frame)) {
            return false;
        }
        @PfnNo int block = k().storage.nextBlock(frame, Ids.NO_PFN);
        return holdsTags(block) || k().storage.empty(block);
    }

    /** The tag block that covers a data frame, or that contains a tag storage frame. */
    protected final @PfnNo int block(@PfnNo int frame) {
        return isStorage(frame) ? k().storage.blockAround(frame) : k().storage.nextBlock(frame, Ids.NO_PFN);
    }

    /** Whether the block is in use for tags. */
    protected final boolean holdsTags(@PfnNo int block) {
        return k().storage.users(block) > 0;
    }

    /** Whether the frame is free. */
    protected final boolean free(@PfnNo int frame) {
        return k().frames.isFree(frame);
    }

    /** How many frames there are. */
    protected final int frames() {
        return k().geometry.frames();
    }
}
