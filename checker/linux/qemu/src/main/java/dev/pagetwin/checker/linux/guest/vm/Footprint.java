package dev.pagetwin.checker.linux.guest.vm;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The accesses to kernel memory during a call, in order: the moments at which a racing call could matter. Stacks, the
 * thread's own task, per-CPU data and interrupt handlers are left out. {@code footprint.c} records the first 65,536.
 */
public record Footprint(List<Touch> touches) {
    /** The time of a touch after the CPU has been idle, when instructions no longer measure time. */
    public static final int NO_TIME = -1;

    public static final Footprint NONE = new Footprint(List.of());

    static final int MAX_TOUCHES = 1 << 16;

    /**
     * @param time in instructions from the start of the call to the end of the access
     * @param section equal for touches between which the thread cannot be preempted
     */
    public record Touch(int time, int section, int instruction) {}

    public boolean complete() {
        return !touches.isEmpty() && touches.size() < MAX_TOUCHES && touches.getLast().time != NO_TIME;
    }

    static Footprint decode(ByteBuffer in) {
        List<Touch> touches = new ArrayList<>();
        while (in.hasRemaining()) {
            touches.add(new Touch(in.getInt(), in.getInt(), in.getInt()));
        }
        return new Footprint(touches);
    }
}
