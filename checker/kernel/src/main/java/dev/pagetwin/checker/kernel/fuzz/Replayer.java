package dev.pagetwin.checker.kernel.fuzz;

import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Tries to make a kernel fail on a given program. */
public final class Replayer {
    private static final int ATTEMPTS = 6;
    private static final int MAX_DELAYS = 200;
    private static final int NEAR_DELAYS = 16;

    /** In calls. It covers the races of a shrunk program, and only the last few of a long one. */
    private static final int SWEEP_BUDGET = 12_000;

    private Replayer() {}

    /**
     * Runs a program several times with every oracle, and returns the first outcome that failed, or else the last.
     * Between runs other data and tags pass through memory and swap, since stale contents do not show in clean memory.
     * The window of a race moves from build to build, so it is searched for again.
     */
    public static Outcome replay(Runner runner, Capabilities kernel, Program program) {
        Outcome outcome = runner.run(program);
        if (outcome.failure() == null) {
            outcome = runner.runCheckingLeaks(program);
        }
        for (int attempt = 0; attempt < ATTEMPTS && outcome.failure() == null; attempt++) {
            // A hugetlb program also gets base pages, for its page tables.
            runner.run(scribble(
                    kernel, attempt % 2 == 0 ? program.setup() : program.setup().with(Arg.HUGETLB, 0)));
            outcome = runner.run(program);
        }
        long limit = runner.cost() + SWEEP_BUDGET;
        for (int i = program.calls().size() - 1; i >= 0 && outcome.failure() == null && runner.cost() < limit; i--) {
            Call call = program.calls().get(i);
            if (call.has(Arg.RACE) || call.has(Arg.KILL)) {
                outcome = sweep(runner, outcome, i, Arg.DELAY, delays(runner, program, i), limit);
            }
            if (call.has(Arg.FAIL_NTH) && outcome.failure() == null) {
                outcome = sweep(
                        runner, outcome, i, Arg.FAIL_NTH, IntStream.rangeClosed(1, call.get(Arg.FAIL_NTH) + 8), limit);
            }
        }
        return outcome;
    }

    private static Outcome sweep(Runner runner, Outcome passed, int index, Arg arg, IntStream values, long limit) {
        for (int value : values.toArray()) {
            if (runner.cost() > limit) {
                break;
            }
            Outcome outcome = runner.run(passed.program().with(index, call -> call.with(arg, value)));
            if (outcome.failure() != null) {
                return outcome;
            }
        }
        return passed;
    }

    /** The delays around the recorded one, each moment at which the undisturbed call drops a lock, and an even grid over its duration. */
    private static IntStream delays(Runner runner, Program program, int index) {
        Trace trace = runner.run(
                        program.with(index, call -> call.with(Arg.RACE, 0).with(Arg.KILL, 0))
                                .defined(),
                        true)
                .trace();
        Trace.Completion alone = trace.completion(index + 1);
        int recorded = program.calls().get(index).get(Arg.DELAY);
        long duration =
                Math.min(Arg.DELAY.max(), Math.max(2L * recorded, alone == null ? 0 : alone.end() - alone.start()));
        IntStream near = IntStream.rangeClosed(1, NEAR_DELAYS)
                .flatMap(i -> IntStream.of(recorded + 4 * i * i, Math.max(0, recorded - 4 * i * i)));
        return IntStream.concat(
                IntStream.concat(near, trace.points(index + 1).stream().mapToInt(Trace.Point::delay)),
                IntStream.range(0, MAX_DELAYS).map(i -> (int) (duration * i / MAX_DELAYS)));
    }

    static Program scribble(Capabilities kernel, Call setup) {
        return scribble(setup, kernel.lacks(setup, Call.of(CallType.MMAP).with(Arg.MTE, true)) == null);
    }

    /** A program that leaves data and tags in the page frames and swap slots that the next one is likely to get. */
    public static Program scribble(Call setup, boolean mte) {
        int pages = setup.has(Arg.HUGETLB) ? setup.get(Arg.PAGES) : Math.max(48, 1 << setup.get(Arg.ORDER));
        Call roomy = setup.with(Arg.PAGES, pages)
                .with(Arg.BELOW, 0)
                .with(Arg.LOW, false)
                .with(Arg.LIMIT, 0);

        Stream<Call> calls = Stream.of(
                Call.of(CallType.MMAP).with(Arg.MTE, mte),
                Call.parse("store granules=256 data=99"),
                Call.parse("stg granules=256 tag=9"));
        Stream<Call> swap = Stream.of(Call.of(CallType.PAGEOUT).with(Arg.LEN, Math.min(pages, 16)));
        return new Program(
                        roomy,
                        Stream.concat(calls.map(call -> call.with(Arg.LEN, pages)), swap)
                                .toList())
                .defined();
    }
}
