package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.guest.observe.Usage;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.spec.monitor.Breach;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs a user's own program in a guest, and watches the kernel meanwhile. The program's calls are unknown, so their
 * results cannot be judged. Instead:
 *
 * <ol>
 *   <li>The program runs once. The guest reports what the kernel does in <i>slices</i> of a few million instructions,
 *       and a {@link SliceJudge} looks in each slice for crashes, broken TLB rules and broken invariants.
 *   <li>If nothing has failed, the program is repeated for as long as one of the kernel's leak counters grows, such as
 *       the number of objects in a slab cache.
 *   <li>If a TLB rule was broken, a second pass repeats all of this. It collects the kernel stacks for the report,
 *       which the first pass did not keep.
 * </ol>
 */
public final class ProgramMonitor {
    private static final int MEGABYTE = 1 << 20;

    /** The limit on the program's output and on the kernel's log, in characters. */
    static final int MAX_OUTPUT = 4 * MEGABYTE;

    /** Matches /proc/meminfo if some page is hardware-poisoned. */
    private static final Pattern POISONED_PAGES = Pattern.compile("HardwareCorrupted: +[1-9]");

    /**
     * The unit of the delay before the program starts. A caller can vary a run by choosing another multiple of this
     * delay. The unit is not a multiple of the timer tick, so each choice makes the timer interrupts hit the program at
     * other places.
     */
    private static final int START_INTERVAL_MICROSECONDS = 412_300;

    /** The wait status of a program that has not ended. */
    private static final long NOT_ENDED = -1;

    /** The guest reports the end of the whole program as the end of the call with this number. */
    private static final int WHOLE_PROGRAM_CALL = 0;

    /** A listener for the progress and the output of a run. It can also interrupt the run. */
    @FunctionalInterface
    public interface Watcher {
        /** Gets the number of instructions that have run so far. Returns false to interrupt the run. */
        boolean shouldContinue(long instructions);

        /**
         * Gets what the program has printed lately, one character for each byte. Called only during the first
         * run, and only while nothing has failed.
         */
        default void onOutput(String text) {}
    }

    private final Runner runner;

    /** The number of instructions that each run of the program may take. */
    private final long budget;

    private final Watcher watcher;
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

    /** False once the leak check repeats the program. */
    private boolean isFirstRun = true;

    private ProgramMonitor(Runner runner, long budget, Watcher watcher, SlicedMmuRules mmuRules) {
        this.runner = runner;
        this.budget = budget;
        this.watcher = watcher;
        this.mmuRules = mmuRules;
        this.sliceJudge = new SliceJudge(runner, mmuRules);
    }

    /**
     * Runs the user's program, which is already in the guest's file system, from the state right after the boot. Adds
     * the kernel code that runs to the runner's coverage.
     *
     * @param start the delay before the program starts, in units of {@link #START_INTERVAL_MICROSECONDS}
     * @param checksLeaks whether to repeat the program for as long as a leak counter grows
     * @param budget the number of instructions that each run of the program may take
     * @throws GuestException if QEMU fails, or the run is interrupted
     */
    public static Execution run(Runner runner, int start, boolean checksLeaks, long budget, Watcher watcher) {
        SlicedMmuRules firstPass = SlicedMmuRules.firstPass(runner);
        Execution execution = new ProgramMonitor(runner, budget, watcher, firstPass).execute(start, checksLeaks);
        Breach brokenTlbRule = firstPass.breach();
        if (brokenTlbRule == null) {
            return execution;
        }
        // The user has already seen the program's output, so the second pass reports only its progress.
        Watcher progressOnly = watcher::shouldContinue;
        SlicedMmuRules secondPass = SlicedMmuRules.secondPass(runner, brokenTlbRule);
        return new ProgramMonitor(runner, budget, progressOnly, secondPass).execute(start, checksLeaks);
    }

    /** Runs the program, and then checks for leaks if asked to. */
    private Execution execute(int start, boolean checksLeaks) {
        runner.vm().reset();
        Usage usageAtBoot = checksLeaks ? readCounters(/* recentConsole= */ "") : Usage.NONE;
        // Reading the counters has changed the guest, so go back to the state after the boot.
        runner.vm().reset();
        long waitStatus = runOnce(start * START_INTERVAL_MICROSECONDS);
        // The report is about the first run. So save its output and its totals before the leak check repeats the
        // program.
        isFirstRun = false;
        String firstOutput = output.toString();
        String firstLog = sliceJudge.log();
        String checked = sliceJudge.describeChecks();
        if (checksLeaks && hasPassedSoFar()) {
            checked += "; " + findLeaks(usageAtBoot);
        }
        return new Execution(
                firstOutput, firstLog, waitStatus, failures, exceededLimit, checked, mmuRules.rulesForReview());
    }

    /**
     * Runs the program after a delay in microseconds. Returns its wait status, or a negative number if it has not
     * ended.
     */
    private long runOnce(int delay) {
        long limit = sliceJudge.instructionCount() + budget;
        output.setLength(0);
        // The VM returns the trace in slices: execute() the first, and proceed() each further slice.
        Trace.Completion completion = judgeSlice(runner.vm().execute(delay), /* isLast= */ false);
        while (completion == null && hasPassedSoFar()) {
            if (sliceJudge.instructionCount() > limit) {
                exceededLimit = String.format(Locale.ROOT, "%,d instructions", budget);
            } else if (output.length() > MAX_OUTPUT) {
                exceededLimit = MAX_OUTPUT / MEGABYTE + " MB of output";
            } else {
                completion = judgeSlice(runner.vm().proceed(), /* isLast= */ false);
            }
        }
        // The executor reports a negative result if the program has run out of time.
        if (completion != null && completion.seen().result() < 0) {
            exceededLimit = Protocol.COMMAND_SECONDS + " seconds of guest time";
        }
        if (hasPassedSoFar()) {
            Trace deferredWork = runner.vm().settle();
            consoleAfterRun = deferredWork.console();
            judgeSlice(deferredWork, /* isLast= */ true);
        }
        return completion == null ? NOT_ENDED : completion.seen().result();
    }

    /** Judges one slice. If the program has ended in it, returns the completion with its wait status, and else null. */
    private Trace.@Nullable Completion judgeSlice(Trace slice, boolean isLast) {
        output.append(slice.allText());
        Failure failure = sliceJudge.judge(slice, isLast);
        if (failure != null) {
            failures.add(failure);
        }
        if (isFirstRun && hasPassedSoFar()) {
            watcher.onOutput(slice.allText());
        }
        if (!watcher.shouldContinue(sliceJudge.instructionCount())) {
            throw new GuestException("interrupted");
        }
        return slice.completion(WHOLE_PROGRAM_CALL);
    }

    /**
     * Repeats the program for as long as a leak counter keeps moving. Each counter that never stops is recorded as a
     * leak. Returns a phrase for the report that says what was checked.
     */
    private String findLeaks(Usage usageAtBoot) {
        // Read the counters before hasPoisonedPages() reads /proc/meminfo. Reading a file may trigger a warning that is
        // printed only once, and only readCounters() checks for warnings.
        Usage usage = readCounters(consoleAfterRun);
        if (hasPassedSoFar() && hasPoisonedPages()) {
            // A poisoned page is never used again, so it would look like a leak.
            return "no leak check, since it poisons pages";
        }
        // The counters that are still suspected, each with the smallest amount by which a run has moved it.
        Map<LeakCounter, Long> smallestDrift = usage.driftSince(usageAtBoot);
        int runs = 1;
        while (runs <= Runner.LEAK_READINGS && !smallestDrift.isEmpty()) {
            runOnce(/* delay= */ 0);
            runs++;
            Usage before = usage;
            // After a failure, the empty reading makes all counters seem to stand still, which ends the loop.
            usage = hasPassedSoFar() ? readCounters(consoleAfterRun) : Usage.NONE;
            Map<LeakCounter, Long> latest = usage.driftSince(before);
            // Stop suspecting the counters that have stood still, but only from the third run on. The second run frees
            // memory that the first run has left behind, which could hide a small leak.
            boolean isThirdRunOrLater = runs >= 3;
            if (isThirdRunOrLater || !hasPassedSoFar()) {
                smallestDrift.keySet().retainAll(latest.keySet());
            }
            smallestDrift.replaceAll((counter, amount) -> Math.min(amount, latest.getOrDefault(counter, amount)));
        }
        // reported() leaves out a counter whose growth another leak explains.
        failures.addAll(Leaks.of(smallestDrift, runner.vm()).reported());
        return "leak check over " + Phrases.count(runs, "run");
    }

    private boolean hasPoisonedPages() {
        return POISONED_PAGES.matcher(runner.vm().read("/proc/meminfo").allText()).find();
    }

    /**
     * Reads the leak counters. If reading them crashes the kernel, adds that crash to the failures.
     * {@code recentConsole} is what the kernel has printed during its deferred work.
     */
    private Usage readCounters(String recentConsole) {
        CounterReading reading = CounterReader.readSettled(runner, recentConsole);
        Failure crash = reading.crash();
        if (crash != null) {
            failures.add(crash);
        }
        return reading.usage();
    }

    /** Whether nothing has failed so far, and no limit was exceeded. */
    private boolean hasPassedSoFar() {
        return failures.isEmpty() && mmuRules.breach() == null && exceededLimit.isEmpty();
    }
}
