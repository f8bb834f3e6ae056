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
 * Runs a user's own program, whose calls are unknown, and watches for crashes, broken rules and leaks. After a broken
 * TLB rule, a second pass collects the kernel stacks that the first did not keep.
 */
public final class ProgramMonitor {
    private static final Pattern POISONED_PAGES = Pattern.compile("HardwareCorrupted: +[1-9]");

    /** Not a whole number of timer ticks, so that with each delay the interrupts hit the program at other places. */
    private static final int DELAY_STEP_MICROSECONDS = 412_300;

    /** The first run that can clear a counter. The second frees what the first has left, which could hide a leak. */
    private static final int FIRST_STEADY_RUN = 3;

    @FunctionalInterface
    public interface Watcher {
        /** Gets the number of instructions so far. Returns false to interrupt the run. */
        boolean shouldContinue(long instructions);

        /** Gets new output, one character for each byte. Called only in the first run, while nothing has failed. */
        default void onOutput(String text) {}
    }

    private final Runner runner;

    private final Watcher watcher;
    private final SlicedMmuRules mmuRules;
    private final MonitoredRuns runs;

    private final List<Failure> leaks = new ArrayList<>();

    private ProgramMonitor(Runner runner, long budget, Watcher watcher, SlicedMmuRules mmuRules) {
        this.runner = runner;
        this.watcher = watcher;
        this.mmuRules = mmuRules;
        this.runs = new MonitoredRuns(runner, budget, mmuRules);
    }

    /**
     * Runs the program, which must be in the guest, from the initial state. Adds to the runner's coverage.
     *
     * @param delaySteps in units of {@link #DELAY_STEP_MICROSECONDS}
     * @param budget in instructions for each run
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

    private Execution execute(int delaySteps, boolean checksLeaks) {
        runner.vm().reset();
        Usage usageAtBoot = checksLeaks ? runs.readCounters() : Usage.NONE;
        // Reading the counters has changed the guest, so go back to the state after the boot.
        runner.vm().reset();
        long waitStatus = runs.runOnce(delaySteps * DELAY_STEP_MICROSECONDS, watcher);
        // The report is about the first run, so save its output before the leak check repeats the program.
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

    /** Returns a phrase for the report that says what was checked. */
    private String checkLeaks(Usage usageAtBoot) {
        // Before hasPoisonedPages(): a read may trigger a one-time warning, and only readCounters() checks for that.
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
                suspects.clear();
                break;
            }
            Map<LeakCounter, Long> latest = afterRun.driftSince(usage);
            usage = afterRun;
            if (runCount >= FIRST_STEADY_RUN) {
                suspects.keySet().retainAll(latest.keySet());
            }
            suspects.replaceAll((counter, amount) -> Math.min(amount, latest.getOrDefault(counter, amount)));
        }
        leaks.addAll(Leaks.of(suspects, runner.vm()).reported());
        return "leak check over " + Phrases.count(runCount, "run");
    }

    /** Null if the run or the reading has gone wrong. */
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
