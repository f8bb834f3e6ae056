package dev.pagetwin.impl.manager;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.spec.id.PfnNo;
import java.util.function.IntPredicate;
import java.util.function.ObjIntConsumer;
import org.apiguardian.api.API;

/**
 * The free lists from which an {@code AllocationPolicy} chooses. They have the frames that hold neither data nor tags,
 * and that are not being emptied for tags or a device. The methods that take frames return the first, or -1.
 */
@API(status = API.Status.EXPERIMENTAL, since = "5.0")
public final class FreeFrames {
    /** A part of memory with free lists of its own. */
    public enum Area {
        ORDINARY,
        CMA,
        STORAGE
    }

    private final Config config;
    private final ObjIntConsumer<FreeFrames> onListed;
    private final KernelView view;
    private final int cmaStart;
    private final int cmaEnd;
    private final Buddy ordinary;
    private final Buddy cma;
    private final Buddy storage;

    /** For each frame, how many calls of {@link #withhold} keep it off the lists. */
    private final byte[] holds;

    // The bounds of the frames that were taken since forgetTaken().
    private int firstTaken;
    private int endOfTaken;

    /** @param onListed hears of each frame that has returned to the lists */
    FreeFrames(Config config, KernelView view, boolean listsStorageAsCma, ObjIntConsumer<FreeFrames> onListed) {
        this.config = config;
        this.onListed = onListed;
        this.view = view;
        cmaStart = config.frames() - config.cmaFrames();
        cmaEnd = listsStorageAsCma ? config.allFrames() : config.frames();
        ordinary = Buddy.of(0, cmaStart, view.geometry());
        cma = Buddy.of(cmaStart, cmaEnd, view.geometry());
        storage = Buddy.of(cmaEnd, config.allFrames(), view.geometry());
        holds = new byte[config.allFrames()];
    }

    public Config config() {
        return config;
    }

    /** How many frames are on the area's lists. */
    public int count(Area area) {
        return listsOf(area).freeCount();
    }

    /** Whether the frame is on a list. */
    public boolean isFree(@PfnNo int frame) {
        return listsWith(frame).isFree(frame);
    }

    public @PfnNo int take(Area area, int order) {
        return taken(listsOf(area).take(order), order);
    }

    /** Puts each free run back at the tail of its list, until {@code accepts} likes the first frame of one. */
    public @PfnNo int take(Area area, int order, IntPredicate accepts) {
        return taken(listsOf(area).take(order, accepts), order);
    }

    /** Takes these very frames, if they are aligned and all free. */
    public boolean takeAt(@PfnNo int first, int order) {
        boolean wasFree = first >= 0 && listsWith(first).takeAt(first, order);
        taken(wasFree ? first : Buddy.NONE, order);
        return wasFree;
    }

    /** Takes ordinary memory or CMA. As {@code __rmqueue} does, tries CMA first if it has most of the free frames. */
    public @PfnNo int takeOutsideStorage(int order) {
        boolean cmaFirst = cma.freeCount() > ordinary.freeCount();
        int frame = cmaFirst ? takeCmaOutsideStorage(order) : ordinary.take(order);
        if (frame == Buddy.NONE) {
            frame = cmaFirst ? ordinary.take(order) : takeCmaOutsideStorage(order);
        }
        return taken(frame, order);
    }

    private int takeCmaOutsideStorage(int order) {
        return cmaEnd == config.frames()
                ? cma.take(order)
                : cma.take(order, run -> run + (1 << order) <= config.frames());
    }

    public boolean isStorage(@PfnNo int frame) {
        return frame >= config.frames();
    }

    /** The first frame of the block that holds this frame's tags, or in which it lies. Needs lent tag storage. */
    public @PfnNo int blockOf(@PfnNo int frame) {
        int offset = isStorage(frame) ? frame - config.frames() : frame / config.ratio();
        return Ids.pfn(config.frames() + offset - offset % config.blockFrames());
    }

    public boolean holdsTags(@PfnNo int block) {
        return view.blockUsers(block) > 0;
    }

    void forgetTaken() {
        firstTaken = Integer.MAX_VALUE;
        endOfTaken = 0;
    }

    int firstTaken() {
        return firstTaken;
    }

    int endOfTaken() {
        return endOfTaken;
    }

    boolean areInOneArea(@PfnNo int first, int count) {
        return listsWith(first) == listsWith(Ids.pfn(first + count - 1));
    }

    int countAll() {
        return ordinary.freeCount() + cma.freeCount() + storage.freeCount();
    }

    private @PfnNo int taken(int first, int order) {
        if (first != Buddy.NONE) {
            firstTaken = Math.min(firstTaken, first);
            endOfTaken = Math.max(endOfTaken, first + (1 << order));
        }
        return Ids.pfn(first);
    }

    /** Lists a frame that the kernel has freed, or that was taken and never passed to a step. */
    void put(@PfnNo int frame) {
        if (holds[frame] == 0) {
            listsWith(frame).free(frame);
            onListed.accept(this, frame);
        }
    }

    /** Keeps frames off the lists, now and once they are freed, as {@code MIGRATE_ISOLATE} does. */
    void withhold(int first, int count) {
        for (int frame = first; frame < first + count; frame++) {
            if (holds[frame]++ == 0) {
                takeAt(Ids.pfn(frame), /* order= */ 0);
            }
        }
    }

    void release(int first, int count) {
        for (int frame = first; frame < first + count; frame++) {
            holds[frame]--;
            if (view.isFree(Ids.pfn(frame))) {
                put(Ids.pfn(frame));
            }
        }
    }

    private Buddy listsOf(Area area) {
        return switch (area) {
            case ORDINARY -> ordinary;
            case CMA -> cma;
            case STORAGE -> storage;
        };
    }

    private Buddy listsWith(@PfnNo int frame) {
        if (frame < cmaStart) {
            return ordinary;
        }
        return frame < cmaEnd ? cma : storage;
    }
}
