package dev.pagetwin.checker.kernel.vm;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The kernel memory that all threads have read and written during a call, in order. Stacks, their own tasks, per-CPU data
 * and interrupt handlers are left out. The plugin's {@code footprint.c} records the first 32,768 touches.
 */
public record Footprint(List<Touch> touches) {
    /** The time of all that follows the first moment in which nothing ran. */
    public static final int NO_TIME = -1;

    public static final Footprint NONE = new Footprint(List.of());

    static final int MAX_TOUCHES = 1 << 15;

    /**
     * The accesses to eight bytes within one section.
     *
     * @param time in instructions from the start of the call to the end of the first access
     * @param section equal for touches between which the thread cannot be preempted
     * @param caller the link register, numbered like the instruction as by {@link Trace#instruction}
     * @param blind whether the first access is a write
     * @param table whether it is an entry of a process's page table
     */
    public record Touch(
            long location,
            int time,
            int section,
            int instruction,
            int caller,
            boolean writes,
            boolean blind,
            boolean table) {}

    /** Whether it has the whole call, with the time of each touch. */
    public boolean complete() {
        return !touches.isEmpty() && touches.size() < MAX_TOUCHES && touches.get(touches.size() - 1).time != NO_TIME;
    }

    static Footprint decode(ByteBuffer in) {
        List<Touch> touches = new ArrayList<>();
        while (in.hasRemaining()) {
            touches.add(new Touch(
                    in.getLong(),
                    in.getInt(),
                    in.getInt(),
                    in.getInt(),
                    in.getInt(),
                    in.getShort() != 0,
                    in.getShort() != 0,
                    in.getInt() != 0));
        }
        return new Footprint(touches);
    }
}
