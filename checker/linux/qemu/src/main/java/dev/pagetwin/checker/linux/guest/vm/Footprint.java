package dev.pagetwin.checker.linux.guest.vm;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The accesses to kernel memory that all threads made during a call, in order. They show the moments at which a racing
 * call could make a difference.
 *
 * <p>Accesses to a thread's stack and its own task, to per-CPU data, and by interrupt handlers are left out. The
 * plugin's {@code footprint.c} records the first 65,536 accesses, which are called touches.
 */
public record Footprint(List<Touch> touches) {
    /** The time of a touch after the CPU has been idle. From then on, instructions no longer measure time. */
    public static final int NO_TIME = -1;

    public static final Footprint NONE = new Footprint(List.of());

    static final int MAX_TOUCHES = 1 << 16;

    /**
     * One access to data or tags.
     *
     * @param time in instructions from the start of the call to the end of the access
     * @param section equal for touches between which the thread cannot be preempted
     * @param instruction numbered as by {@link Trace#instructionNumber}
     */
    public record Touch(int time, int section, int instruction) {}

    /** Returns whether the footprint covers the whole call, with the time of each touch. */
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
