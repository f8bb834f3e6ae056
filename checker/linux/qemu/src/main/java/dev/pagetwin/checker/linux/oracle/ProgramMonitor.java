package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.guest.observe.Usage;
import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.MmuTrace;
import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.spec.monitor.Breach;
import dev.pagetwin.spec.monitor.Exemption;
import dev.pagetwin.spec.monitor.MmuChecks;
import dev.pagetwin.spec.monitor.MmuEvent;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs a user's own program in a guest, and watches the kernel meanwhile. The program's calls are unknown, so only
 * these checks apply: crashes, the rules for page tables and TLBs, the invariants on the kernel's state, and leaks.
 *
 * <p>The guest's <i>trace</i> is all that it reports: console output, coverage, <i>MMU events</i> (stores to page
 * tables, TLB flushes and barriers), and <i>states</i>, which are dumps of the kernel's pages for the invariants. The
 * guest delivers its trace in <i>slices</i> of some million instructions. Each slice is judged and then dropped, so
 * that a long run needs no more memory than a short one. The program may run several times:
 *
 * <ul>
 *   <li>The leak check repeats it for as long as a leak counter grows.
 *   <li>If a TLB rule is broken, which is called a <i>breach</i>, the report needs the kernel stacks of events in
 *       slices that were already dropped. So a second monitor repeats the whole run. Runs are deterministic, so the
 *       second monitor meets the same events, and this time keeps their stacks.
 * </ul>
 *
 * <p>A <i>leak counter</i> is a number that the kernel shows, such as the objects of a slab cache. Before it is read,
 * the kernel <i>settles</i>: it finishes its deferred work.
 */
public final class ProgramMonitor {
    private static final int MEGABYTE = 1 << 20;

    /** The limit on the program's output and on the kernel's log, in characters. */
    private static final int MAX_OUTPUT = 4 * MEGABYTE;

    /** Matches /proc/meminfo if some page is hardware-poisoned. */
    private static final Pattern POISONED_PAGES = Pattern.compile("HardwareCorrupted: +[1-9]");

    /**
     * A caller can vary a run by starting the program later: with start number n, the guest first waits n times this
     * long. The interval is not a multiple of the timer tick, so the timer interrupts hit the program at other places
     * for each n.
     */
    private static final int START_INTERVAL_MICROSECONDS = 412_300;

    /** The wait status of a program that has not ended. */
    private static final long NOT_ENDED = -1;

    /** Is told the progress and the output of a run, and can interrupt it. */
    @FunctionalInterface
    public interface Watcher {
        /** Gets the instructions so far, and returns false to interrupt. */
        boolean goesOn(long instructions);

        /**
         * Gets what the program has printed in one slice, one character for each byte. Called only during the first
         * run, and only while nothing has failed.
         */
        default void printed(String text) {}
    }

    private final Runner runner;

    /** The instructions that each run of the program may take. */
    private final long budget;

    private final Watcher watcher;

    /**
     * Checks the rules for page tables and TLBs, and keeps its state from one slice to the next. It needs
     * {@link #bbmLevel}, which comes with the MMU events. So it is null until the first event.
     */
    private MmuChecks.@Nullable Feed ruleChecker;

    /** The CPU's level of FEAT_BBM, which says how far it relaxes Arm's break-before-make rule. */
    private int bbmLevel;

    /**
     * The rules that were broken without known harm. They are not failures, but the report asks the user to review
     * them.
     */
    private List<String> forReview = List.of();

    /**
     * In the second monitor, the events of the breach that the first monitor has found. Their stacks are kept. Empty in
     * the first monitor.
     */
    private final List<MmuEvent> breachEvents;

    /** Where in the kernel each of the {@link #breachEvents} has happened, with its stack. */
    private final Map<MmuEvent, MmuTrace.Origin> origins = new IdentityHashMap<>();

    /** What the program has printed in its current run. */
    private final StringBuilder output = new StringBuilder();

    /** The kernel's console output in which no crash was found. */
    private final StringBuilder log = new StringBuilder();

    /** The failures of all runs so far. */
    private final List<Failure> failures = new ArrayList<>();

    /**
     * The errors of the executor. The executor is pagetwin's init process in the guest, which starts the user's
     * program.
     */
    private final Set<ExecutorError> errors = new LinkedHashSet<>();

    /** The first broken rule for page tables and TLBs, or null. */
    private @Nullable Breach breach;

    /** The console output that has not been searched for a crash yet. */
    private String pendingConsole = "";

    /** The console output while the kernel settled after the last run. */
    private String settlingConsole = "";

    /** The limit that has cut the run short, such as "4 MB of output"; empty if no limit has. */
    private String exceededLimit = "";

    /** False once the leak check repeats the program. */
    private boolean isFirstRun = true;

    // The totals of all slices so far.
    private long instructions;
    private long eventCount;
    private long stateCount;

    private ProgramMonitor(Runner runner, long budget, Watcher watcher, List<MmuEvent> breachEvents) {
        this.runner = runner;
        this.budget = budget;
        this.watcher = watcher;
        this.breachEvents = breachEvents;
    }

    /**
     * Runs the user's program, which is already in the guest's file system, from the state right after the boot. Adds
     * the kernel code that runs to the runner's coverage.
     *
     * @param start the number of the start time, from 0; see {@link #START_INTERVAL_MICROSECONDS}
     * @param leaks whether to repeat the program for as long as a leak counter grows
     * @param budget the instructions that each repetition may take
     * @throws GuestException if QEMU fails, or the run is interrupted
     */
    public static Execution run(Runner runner, int start, boolean leaks, long budget, Watcher watcher) {
        ProgramMonitor first = new ProgramMonitor(runner, budget, watcher, /* breachEvents= */ List.of());
        Execution execution = first.execute(start, leaks);
        Breach breach = first.breach;
        if (breach == null) {
            return execution;
        }
        // A second monitor repeats the run to collect the stacks for the report. The user has already seen the
        // program's output, so only the progress is passed on.
        Watcher progressOnly = watcher::goesOn;
        return new ProgramMonitor(runner, budget, progressOnly, eventsOf(breach)).execute(start, leaks);
    }

    /**
     * Returns the events that the report of a breach shows. A breach always has a store to a page table. It may also
     * have a TLB flush, and a later event at which the rule was finally broken.
     */
    private static List<MmuEvent> eventsOf(Breach breach) {
        List<MmuEvent> events = new ArrayList<>(List.of(breach.store()));
        MmuEvent flush = breach.flush();
        if (flush != null) {
            events.add(flush);
        }
        MmuEvent other = breach.other();
        if (other != null) {
            events.add(other);
        }
        return events;
    }

    /** Runs the program, and then checks for leaks if asked to. */
    private Execution execute(int start, boolean checksLeaks) {
        runner.vm().reset();
        // The values of the leak counters before the program has run.
        Usage initial = checksLeaks ? readCounters(/* recentOutput= */ "") : Usage.NONE;
        // Reading the counters has changed the guest, so go back to the initial state.
        runner.vm().reset();
        long waitStatus = runOnce(start * START_INTERVAL_MICROSECONDS);
        // The report is about the first run. So save its output and its totals before the leak check repeats the
        // program.
        isFirstRun = false;
        String firstOutput = output.toString();
        String firstLog = log.toString();
        String checked = describeChecks();
        if (checksLeaks && passes()) {
            checked += "; " + findLeaks(initial);
        }
        return new Execution(firstOutput, firstLog, waitStatus, failures, exceededLimit, checked, forReview);
    }

    /** Says for the report how much was checked so far, and lists the executor's errors that the boot did not have. */
    private String describeChecks() {
        String checked = String.format(
                Locale.ROOT, "%,d instructions, %,d MMU events, %,d states", instructions, eventCount, stateCount);
        if (ruleChecker != null) {
            checked += "; BBM level " + bbmLevel;
        }
        for (ExecutorError error : ExecutorError.added(runner.vm().bootTrace().errors(), List.copyOf(errors))) {
            checked += "; " + error;
        }
        return checked;
    }

    /**
     * Reads the leak counters. If reading them crashes the kernel, adds that crash to the failures.
     * {@code recentOutput} is the console output while the kernel settled.
     */
    private Usage readCounters(String recentOutput) {
        Runner.Reading reading = runner.readSettledCounters(recentOutput);
        Failure crash = reading.crash();
        if (crash != null) {
            failures.add(crash);
        }
        return reading.usage();
    }

    /** Whether nothing has failed so far, and no limit was exceeded. */
    private boolean passes() {
        return failures.isEmpty() && breach == null && exceededLimit.isEmpty();
    }

    /**
     * Runs the program after a delay in microseconds. Returns its wait status, or a negative number if it has not
     * ended.
     */
    private long runOnce(int delay) {
        long limit = instructions + budget;
        output.setLength(0);
        // execute() starts the program and returns the first slice, and proceed() returns each further slice. The
        // completion holds the wait status, and is null while the program runs.
        Trace.Completion completion = judgeSlice(runner.vm().execute(delay), /* last= */ false);
        while (completion == null && passes()) {
            if (instructions > limit) {
                exceededLimit = String.format(Locale.ROOT, "%,d instructions", budget);
            } else if (output.length() > MAX_OUTPUT) {
                exceededLimit = MAX_OUTPUT / MEGABYTE + " MB of output";
            } else {
                completion = judgeSlice(runner.vm().proceed(), /* last= */ false);
            }
        }
        // The executor reports a negative result if the program has run out of time.
        if (completion != null && completion.seen().result() < 0) {
            exceededLimit = Protocol.COMMAND_SECONDS + " seconds of guest time";
        }
        if (passes()) {
            Trace settling = runner.vm().settle();
            settlingConsole = settling.console();
            judgeSlice(settling, /* last= */ true);
        }
        return completion == null ? NOT_ENDED : completion.seen().result();
    }

    /**
     * Repeats the program for as long as a leak counter keeps moving. Each counter that never stops is recorded as a
     * leak. Returns a phrase for the report that says what was checked.
     */
    private String findLeaks(Usage initial) {
        // Read the counters before hasPoisonedPages() reads /proc/meminfo. Reading a file may trigger a warning that is
        // printed only once, and only readCounters() checks for warnings.
        Usage usage = readCounters(settlingConsole);
        if (passes() && hasPoisonedPages()) {
            // A poisoned page is never used again, so it would look like a leak.
            return "no leak check, since it poisons pages";
        }
        // The counters that are still suspected, each with the smallest amount by which a run has moved it.
        Map<LeakCounter, Long> smallestDrift = usage.driftSince(initial);
        int runs = 1;
        while (runs <= Runner.LEAK_READINGS && !smallestDrift.isEmpty()) {
            runOnce(/* delay= */ 0);
            runs++;
            Usage before = usage;
            usage = passes() ? readCounters(settlingConsole) : Usage.NONE;
            Map<LeakCounter, Long> latest = usage.driftSince(before);
            // Drop the counters that have stood still in this run. Do not drop them in the second run: it frees memory
            // that the first run has left behind, which could hide a small leak. After a failure, "latest" is empty, so
            // all counters are dropped and the loop ends.
            if (runs > 2 || !passes()) {
                smallestDrift.keySet().retainAll(latest.keySet());
            }
            smallestDrift.replaceAll((counter, amount) -> Math.min(amount, latest.getOrDefault(counter, amount)));
        }
        // reported() leaves out a counter whose growth another leak explains.
        failures.addAll(Leaks.of(smallestDrift, runner.vm()).reported());
        return "leak check over " + Phrases.count(runs, "run");
    }

    private boolean hasPoisonedPages() {
        return POISONED_PAGES.matcher(runner.vm().read("/proc/meminfo").text()).find();
    }

    /**
     * Applies all checks to one slice of the trace. Returns the program's result if it has ended in this slice, or else
     * null.
     *
     * @param last whether no further slice follows
     */
    private Trace.@Nullable Completion judgeSlice(Trace slice, boolean last) {
        errors.addAll(slice.errors());
        instructions += slice.instructions();
        stateCount += slice.states().size();
        output.append(slice.text());
        slice.addCoverageTo(runner.coverage());
        Failure failure = findCrash(slice, last);
        if (failure == null) {
            failure = applyRules(slice.mmu());
        }
        if (failure == null) {
            // Check the invariants on each dump of the kernel's state.
            failure = StateChecks.of(slice.states()).failure();
        }
        if (failure != null) {
            // Set the failure's call number to 0, for no call: the calls of a user's program have no numbers.
            failures.add(failure.at(0));
        }
        if (isFirstRun && passes()) {
            watcher.printed(slice.text());
        }
        if (!watcher.goesOn(instructions)) {
            throw new GuestException("interrupted");
        }
        // The executor reports the end of the whole program as the completion of call 0.
        return slice.completion(0);
    }

    /**
     * Returns a crash on the console, or null. The kernel's report of a crash may span several slices. So the console
     * output is collected until a slice prints nothing, and is searched only then.
     */
    private @Nullable Failure findCrash(Trace slice, boolean last) {
        pendingConsole += slice.console();
        // An end other than DONE, such as a panic or a stall, means that no more output will come.
        boolean stillPrinting = !last && !slice.console().isEmpty() && slice.end() == Trace.End.DONE;
        if (stillPrinting && pendingConsole.length() <= MAX_OUTPUT) {
            return null;
        }
        // The lambda turns the addresses of a stack into function names.
        Failure crash = Crashes.find(
                slice, pendingConsole, /* call= */ 0, stack -> runner.symbols().stack(stack));
        if (crash == null && log.length() < MAX_OUTPUT) {
            log.append(pendingConsole);
        }
        pendingConsole = "";
        return crash;
    }

    /**
     * Applies the rules for page tables and TLBs, and records the first breach. The first monitor always returns null.
     * The second monitor, which has the stacks, returns the breach as a failure.
     */
    private @Nullable Failure applyRules(MmuTrace mmu) {
        if (mmu.events().isEmpty()) {
            return null;
        }
        eventCount += mmu.events().size();
        boolean isFirstMonitor = breachEvents.isEmpty();
        // The second monitor keeps the stacks of the events in the breach.
        if (!isFirstMonitor) {
            for (int i = 0; i < mmu.events().size(); i++) {
                MmuEvent event = mmu.events().get(i);
                if (breachEvents.contains(event)) {
                    origins.put(event, mmu.origin(i));
                }
            }
        }
        MmuChecks.Feed checker = ruleChecker;
        if (checker == null) {
            bbmLevel = mmu.bbmLevel();
            // An exemption excuses a broken rule for certain calls, such as MADV_FREE dropping a dirty bit. The
            // program's calls are unknown, so all exemptions are granted.
            checker = new MmuChecks.Feed(bbmLevel, EnumSet.allOf(Exemption.class));
            ruleChecker = checker;
        }
        MmuChecks checks = checker.applyUntilFailure(mmu.events());
        forReview = checks.forReview();
        Breach first = checks.firstFailure();
        breach = first;
        return first == null || isFirstMonitor ? null : BreachReport.of(first, this::origin, runner.symbols());
    }

    /** Where an event of the breach has happened. The second monitor must have met the same events as the first. */
    private MmuTrace.Origin origin(MmuEvent event) {
        MmuTrace.Origin origin = origins.get(event);
        if (origin == null) {
            throw new GuestException("two runs of the program differ");
        }
        return origin;
    }
}
