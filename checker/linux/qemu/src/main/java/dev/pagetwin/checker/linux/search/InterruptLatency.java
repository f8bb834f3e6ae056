package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Measures how many instructions later than its {@link Arg#DELAY} the interrupt of a race arrives. */
final class InterruptLatency {
    private static final int SAMPLES = 5;

    /** The delay, in instructions, that each race asks for. */
    private static final int REQUESTED_DELAY = 3000;

    /** Each mmap populates 64 pages, so that it is still running when the interrupt arrives. */
    private static final Program RACES = Program.parse("setup pages=64"
            + ("; mmap len=64 populate=yes race=1 delay=" + REQUESTED_DELAY + "; sleep").repeat(SAMPLES));

    private InterruptLatency() {}

    /**
     * In instructions, or 0 if no interrupt was seen. A median, since a timer tick or a kernel thread can delay one
     * greatly.
     */
    static int measure(Runner runner, Call setup) {
        int pages = RACES.setup().get(Arg.PAGES);
        Program races = new Program(setup.with(Arg.PAGES, pages), RACES.calls());
        runner.reset(setup);
        Trace trace = runner.vm().run(races, /* profile= */ true);
        List<Integer> latencies = new ArrayList<>();
        for (int sample = 0; sample < SAMPLES; sample++) {
            // Each race has two calls, the mmap first, and calls count from 1.
            int mmapCallNumber = 2 * sample + 1;
            int interruptTime = trace.firstInterruptDelay(mmapCallNumber);
            // A negative time means that no interrupt was seen.
            if (interruptTime >= 0) {
                latencies.add(interruptTime - REQUESTED_DELAY);
            }
        }
        Collections.sort(latencies);
        return latencies.isEmpty() ? 0 : latencies.get(latencies.size() / 2);
    }
}
