package dev.pagetwin.checker.linux.guest.vm;

import java.util.Map;

/**
 * Actions that the QEMU plugin takes when the kernel enters certain functions, such as copying a log record or stopping
 * for gdb. The guest cannot notice them, whereas a higher log level or ftrace would change the timing of every race.
 * The coverage of a run with hooks lacks the first block of the hooked functions. With {@link Kind#INTERRUPT}, no
 * coverage is recorded until the call after {@code call} begins.
 *
 * @param points the action for each hooked function, by its first instruction (see {@link Trace#instructionNumber})
 * @param call the number of a call, from 1. {@link Kind#STOP} is active from the start of this call, and
 *     {@link Kind#INTERRUPT} follows its thread
 * @param onWaitForGdb runs when the guest waits for gdb
 */
public record Hooks(Map<Integer, Hooks.Kind> points, int call, Runnable onWaitForGdb) {
    /** The action at a hooked instruction. */
    public enum Kind {
        NONE,
        /** Notes the record that is being reserved in printk's ring buffer, which is the function's third argument. */
        RESERVE,
        /** Adds the reserved record to {@link Trace#kernelLog}. */
        COMMIT,
        /** Stops the guest, once. Its configuration must come from {@link VmConfig#withGdb}. */
        STOP,
        /**
         * The function handles an interrupt, and its argument has the saved registers. With such a hook, the plugin
         * reports the stack of {@link Hooks#call} at the moment when a racing call begins.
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
    public record InterruptedStack(int call, int[] stack) {}

    /** Hooks that never stop the guest. */
    public Hooks(Map<Integer, Kind> points) {
        this(points, 0, () -> {});
    }
}
