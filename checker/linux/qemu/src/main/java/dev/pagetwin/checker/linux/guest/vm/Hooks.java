package dev.pagetwin.checker.linux.guest.vm;

import java.util.Map;

/**
 * The plugin's actions at the entries of some kernel functions. The guest cannot notice that, whereas a higher log
 * level or ftrace would move every race. The coverage of such a run lacks the first block of these functions.
 *
 * @param points by the first instruction of a function, numbered as by {@link Trace#instruction}
 * @param call counted from 1. {@link Kind#STOP} is due from its start, and {@link Kind#INTERRUPT} follows its thread.
 * @param stopped runs when the guest waits for gdb
 */
public record Hooks(Map<Integer, Hooks.Kind> points, int call, Runnable stopped) {
    /** The action at a hooked instruction. */
    public enum Kind {
        NONE,
        /** The function's third argument is a record of printk's ring buffer. */
        RESERVE,
        /** Adds that record to {@link Trace#log}. */
        COMMIT,
        /** Stops the guest, once. It must be one of {@link VmConfig#withGdb}. */
        STOP,
        /**
         * The function handles an interrupt, and its argument has the saved registers. With such a hook, the only entry
         * of the trace is the stack of {@link Hooks#call} at the moment when a racing call begins.
         */
        INTERRUPT
    }

    /** A record of the kernel log, printed by this call or after it. Call 0 is the setup. */
    public record Logged(int call, String text) {}

    /**
     * The stack of a call, for {@link Kind#INTERRUPT}.
     *
     * @param stack the PC, the link register and the return addresses as instructions, innermost first
     */
    public record Entry(int call, int[] stack) {}

    /** Hooks that never stop the guest. */
    public Hooks(Map<Integer, Kind> points) {
        this(points, 0, () -> {});
    }
}
