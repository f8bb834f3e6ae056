package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.guest.observe.Usage;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.spec.monitor.Breach;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs a user's own program in a guest, and watches the kernel meanwhile. The program's calls are unknown, so their
 * results cannot be judged. Instead:
 *
 * <ol>
 *   <li>The program runs once, while {@link MonitoredRuns} looks for crashes, broken TLB rules and broken invariants.
 *   <li>If nothing has failed, the program is repeated while one of the kernel's leak counters grows, such as the
 *       number of objects in a slab cache, but at most {@link Runner#LEAK_READINGS} times.
 *   <li>If a TLB rule was broken, a second pass repeats all of this. It collects the kernel stacks for the report,
 *       which the first pass did not keep.
 * </ol>
 */
public final class ProgramMonitor {
    /** Matches /proc/meminfo if some page is hardware-poisoned. */
    private static final Pattern POISONED_PAGES = Pattern.compile("HardwareCorrupted: +[1-9]");

    /**
     * To vary a run, a caller delays the program's start by 0, 1, 2 or more of these steps. A step is not a whole
     * number of timer ticks, so with each delay the timer interrupts hit the program at other places.
     */
    private static final int DELAY_STEP_MICROSECONDS = 412_300;

    /**
     * The first run whose reading can clear a counter of suspicion. The second run frees memory that the first has left
     * behind, which could hide a small leak.
     */
    private static final int FIRST_STEADY_RUN = 3;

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

    private final Watcher watcher;
    private final SlicedMmuRules mmuRules;
    private final MonitoredRuns runs;

    /** The leaks that {@link #checkLeaks} has found. */
    private final List<Failure> leaks = new ArrayList<>();

    private ProgramMonitor(Runner runner, long budget, Watcher watcher, SlicedMmuRules mmuRules) {
        this.runner = runner;
        this.watcher = watcher;
        this.mmuRules = mmuRules;
        this.runs = new MonitoredRuns(runner, budget, mmuRules);
    }

    /**
     * Runs the user's program, which is already in the guest's file system, from the state right after the boot. Adds
     * the kernel code that runs to the runner's coverage.
     *
     * @param delaySteps the delay before the program starts, in units of {@link #DELAY_STEP_MICROSECONDS}
     * @param checksLeaks whether to repeat the program for as long as a leak counter grows
     * @param budget the number of instructions that each run of the program may take
     * @throws GuestException if QEMU fails, or the run is interrupted
     */
    public static Execution run(Runner runner, int delaySteps, boolean checksLeaks, long budget, Watcher watcher) {
        SlicedMmuRules firstPass = SlicedMmuRules.firstPass(runner);
        Execution execution = new ProgramMonitor(runner, budget, watcher, firstPass).execute(delaySteps, checksLeaks);
        Breach brokenTlbRule = firstPass.breach();
        if (brokenTlbRule == null) {
            return execution;
        }
        // The user has already seen the program's output, so the second pass reports only its progress.
        Watcher progressOnly = watcher::shouldContinue;
        SlicedMmuRules secondPass = SlicedMmuRules.secondPass(runner, brokenTlbRule);
        return new ProgramMonitor(runner, budget, progressOnly, secondPass).execute(delaySteps, checksLeaks);
    }

    /** Runs the program, and then checks for leaks if asked to. */
    private Execution execute(int delaySteps, boolean checksLeaks) {
        runner.vm().reset();
        Usage usageAtBoot = checksLeaks ? runs.readCounters() : Usage.NONE;
        // Reading the counters has changed the guest, so go back to the state after the boot.
        runner.vm().reset();
        long waitStatus = runs.runOnce(delaySteps * DELAY_STEP_MICROSECONDS, watcher);
        // The report is about the first run. So save its output and its totals before the leak check repeats the
        // program.
        String firstOutput = runs.output();
        String firstLog = runs.kernelLog();
        String checksText = runs.describeChecks();
        if (checksLeaks && runs.hasPassedSoFar()) {
            checksText += "; " + checkLeaks(usageAtBoot);
        }
        List<Failure> failures = new ArrayList<>(runs.failures());
        failures.addAll(leaks);
        return new Execution(
                firstOutput,
                firstLog,
                waitStatus,
                failures,
                runs.exceededLimit(),
                checksText,
                mmuRules.rulesForReview());
    }

    /**
     * Repeats the program for as long as a leak counter keeps moving. If a counter never stops, records a
     * leak. Returns a phrase for the report that says what was checked.
     */
    private String checkLeaks(Usage usageAtBoot) {
        // Read the counters before hasPoisonedPages() reads /proc/meminfo. Reading a file may trigger a warning that is
        // printed only once, and only readCounters() checks for warnings.
        Usage usage = runs.readCounters();
        if (runs.hasPassedSoFar() && hasPoisonedPages()) {
            // A poisoned page is never used again, so it would look like a leak.
            return "no leak check, since it poisons pages";
        }
        // The counters that are still suspected, each with the smallest amount by which a run has moved it.
        Map<LeakCounter, Long> suspects = usage.driftSince(usageAtBoot);
        int runCount = 1;
        while (runCount <= Runner.LEAK_READINGS && !suspects.isEmpty()) {
            Usage afterRun = runAgainAndReadCounters();
            runCount++;
            if (afterRun == null) {
                // Something has gone wrong, so no leak can be proved.
                suspects.clear();
                break;
            }
            Map<LeakCounter, Long> latest = afterRun.driftSince(usage);
            usage = afterRun;
            if (runCount >= FIRST_STEADY_RUN) {
                // Stop suspecting the counters that have stood still.
                suspects.keySet().retainAll(latest.keySet());
            }
            suspects.replaceAll((counter, amount) -> Math.min(amount, latest.getOrDefault(counter, amount)));
        }
        // One leak moves many counters, so reported() has only the most telling ones.
        leaks.addAll(Leaks.of(suspects, runner.vm()).reported());
        return "leak check over " + Phrases.count(runCount, "run");
    }

    /** Returns the counters after one more run, or null if the run or the reading has gone wrong. */
    private @Nullable Usage runAgainAndReadCounters() {
        Watcher progressOnly = watcher::shouldContinue;
        runs.runOnce(/* delay= */ 0, progressOnly);
        if (!runs.hasPassedSoFar()) {
            return null;
        }
        Usage usage = runs.readCounters();
        return runs.hasPassedSoFar() ? usage : null;
    }

    private boolean hasPoisonedPages() {
        return POISONED_PAGES
                .matcher(runner.vm().read("/proc/meminfo").allText())
                .find();
    }
}
