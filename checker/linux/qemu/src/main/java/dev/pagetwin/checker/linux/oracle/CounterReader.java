package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.observe.Usage;
import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Takes one reading of a guest's <i>leak counters</i>: the numbers in /proc and /sys that keep growing if the kernel
 * leaks, such as the objects in a slab cache. Reading such a file runs kernel code, so the read can return an error or
 * crash the kernel. After a crash, no further file is read.
 */
final class CounterReader {
    /** The work that one reading adds to {@link Runner#cost()}: as much as 30 average calls of a test program. */
    private static final int READING_COST = 30;

    private final Runner runner;
    private final List<ExecutorError> errors = new ArrayList<>();

    /** The crash during this reading, or null. */
    private @Nullable Failure crash;

    CounterReader(Runner runner) {
        this.runner = runner;
    }

    /**
     * Undoes the settings of the last test program, lets the kernel finish its deferred work ("settle"), and reads the
     * counters.
     *
     * @param neutralSetup the settings to go back to. They are applied by running a test program that has no calls
     */
    static CounterReading settleAndRead(Runner runner, Call neutralSetup) {
        runner.addCost(READING_COST);
        Outcome afterSetup = runner.runNext(new Program(neutralSetup, List.of()), /* profile= */ false);
        if (afterSetup.hasCrashed()) {
            return CounterReading.ofCrash(afterSetup.failure());
        }
        runner.errorsBetweenPrograms().addAll(afterSetup.trace().executorErrors());
        Trace deferredWork = runner.vm().settle();
        Failure crash = runner.traceJudge().findFailureOutsideCalls(deferredWork);
        runner.errorsBetweenPrograms().addAll(deferredWork.executorErrors());
        return crash == null ? readSettled(runner, deferredWork.console()) : CounterReading.ofCrash(crash);
    }

    /**
     * Reads the counters of a kernel that has finished its deferred work, and passes any errors on to the runner.
     *
     * @param recentConsole what the kernel has printed during that work
     */
    static CounterReading readSettled(Runner runner, String recentConsole) {
        CounterReader reader = new CounterReader(runner);
        CounterReading reading = reader.read(recentConsole);
        runner.errorsBetweenPrograms().addAll(reader.errors());
        return reading;
    }

    /**
     * Returns the counters, or the crash. Afterwards the caller must collect the {@link #errors()}.
     *
     * @param recentConsole what the kernel has printed during its deferred work
     */
    CounterReading read(String recentConsole) {
        Usage usage = Usage.read(this::textOf, recentConsole, runner.vm().pageSize());
        return crash == null ? CounterReading.of(usage) : CounterReading.ofCrash(crash);
    }

    /** The reads that the kernel has refused. */
    List<ExecutorError> errors() {
        return errors;
    }

    /** Returns the contents of a file of the guest, and records any error or crash. Empty after an earlier crash. */
    private String textOf(String path) {
        if (crash != null) {
            return "";
        }
        Trace trace = runner.vm().read(path);
        trace.addCoverageSincePauseTo(runner.coverage());
        errors.addAll(trace.executorErrors());
        Failure found =
                Crashes.find(trace, Failure.NO_CALL, stack -> runner.symbols().stack(stack));
        crash = found == null ? null : found.whileReading(path);
        return trace.allText();
    }
}
