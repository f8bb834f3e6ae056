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
 * The kernel stack of a race's first call at the moment when the second began. {@code call} counts from 1, and
 * {@code frames} are innermost first and never empty.
 */
public record Preemption(int call, List<Frame> frames) {
    private static final Pattern SCHEDULER = Pattern.compile("_*schedule|\\w*preempt_schedule\\w*");

    // The QEMU plugin sends a stack as the PC, the link register, and the return addresses, innermost first.
    private static final int PC = 0;
    private static final int LINK_REGISTER = 1;
    private static final int FIRST_RETURN_ADDRESS = 2;

    /**
     * {@code start} and {@code instruction}, the next to run, are instruction numbers
     * ({@link Trace#instructionNumber}).
     */
    public record Frame(String function, int start, int instruction, boolean isReturnAddress) {

        /** The frame as the kernel prints it, where (P) marks an exact PC. */
        String text() {
            return function + "+0x" + Integer.toHexString((instruction - start) * Integer.BYTES)
                    + (isReturnAddress ? "" : " (P)");
        }
    }

    /**
     * Drops the scheduler's frames, and returns null if none is left. {@code functions} is keyed by first instruction.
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

    /** The link register adds a caller only if the running function has not saved it in a frame record. */
    private static boolean linkAddsCaller(int[] stack, NavigableMap<Integer, String> functions) {
        int link = stack[LINK_REGISTER];
        boolean isInFrameRecord = stack.length > FIRST_RETURN_ADDRESS && stack[FIRST_RETURN_ADDRESS] == link;
        // If the running function has made a call of its own, the register is left over from that call.
        boolean isInRunningFunction = Objects.equals(functions.floorKey(link), functions.floorKey(stack[PC]));
        return !isInFrameRecord && !isInRunningFunction;
    }

    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add("Call " + call + " was here when call " + (call + 1) + " began:");
        for (Frame frame : frames) {
            lines.add(" " + frame.text());
        }
        return lines;
    }
}
