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
 * Varies the timing of one system call, to find a recorded failure again on another build of the kernel. A
 * {@link Finding} is a failure with the programs that cause it, and the call is in the last of these programs. A
 * <i>variant</i> is a copy of the finding with another value for one of these arguments of the call:
 *
 * <ul>
 *   <li>{@code fail-nth}: which of the call's allocations fails;
 *   <li>{@code delay}: how long after the start of the call a racing thread starts ({@code race}), or the process gets
 *       SIGKILL ({@code kill});
 *   <li>{@code resume}: when a race switches back. With {@code resume=500}, this call of the racing thread is
 *       interrupted after 500 instructions, and the first thread goes on.
 * </ul>
 *
 * <p>An argument with the value 0 is absent. Times count instructions, which in the guest take one nanosecond each.
 */
final class CallRetiming {
    /** The number of delays that are spread evenly over a call. */
    private static final int EVEN_DELAYS = 200;

    /**
     * The number of delays that are tried on each side of the recorded one. The i-th of them lies
     * {@code NEAR_STEP * i * i} instructions away.
     */
    private static final int NEAR_DELAYS = 16;

    /** The distance of the nearest delay from the recorded one, in instructions. */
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

    /** The variants in which each allocation of the call fails in turn; none if the call has no fail-nth. */
    Stream<Finding> withOtherFailingAllocation() {
        if (!call.has(Arg.FAIL_NTH)) {
            return Stream.empty();
        }
        int lastNth = call.get(Arg.FAIL_NTH);
        // Find the largest fail-nth worth trying: double the recorded number until it exceeds the number of allocations
        // that the call makes on this kernel. Each test of the loop's condition runs the programs.
        while (lastNth < Arg.FAIL_NTH.max() && reachesAllocation(lastNth)) {
            lastNth = Math.min(2 * lastNth, Arg.FAIL_NTH.max());
        }
        return withEachValue(Arg.FAIL_NTH, IntStream.rangeClosed(1, lastNth));
    }

    /** Whether the call makes at least {@code nth} allocations, so that a failure is injected. */
    private boolean reachesAllocation(int nth) {
        Program program = finding.program().with(index, original -> original.with(Arg.FAIL_NTH, nth));
        Trace.Completion completion = runner.run(finding.earlier(), program, /* profile= */ false)
                .trace()
                .completion(callNumber);
        // A call that crashes the kernel has no completion. Assume that it has reached the allocation.
        return completion == null || completion.injected();
    }

    /**
     * The variants with another delay. Three sets of delays are tried: values near the recorded delay, the call's
     * preemption points, and values spread evenly over the call. If the call starts no race and gets no signal,
     * only its {@code resume} is varied, near the recorded value.
     */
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

    /** The variants with a {@code resume} near the recorded value; none if the call has no such argument. */
    private Stream<Finding> withOtherResume() {
        if (!call.has(Arg.RESUME)) {
            return Stream.empty();
        }
        IntStream times = timesAround(call.get(Arg.RESUME)).filter(time -> time > 0 && time <= Arg.RESUME.max());
        return withEachValue(Arg.RESUME, times);
    }

    /**
     * The few variants that are closest to the recorded timing. A fail-nth goes up and down by one. A delay moves to
     * the previous and the next preemption point of the call on this kernel.
     */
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

    /** The nearest of the values below the recorded one, and the nearest above it. */
    private static IntStream neighbours(int recorded, int[] values) {
        return IntStream.concat(
                IntStream.of(values).filter(value -> value < recorded).max().stream(),
                IntStream.of(values).filter(value -> value > recorded).min().stream());
    }

    /**
     * Runs the programs without this call's race or signal, and returns a trace that has the timing of each call. The
     * change can leave a later call with undefined behaviour, and such calls are dropped.
     */
    private Trace runUndisturbed() {
        Program undisturbed = finding.program()
                .with(index, original -> original.with(Arg.RACE, 0).with(Arg.KILL, 0));
        return runner.run(finding.earlier(), undisturbed.withoutUndefinedCalls(), /* profile= */ true)
                .trace();
    }

    /** The call's preemption points ({@link Trace.Point}), such as the moments at which it drops a lock. */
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

    /** One variant for each value of an argument of the call. */
    private Stream<Finding> withEachValue(Arg arg, IntStream values) {
        return values.mapToObj(value ->
                finding.withLastProgram(finding.program().with(index, original -> original.with(arg, value))));
    }
}
