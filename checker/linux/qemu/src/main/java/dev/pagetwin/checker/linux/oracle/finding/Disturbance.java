package dev.pagetwin.checker.linux.oracle.finding;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A harmless change to a run: the program starts later, and gets other frames. Any patch has such side effects, and
 * they can expose an old bug. So the base runs with disturbances before a patch is blamed.
 *
 * @param micros added before the program and to each wait, to shift the timer tick and let reclaim run longer
 * @param pages the number of pages that are allocated and freed before the program
 */
public record Disturbance(int micros, int pages) {
    /** For a quick check of a behaviour change. */
    public static final List<Disturbance> FEW =
            List.of(new Disturbance(300, 3), new Disturbance(1700, 17), new Disturbance(2900, 60));

    private static final int SWEEP_STEPS = 24;
    private static final int MICROS_PER_STEP = 170;
    private static final int PAGES_PER_STEP = 3;

    /** For a failure. Up to 4 ms cover a timer tick, and 72 pages a batch of the per-CPU page lists. */
    public static final List<Disturbance> SWEEP = IntStream.rangeClosed(1, SWEEP_STEPS)
            .mapToObj(step -> new Disturbance(MICROS_PER_STEP * step, PAGES_PER_STEP * step))
            .toList();

    /** The failing program gets a sleep as its first call, so the number of the failing call grows by one. */
    public Finding applyTo(Finding finding) {
        List<Program> earlierPrograms = new ArrayList<>(finding.earlier());
        earlierPrograms.add(allocatingProgram(finding.program().setup()));
        Failure failure = finding.failure();
        return new Finding(
                earlierPrograms,
                delay(finding.program()),
                failure.call() == Failure.NO_CALL ? failure : failure.withCall(failure.call() + 1));
    }

    /** Runs in one boot with the test program, so it takes the boot settings and swap device from {@code setup}. */
    public Program allocatingProgram(Call setup) {
        Program program = Program.parse("setup pages=%1$d; mmap len=%1$d; store len=%1$d data=1".formatted(pages));
        return new Program(
                Runner.bootSetup(setup).with(Arg.PAGES, pages).with(Arg.SWAP, setup.get(Arg.SWAP)), program.calls());
    }

    public Program delay(Program program) {
        Program sleeping = new Program(program.setup(), List.of(Call.of(CallType.SLEEP))).followedBy(program.calls());
        return sleeping.map(call -> call.with(Arg.WAIT, Math.min(Arg.WAIT.max(), call.get(Arg.WAIT) + micros)));
    }
}
