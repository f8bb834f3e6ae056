package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.vm.Code;
import dev.pagetwin.checker.linux.vm.Trace;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The window of a race and the number of an allocation move from build to build. This looks for them again. */
public final class Timing {
    private static final int GRID = 200;
    private static final int NEAR = 16;

    /** In calls. It covers the races of a shrunk program, and only the last few of a long one. */
    static final int BUDGET = 30_000;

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

    /** The same, but with no other timings if the last program runs none of some code. */
    public static Replay replay(Runner runner, Finding finding, Code wanted) {
        List<Finding> found = new ArrayList<>();
        for (int i = 0; i < finding.earlier().size(); i++) {
            Finding part = finding.through(i);
            collect(part, runner.run(part.earlier(), part.program(), false), found);
        }
        Outcome exact = runner.check(finding.earlier(), finding.program(), Runner.LEAK_READINGS);
        int[] variants = {0};
        if (!collect(finding, exact, found)
                && !exact.crashed()
                && (wanted.isEmpty() || !exact.trace().code().within(wanted).isEmpty())) {
            vary(runner, finding, variant -> {
                variants[0]++;
                return collect(variant, variant.runOn(runner, Runner.LEAK_READINGS), found);
            });
        }
        found.sort(Comparator.comparing(one -> !one.failure().sameAs(finding.failure())));
        return new Replay(exact, found, variants[0]);
    }

    /** Adds the failures that have a new title. Returns whether the recorded one has been found. */
    private static boolean collect(Finding run, Outcome outcome, List<Finding> found) {
        // An earlier program may have crashed the kernel.
        List<Program> earlier = run.earlier().subList(0, run.programs().lastIndexOf(outcome.program()));
        for (Failure failure : outcome.failures()) {
            if (found.stream().noneMatch(one -> one.failure().sameAs(failure))) {
                found.add(new Finding(earlier, outcome.program(), failure));
            }
        }
        return found.stream().anyMatch(one -> one.failure().sameAs(run.failure()));
    }

    /** The first variant that {@code fails} accepts, or null. In each, calls have another fail-nth or delay. */
    static @Nullable Finding vary(Runner runner, Finding finding, Predicate<Finding> fails) {
        long limit = runner.cost() + BUDGET;
        for (int at = finding.earlier().size(); at >= 0; at--) {
            Finding part = finding.through(at);
            for (int i = part.program().calls().size() - 1; i >= 0 && runner.cost() < limit; i--) {
                Optional<Finding> failing = Stream.concat(allocations(runner, part, i), delays(runner, part, i))
                        .map(finding::startingWith)
                        .takeWhile(any -> runner.cost() < limit)
                        .filter(fails)
                        .findFirst();
                if (failing.isPresent()) {
                    return failing.get();
                }
            }
        }
        return together(finding)
                .takeWhile(any -> runner.cost() < limit + BUDGET)
                .filter(fails)
                .findFirst()
                .orElse(null);
    }

    /** A patch on a common path moves every call. So all delays move by the same time, and all fail-nth by the same number. */
    private static Stream<Finding> together(Finding finding) {
        List<Call> calls = finding.program().calls();
        if (calls.stream()
                        .filter(call -> call.has(Arg.FAIL_NTH) || call.has(Arg.DELAY) || call.has(Arg.RESUME))
                        .count()
                < 2) {
            return Stream.empty();
        }
        int numbers = finding.program().uses(Arg.FAIL_NTH) ? MAX_COMMON_ALLOCATIONS : 0;
        int times = finding.program().uses(Arg.DELAY) ? MAX_COMMON_DELAY / COMMON_STEP : 0;
        return outwards(times)
                .boxed()
                .flatMap(time -> outwards(numbers)
                        .mapToObj(number -> finding.program()
                                .map(call -> moved(moved(call, Arg.FAIL_NTH, number), Arg.DELAY, time * COMMON_STEP))
                                .map(call -> moved(call, Arg.RESUME, time * COMMON_STEP))))
                .map(finding::with);
    }

    /** 0, 1, -1, 2, -2 and so on. */
    private static IntStream outwards(int max) {
        return IntStream.rangeClosed(1, 2 * max + 1).map(i -> i % 2 == 0 ? i / 2 : -(i / 2));
    }

    private static Call moved(Call call, Arg arg, int by) {
        return call.has(arg) ? call.with(arg, Math.max(1, Math.min(arg.max(), call.get(arg) + by))) : call;
    }

    /** The variants in which another allocation fails. */
    static Stream<Finding> allocations(Runner runner, Finding finding) {
        return IntStream.rangeClosed(0, finding.earlier().size())
                .mapToObj(finding::through)
                .flatMap(part -> IntStream.range(0, part.program().calls().size())
                        .boxed()
                        .flatMap(i -> allocations(runner, part, i)))
                .map(finding::startingWith);
    }

    /** Up to the last allocation that the call makes on this kernel. */
    private static Stream<Finding> allocations(Runner runner, Finding finding, int index) {
        int last = finding.program().calls().get(index).get(Arg.FAIL_NTH);
        while (last > 0 && last < Arg.FAIL_NTH.max() && injects(runner, finding, index, last)) {
            last = Math.min(2 * last, Arg.FAIL_NTH.max());
        }
        return variants(finding, index, Arg.FAIL_NTH, IntStream.rangeClosed(1, last));
    }

    private static boolean injects(Runner runner, Finding finding, int index, int nth) {
        Program program = finding.program().with(index, call -> call.with(Arg.FAIL_NTH, nth));
        Trace.Completion done =
                runner.run(finding.earlier(), program, false).trace().completion(index + 1);
        // A call that has crashed the kernel has not said.
        return done == null || done.injected();
    }

    /** Around the recorded delay, at each moment at which the undisturbed call drops a lock, and evenly over the call. */
    private static Stream<Finding> delays(Runner runner, Finding finding, int index) {
        Call call = finding.program().calls().get(index);
        if (!call.has(Arg.RACE) && !call.has(Arg.KILL)) {
            return call.has(Arg.RESUME)
                    ? variants(
                            finding,
                            index,
                            Arg.RESUME,
                            around(call.get(Arg.RESUME)).filter(time -> time > 0 && time <= Arg.RESUME.max()))
                    : Stream.empty();
        }
        if (call.type() == CallType.SLEEP) {
            return Stream.empty();
        }
        Program undisturbed =
                finding.program().with(index, any -> call.with(Arg.RACE, 0).with(Arg.KILL, 0));
        Trace trace = runner.run(finding.earlier(), undisturbed.defined(), true).trace();
        Trace.Completion alone = trace.completion(index + 1);
        int recorded = call.get(Arg.DELAY);
        long duration = Math.max(2L * recorded, alone == null ? 0 : alone.end() - alone.start());
        IntStream delays = Stream.of(
                        around(recorded),
                        trace.points(index + 1).stream().mapToInt(Trace.Point::delay),
                        IntStream.range(0, GRID).map(i -> (int) (Math.min(Arg.DELAY.max(), duration) * i / GRID)))
                .flatMapToInt(some -> some)
                .filter(delay -> delay >= 0 && delay <= Arg.DELAY.max());
        return variants(finding, index, Arg.DELAY, delays.distinct());
    }

    private static IntStream around(int time) {
        return IntStream.rangeClosed(1, NEAR).flatMap(i -> IntStream.of(time + 4 * i * i, time - 4 * i * i));
    }

    private static Stream<Finding> variants(Finding finding, int index, Arg arg, IntStream values) {
        return values.mapToObj(value -> finding.with(finding.program().with(index, call -> call.with(arg, value))));
    }
}
