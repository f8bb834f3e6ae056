package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.observe.Usage;
import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Takes one reading of the leak counters. A read can fail or crash the kernel; after a crash, no file is read. */
final class CounterReader {
    /** In average calls, as {@link Runner#cost()}. */
    private static final int READING_COST = 30;

    private final Runner runner;
    private final List<ExecutorError> errors = new ArrayList<>();

    private @Nullable Failure crash;

    CounterReader(Runner runner) {
        this.runner = runner;
    }

    /** Undoes the last program's settings by running {@code neutralSetup}, and lets the kernel settle first. */
    static CounterReading settleAndRead(Runner runner, Call neutralSetup) {
        runner.addCost(READING_COST);
        Outcome afterSetup = runner.runNext(new Program(neutralSetup, List.of()), /* profile= */ false);
        if (afterSetup.hasCrashed()) {
            return CounterReading.ofCrash(afterSetup.failure());
        }
        runner.errorsBetweenPrograms().addAll(afterSetup.trace().executorErrors());
        Trace deferredWork = runner.vm().settle();
        Failure crash = runner.findFailureOutsideCalls(deferredWork);
        runner.errorsBetweenPrograms().addAll(deferredWork.executorErrors());
        return crash == null ? readSettled(runner, deferredWork.console()) : CounterReading.ofCrash(crash);
    }

    /** {@code recentConsole} is what the kernel has printed while it settled. */
    static CounterReading readSettled(Runner runner, String recentConsole) {
        CounterReader reader = new CounterReader(runner);
        CounterReading reading = reader.read(recentConsole);
        runner.errorsBetweenPrograms().addAll(reader.errors());
        return reading;
    }

    /** Afterwards the caller must collect the {@link #errors()}. */
    CounterReading read(String recentConsole) {
        Usage usage = Usage.read(this::textOf, recentConsole, runner.vm().pageSize());
        return crash == null ? CounterReading.of(usage) : CounterReading.ofCrash(crash);
    }

    List<ExecutorError> errors() {
        return errors;
    }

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
