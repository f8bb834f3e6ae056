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
 * A harmless change to the run of a test program: the program starts later, and gets other page frames. Any kernel
 * patch has such side effects, and they can expose an old bug. So before a patch is blamed for a failure, the program
 * is run with disturbances on the kernel without the patch. If it fails there too, the patch is not the cause.
 *
 * @param micros the microseconds that are added before the program, and to each wait in it. This shifts the program
 *     against the timer tick, and lets reclaim run longer.
 * @param pages the number of pages that are allocated and freed before the program
 */
public record Disturbance(int micros, int pages) {
    /** Three very different disturbances, for a quick check of a change in behaviour that is not a failure. */
    public static final List<Disturbance> FEW =
            List.of(new Disturbance(300, 3), new Disturbance(1700, 17), new Disturbance(2900, 60));

    private static final int SWEEP_STEPS = 24;
    private static final int MICROS_PER_STEP = 170;
    private static final int PAGES_PER_STEP = 3;

    /**
     * The disturbances for checking a failure. The sleeps grow to about 4 ms, which covers a timer tick. The pages grow
     * to 72, which covers a batch of the per-CPU page lists.
     */
    public static final List<Disturbance> SWEEP = IntStream.rangeClosed(1, SWEEP_STEPS)
            .mapToObj(step -> new Disturbance(MICROS_PER_STEP * step, PAGES_PER_STEP * step))
            .toList();

    /**
     * Disturbs a finding, which is a failure with the programs that cause it. The failing program gets a sleep as its
     * first call, so the number of the failing call grows by one.
     */
    public Finding applyTo(Finding finding) {
        List<Program> earlierPrograms = new ArrayList<>(finding.earlier());
        earlierPrograms.add(allocatingProgram(finding.program().setup()));
        Failure failure = finding.failure();
        return new Finding(
                earlierPrograms,
                delay(finding.program()),
                failure.call() == Failure.NO_CALL ? failure : failure.withCall(failure.call() + 1));
    }

    /**
     * Returns a program that allocates and frees the pages, to be run before the test program.
     *
     * @param setup the settings of the test program. Both programs run in one boot, so they get the same boot settings
     *     and swap device
     */
    public Program allocatingProgram(Call setup) {
        Program program = Program.parse("setup pages=%1$d; mmap len=%1$d; store len=%1$d data=1".formatted(pages));
        return new Program(
                Runner.bootSetup(setup).with(Arg.PAGES, pages).with(Arg.SWAP, setup.get(Arg.SWAP)), program.calls());
    }

    /** The program with a sleep as its first call, and with longer waits. */
    public Program delay(Program program) {
        Program sleeping = new Program(program.setup(), List.of(Call.of(CallType.SLEEP))).followedBy(program.calls());
        return sleeping.map(call -> call.with(Arg.WAIT, Math.min(Arg.WAIT.max(), call.get(Arg.WAIT) + micros)));
    }
}
