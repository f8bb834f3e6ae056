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
 * <p>The guest delivers its trace in <i>slices</i>. Each slice is judged and then dropped, so that a long run needs no
 * more memory than a short one. The program may run several times:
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
    /** The limit on the program's output and on the kernel's log, in characters. */
    private static final int MAX_OUTPUT = 4 << 20;

    /** Matches /proc/meminfo if some page is hardware-poisoned. */
    private static final Pattern POISONED_PAGES = Pattern.compile("HardwareCorrupted: +[1-9]");

    /**
     * A caller can vary a run by starting the program later: start number n waits n times this long. The interval is no
     * multiple of a timer tick, so each start meets the ticks at another phase.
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

    /** Checks the rules for page tables and TLBs. Null until the first MMU event, which tells the CPU's BBM level. */
    private MmuChecks.@Nullable Feed rules;

    /** The CPU's level of FEAT_BBM, which says how far it relaxes Arm's break-before-make rule. */
    private int bbmLevel;

    /** The broken rules that are no failure, and only ask for review. */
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

    /** The errors of the executor, our program in the guest that starts the user's. */
    private final Set<ExecutorError> errors = new LinkedHashSet<>();

    /** The first broken rule for page tables and TLBs, or null. */
    private @Nullable Breach breach;

    /** The console output that has not been searched for a crash yet. */
    private String pendingConsole = "";

    /** The console output while the kernel settled after the last run. */
    private String settlingConsole = "";

    /** The limit that has cut the run short; empty if none has. */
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
     * Runs the program of a guest from the initial state, and adds to the runner's coverage.
     *
     * @param start the number of the start time, from 0; see {@link #START_INTERVAL_MICROSECONDS}
     * @param leaks whether to repeat it for as long as a leak counter grows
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
     * The events that the report of a breach shows: the store to the page table, and, if present, the flush and the
     * event that completes the breach.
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
        Usage initial = checksLeaks ? readCounters(/* recentOutput= */ "") : Usage.NONE;
        // Reading the counters has changed the guest, so go back to the initial state.
        runner.vm().reset();
        long waitStatus = runOnce(start * START_INTERVAL_MICROSECONDS);
        // The leak check repeats the program, and the report is about the first run.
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
        if (rules != null) {
            checked += "; BBM level " + bbmLevel;
        }
        for (ExecutorError error : ExecutorError.added(runner.vm().bootTrace().errors(), List.copyOf(errors))) {
            checked += "; " + error;
        }
        return checked;
    }

    /** Reads the leak counters, and records a crash while doing so. */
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
        Trace.Completion end = judgeSlice(runner.vm().execute(delay), /* last= */ false);
        while (end == null && passes()) {
            if (instructions > limit) {
                exceededLimit = String.format(Locale.ROOT, "%,d instructions", budget);
            } else if (output.length() > MAX_OUTPUT) {
                exceededLimit = (MAX_OUTPUT >> 20) + " MB of output";
            } else {
                end = judgeSlice(runner.vm().proceed(), /* last= */ false);
            }
        }
        // The executor reports a negative result if the program has run out of time.
        if (end != null && end.seen().result() < 0) {
            exceededLimit = Protocol.COMMAND_SECONDS + " seconds of guest time";
        }
        if (passes()) {
            Trace settling = runner.vm().settle();
            settlingConsole = settling.console();
            judgeSlice(settling, /* last= */ true);
        }
        return end == null ? NOT_ENDED : end.seen().result();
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
            // A counter that stands still is dropped, except in the second run. The second run frees some memory that
            // the first run has left behind, and that could hide a small leak.
            if (runs > 2 || !passes()) {
                smallestDrift.keySet().retainAll(latest.keySet());
            }
            smallestDrift.replaceAll((counter, amount) -> Math.min(amount, latest.getOrDefault(counter, amount)));
        }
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
            failure = StateChecks.of(slice.states()).failure();
        }
        if (failure != null) {
            // The calls of a user's program have no numbers.
            failures.add(failure.at(0));
        }
        if (isFirstRun && passes()) {
            watcher.printed(slice.text());
        }
        if (!watcher.goesOn(instructions)) {
            throw new GuestException("interrupted");
        }
        // The whole program counts as call 0.
        return slice.completion(0);
    }

    /**
     * Returns a crash on the console, or null. A report may span slices, so the output is collected until the kernel
     * stops printing, and is searched only then.
     */
    private @Nullable Failure findCrash(Trace slice, boolean last) {
        pendingConsole += slice.console();
        boolean stillPrinting = !last && !slice.console().isEmpty() && slice.end() == Trace.End.DONE;
        if (stillPrinting && pendingConsole.length() <= MAX_OUTPUT) {
            return null;
        }
        Failure crash = Crashes.find(
                slice, pendingConsole, /* call= */ 0, stack -> runner.symbols().stack(stack));
        if (crash == null && log.length() < MAX_OUTPUT) {
            log.append(pendingConsole);
        }
        pendingConsole = "";
        return crash;
    }

    /**
     * Applies the rules for page tables and TLBs, and records the first breach. Only the second monitor, which has the
     * stacks, returns a failure for it.
     */
    private @Nullable Failure applyRules(MmuTrace mmu) {
        if (mmu.events().isEmpty()) {
            return null;
        }
        eventCount += mmu.events().size();
        boolean isFirstMonitor = breachEvents.isEmpty();
        // The second monitor keeps the stacks of the events in the breach.
        for (int i = 0; !isFirstMonitor && i < mmu.events().size(); i++) {
            if (breachEvents.contains(mmu.events().get(i))) {
                origins.put(mmu.events().get(i), mmu.origin(i));
            }
        }
        MmuChecks.Feed feed = rules;
        if (feed == null) {
            bbmLevel = mmu.bbmLevel();
            feed = new MmuChecks.Feed(bbmLevel, EnumSet.allOf(Exemption.class));
            rules = feed;
        }
        MmuChecks checks = feed.applyUntilFailure(mmu.events());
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
