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

/**
 * Runs a user's own program in a guest, and watches the kernel meanwhile. The program's calls are unknown, so their
 * results cannot be judged. Instead:
 *
 * <ol>
 *   <li>The program runs once, while {@link MonitoredRuns} looks for crashes, broken TLB rules and broken invariants.
 *   <li>If nothing has failed, the program is repeated for as long as one of the kernel's leak counters grows, such as
 *       the number of objects in a slab cache.
 *   <li>If a TLB rule was broken, a second pass repeats all of this. It collects the kernel stacks for the report,
 *       which the first pass did not keep.
 * </ol>
 */
public final class ProgramMonitor {
    /** Matches /proc/meminfo if some page is hardware-poisoned. */
    private static final Pattern POISONED_PAGES = Pattern.compile("HardwareCorrupted: +[1-9]");

    /**
     * The unit of the delay before the program starts. A caller can vary a run by choosing another multiple of this
     * delay. The unit is not a multiple of the timer tick, so each choice makes the timer interrupts hit the program at
     * other places.
     */
    private static final int START_INTERVAL_MICROSECONDS = 412_300;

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
        Usage usageAtBoot = checksLeaks ? runs.readCounters() : Usage.NONE;
        // Reading the counters has changed the guest, so go back to the state after the boot.
        runner.vm().reset();
        long waitStatus = runs.runOnce(start * START_INTERVAL_MICROSECONDS, watcher);
        // The report is about the first run. So save its output and its totals before the leak check repeats the
        // program.
        String firstOutput = runs.output();
        String firstLog = runs.kernelLog();
        String checked = runs.describeChecks();
        if (checksLeaks && runs.hasPassedSoFar()) {
            checked += "; " + checkLeaks(usageAtBoot);
        }
        List<Failure> failures = new ArrayList<>(runs.failures());
        failures.addAll(leaks);
        return new Execution(
                firstOutput, firstLog, waitStatus, failures, runs.exceededLimit(), checked, mmuRules.rulesForReview());
    }

    /**
     * Repeats the program for as long as a leak counter keeps moving. Each counter that never stops is recorded as a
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
        Watcher progressOnly = watcher::shouldContinue;
        while (runCount <= Runner.LEAK_READINGS && !suspects.isEmpty()) {
            Usage before = usage;
            runs.runOnce(/* delay= */ 0, progressOnly);
            runCount++;
            if (runs.hasPassedSoFar()) {
                usage = runs.readCounters();
            }
            if (!runs.hasPassedSoFar()) {
                // The run or the reading has gone wrong, so no leak can be proved.
                suspects.clear();
                break;
            }
            Map<LeakCounter, Long> latest = usage.driftSince(before);
            // Stop suspecting the counters that have stood still, but only from the third run on. The second run frees
            // memory that the first run has left behind, which could hide a small leak.
            if (runCount >= 3) {
                suspects.keySet().retainAll(latest.keySet());
            }
            suspects.replaceAll((counter, amount) -> Math.min(amount, latest.getOrDefault(counter, amount)));
        }
        // reported() leaves out a counter whose growth another leak explains.
        leaks.addAll(Leaks.of(suspects, runner.vm()).reported());
        return "leak check over " + Phrases.count(runCount, "run");
    }

    private boolean hasPoisonedPages() {
        return POISONED_PAGES.matcher(runner.vm().read("/proc/meminfo").allText()).find();
    }
}
