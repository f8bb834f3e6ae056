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

/** The window of a race and the number of an allocation move from build to build. This looks for them again. */
public final class Timing {
    /** The number of delays that are spread evenly over a call. */
    private static final int GRID = 200;

    /** The number of delays on each side of the recorded one. Their distances grow with the square. */
    private static final int NEAR = 16;

    /**
     * The work on one kind of variant, in calls. It covers the races of a shrunk program, and only the last few of a
     * long one.
     */
    public static final int BUDGET = 30_000;

    /** How far all calls are moved together: in allocations, and in steps of instructions. */
    private static final int MAX_COMMON_ALLOCATIONS = 3;

    private static final int MAX_COMMON_DELAY = 6000;
    private static final int COMMON_STEP = 200;

    private Timing() {}

    /**
     * The result of {@link #replay}.
     *
     * @param exact the outcome of the programs as they are
     * @param failures one for each title, the recorded failure first
     * @param variants how many other timings were tried
     */
    public record Replay(Outcome exact, List<Finding> failures, int variants) {}

    /**
     * Runs the programs of a finding from another build, with every oracle, and then other timings until one has the
     * recorded failure. Every other failure on the way counts too.
     */
    public static Replay replay(Runner runner, Finding finding) {
        return replay(runner, finding, Code.NONE);
    }

    /** Replays a finding, and tries no other timings if its last program runs none of the {@code wanted} code. */
    public static Replay replay(Runner runner, Finding finding, Code wanted) {
        List<Finding> found = new ArrayList<>();
        for (int i = 0; i < finding.earlier().size(); i++) {
            Finding part = finding.through(i);
            collect(part, runner.run(part.earlier(), part.program(), /* profile= */ false), found);
        }
        Outcome exact = runner.check(finding.earlier(), finding.program(), Runner.LEAK_READINGS);
        boolean reachesCode =
                wanted.isEmpty() || !exact.trace().code().within(wanted).isEmpty();
        long variants = 0;
        if (!collect(finding, exact, found) && !exact.crashed() && reachesCode) {
            long misses = variants(runner, finding, BUDGET)
                    .takeWhile(variant -> !collect(variant, variant.runOn(runner, Runner.LEAK_READINGS), found))
                    .count();
            variants = contains(found, finding.failure()) ? misses + 1 : misses;
        }
        found.sort(Comparator.comparing(other -> !other.failure().sameAs(finding.failure())));
        return new Replay(exact, found, (int) variants);
    }

    /** Adds the failures that have a new title. Returns whether the recorded one has been found. */
    private static boolean collect(Finding run, Outcome outcome, List<Finding> found) {
        // An earlier program may have crashed the kernel.
        List<Program> earlier = run.earlier().subList(0, run.programs().lastIndexOf(outcome.program()));
        for (Failure failure : outcome.failures()) {
            if (!contains(found, failure)) {
                found.add(new Finding(earlier, outcome.program(), failure));
            }
        }
        return contains(found, run.failure());
    }

    private static boolean contains(List<Finding> findings, Failure failure) {
        return findings.stream().anyMatch(finding -> finding.failure().sameAs(failure));
    }

    /** Whether a finding has a race or an injected failure, which another build may miss. */
    public static boolean matters(Finding finding) {
        return finding.programs().stream()
                .flatMap(program -> program.calls().stream())
                .anyMatch(Timing::isTimed);
    }

    /** The programs of a finding without their races, signals and injected failures. */
    public static Finding removed(Finding finding) {
        List<Program> earlier = finding.earlier().stream().map(Timing::removed).toList();
        return new Finding(earlier, removed(finding.program()), finding.failure());
    }

    private static Program removed(Program program) {
        return program.map(call -> call.with(Arg.RACE, 0)
                        .with(Arg.KILL, 0)
                        .with(Arg.DELAY, 0)
                        .with(Arg.RESUME, 0)
                        .with(Arg.FAIL_NTH, 0))
                .defined();
    }

    private static boolean isTimed(Call call) {
        return call.has(Arg.FAIL_NTH) || call.has(Arg.DELAY) || call.has(Arg.RESUME);
    }

    /**
     * The variants with another fail-nth or delay: in one call at a time from the last, and then in all together. The
     * stream is lazy, and ends when its consumer has spent the budget, in calls, for each of the two on this runner.
     */
    public static Stream<Finding> variants(Runner runner, Finding finding, int budget) {
        long limit = runner.cost() + budget;
        List<Supplier<Stream<Finding>>> groups = new ArrayList<>();
        for (int program = finding.earlier().size(); program >= 0; program--) {
            Finding part = finding.through(program);
            for (int call = part.program().calls().size() - 1; call >= 0; call--) {
                int index = call;
                groups.add(() -> ofOneCall(runner, part, index, limit).map(finding::startingWith));
            }
        }
        groups.add(() -> together(finding).takeWhile(variant -> runner.cost() < limit + budget));
        return groups.stream().flatMap(Supplier::get);
    }

    /**
     * The few variants that follow a small shift in the last program: the next fail-nth on either side, and the next
     * moment on either side of a delay at which the call drops a lock on this kernel.
     */
    public static List<Finding> nearest(Runner runner, Finding finding) {
        List<Finding> variants = new ArrayList<>();
        for (int index = 0; index < finding.program().calls().size(); index++) {
            Call call = finding.program().calls().get(index);
            if (call.has(Arg.FAIL_NTH)) {
                int[] allocations = IntStream.rangeClosed(1, Arg.FAIL_NTH.max()).toArray();
                withEach(finding, index, Arg.FAIL_NTH, neighbours(call.get(Arg.FAIL_NTH), allocations))
                        .forEach(variants::add);
            }
            if (call.has(Arg.DELAY) && call.type() != CallType.SLEEP) {
                int[] points = profile(runner, finding, index).points(index + 1).stream()
                        .mapToInt(Trace.Point::delay)
                        .filter(delay -> delay >= 0 && delay <= Arg.DELAY.max())
                        .toArray();
                withEach(finding, index, Arg.DELAY, neighbours(call.get(Arg.DELAY), points))
                        .forEach(variants::add);
            }
        }
        return variants;
    }

    private static IntStream neighbours(int recorded, int[] values) {
        return IntStream.concat(
                IntStream.of(values).filter(value -> value < recorded).max().stream(),
                IntStream.of(values).filter(value -> value > recorded).min().stream());
    }

    private static Stream<Finding> ofOneCall(Runner runner, Finding finding, int index, long costLimit) {
        if (runner.cost() >= costLimit) {
            return Stream.empty();
        }
        return Stream.concat(allocations(runner, finding, index), delays(runner, finding, index))
                .takeWhile(variant -> runner.cost() < costLimit);
    }

    /**
     * A patch on a common path moves every call. So all delays move by the same time, and all fail-nth by the same
     * number.
     */
    private static Stream<Finding> together(Finding finding) {
        List<Call> calls = finding.program().calls();
        if (calls.stream().filter(Timing::isTimed).count() < 2) {
            return Stream.empty();
        }
        int maxAllocations = finding.program().uses(Arg.FAIL_NTH) ? MAX_COMMON_ALLOCATIONS : 0;
        int maxSteps = finding.program().uses(Arg.DELAY) ? MAX_COMMON_DELAY / COMMON_STEP : 0;
        List<Finding> variants = new ArrayList<>();
        for (int steps : outwards(maxSteps).toArray()) {
            for (int allocations : outwards(maxAllocations).toArray()) {
                variants.add(finding.with(finding.program()
                        .map(call -> shifted(call, Arg.FAIL_NTH, allocations))
                        .map(call -> shifted(call, Arg.DELAY, steps * COMMON_STEP))
                        .map(call -> shifted(call, Arg.RESUME, steps * COMMON_STEP))));
            }
        }
        return variants.stream();
    }

    /** 0, 1, -1, 2, -2 and so on. */
    private static IntStream outwards(int max) {
        return IntStream.rangeClosed(1, 2 * max + 1).map(i -> i % 2 == 0 ? i / 2 : -(i / 2));
    }

    private static Call shifted(Call call, Arg arg, int by) {
        return call.has(arg) ? call.with(arg, Math.max(1, Math.min(arg.max(), call.get(arg) + by))) : call;
    }

    /** The variants in which another allocation fails. */
    public static Stream<Finding> allocations(Runner runner, Finding finding) {
        return IntStream.rangeClosed(0, finding.earlier().size())
                .mapToObj(finding::through)
                .flatMap(part -> IntStream.range(0, part.program().calls().size())
                        .boxed()
                        .flatMap(i -> allocations(runner, part, i)))
                .map(finding::startingWith);
    }

    /** The variants in which each allocation fails that one call makes on this kernel. */
    private static Stream<Finding> allocations(Runner runner, Finding finding, int index) {
        int last = finding.program().calls().get(index).get(Arg.FAIL_NTH);
        while (last > 0 && last < Arg.FAIL_NTH.max() && injects(runner, finding, index, last)) {
            last = Math.min(2 * last, Arg.FAIL_NTH.max());
        }
        return withEach(finding, index, Arg.FAIL_NTH, IntStream.rangeClosed(1, last));
    }

    private static boolean injects(Runner runner, Finding finding, int index, int nth) {
        Program program = finding.program().with(index, call -> call.with(Arg.FAIL_NTH, nth));
        Trace.Completion done = runner.run(finding.earlier(), program, /* profile= */ false)
                .trace()
                .completion(index + 1);
        // A call that has crashed the kernel has not said.
        return done == null || done.injected();
    }

    /**
     * The variants of one delay: around its recorded value, at each moment at which the undisturbed call drops a lock,
     * and evenly over the call.
     */
    private static Stream<Finding> delays(Runner runner, Finding finding, int index) {
        Call call = finding.program().calls().get(index);
        if (!call.has(Arg.RACE) && !call.has(Arg.KILL)) {
            return call.has(Arg.RESUME)
                    ? withEach(
                            finding,
                            index,
                            Arg.RESUME,
                            around(call.get(Arg.RESUME)).filter(time -> time > 0 && time <= Arg.RESUME.max()))
                    : Stream.empty();
        }
        if (call.type() == CallType.SLEEP) {
            return Stream.empty();
        }
        Trace trace = profile(runner, finding, index);
        Trace.Completion alone = trace.completion(index + 1);
        int recorded = call.get(Arg.DELAY);
        long duration = Math.max(2L * recorded, alone == null ? 0 : alone.end() - alone.start());
        IntStream delays = Stream.of(
                        around(recorded),
                        trace.points(index + 1).stream().mapToInt(Trace.Point::delay),
                        IntStream.range(0, GRID).map(i -> (int) (Math.min(Arg.DELAY.max(), duration) * i / GRID)))
                .flatMapToInt(Function.identity())
                .filter(delay -> delay >= 0 && delay <= Arg.DELAY.max());
        return withEach(finding, index, Arg.DELAY, delays.distinct());
    }

    /** Records the timing of a run in which nothing disturbs one call. */
    private static Trace profile(Runner runner, Finding finding, int index) {
        Program undisturbed =
                finding.program().with(index, call -> call.with(Arg.RACE, 0).with(Arg.KILL, 0));
        return runner.run(finding.earlier(), undisturbed.defined(), /* profile= */ true)
                .trace();
    }

    private static IntStream around(int time) {
        return IntStream.rangeClosed(1, NEAR).flatMap(i -> IntStream.of(time + 4 * i * i, time - 4 * i * i));
    }

    private static Stream<Finding> withEach(Finding finding, int index, Arg arg, IntStream values) {
        return values.mapToObj(value -> finding.with(finding.program().with(index, call -> call.with(arg, value))));
    }
}
