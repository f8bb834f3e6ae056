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
 * Varies {@code delay}, {@code resume} and {@code fail-nth}, because any patch can shift a race window or add an
 * allocation. A budget is in units of {@link Runner#cost()}. The streams are lazy: the caller runs each variant as it
 * arrives, which raises the cost, and a stream ends once the budget is spent.
 */
public final class Retiming {
    /** For each phase. Enough for all races of a minimised program, but only the last few of a long one. */
    public static final int DEFAULT_BUDGET = 30_000;

    private static final int MAX_ALLOCATION_SHIFT = 3;

    /** In instructions. */
    private static final int MAX_DELAY_SHIFT = 6000;

    /** In instructions. */
    private static final int DELAY_SHIFT_STEP = 200;

    private Retiming() {}

    public static boolean dependsOnTiming(Finding finding) {
        return finding.programs().stream()
                .flatMap(program -> program.calls().stream())
                .anyMatch(Retiming::isTimed);
    }

    public static Finding withoutRacesAndInjections(Finding finding) {
        List<Program> earlier = finding.earlier().stream()
                .map(Retiming::withoutRacesAndInjections)
                .toList();
        return new Finding(earlier, withoutRacesAndInjections(finding.program()), finding.failure());
    }

    /** This can leave a later call with undefined behaviour, and such calls are dropped. */
    private static Program withoutRacesAndInjections(Program program) {
        return program.map(call -> call.with(Arg.RACE, 0)
                        .with(Arg.KILL, 0)
                        .with(Arg.DELAY, 0)
                        .with(Arg.RESUME, 0)
                        .with(Arg.FAIL_NTH, 0))
                .withoutUndefinedCalls();
    }

    private static boolean isTimed(Call call) {
        return call.has(Arg.FAIL_NTH) || call.has(Arg.DELAY) || call.has(Arg.RESUME);
    }

    /**
     * First changes one call at a time, from the last backwards, and then shifts all calls of the last program. The
     * first phase may spend {@code budget}, and both together twice that.
     */
    public static Stream<Finding> variants(Runner runner, Finding finding, int budget) {
        long firstPhaseLimit = runner.cost() + budget;
        long secondPhaseLimit = firstPhaseLimit + budget;
        // Finding a call's timings takes runs, so the suppliers put that off until the caller has tried earlier
        // variants.
        List<Supplier<Stream<Finding>>> groups = new ArrayList<>();
        for (CallPosition position : callsFromLastToFirst(finding)) {
            groups.add(() -> withOneCallRetimed(runner, finding, position, firstPhaseLimit));
        }
        groups.add(() -> withAllCallsShifted(runner, finding, secondPhaseLimit));
        return groups.stream().flatMap(Supplier::get);
    }

    private record CallPosition(int program, int call) {}

    private static List<CallPosition> callsFromLastToFirst(Finding finding) {
        List<Program> programs = finding.programs();
        List<CallPosition> positions = new ArrayList<>();
        for (int program = programs.size() - 1; program >= 0; program--) {
            for (int call = programs.get(program).calls().size() - 1; call >= 0; call--) {
                positions.add(new CallPosition(program, call));
            }
        }
        return positions;
    }

    private static Stream<Finding> withOneCallRetimed(
            Runner runner, Finding finding, CallPosition position, long costLimit) {
        if (runner.cost() >= costLimit) {
            return Stream.empty();
        }
        CallRetiming retiming = retimingOf(runner, finding, position);
        return Stream.concat(retiming.withOtherFailingAllocation(), retiming.withOtherDelay())
                .takeWhile(_ -> runner.cost() < costLimit)
                .map(variant -> finding.withProgram(position.program(), variant.program()));
    }

    /** A {@link CallRetiming} works on the last program of a finding, so the programs after the call's are left out. */
    private static CallRetiming retimingOf(Runner runner, Finding finding, CallPosition position) {
        return new CallRetiming(runner, finding.endingWithProgram(position.program()), position.call());
    }

    private static Stream<Finding> withAllCallsShifted(Runner runner, Finding finding, long costLimit) {
        List<Call> calls = finding.program().calls();
        // With a single timed call, the first phase has already tried its other timings.
        if (calls.stream().filter(Retiming::isTimed).count() < 2) {
            return Stream.empty();
        }
        return uniformShifts(finding).takeWhile(_ -> runner.cost() < costLimit);
    }

    public static List<Finding> nearestVariants(Runner runner, Finding finding) {
        List<Finding> variants = new ArrayList<>();
        for (int index = 0; index < finding.program().calls().size(); index++) {
            variants.addAll(new CallRetiming(runner, finding, index).nearest());
        }
        return variants;
    }

    public static Stream<Finding> allocationVariants(Runner runner, Finding finding) {
        return IntStream.range(0, finding.programs().size())
                .boxed()
                .flatMap(program -> allocationVariantsIn(runner, finding, program));
    }

    private static Stream<Finding> allocationVariantsIn(Runner runner, Finding finding, int program) {
        return IntStream.range(0, finding.programs().get(program).calls().size())
                .mapToObj(call -> retimingOf(runner, finding, new CallPosition(program, call)))
                .flatMap(CallRetiming::withOtherFailingAllocation)
                .map(variant -> finding.withProgram(program, variant.program()));
    }

    /**
     * Shifts the timing of all calls together, as a patch to code that every call runs does. Shifts the calls of the
     * last program, the smallest shifts first.
     */
    private static Stream<Finding> uniformShifts(Finding finding) {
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
