package dev.pagetwin.impl.manager;

import dev.pagetwin.impl.FreeListener;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;

/** The state that a manager keeps beside the kernel's, and that follows what the kernel frees. */
final class Parts implements FreeListener {
    final Config config;
    final KernelView view;
    final Steps steps;
    final FreeFrames frames;
    final Buddy slots;
    final PageBytes bytes;
    final ReverseMap rmap;

    /** Set by each access to a frame, and cleared by reclaim. */
    final boolean[] referenced;

    private final long[] counts = new long[VmEvent.values().length];

    Parts(Config config, AllocationPolicy policy, KernelView view, Steps steps) {
        this.config = config;
        this.view = view;
        this.steps = steps;
        frames = new FreeFrames(config, policy, view);
        slots = Buddy.of(0, config.slots(), view.geometry());
        bytes = new PageBytes(
                config.allFrames(), config.slots(), view.geometry().thresholds());
        rmap = new ReverseMap(view);
        referenced = new boolean[config.allFrames()];
    }

    void count(VmEvent event, int times) {
        counts[event.ordinal()] += times;
    }

    long countOf(VmEvent event) {
        return counts[event.ordinal()];
    }

    @Override
    public void frameFreed(@PfnNo int frame) {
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
        frames.withhold(block, config.blockFrames());
    }

    @Override
    public void blockReleased(@PfnNo int block) {
        frames.release(block, config.blockFrames());
    }
}
