package dev.pagetwin.checker.linux.oracle.finding;

import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Varies the timing of a failing program, to find its failure again on another build of the kernel.
 *
 * <p>Three arguments of a call depend on the exact build:
 *
 * <ul>
 *   <li>{@code delay}: after how many instructions of the call a racing thread starts ({@code race}), or the process
 *       gets SIGKILL ({@code kill});
 *   <li>{@code resume}: on a call of the racing thread, after how many instructions the first thread goes on;
 *   <li>{@code fail-nth}: which of the call's allocations fails.
 * </ul>
 *
 * <p>An argument with the value 0 is absent. In the guest, one instruction takes one nanosecond. Any patch can shift
 * the window of a race or add an allocation, so that the recorded values miss the bug.
 *
 * <p>A {@link Finding} is a failure with its programs: possibly some <i>earlier</i> programs, and then the last
 * program, which fails. A <i>variant</i> is the same finding with other values of the three arguments. Calls have an
 * {@code index} from 0 here, whereas a {@link Trace} numbers them from 1.
 *
 * <p>Budgets are in the unit of {@link Runner#cost()}, an average call. The streams of variants are lazy. The caller
 * runs each variant as it arrives, which raises the runner's cost, and the stream ends when that cost reaches a limit.
 */
public final class Timing {
    /** The number of delays that are spread evenly over a call. */
    private static final int EVEN_DELAYS = 200;

    /**
     * The number of delays that are tried on each side of the recorded one. The i-th of them lies
     * {@code NEAR_STEP * i * i} instructions away.
     */
    private static final int NEAR_DELAYS = 16;

    /** The distance of the nearest delay from the recorded one, in instructions. */
    private static final int NEAR_STEP = 4;

    /**
     * The usual budget for each of the two phases of {@link #variants}. It suffices for all races of a minimised
     * program, but only for the last few races of a long program.
     */
    public static final int BUDGET = 30_000;

    /** When all calls are shifted together: the largest change of fail-nth, in allocations. */
    private static final int MAX_ALLOCATION_SHIFT = 3;

    /** When all calls are shifted together: the largest change of a delay, in instructions. */
    private static final int MAX_DELAY_SHIFT = 6000;

    /** When all calls are shifted together: the step by which the delays change, in instructions. */
    private static final int DELAY_SHIFT_STEP = 200;

    private Timing() {}

    /**
     * The result of {@link #replay}.
     *
     * @param exact the outcome of the programs as they are
     * @param failures the distinct failures that were seen. The recorded failure is first, if it was seen
     * @param variants how many other timings were tried
     */
    public record Replay(Outcome exact, List<Finding> failures, int variants) {}

    /**
     * Replays a finding that was recorded on another build. Runs its programs with every check, including the leak
     * check, and then tries other timings until one shows the recorded failure. Any other failure on the way is
     * returned too.
     */
    public static Replay replay(Runner runner, Finding finding) {
        return replay(runner, finding, Code.NONE);
    }

    /**
     * Replays a finding, like {@link #replay(Runner, Finding)}.
     *
     * @param wanted the kernel code of interest. If the last program runs none of this code, no other timings are
     *     tried. An empty set means no such restriction
     */
    public static Replay replay(Runner runner, Finding finding, Code wanted) {
        List<Finding> found = new ArrayList<>();
        // The programs that run before the failing one may have failures of their own.
        for (int i = 0; i < finding.earlier().size(); i++) {
            // The finding cut off after its i-th program.
            Finding part = finding.through(i);
            collectNewFailures(part, runner.run(part.earlier(), part.program(), /* profile= */ false), found);
        }
        Outcome exact = runner.check(finding.earlier(), finding.program(), Runner.LEAK_READINGS);
        // code().within(wanted) is the wanted code that the last program has run.
        boolean reachesCode =
                wanted.isEmpty() || !exact.trace().code().within(wanted).isEmpty();
        long variantsTried = 0;
        boolean reproduces = collectNewFailures(finding, exact, found);
        if (!reproduces && !exact.crashed() && reachesCode) {
            // Run variants until a variant shows the recorded failure, and count the variants that have missed it.
            long misses = variants(runner, finding, BUDGET)
                    .takeWhile(
                            variant -> !collectNewFailures(variant, variant.runOn(runner, Runner.LEAK_READINGS), found))
                    .count();
            // takeWhile() has not counted the variant that has shown the failure.
            variantsTried = contains(found, finding.failure()) ? misses + 1 : misses;
        }
        // The recorded failure comes first, since false sorts before true.
        found.sort(Comparator.comparing(other -> !other.failure().sameAs(finding.failure())));
        return new Replay(exact, found, (int) variantsTried);
    }

    /**
     * Adds an outcome's failures to {@code found}, unless {@code found} has the same failure already. Returns whether
     * {@code found} now has the recorded failure of {@code replayed}, the finding whose programs have given this
     * outcome.
     */
    private static boolean collectNewFailures(Finding replayed, Outcome outcome, List<Finding> found) {
        // If an earlier program has crashed the kernel, the outcome belongs to that program. Only the programs before
        // it are then "earlier".
        int programsBefore = replayed.programs().lastIndexOf(outcome.program());
        List<Program> earlier = replayed.earlier().subList(0, programsBefore);
        for (Failure failure : outcome.failures()) {
            if (!contains(found, failure)) {
                found.add(new Finding(earlier, outcome.program(), failure));
            }
        }
        return contains(found, replayed.failure());
    }

    private static boolean contains(List<Finding> findings, Failure failure) {
        return findings.stream().anyMatch(finding -> finding.failure().sameAs(failure));
    }

    /**
     * Whether timing affects a finding, that is, whether one of its calls has an argument that depends on the build.
     */
    public static boolean affects(Finding finding) {
        return finding.programs().stream()
                .flatMap(program -> program.calls().stream())
                .anyMatch(Timing::isTimed);
    }

    /** The programs of a finding without their races, signals and injected failures. */
    public static Finding withoutTimedEvents(Finding finding) {
        List<Program> earlier =
                finding.earlier().stream().map(Timing::withoutTimedEvents).toList();
        return new Finding(earlier, withoutTimedEvents(finding.program()), finding.failure());
    }

    /**
     * Removes the timed events from one program. That can leave a call in a state for which the specification does not
     * define it, and {@code defined()} drops such calls.
     */
    private static Program withoutTimedEvents(Program program) {
        return program.map(call -> call.with(Arg.RACE, 0)
                        .with(Arg.KILL, 0)
                        .with(Arg.DELAY, 0)
                        .with(Arg.RESUME, 0)
                        .with(Arg.FAIL_NTH, 0))
                .defined();
    }

    /** Whether a call has one of the three arguments that depend on the build. */
    private static boolean isTimed(Call call) {
        return call.has(Arg.FAIL_NTH) || call.has(Arg.DELAY) || call.has(Arg.RESUME);
    }

    /**
     * Returns the variants with another fail-nth or delay. First, one call at a time is changed, from the last call
     * backwards. Then all calls are shifted together. Each of the two phases has {@code budget} to spend on this
     * runner.
     */
    public static Stream<Finding> variants(Runner runner, Finding finding, int budget) {
        long firstPhaseLimit = runner.cost() + budget;
        long secondPhaseLimit = firstPhaseLimit + budget;
        // Each group of variants is made only when it is reached, since making one takes runs of the kernel.
        List<Supplier<Stream<Finding>>> groups = new ArrayList<>();
        for (int program = finding.earlier().size(); program >= 0; program--) {
            // Only the last program of a finding can be retimed, so cut the finding off after this program.
            // finding.startingWith() appends the remaining programs to the retimed part again.
            Finding part = finding.through(program);
            for (int call = part.program().calls().size() - 1; call >= 0; call--) {
                int index = call;
                groups.add(() ->
                        withOneCallRetimed(runner, part, index, firstPhaseLimit).map(finding::startingWith));
            }
        }
        groups.add(() -> withAllCallsShifted(finding).takeWhile(variant -> runner.cost() < secondPhaseLimit));
        return groups.stream().flatMap(Supplier::get);
    }

    /**
     * Returns a few variants that are closest to the recorded timing of the last program. A fail-nth goes up and down
     * by one. A delay moves to the previous and the next moment at which the call drops a lock on this kernel.
     */
    public static List<Finding> nearest(Runner runner, Finding finding) {
        List<Finding> variants = new ArrayList<>();
        for (int index = 0; index < finding.program().calls().size(); index++) {
            Call call = finding.program().calls().get(index);
            if (call.has(Arg.FAIL_NTH)) {
                int[] allocations = IntStream.rangeClosed(1, Arg.FAIL_NTH.max()).toArray();
                withEachValue(finding, index, Arg.FAIL_NTH, neighbours(call.get(Arg.FAIL_NTH), allocations))
                        .forEach(variants::add);
            }
            // A call that only sleeps has no window that a patch could shift.
            if (call.has(Arg.DELAY) && call.type() != CallType.SLEEP) {
                // The trace's points are the moments at which the call drops a lock, and so can be preempted.
                int[] lockDrops = profile(runner, finding, index).points(index + 1).stream()
                        .mapToInt(Trace.Point::delay)
                        .filter(delay -> delay >= 0 && delay <= Arg.DELAY.max())
                        .toArray();
                withEachValue(finding, index, Arg.DELAY, neighbours(call.get(Arg.DELAY), lockDrops))
                        .forEach(variants::add);
            }
        }
        return variants;
    }

    /** The nearest of the values below the recorded one, and the nearest above it. */
    private static IntStream neighbours(int recorded, int[] values) {
        return IntStream.concat(
                IntStream.of(values).filter(value -> value < recorded).max().stream(),
                IntStream.of(values).filter(value -> value > recorded).min().stream());
    }

    /** The variants that change only the call at {@code index}, until the runner's cost reaches a limit. */
    private static Stream<Finding> withOneCallRetimed(Runner runner, Finding finding, int index, long costLimit) {
        if (runner.cost() >= costLimit) {
            return Stream.empty();
        }
        return Stream.concat(allocations(runner, finding, index), delays(runner, finding, index))
                .takeWhile(variant -> runner.cost() < costLimit);
    }

    /**
     * The variants in which all delays shift by the same time, and all fail-nth by the same number, the smallest shifts
     * first. A patch to code that every call runs shifts all calls in this way.
     */
    private static Stream<Finding> withAllCallsShifted(Finding finding) {
        List<Call> calls = finding.program().calls();
        // With a single timed call, the first phase has already tried its other timings.
        if (calls.stream().filter(Timing::isTimed).count() < 2) {
            return Stream.empty();
        }
        int maxAllocations = finding.program().uses(Arg.FAIL_NTH) ? MAX_ALLOCATION_SHIFT : 0;
        int maxSteps = finding.program().uses(Arg.DELAY) ? MAX_DELAY_SHIFT / DELAY_SHIFT_STEP : 0;
        List<Finding> variants = new ArrayList<>();
        for (int steps : outwards(maxSteps).toArray()) {
            for (int allocations : outwards(maxAllocations).toArray()) {
                variants.add(finding.with(finding.program()
                        .map(call -> shifted(call, Arg.FAIL_NTH, allocations))
                        .map(call -> shifted(call, Arg.DELAY, steps * DELAY_SHIFT_STEP))
                        .map(call -> shifted(call, Arg.RESUME, steps * DELAY_SHIFT_STEP))));
            }
        }
        return variants.stream();
    }

    /** Returns 0, 1, -1, 2, -2 and so on, up to {@code max} and {@code -max}. */
    private static IntStream outwards(int max) {
        return IntStream.concat(IntStream.of(0), IntStream.rangeClosed(1, max).flatMap(i -> IntStream.of(i, -i)));
    }

    /**
     * Adds {@code by} to an argument of a call, and keeps the sum within the argument's bounds. A call without that
     * argument stays as it is.
     */
    private static Call shifted(Call call, Arg arg, int by) {
        // The least value is 1, since 0 would remove the argument.
        return call.has(arg) ? call.with(arg, Math.max(1, Math.min(arg.max(), call.get(arg) + by))) : call;
    }

    /** The variants in which another allocation fails. */
    public static Stream<Finding> allocations(Runner runner, Finding finding) {
        return IntStream.rangeClosed(0, finding.earlier().size())
                .mapToObj(finding::through)
                .flatMap(part -> allocationsOfLastProgram(runner, part))
                .map(finding::startingWith);
    }

    /** The variants in which another allocation fails, for each call of a finding's last program in turn. */
    private static Stream<Finding> allocationsOfLastProgram(Runner runner, Finding finding) {
        return IntStream.range(0, finding.program().calls().size())
                .boxed()
                .flatMap(index -> allocations(runner, finding, index));
    }

    /** The variants in which each allocation of the call at {@code index} fails in turn; none if it has no fail-nth. */
    private static Stream<Finding> allocations(Runner runner, Finding finding, int index) {
        int lastNth = finding.program().calls().get(index).get(Arg.FAIL_NTH); // 0 without an injected failure
        // Find the largest fail-nth worth trying: double the recorded number until it exceeds the number of allocations
        // that the call makes on this kernel.
        while (lastNth > 0 && lastNth < Arg.FAIL_NTH.max() && reachesAllocation(runner, finding, index, lastNth)) {
            lastNth = Math.min(2 * lastNth, Arg.FAIL_NTH.max());
        }
        return withEachValue(finding, index, Arg.FAIL_NTH, IntStream.rangeClosed(1, lastNth));
    }

    /** Whether the call at {@code index} makes at least {@code nth} allocations, so that a failure is injected. */
    private static boolean reachesAllocation(Runner runner, Finding finding, int index, int nth) {
        Program program = finding.program().with(index, call -> call.with(Arg.FAIL_NTH, nth));
        Trace.Completion completion = runner.run(finding.earlier(), program, /* profile= */ false)
                .trace()
                .completion(index + 1);
        // A call that crashes the kernel reports nothing. Assume that it got that far.
        return completion == null || completion.injected();
    }

    /**
     * The variants with another delay in the call at {@code index}. Three sets of delays are tried: values near the
     * recorded delay, each moment at which the undisturbed call drops a lock, and values spread evenly over the call.
     * If the call starts no race and gets no signal, only its {@code resume} is varied, near the recorded value.
     */
    private static Stream<Finding> delays(Runner runner, Finding finding, int index) {
        Call call = finding.program().calls().get(index);
        if (!call.has(Arg.RACE) && !call.has(Arg.KILL)) {
            if (!call.has(Arg.RESUME)) {
                return Stream.empty();
            }
            IntStream times = timesAround(call.get(Arg.RESUME)).filter(time -> time > 0 && time <= Arg.RESUME.max());
            return withEachValue(finding, index, Arg.RESUME, times);
        }
        // A call that only sleeps has no window that a patch could shift.
        if (call.type() == CallType.SLEEP) {
            return Stream.empty();
        }
        Trace trace = profile(runner, finding, index);
        Trace.Completion undisturbedCall = trace.completion(index + 1);
        int recorded = call.get(Arg.DELAY);
        // In nanoseconds, and so in instructions. The call has no completion if it has crashed the kernel.
        long undisturbedDuration = undisturbedCall == null ? 0 : undisturbedCall.end() - undisturbedCall.start();
        // Cover the whole call, and at least twice the recorded delay.
        long duration = Math.max(2L * recorded, undisturbedDuration);
        long span = Math.min(Arg.DELAY.max(), duration);
        IntStream atLockDrops = trace.points(index + 1).stream().mapToInt(Trace.Point::delay);
        IntStream evenlySpread = IntStream.range(0, EVEN_DELAYS).map(i -> (int) (span * i / EVEN_DELAYS));
        IntStream delays = Stream.of(timesAround(recorded), atLockDrops, evenlySpread)
                .flatMapToInt(Function.identity())
                .filter(delay -> delay >= 0 && delay <= Arg.DELAY.max());
        return withEachValue(finding, index, Arg.DELAY, delays.distinct());
    }

    /**
     * Runs the programs with the call at {@code index} undisturbed, that is without its race or signal. Returns a trace
     * that has the timing of each call. {@code defined()} drops any calls that the change has made undefined.
     */
    private static Trace profile(Runner runner, Finding finding, int index) {
        Program undisturbed =
                finding.program().with(index, call -> call.with(Arg.RACE, 0).with(Arg.KILL, 0));
        return runner.run(finding.earlier(), undisturbed.defined(), /* profile= */ true)
                .trace();
    }

    /** The times on both sides of {@code time}, at growing distances: +4, -4, +16, -16, +36 and so on. */
    private static IntStream timesAround(int time) {
        return IntStream.rangeClosed(1, NEAR_DELAYS)
                .map(i -> NEAR_STEP * i * i)
                .flatMap(distance -> IntStream.of(time + distance, time - distance));
    }

    /** One variant for each value of an argument of the call at {@code index}. */
    private static Stream<Finding> withEachValue(Finding finding, int index, Arg arg, IntStream values) {
        return values.mapToObj(value -> finding.with(finding.program().with(index, call -> call.with(arg, value))));
    }
}
