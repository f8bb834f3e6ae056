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
 * Where the first call of a race was preempted: its kernel stack at the moment when the second thread began its call.
 *
 * @param call the first call of the race, counted from 1
 * @param frames that call's kernel stack, innermost first; never empty
 */
public record Preemption(int call, List<Frame> frames) {
    /** The scheduler's functions, such as __schedule and arm64_preempt_schedule_irq. */
    private static final Pattern SCHEDULER = Pattern.compile("_*schedule|\\w*preempt_schedule\\w*");
    // The positions in a stack from the plugin. The return addresses follow.
    private static final int PC = 0;
    private static final int LINK_REGISTER = 1;

    /**
     * One function on the stack.
     *
     * @param start the function's first instruction, numbered as by {@link Trace#instruction}
     * @param instruction the instruction that it runs next
     * @param isReturnAddress whether that is a return address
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
            // A return address lies after its call, and so may be outside the calling function.
            Map.Entry<Integer, String> function = functions.floorEntry(i == PC ? stack[i] : stack[i] - 1);
            if (function == null || (i == LINK_REGISTER && !linkNamesCaller(stack, functions))) {
                continue;
            }
            if (SCHEDULER.matcher(function.getValue()).matches()) {
                // The frames so far are inner ones, and so belong to the scheduler too.
                frames.clear();
            } else {
                frames.add(new Frame(function.getValue(), function.getKey(), stack[i], /* isReturnAddress= */ i != PC));
            }
        }
        return frames.isEmpty() ? null : new Preemption(entry.call(), frames);
    }

    /** Whether the link register adds a caller to the stack. It does so only in a function that has no frame record. */
    private static boolean linkNamesCaller(int[] stack, NavigableMap<Integer, String> functions) {
        int link = stack[LINK_REGISTER];
        boolean inFrameRecord = stack.length > LINK_REGISTER + 1 && stack[LINK_REGISTER + 1] == link;
        return !inFrameRecord && !Objects.equals(functions.floorKey(link), functions.floorKey(stack[PC]));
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
