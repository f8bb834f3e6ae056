package dev.pagetwin.checker.linux.triage.debug;

import dev.pagetwin.checker.linux.guest.vm.Hooks;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Where the first call of a race was preempted. In a race, one thread makes a call, and a second thread interrupts it
 * with another call. This record holds the first thread's kernel stack at the moment when the second call began.
 *
 * @param call the first call of the race, counted from 1
 * @param frames that call's kernel stack, innermost first; never empty
 */
public record Preemption(int call, List<Frame> frames) {
    /** The scheduler's functions, such as __schedule and arm64_preempt_schedule_irq. */
    private static final Pattern SCHEDULER = Pattern.compile("_*schedule|\\w*preempt_schedule\\w*");

    // pagetwin's QEMU plugin sends a stack as an array: the PC, the link register, and then the return addresses from
    // the frame records, innermost first. These are the first three indices.
    private static final int PC = 0;
    private static final int LINK_REGISTER = 1;
    private static final int FIRST_RETURN_ADDRESS = 2;

    /**
     * One function on the stack.
     *
     * @param start the function's first instruction. Addresses are given as instruction numbers, which count 4 bytes
     *     each; see {@link Trace#instructionNumber}.
     * @param instruction the instruction that the function runs next
     * @param isReturnAddress false if that instruction is the PC, and true if it is a return address
     */
    public record Frame(String function, int start, int instruction, boolean isReturnAddress) {

        /** The frame as the kernel prints it, where (P) marks an exact PC. */
        String text() {
            return function + "+0x" + Integer.toHexString((instruction - start) * Integer.BYTES)
                    + (isReturnAddress ? "" : " (P)");
        }
    }

    /**
     * Names the frames of a stack that the plugin has sent, and drops those of the scheduler.
     *
     * @param functions the kernel's functions, by their first instructions
     * @return null if no frame is left
     */
    static @Nullable Preemption of(Hooks.InterruptedStack entry, NavigableMap<Integer, String> functions) {
        int[] stack = entry.stack();
        List<Frame> frames = new ArrayList<>();
        for (int i = 0; i < stack.length; i++) {
            if (i == LINK_REGISTER && !linkAddsCaller(stack, functions)) {
                continue;
            }
            // A return address lies after the call instruction, which may be the last of its function. So look up the
            // instruction before it.
            boolean isReturnAddress = i != PC;
            Map.Entry<Integer, String> function = functions.floorEntry(isReturnAddress ? stack[i] - 1 : stack[i]);
            if (function == null) {
                continue;
            }
            if (SCHEDULER.matcher(function.getValue()).matches()) {
                // The scheduler has called the functions that were collected so far, so drop them too.
                frames.clear();
            } else {
                frames.add(new Frame(function.getValue(), function.getKey(), stack[i], isReturnAddress));
            }
        }
        return frames.isEmpty() ? null : new Preemption(entry.call(), frames);
    }

    /**
     * Whether the link register names a caller that the stack would otherwise lack. That is so only if the running
     * function has not saved the register in a frame record.
     */
    private static boolean linkAddsCaller(int[] stack, NavigableMap<Integer, String> functions) {
        int link = stack[LINK_REGISTER];
        boolean isInFrameRecord = stack.length > FIRST_RETURN_ADDRESS && stack[FIRST_RETURN_ADDRESS] == link;
        // If the running function has made a call of its own, the register is left over from that call.
        boolean isInRunningFunction = Objects.equals(functions.floorKey(link), functions.floorKey(stack[PC]));
        return !isInFrameRecord && !isInRunningFunction;
    }

    /** A heading, and a line for each frame. */
    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add("Call " + call + " was here when call " + (call + 1) + " began:");
        for (Frame frame : frames) {
            lines.add(" " + frame.text());
        }
        return lines;
    }
}
