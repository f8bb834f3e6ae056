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
 *   <li>{@code resume}: after how many instructions of the racing thread's call the race switches back;
 *   <li>{@code fail-nth}: which of the call's allocations fails.
 * </ul>
 *
 * <p>Any patch can shift the window of a race or add an allocation, so that the recorded values miss the bug. A
 * <i>variant</i> is the same {@link Finding} with other values of the three arguments.
 *
 * <p>There can be far more variants than there is time to run. So {@link #variants} has a <i>budget</i>, in units of
 * {@link Runner#cost()}: an average call costs 1. Its stream is lazy. The caller runs each variant as it arrives, which
 * raises the runner's cost, and the stream ends once the budget is spent.
 */
public final class Retiming {
    /**
     * The usual budget for each of the two phases of {@link #variants}. It suffices for all races of a minimised
     * program, but only for the last few races of a long program.
     */
    public static final int DEFAULT_BUDGET = 30_000;

    private Retiming() {}

    /**
     * Whether timing affects a finding, that is, whether one of its calls has an argument that depends on the build.
     */
    public static boolean dependsOnTiming(Finding finding) {
        return finding.programs().stream()
                .flatMap(program -> program.calls().stream())
                .anyMatch(Retiming::isTimed);
    }

    /** The programs of a finding without their races, signals and injected failures. */
    public static Finding withoutRacesAndInjections(Finding finding) {
        List<Program> earlier = finding.earlier().stream()
                .map(Retiming::withoutRacesAndInjections)
                .toList();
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
     * backwards. The second phase changes all calls of the last program by the same amount, such as every delay by 200
     * instructions. The first phase may spend {@code budget} on this runner, and both together twice that.
     */
    public static Stream<Finding> variants(Runner runner, Finding finding, int budget) {
        long firstPhaseLimit = runner.cost() + budget;
        long secondPhaseLimit = firstPhaseLimit + budget;
        // Finding the timings worth trying for a call takes runs of the kernel. The suppliers put off these runs until
        // the caller has tried all earlier variants, and is still looking.
        List<Supplier<Stream<Finding>>> groups = new ArrayList<>();
        for (CallPosition position : callsFromLastToFirst(finding)) {
            groups.add(() -> withOneCallRetimed(runner, finding, position, firstPhaseLimit));
        }
        groups.add(() -> withAllCallsShifted(runner, finding, secondPhaseLimit));
        return groups.stream().flatMap(Supplier::get);
    }

    /** A call of a finding: the index of its program, and its index in that program. */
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

    /** The variants that change only one call, until the runner's cost reaches a limit. */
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

    /** The variants that shift all calls of the last program together, until the runner's cost reaches a limit. */
    private static Stream<Finding> withAllCallsShifted(Runner runner, Finding finding, long costLimit) {
        List<Call> calls = finding.program().calls();
        // With a single timed call, the first phase has already tried its other timings.
        if (calls.stream().filter(Retiming::isTimed).count() < 2) {
            return Stream.empty();
        }
        return UniformShifts.of(finding).takeWhile(_ -> runner.cost() < costLimit);
    }

    /**
     * Returns a few variants that are closest to the recorded timing of the last program. A fail-nth goes up and down
     * by one. A delay moves to the previous and the next preemption point, such as a lock drop, on this kernel.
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
        return IntStream.range(0, finding.programs().size())
                .boxed()
                .flatMap(program -> allocationVariantsIn(runner, finding, program));
    }

    /** The variants with another fail-nth, for each call of the program with this index. */
    private static Stream<Finding> allocationVariantsIn(Runner runner, Finding finding, int program) {
        return IntStream.range(0, finding.programs().get(program).calls().size())
                .mapToObj(call -> retimingOf(runner, finding, new CallPosition(program, call)))
                .flatMap(CallRetiming::withOtherFailingAllocation)
                .map(variant -> finding.withProgram(program, variant.program()));
    }
}
