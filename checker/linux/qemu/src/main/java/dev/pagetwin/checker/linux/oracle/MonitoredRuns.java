package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.observe.Usage;
import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.Set;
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

    /** Judges a user's executable in slices of its trace. Each is then dropped, so a long run needs no more memory. */
    private static final class SliceJudge {
        private final Runner runner;
        private final SlicedMmuRules mmuRules;

        /** The kernel's console output in which no crash was found. */
        private final StringBuilder log = new StringBuilder();

        private final Set<ExecutorError> errors = new LinkedHashSet<>();

        private String unsearchedConsole = "";

        private long instructionCount;

        private long stateCount;

        SliceJudge(Runner runner, SlicedMmuRules mmuRules) {
            this.runner = runner;
            this.mmuRules = mmuRules;
        }

        @Nullable
        Failure judge(Trace slice, boolean isLast) {
            errors.addAll(slice.executorErrors());
            instructionCount += slice.instructionCount();
            stateCount += slice.states().size();
            slice.addCoverageSincePauseTo(runner.coverage());
            Failure failure = findCrash(slice, isLast);
            if (failure == null) {
                failure = mmuRules.check(slice.mmu());
            }
            if (failure == null) {
                failure = StateChecks.of(slice.states()).failure();
            }
            // The calls of a user's program are not known.
            return failure == null ? null : failure.withCall(Failure.NO_CALL);
        }

        /**
         * A crash report may span slices, so the search waits for a quiet slice, the end of the run, or the output
         * limit.
         */
        private @Nullable Failure findCrash(Trace slice, boolean isLast) {
            unsearchedConsole += slice.console();
            // An end other than DONE, such as a panic or a stall, means that no more output will come.
            boolean isStillPrinting = !isLast && !slice.console().isEmpty() && slice.end() == Trace.End.DONE;
            if (isStillPrinting && unsearchedConsole.length() <= MonitoredRuns.MAX_OUTPUT) {
                return null;
            }
            Failure crash = Crashes.find(
                    slice,
                    unsearchedConsole,
                    Failure.NO_CALL,
                    stack -> runner.symbols().stack(stack));
            if (crash == null && log.length() < MonitoredRuns.MAX_OUTPUT) {
                log.append(unsearchedConsole);
            }
            unsearchedConsole = "";
            return crash;
        }

        String describeChecks() {
            String checked = String.format(
                    Locale.ROOT,
                    "%,d instructions, %,d MMU events, %,d states",
                    instructionCount,
                    mmuRules.eventCount(),
                    stateCount);
            OptionalInt bbmLevel = mmuRules.bbmLevel();
            if (bbmLevel.isPresent()) {
                checked += "; BBM level " + bbmLevel.getAsInt();
            }
            for (ExecutorError error :
                    ExecutorError.added(runner.vm().bootTrace().executorErrors(), List.copyOf(errors))) {
                checked += "; " + error;
            }
            return checked;
        }

        long instructionCount() {
            return instructionCount;
        }

        String log() {
            return log.toString();
        }
    }
}
