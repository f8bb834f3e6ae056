package dev.pagetwin.checker.linux.oracle.finding;

import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Varies the timing of a failing program, to find its failure again on another build of the kernel. The input is a
 * {@link Finding}: a failure, with the programs that must run one after the other to cause it.
 *
 * <p>Three arguments of a system call in these programs depend on the exact build:
 *
 * <ul>
 *   <li>{@code delay}: after how many instructions of the call a racing thread starts ({@code race}), or the process
 *       gets SIGKILL ({@code kill});
 *   <li>{@code resume}: on a call of the racing thread, after how many instructions the first thread goes on;
 *   <li>{@code fail-nth}: which of the call's allocations fails.
 * </ul>
 *
 * <p>Any patch can shift the window of a race or add an allocation, so that the recorded values miss the bug. A
 * <i>variant</i> is the same {@link Finding} with other values of the three arguments.
 *
 * <p>The streams of variants are lazy, and the caller runs each variant as it arrives. Each run adds to
 * {@link Runner#cost()}, whose unit is the work of an average call. A <i>budget</i> is in the same unit. A stream ends
 * when the runs have used up its budget.
 */
public final class Timing {
    /**
     * The usual budget for each of the two phases of {@link #variants}. It suffices for all races of a minimised
     * program, but only for the last few races of a long program.
     */
    public static final int DEFAULT_BUDGET = 30_000;

    /** When all calls are shifted together: the largest change of fail-nth, in allocations. */
    private static final int MAX_ALLOCATION_SHIFT = 3;

    /** When all calls are shifted together: the largest change of a delay, in instructions. */
    private static final int MAX_DELAY_SHIFT = 6000;

    /** When all calls are shifted together: the step by which the delays change, in instructions. */
    private static final int DELAY_SHIFT_STEP = 200;

    private Timing() {}

    /**
     * Whether timing affects a finding, that is, whether one of its calls has an argument that depends on the build.
     */
    public static boolean dependsOnTiming(Finding finding) {
        return finding.programs().stream()
                .flatMap(program -> program.calls().stream())
                .anyMatch(Timing::isTimed);
    }

    /** The programs of a finding without their races, signals and injected failures. */
    public static Finding withoutRacesAndInjections(Finding finding) {
        List<Program> earlier =
                finding.earlier().stream().map(Timing::withoutRacesAndInjections).toList();
        return new Finding(earlier, withoutRacesAndInjections(finding.program()), finding.failure());
    }

    /**
     * Removes the races, signals and injected failures from one program, by setting their arguments to 0. That can
     * leave a later call with undefined behaviour, and such calls are dropped.
     */
    private static Program withoutRacesAndInjections(Program program) {
        return program.map(call -> call.with(Arg.RACE, 0)
                        .with(Arg.KILL, 0)
                        .with(Arg.DELAY, 0)
                        .with(Arg.RESUME, 0)
                        .with(Arg.FAIL_NTH, 0))
                .withoutUndefinedCalls();
    }

    /** Whether a call has one of the three arguments that depend on the build. */
    private static boolean isTimed(Call call) {
        return call.has(Arg.FAIL_NTH) || call.has(Arg.DELAY) || call.has(Arg.RESUME);
    }

    /**
     * Returns the variants of a finding, in two phases. The first phase changes one call at a time, from the last call
     * backwards. The second phase shifts all calls together. Each phase has {@code budget} to spend on this runner.
     */
    public static Stream<Finding> variants(Runner runner, Finding finding, int budget) {
        long firstPhaseLimit = runner.cost() + budget;
        long secondPhaseLimit = firstPhaseLimit + budget;
        // Each group of variants is made only when it is reached, since making one takes runs of the kernel.
        List<Supplier<Stream<Finding>>> groups = new ArrayList<>();
        for (int program = finding.earlier().size(); program >= 0; program--) {
            // CallRetiming changes only the last program of a finding. So cut the finding off after this program.
            // withFirstProgramsOf() then appends the later programs to each variant again.
            Finding part = finding.endingWithProgram(program);
            for (int call = part.program().calls().size() - 1; call >= 0; call--) {
                int index = call;
                groups.add(() ->
                        withOneCallRetimed(runner, part, index, firstPhaseLimit).map(finding::withFirstProgramsOf));
            }
        }
        groups.add(() -> withAllCallsShifted(finding).takeWhile(variant -> runner.cost() < secondPhaseLimit));
        return groups.stream().flatMap(Supplier::get);
    }

    /** The variants that change only the call at {@code index}, until the runner's cost reaches a limit. */
    private static Stream<Finding> withOneCallRetimed(Runner runner, Finding finding, int index, long costLimit) {
        if (runner.cost() >= costLimit) {
            return Stream.empty();
        }
        CallRetiming retiming = new CallRetiming(runner, finding, index);
        return Stream.concat(retiming.withOtherFailingAllocation(), retiming.withOtherDelay())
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
        return call.has(arg) ? call.with(arg, Math.max(1, Math.min(arg.max(), call.get(arg) + by))) : call;
    }

    /**
     * Returns a few variants that are closest to the recorded timing of the last program. A fail-nth goes up and down
     * by one. A delay moves to the previous and the next moment at which the call drops a lock on this kernel.
     */
    public static List<Finding> nearestVariants(Runner runner, Finding finding) {
        List<Finding> variants = new ArrayList<>();
        for (int index = 0; index < finding.program().calls().size(); index++) {
            variants.addAll(new CallRetiming(runner, finding, index).nearest());
        }
        return variants;
    }

    /** The variants with another fail-nth, for each call of each program in turn. */
    public static Stream<Finding> allocationVariants(Runner runner, Finding finding) {
        return IntStream.rangeClosed(0, finding.earlier().size())
                .mapToObj(finding::endingWithProgram)
                .flatMap(part -> allocationsOfLastProgram(runner, part))
                .map(finding::withFirstProgramsOf);
    }

    /** The variants in which another allocation fails, for each call of a finding's last program in turn. */
    private static Stream<Finding> allocationsOfLastProgram(Runner runner, Finding finding) {
        return IntStream.range(0, finding.program().calls().size())
                .boxed()
                .flatMap(index -> new CallRetiming(runner, finding, index).withOtherFailingAllocation());
    }
}
