package dev.pagetwin.checker.kernel.triage;

import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Tries to make a kernel fail on a given program. */
public final class Replayer {
    private static final int ATTEMPTS = 6;
    private static final int MAX_DELAYS = 200;
    private static final int NEAR_DELAYS = 16;

    /** In calls. It covers the races of a shrunk program, and only the last few of a long one. */
    private static final int SWEEP_BUDGET = 12_000;

    private static final int LEAK_SWEEP_BUDGET = 30_000;

    private Replayer() {}

    /**
     * Runs a program several times with every oracle, and returns an outcome that failed, if any did.
     * Between runs other data and tags pass through memory and swap, since stale contents do not show in clean memory.
     * The window of a race and the number of an allocation move from build to build, so they are searched for again.
     */
    public static Outcome replay(Runner runner, Capabilities kernel, Finding finding) {
        Program program = finding.program();
        Outcome first = runner.run(program);
        Outcome measured = first.failure() == null ? runner.runCheckingLeaks(program) : first;
        // A leak on the side must not end the search for another failure.
        Outcome outcome = isLeak(measured.failure()) && !isLeak(finding.failure()) ? first : measured;
        for (int attempt = 0; attempt < ATTEMPTS && outcome.failure() == null; attempt++) {
            // A hugetlb program also gets base pages, for its page tables.
            runner.run(scribble(
                    kernel, attempt % 2 == 0 ? program.setup() : program.setup().with(Arg.HUGETLB, 0)));
            // One unrelated free is enough to hide a leak.
            outcome = isLeak(finding.failure()) ? runner.runCheckingLeaks(program) : runner.run(program);
        }
        if (outcome.failure() == null) {
            outcome = sweep(runner, outcome, isLeak(finding.failure()));
        }
        return outcome.failure() == null ? measured : outcome;
    }

    private static boolean isLeak(@Nullable Failure failure) {
        return failure != null && failure.source() == Failure.Source.LEAK;
    }

    private static Outcome sweep(Runner runner, Outcome passed, boolean leak) {
        Program program = passed.program();
        long limit = runner.cost() + (leak ? LEAK_SWEEP_BUDGET : SWEEP_BUDGET);
        for (int i = program.calls().size() - 1; i >= 0 && runner.cost() < limit; i--) {
            for (Call variant : variants(runner, program, i)) {
                Program varied = program.with(i, any -> variant);
                Outcome outcome = leak ? runner.runCheckingLeaks(varied) : runner.run(varied);
                if (outcome.failure() != null) {
                    return outcome;
                }
                if (runner.cost() > limit) {
                    break;
                }
            }
        }
        return passed;
    }

    /** A call with other allocations failing, and with other delays. */
    private static List<Call> variants(Runner runner, Program program, int index) {
        Call call = program.calls().get(index);
        int last = call.has(Arg.FAIL_NTH) ? Math.min(2 * call.get(Arg.FAIL_NTH) + 8, Arg.FAIL_NTH.max()) : 0;
        IntStream delays =
                call.has(Arg.RACE) || call.has(Arg.KILL) ? delays(runner, program, index) : IntStream.empty();
        return Stream.concat(
                        IntStream.rangeClosed(1, last).mapToObj(nth -> call.with(Arg.FAIL_NTH, nth)),
                        delays.mapToObj(delay -> call.with(Arg.DELAY, delay)))
                .toList();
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

    public static Program scribble(Capabilities kernel, Call setup) {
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
