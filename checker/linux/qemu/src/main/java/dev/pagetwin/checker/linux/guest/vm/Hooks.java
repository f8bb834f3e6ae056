package dev.pagetwin.checker.linux.guest.vm;

import java.util.Map;

/**
 * Actions of the plugin at the entry of kernel functions. The guest cannot notice them, whereas a higher log level or
 * ftrace would change the timing of every race. Coverage lacks the first block of a hooked function. With
 * {@link Kind#INTERRUPT}, none is recorded until the call after {@code call} begins.
 *
 * @param points by the function's first instruction, numbered as by {@link Trace#instructionNumber}
 * @param call from 1. {@link Kind#STOP} is active from its start, and {@link Kind#INTERRUPT} follows its thread
 */
public record Hooks(Map<Integer, Hooks.Kind> points, int call, Runnable onWaitForGdb) {
    public enum Kind {
        NONE,
        /** Notes the record that is being reserved in printk's ring buffer, which is the function's third argument. */
        RESERVE,
        /** Adds the reserved record to {@link Trace#kernelLog}. */
        COMMIT,
        /** Stops the guest, once. Its configuration must come from {@link VmConfig#withGdb}. */
        STOP,
        /** For an interrupt handler that takes the saved registers: reports the stack when a racing call begins. */
        INTERRUPT
    }

    /** A record of the kernel log, printed by this call or after it. Call 0 is the setup. */
    public record Logged(int call, String text) {}

    /** {@code stack} has the PC, the link register and the return addresses as instructions, innermost first. */
    public record InterruptedStack(int call, int[] stack) {}

    public Hooks(Map<Integer, Kind> points) {
        this(points, 0, () -> {});
    }
}
