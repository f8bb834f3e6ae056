package dev.pagetwin.checker.linux.oracle.finding;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Varies {@code fail-nth}, {@code delay} or {@code resume} of one call in a finding's last program, to find the failure
 * on another build. An argument of 0 is absent. Times count instructions, which take a nanosecond each in the guest.
 */
final class CallRetiming {
    private static final int EVEN_DELAYS = 200;

    /** On each side of the recorded delay. */
    private static final int NEAR_DELAYS = 16;

    /** In instructions. */
    private static final int NEAR_STEP = 4;

    private final Runner runner;
    private final Finding finding;

    /** The position of the call in the last program, from 0. */
    private final int index;

    /** The number that a {@link Trace} gives the call, from 1. */
    private final int callNumber;

    private final Call call;

    CallRetiming(Runner runner, Finding finding, int index) {
        this.runner = runner;
        this.finding = finding;
        this.index = index;
        this.callNumber = index + 1;
        this.call = finding.program().calls().get(index);
    }

    Stream<Finding> withOtherFailingAllocation() {
        if (!call.has(Arg.FAIL_NTH)) {
            return Stream.empty();
        }
        int lastNth = call.get(Arg.FAIL_NTH);
        // Double fail-nth until it exceeds the call's allocations on this kernel. Each test runs the programs.
        while (lastNth < Arg.FAIL_NTH.max() && reachesAllocation(lastNth)) {
            lastNth = Math.min(2 * lastNth, Arg.FAIL_NTH.max());
        }
        return withEachValue(Arg.FAIL_NTH, IntStream.rangeClosed(1, lastNth));
    }

    private boolean reachesAllocation(int nth) {
        Program program = finding.program().with(index, original -> original.with(Arg.FAIL_NTH, nth));
        Trace.Completion completion = runner.run(finding.earlier(), program, /* profile= */ false)
                .trace()
                .completion(callNumber);
        // A call that crashes the kernel has no completion. Assume that it has reached the allocation.
        return completion == null || completion.injected();
    }

    /** Tries delays near the recorded one, at the preemption points, and evenly over the call. */
    Stream<Finding> withOtherDelay() {
        if (!call.has(Arg.RACE) && !call.has(Arg.KILL)) {
            return withOtherResume();
        }
        // A call that only sleeps has no race window that another build could shift.
        if (call.type() == CallType.SLEEP) {
            return Stream.empty();
        }
        Trace trace = runUndisturbed();
        Trace.Completion undisturbedCall = trace.completion(callNumber);
        int recorded = call.get(Arg.DELAY);
        // The call has no completion if it has crashed the kernel.
        long undisturbedDuration = undisturbedCall == null ? 0 : undisturbedCall.end() - undisturbedCall.start();
        // Cover the whole call, and at least twice the recorded delay.
        long duration = Math.max(2L * recorded, undisturbedDuration);
        long span = Math.min(Arg.DELAY.max(), duration);
        IntStream evenlySpread = IntStream.range(0, EVEN_DELAYS).map(i -> (int) (span * i / EVEN_DELAYS));
        IntStream delays = Stream.of(timesAround(recorded), delaysAtLockDrops(trace), evenlySpread)
                .flatMapToInt(Function.identity())
                .filter(CallRetiming::isValidDelay);
        return withEachValue(Arg.DELAY, delays.distinct());
    }

    private Stream<Finding> withOtherResume() {
        if (!call.has(Arg.RESUME)) {
            return Stream.empty();
        }
        IntStream times = timesAround(call.get(Arg.RESUME)).filter(time -> time > 0 && time <= Arg.RESUME.max());
        return withEachValue(Arg.RESUME, times);
    }

    /** A fail-nth moves by one, and a delay to the previous and the next preemption point. */
    List<Finding> nearest() {
        List<Finding> variants = new ArrayList<>();
        if (call.has(Arg.FAIL_NTH)) {
            int[] allocations = IntStream.rangeClosed(1, Arg.FAIL_NTH.max()).toArray();
            withEachValue(Arg.FAIL_NTH, neighbours(call.get(Arg.FAIL_NTH), allocations))
                    .forEach(variants::add);
        }
        if (call.has(Arg.DELAY) && call.type() != CallType.SLEEP) {
            int[] lockDrops = delaysAtLockDrops(runUndisturbed())
                    .filter(CallRetiming::isValidDelay)
                    .toArray();
            withEachValue(Arg.DELAY, neighbours(call.get(Arg.DELAY), lockDrops)).forEach(variants::add);
        }
        return variants;
    }

    private static IntStream neighbours(int recorded, int[] values) {
        return IntStream.concat(
                IntStream.of(values).filter(value -> value < recorded).max().stream(),
                IntStream.of(values).filter(value -> value > recorded).min().stream());
    }

    /** Without this call's race or signal, a later call can be undefined. Such calls are dropped. */
    private Trace runUndisturbed() {
        Program undisturbed = finding.program()
                .with(index, original -> original.with(Arg.RACE, 0).with(Arg.KILL, 0));
        return runner.run(finding.earlier(), undisturbed.withoutUndefinedCalls(), /* profile= */ true)
                .trace();
    }

    private IntStream delaysAtLockDrops(Trace trace) {
        return trace.preemptionPoints(callNumber).stream().mapToInt(Trace.Point::delay);
    }

    private static boolean isValidDelay(int delay) {
        return delay >= 0 && delay <= Arg.DELAY.max();
    }

    /** The times on both sides of {@code time}, at growing distances: +4, -4, +16, -16, +36 and so on. */
    private static IntStream timesAround(int time) {
        return IntStream.rangeClosed(1, NEAR_DELAYS)
                .map(i -> NEAR_STEP * i * i)
                .flatMap(distance -> IntStream.of(time + distance, time - distance));
    }

    private Stream<Finding> withEachValue(Arg arg, IntStream values) {
        return values.mapToObj(value ->
                finding.withLastProgram(finding.program().with(index, original -> original.with(arg, value))));
    }
}
