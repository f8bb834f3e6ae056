package dev.pagetwin.checker.linux.oracle.finding;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Changes the timing of all calls of a failing program together, to find its failure again on another build of the
 * kernel. A patch to code that every call runs shifts all calls alike. For example, if it adds one allocation to each
 * call, every {@code fail-nth} (which of the call's allocations fails) must go up by one. Likewise, added instructions
 * shift every {@code delay} and {@code resume} (after how many instructions the threads of a race take turns).
 */
final class UniformShifts {
    /** The largest change of fail-nth, in allocations. */
    private static final int MAX_ALLOCATION_SHIFT = 3;

    /** The largest change of a delay, in instructions. */
    private static final int MAX_DELAY_SHIFT = 6000;

    /** The step by which the delays change, in instructions. */
    private static final int DELAY_SHIFT_STEP = 200;

    private UniformShifts() {}

    /** Returns copies of a finding with the calls of its last program shifted, the smallest shifts first. */
    static Stream<Finding> of(Finding finding) {
        int maxAllocations = finding.program().uses(Arg.FAIL_NTH) ? MAX_ALLOCATION_SHIFT : 0;
        int maxSteps = finding.program().uses(Arg.DELAY) ? MAX_DELAY_SHIFT / DELAY_SHIFT_STEP : 0;
        List<Finding> variants = new ArrayList<>();
        for (int steps : shiftsBySize(maxSteps).toArray()) {
            for (int allocations : shiftsBySize(maxAllocations).toArray()) {
                int delayShift = steps * DELAY_SHIFT_STEP;
                variants.add(finding.withLastProgram(finding.program()
                        .map(call -> shifted(call, Arg.FAIL_NTH, allocations))
                        .map(call -> shifted(call, Arg.DELAY, delayShift))
                        .map(call -> shifted(call, Arg.RESUME, delayShift))));
            }
        }
        return variants.stream();
    }

    /** Returns 0, 1, -1, 2, -2 and so on, up to {@code max} and {@code -max}. */
    private static IntStream shiftsBySize(int max) {
        return IntStream.concat(IntStream.of(0), IntStream.rangeClosed(1, max).flatMap(i -> IntStream.of(i, -i)));
    }

    /**
     * Adds {@code by} to an argument of a call, and keeps the sum within the argument's bounds. A call without that
     * argument stays as it is.
     */
    private static Call shifted(Call call, Arg arg, int by) {
        // The least value is 1, since 0 would remove the argument.
        return call.has(arg) ? call.with(arg, Math.clamp(call.get(arg) + by, 1, arg.max())) : call;
    }
}
