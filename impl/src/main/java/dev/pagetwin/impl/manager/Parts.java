package dev.pagetwin.impl.manager;

import dev.pagetwin.impl.FreeListener;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import org.eclipse.collections.impl.map.mutable.primitive.IntIntHashMap;

/** The state that a manager keeps beside the kernel's, and that follows what the kernel frees. */
final class Parts implements FreeListener {
    final Config config;
    final KernelView view;
    final Steps steps;
    final FreeFrames frames;
    final FrameAllocator allocator;
    final Buddy slots;
    final PageBytes bytes;
    final ReverseMap rmap;
    final ReclaimableFolios reclaimable;

    /** Whether a design's hooks change the PTEs. They then get the batches and the aging that Linux gives them. */
    final boolean hasPteHooks;

    /** Set by each access to a frame, and cleared by reclaim. */
    final boolean[] referenced;

    // The frames of lent tag storage that hold data, and those of the blocks that have users.
    int storageWithData;
    int storageWithTags;

    /** For each block of tag storage that has any, its pinned frames. */
    private final IntIntHashMap pinsOfBlock = new IntIntHashMap(0);

    private final long[] counts = new long[VmEvent.values().length];

    Parts(Config config, AllocationPolicy policy, KernelView view, Steps steps, boolean hasPteHooks) {
        this.config = config;
        this.view = view;
        this.steps = steps;
        this.hasPteHooks = hasPteHooks;
        frames = new FreeFrames(
                config,
                view,
                policy.listsStorageAsCma(),
                (free, frame) -> FrameAllocator.tell(policy, free, Ids.pfn(frame)));
        allocator = new FrameAllocator(policy, frames);
        slots = Buddy.of(0, config.slots(), view.geometry());
        bytes = new PageBytes(
                config.allFrames(), config.slots(), view.geometry().thresholds());
        rmap = new ReverseMap(view);
        reclaimable = new ReclaimableFolios(view);
        referenced = new boolean[config.allFrames()];
    }

    /** @param change 1 if the folio has got its first pin, and -1 if it has lost its last */
    void countPinnedFolio(@PfnNo int head, int change) {
        for (int frame = Math.max(head, config.frames()); frame < head + (1 << view.order(head)); frame++) {
            int block = frames.blockOf(Ids.pfn(frame));
            if (pinsOfBlock.addToValue(block, change) == 0) {
                pinsOfBlock.removeKey(block);
            }
        }
    }

    boolean areAllBlocksBusy() {
        return pinsOfBlock.size() * config.blockFrames() == config.storageFrames();
    }

    void count(VmEvent event, int times) {
        counts[event.ordinal()] += times;
    }

    long countOf(VmEvent event) {
        return counts[event.ordinal()];
    }

    @Override
    public void folioAllocated(@PfnNo int head) {
        reclaimable.addNew(head);
        storageWithData += Math.max(0, head + (1 << view.order(head)) - Math.max(head, config.frames()));
    }

    @Override
    public void largeFolioUnmapped(@PfnNo int head) {
        reclaimable.add(head);
    }

    @Override
    public void frameFreed(@PfnNo int frame) {
        storageWithData -= frames.isStorage(frame) ? 1 : 0;
        bytes.zeroFrame(frame);
        frames.put(frame);
    }

    @Override
    public void slotFreed(@SlotNo int slot) {
        bytes.zeroSlot(slot);
        slots.free(slot);
    }

    @Override
    public void blockReserved(@PfnNo int block) {
        storageWithTags += config.blockFrames();
        frames.withhold(block, config.blockFrames());
    }

    @Override
    public void blockReleased(@PfnNo int block) {
        storageWithTags -= config.blockFrames();
        frames.release(block, config.blockFrames());
    }
}
