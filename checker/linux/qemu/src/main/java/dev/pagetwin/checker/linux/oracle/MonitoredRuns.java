package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.observe.Usage;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs a user's own program in a guest, once or several times in a row, and collects the kernel's failures. The guest
 * reports what the kernel does in <i>slices</i> of a few million instructions, and a {@link SliceJudge} checks each.
 */
final class MonitoredRuns {
    private static final int MEGABYTE = 1 << 20;

    /** The limit on the program's output and on the kernel's log, in characters. */
    static final int MAX_OUTPUT = 4 * MEGABYTE;

    /** The wait status of a program that has not ended. */
    private static final long NOT_ENDED = -1;

    /** The guest reports the end of the whole program as the end of the call with this number. */
    private static final int WHOLE_PROGRAM_CALL = 0;

    private final Runner runner;

    /** The number of instructions that each run of the program may take. */
    private final long budget;

    private final SlicedMmuRules mmuRules;
    private final SliceJudge sliceJudge;

    /** What the program has printed in its current run. */
    private final StringBuilder output = new StringBuilder();

    /** The failures of all runs so far. */
    private final List<Failure> failures = new ArrayList<>();

    /** What the kernel has printed during its deferred work after the last run. */
    private String consoleAfterRun = "";

    /** The limit that has cut the run short, such as "4 MB of output"; empty if no limit has. */
    private String exceededLimit = "";

    MonitoredRuns(Runner runner, long budget, SlicedMmuRules mmuRules) {
        this.runner = runner;
        this.budget = budget;
        this.mmuRules = mmuRules;
        this.sliceJudge = new SliceJudge(runner, mmuRules);
    }

    /**
     * Runs the program after a delay in microseconds. Returns its wait status, or a negative number if it has not
     * ended.
     */
    long runOnce(int delay, ProgramMonitor.Watcher watcher) {
        long limit = sliceJudge.instructionCount() + budget;
        output.setLength(0);
        // The VM returns the trace in slices: the first from the start, and one from each continuation.
        Trace.Completion completion = judgeSlice(runner.vm().startExecutable(delay), /* isLast= */ false, watcher);
        while (completion == null && hasPassedSoFar()) {
            if (sliceJudge.instructionCount() > limit) {
                exceededLimit = String.format(Locale.ROOT, "%,d instructions", budget);
            } else if (output.length() > MAX_OUTPUT) {
                exceededLimit = MAX_OUTPUT / MEGABYTE + " MB of output";
            } else {
                completion = judgeSlice(runner.vm().continueExecutable(), /* isLast= */ false, watcher);
            }
        }
        // The guest reports a negative result if the program has run out of time.
        if (completion != null && completion.seen().result() < 0) {
            exceededLimit = Protocol.COMMAND_SECONDS + " seconds of guest time";
        }
        if (hasPassedSoFar()) {
            Trace deferredWork = runner.vm().settle();
            consoleAfterRun = deferredWork.console();
            judgeSlice(deferredWork, /* isLast= */ true, watcher);
        }
        return completion == null ? NOT_ENDED : completion.seen().result();
    }

    /** Judges one slice. If the program has ended in it, returns the completion with its wait status, and else null. */
    private Trace.@Nullable Completion judgeSlice(Trace slice, boolean isLast, ProgramMonitor.Watcher watcher) {
        output.append(slice.allText());
        Failure failure = sliceJudge.judge(slice, isLast);
        if (failure != null) {
            failures.add(failure);
        }
        if (hasPassedSoFar()) {
            watcher.onOutput(slice.allText());
        }
        if (!watcher.shouldContinue(sliceJudge.instructionCount())) {
            throw new GuestException("interrupted");
        }
        return slice.completion(WHOLE_PROGRAM_CALL);
    }

    /** Reads the kernel's leak counters. If that crashes the kernel, adds the crash to the failures. */
    Usage readCounters() {
        CounterReading reading = CounterReader.readSettled(runner, consoleAfterRun);
        Failure crash = reading.crash();
        if (crash != null) {
            failures.add(crash);
        }
        return reading.usage();
    }

    /** Whether nothing has failed so far, and no limit was exceeded. */
    boolean hasPassedSoFar() {
        return failures.isEmpty() && mmuRules.breach() == null && exceededLimit.isEmpty();
    }

    /** Returns what the latest run has printed. */
    String output() {
        return output.toString();
    }

    /** Returns the kernel's log so far. */
    String kernelLog() {
        return sliceJudge.log();
    }

    /** Returns a phrase for the report that says what has been checked so far. */
    String describeChecks() {
        return sliceJudge.describeChecks();
    }

    List<Failure> failures() {
        return failures;
    }

    String exceededLimit() {
        return exceededLimit;
    }
}
