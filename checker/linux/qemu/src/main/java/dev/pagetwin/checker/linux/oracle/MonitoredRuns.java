package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.observe.Usage;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs a user's own program once or several times, and has a {@link SliceJudge} check each slice of the trace. */
final class MonitoredRuns {
    private static final int MEGABYTE = 1 << 20;

    /** The limit on the program's output and on the kernel's log, in characters. */
    static final int MAX_OUTPUT = 4 * MEGABYTE;

    private static final long NOT_ENDED = -1;

    /** The guest reports the end of the whole program as the end of the call with this number. */
    private static final int WHOLE_PROGRAM_CALL = 0;

    private final Runner runner;

    /** The number of instructions that each run of the program may take. */
    private final long budget;

    private final SlicedMmuRules mmuRules;
    private final SliceJudge sliceJudge;

    private final StringBuilder output = new StringBuilder();

    private final List<Failure> failures = new ArrayList<>();

    /** What the kernel has printed during its deferred work after the last run. */
    private String consoleAfterRun = "";

    private String exceededLimit = "";

    MonitoredRuns(Runner runner, long budget, SlicedMmuRules mmuRules) {
        this.runner = runner;
        this.budget = budget;
        this.mmuRules = mmuRules;
        this.sliceJudge = new SliceJudge(runner, mmuRules);
    }

    /** {@code delay} is in microseconds. Returns the wait status, or a negative number if the program has not ended. */
    long runOnce(int delay, ProgramMonitor.Watcher watcher) {
        long limit = sliceJudge.instructionCount() + budget;
        output.setLength(0);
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

    /** A crash during the reading is added to the failures. */
    Usage readCounters() {
        CounterReading reading = CounterReader.readSettled(runner, consoleAfterRun);
        Failure crash = reading.crash();
        if (crash != null) {
            failures.add(crash);
        }
        return reading.usage();
    }

    boolean hasPassedSoFar() {
        return failures.isEmpty() && mmuRules.breach() == null && exceededLimit.isEmpty();
    }

    String output() {
        return output.toString();
    }

    String kernelLog() {
        return sliceJudge.log();
    }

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
