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
 * Changes when a program runs and which page frames it gets, as any harmless patch does.
 *
 * @param micros moves a program against the timer tick, and lets reclaim go on longer
 * @param pages the number of pages that are allocated and freed before the program
 */
public record Disturbance(int micros, int pages) {
    /** Three that lie far apart, for differences that fail no run. */
    public static final List<Disturbance> FEW =
            List.of(new Disturbance(300, 3), new Disturbance(1700, 17), new Disturbance(2900, 60));

    /** For failures: these span a timer tick, and a batch of the per-CPU page lists. */
    public static final List<Disturbance> SWEEP = IntStream.rangeClosed(1, 24)
            .mapToObj(i -> new Disturbance(170 * i, 3 * i))
            .toList();

    /** The disturbed programs, and the failure at the call where they would have it. */
    public Finding applyTo(Finding finding) {
        List<Program> earlier = new ArrayList<>(finding.earlier());
        earlier.add(earlier(finding.program().setup()));
        Failure failure = finding.failure();
        return new Finding(
                earlier, delay(finding.program()), failure.call() == 0 ? failure : failure.at(failure.call() + 1));
    }

    /** The program to run before one with this setup. */
    public Program earlier(Call setup) {
        Program program = Program.parse("setup pages=%1$d; mmap len=%1$d; store len=%1$d data=1".formatted(pages));
        return new Program(
                Runner.bootSettings(setup).with(Arg.PAGES, pages).with(Arg.SWAP, setup.get(Arg.SWAP)), program.calls());
    }

    /** The program with a sleep as its first call, and with longer waits. */
    public Program delay(Program program) {
        Program sleeping = new Program(program.setup(), List.of(Call.of(CallType.SLEEP))).then(program.calls());
        return sleeping.map(call -> call.with(Arg.WAIT, Math.min(Arg.WAIT.max(), call.get(Arg.WAIT) + micros)));
    }
}
