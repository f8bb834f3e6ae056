package dev.pagetwin.checker.linux.oracle.finding;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Shifts the timing of all calls together, as a patch to code that every call runs does. */
final class UniformShifts {
    private static final int MAX_ALLOCATION_SHIFT = 3;

    /** In instructions. */
    private static final int MAX_DELAY_SHIFT = 6000;

    /** In instructions. */
    private static final int DELAY_SHIFT_STEP = 200;

    private UniformShifts() {}

    /** Shifts the calls of the last program, the smallest shifts first. */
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

    private static IntStream shiftsBySize(int max) {
        return IntStream.concat(IntStream.of(0), IntStream.rangeClosed(1, max).flatMap(i -> IntStream.of(i, -i)));
    }

    private static Call shifted(Call call, Arg arg, int by) {
        // The least value is 1, since 0 would remove the argument.
        return call.has(arg) ? call.with(arg, Math.clamp(call.get(arg) + by, 1, arg.max())) : call;
    }
}
