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
 *   <li>If a TLB rule is broken, a second monitor repeats everything. Runs are deterministic, so it knows which events
 *       to keep the stacks of for the report.
 * </ul>
 */
public final class ProgramMonitor {
    /** The limit on the program's output and on the kernel's log, in characters. */
    private static final int MAX_OUTPUT = 4 << 20;

    /** Matches /proc/meminfo if some page is hardware-poisoned. */
    private static final Pattern POISONED_PAGES = Pattern.compile("HardwareCorrupted: +[1-9]");

    /**
     * The microseconds between two consecutive start times. This is no multiple of a timer tick, so each start meets
     * the ticks at another phase.
     */
    private static final int START_INTERVAL_MICROSECONDS = 412_300;

    /** Follows a run. */
    @FunctionalInterface
    public interface Watcher {
        /** Gets the instructions so far, and returns false to interrupt. */
        boolean goesOn(long instructions);

        /**
         * Gets what the program has printed in a slice of its first run that has passed, one character for each byte.
         */
        default void printed(String text) {}
    }

    private final Runner runner;

    /** The instructions that each run of the program may take. */
    private final long budget;
    private final Watcher watcher;

    /** Checks the rules for page tables and TLBs. Null until the first MMU event, which tells the CPU's BBM level. */
    private MmuChecks.@Nullable Feed rules;

    private int bbmLevel;

    /** The broken rules that are no failure, and only ask for review. */
    private List<String> forReview = List.of();

    /**
     * The events of the breach that an earlier monitor has found, whose stacks this one keeps. Empty for the first
     * monitor.
     */
    private final List<MmuEvent> breachEvents;

    private final Map<MmuEvent, MmuTrace.Origin> origins = new IdentityHashMap<>();
    private final StringBuilder output = new StringBuilder();
    private final StringBuilder log = new StringBuilder();
    private final List<Failure> failures = new ArrayList<>();
    private final Set<ExecutorError> errors = new LinkedHashSet<>();

    /** The first broken rule for page tables and TLBs, or null. */
    private @Nullable Breach breach;

    /** The console output that has not been searched for a crash yet. */
    private String pendingConsole = "";

    /** The console output while the kernel settled after the last run. */
    private String settlingConsole = "";

    /** The limit that has cut the run short; empty if none has. */
    private String unfinished = "";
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
     * @param start selects the start time, from 0
     * @param leaks whether to repeat it for as long as a leak counter grows
     * @param budget the instructions that each repetition may take
     * @throws GuestException if QEMU fails, or the run is interrupted
     */
    public static Execution run(Runner runner, int start, boolean leaks, long budget, Watcher watcher) {
        ProgramMonitor first = new ProgramMonitor(runner, budget, watcher, List.of());
        Execution execution = first.execute(start, leaks);
        Breach breach = first.breach;
        if (breach == null) {
            return execution;
        }
        // A second monitor repeats the run to collect the stacks of these events. Its watcher gets no output again.
        List<MmuEvent> breachEvents = new ArrayList<>(List.of(breach.store()));
        MmuEvent flush = breach.flush();
        if (flush != null) {
            breachEvents.add(flush);
        }
        MmuEvent other = breach.other();
        if (other != null) {
            breachEvents.add(other);
        }
        return new ProgramMonitor(runner, budget, watcher::goesOn, breachEvents).execute(start, leaks);
    }

    /** Runs the program, and then checks for leaks if asked to. */
    private Execution execute(int start, boolean checksLeaks) {
        runner.vm().reset();
        Usage initial = checksLeaks ? readCounters("") : Usage.NONE;
        runner.vm().reset();
        long waitStatus = runOnce(start * START_INTERVAL_MICROSECONDS);
        // The leak check repeats the program, and the report is about the first run.
        isFirstRun = false;
        String firstOutput = output.toString();
        String firstLog = log.toString();
        String checked = String.format(
                Locale.ROOT, "%,d instructions, %,d MMU events, %,d states", instructions, eventCount, stateCount);
        if (rules != null) {
            checked += "; BBM level " + bbmLevel;
        }
        for (ExecutorError error : ExecutorError.added(runner.vm().bootTrace().errors(), List.copyOf(errors))) {
            checked += "; " + error;
        }
        if (checksLeaks && passes()) {
            checked += "; " + findLeaks(initial);
        }
        return new Execution(firstOutput, firstLog, waitStatus, failures, unfinished, checked, forReview);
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

    private boolean passes() {
        return failures.isEmpty() && breach == null && unfinished.isEmpty();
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
                unfinished = String.format(Locale.ROOT, "%,d instructions", budget);
            } else if (output.length() > MAX_OUTPUT) {
                unfinished = (MAX_OUTPUT >> 20) + " MB of output";
            } else {
                end = judgeSlice(runner.vm().proceed(), /* last= */ false);
            }
        }
        // The executor reports a negative result if the program has run out of time.
        if (end != null && end.seen().result() < 0) {
            unfinished = Protocol.COMMAND_SECONDS + " seconds of guest time";
        }
        if (passes()) {
            Trace settling = runner.vm().settle();
            settlingConsole = settling.console();
            judgeSlice(settling, /* last= */ true);
        }
        return end == null ? -1 : end.seen().result();
    }

    /**
     * Repeats the program for as long as a counter drifts, and records those that never stop as leaks. Returns a phrase
     * for the report that says what was checked.
     */
    private String findLeaks(Usage initial) {
        // Read the counters before /proc/meminfo. Their reading is checked for crashes, and a file may warn only once.
        Usage usage = readCounters(settlingConsole);
        if (passes() && hasPoisonedPages()) {
            return "no leak check, since it poisons pages";
        }
        Map<LeakCounter, Long> smallestDrift = usage.driftSince(initial);
        int runs = 1;
        while (runs <= Runner.LEAK_READINGS && !smallestDrift.isEmpty()) {
            runOnce(0);
            runs++;
            Usage before = usage;
            usage = passes() ? readCounters(settlingConsole) : Usage.NONE;
            Map<LeakCounter, Long> latest = usage.driftSince(before);
            // A counter that stands still is dropped, except in the second run. That run frees some of what the first
            // has left, which could hide a small leak.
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
        Failure crash =
                Crashes.find(slice, pendingConsole, 0, stack -> runner.symbols().stack(stack));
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
        for (int i = 0; !breachEvents.isEmpty() && i < mmu.events().size(); i++) {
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
        return first == null || breachEvents.isEmpty() ? null : BreachReport.of(first, this::origin, runner.symbols());
    }

    private MmuTrace.Origin origin(MmuEvent event) {
        MmuTrace.Origin origin = origins.get(event);
        if (origin == null) {
            throw new GuestException("two runs of the program differ");
        }
        return origin;
    }
}
