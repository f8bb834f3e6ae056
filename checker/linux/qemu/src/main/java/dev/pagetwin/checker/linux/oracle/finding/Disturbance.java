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
 * A harmless change to a run: the program starts later, and gets other page frames. Any patch has such effects. So
 * triage disturbs runs on the base, the kernel without the patch, to see whether a failure depends only on them.
 *
 * @param micros the microseconds that are added to the start of the program and to each wait. That shifts it against
 *     the timer tick, and lets reclaim run longer.
 * @param pages the number of pages that are allocated and freed before the program
 */
public record Disturbance(int micros, int pages) {
    /** Three disturbances that lie far apart, for checking a difference between kernels that is no failure. */
    public static final List<Disturbance> FEW =
            List.of(new Disturbance(300, 3), new Disturbance(1700, 17), new Disturbance(2900, 60));

    private static final int SWEEP_STEPS = 24;
    private static final int MICROS_PER_STEP = 170;
    private static final int PAGES_PER_STEP = 3;

    /** The disturbances for checking a failure. They span a timer tick, and a batch of the per-CPU page lists. */
    public static final List<Disturbance> SWEEP = IntStream.rangeClosed(1, SWEEP_STEPS)
            .mapToObj(step -> new Disturbance(MICROS_PER_STEP * step, PAGES_PER_STEP * step))
            .toList();

    /**
     * Returns a finding with disturbed programs. Its failure is expected one call later, because of the added sleep.
     */
    public Finding applyTo(Finding finding) {
        List<Program> earlier = new ArrayList<>(finding.earlier());
        earlier.add(earlier(finding.program().setup()));
        Failure failure = finding.failure();
        return new Finding(
                earlier,
                delay(finding.program()),
                failure.call() == 0 ? failure : failure.withCall(failure.call() + 1));
    }

    /** Returns the program that allocates and frees the pages. It runs before a program with this setup. */
    public Program earlier(Call setup) {
        Program program = Program.parse("setup pages=%1$d; mmap len=%1$d; store len=%1$d data=1".formatted(pages));
        return new Program(
                Runner.bootSettings(setup).with(Arg.PAGES, pages).with(Arg.SWAP, setup.get(Arg.SWAP)), program.calls());
    }

    /** The program with a sleep as its first call, and with longer waits. */
    public Program delay(Program program) {
        Program sleeping = new Program(program.setup(), List.of(Call.of(CallType.SLEEP))).followedBy(program.calls());
        return sleeping.map(call -> call.with(Arg.WAIT, Math.min(Arg.WAIT.max(), call.get(Arg.WAIT) + micros)));
    }
}
