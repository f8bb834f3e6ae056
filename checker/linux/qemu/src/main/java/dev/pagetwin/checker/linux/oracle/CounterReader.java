package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.observe.Usage;
import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Reads the leak counters once, from the guest's files in /proc and /sys. Reading such a file runs kernel code, so it
 * can return an error or crash the kernel. After a crash, no further file is read.
 */
final class CounterReader {
    private final Runner runner;
    private final List<ExecutorError> errors = new ArrayList<>();
    private @Nullable Failure crash;

    CounterReader(Runner runner) {
        this.runner = runner;
    }

    /** Returns the counters, or the crash. {@code console} is what the kernel printed while it settled. */
    Runner.Reading read(String console) {
        Usage usage = Usage.read(this::textOf, console, runner.vm().pageSize());
        return new Runner.Reading(crash == null ? usage : Usage.NONE, crash);
    }

    /** The reads that the kernel has refused. */
    List<ExecutorError> errors() {
        return errors;
    }

    private String textOf(String path) {
        if (crash != null) {
            return "";
        }
        Trace trace = runner.vm().read(path);
        trace.addCoverageTo(runner.coverage());
        errors.addAll(trace.errors());
        Failure found = Crashes.find(trace, 0, stack -> runner.symbols().stack(stack));
        crash = found == null ? null : found.whileReading(path);
        return trace.text();
    }
}
