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

/** Runs a user's program, and judges it slice by slice, so that a long run needs no more memory than a short one. */
public final class ProgramMonitor {
    private static final int MAX_OUTPUT = 4 << 20;

    private static final Pattern POISONED_PAGES = Pattern.compile("HardwareCorrupted: +[1-9]");

    /** The microseconds between two start times, which are no multiple of a tick. */
    private static final int START_DISTANCE = 412_300;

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
    private final long budget;
    private final Watcher watcher;

    /** Null until the first event, which has the BBM level of the CPU. */
    private MmuChecks.@Nullable Feed rules;

    private int bbmLevel;
    private List<String> forReview = List.of();

    /** The events whose stacks are kept. */
    private final List<MmuEvent> wanted;

    private final Map<MmuEvent, MmuTrace.Origin> origins = new IdentityHashMap<>();
    private final StringBuilder output = new StringBuilder();
    private final StringBuilder log = new StringBuilder();
    private final List<Failure> failures = new ArrayList<>();
    private final Set<ExecutorError> errors = new LinkedHashSet<>();
    private @Nullable Breach breach;

    /** The console output that has not been searched for a crash yet. */
    private String console = "";

    /** The console output while the kernel settled after the last run. */
    private String settlingConsole = "";

    private String unfinished = "";
    private boolean isFirstRun = true;
    private long instructions;
    private long events;
    private long states;

    private ProgramMonitor(Runner runner, long budget, Watcher watcher, List<MmuEvent> wanted) {
        this.runner = runner;
        this.budget = budget;
        this.watcher = watcher;
        this.wanted = wanted;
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
        // Runs repeat exactly, so a second one can collect the stacks of the events that turned out to matter.
        List<MmuEvent> wanted = new ArrayList<>(List.of(breach.store()));
        MmuEvent flush = breach.flush();
        if (flush != null) {
            wanted.add(flush);
        }
        MmuEvent other = breach.other();
        if (other != null) {
            wanted.add(other);
        }
        return new ProgramMonitor(runner, budget, watcher::goesOn, wanted).execute(start, leaks);
    }

    private Execution execute(int start, boolean checksLeaks) {
        runner.vm().reset();
        Usage initial = checksLeaks ? readCounters("") : Usage.NONE;
        runner.vm().reset();
        long waitStatus = runOnce(start * START_DISTANCE);
        // The leak check repeats the program, and the report is about the first run.
        isFirstRun = false;
        String firstOutput = output.toString();
        String firstLog = log.toString();
        String checked = String.format(
                Locale.ROOT, "%,d instructions, %,d MMU events, %,d states", instructions, events, states);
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

    private Usage readCounters(String console) {
        Runner.Reading reading = runner.readSettledCounters(console);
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
        Trace.Completion end = judge(runner.vm().execute(delay), /* last= */ false);
        while (end == null && passes()) {
            if (instructions > limit) {
                unfinished = String.format(Locale.ROOT, "%,d instructions", budget);
            } else if (output.length() > MAX_OUTPUT) {
                unfinished = (MAX_OUTPUT >> 20) + " MB of output";
            } else {
                end = judge(runner.vm().proceed(), /* last= */ false);
            }
        }
        if (end != null && end.seen().result() < 0) {
            unfinished = Protocol.COMMAND_SECONDS + " seconds of guest time";
        }
        if (passes()) {
            Trace settling = runner.vm().settle();
            settlingConsole = settling.console();
            judge(settling, /* last= */ true);
        }
        return end == null ? -1 : end.seen().result();
    }

    /**
     * Repeats the program while a counter drifts, and returns what was checked. A drift that stops is taken for a
     * cache.
     */
    private String findLeaks(Usage initial) {
        // This comes first, since it looks at the console, and a file may warn only once.
        Usage usage = readCounters(settlingConsole);
        if (passes()
                && POISONED_PAGES
                        .matcher(runner.vm().read("/proc/meminfo").text())
                        .find()) {
            return "no leak check, since it poisons pages";
        }
        Map<LeakCounter, Long> min = usage.driftSince(initial);
        int runs = 1;
        while (runs <= Runner.LEAK_READINGS && !min.isEmpty()) {
            runOnce(0);
            runs++;
            Usage before = usage;
            usage = passes() ? readCounters(settlingConsole) : Usage.NONE;
            Map<LeakCounter, Long> latest = usage.driftSince(before);
            // The second run frees some of what the first has left, which would hide a small leak.
            if (runs > 2 || !passes()) {
                min.keySet().retainAll(latest.keySet());
            }
            min.replaceAll((counter, amount) -> Math.min(amount, latest.getOrDefault(counter, amount)));
        }
        failures.addAll(Leaks.of(min, runner.vm()).reported());
        return "leak check over " + Phrases.count(runs, "run");
    }

    /** Returns the end of the program, if this slice has it. */
    private Trace.@Nullable Completion judge(Trace slice, boolean last) {
        errors.addAll(slice.errors());
        instructions += slice.instructions();
        states += slice.states().size();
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

    /** The end of a slice may cut a report, so the console is searched once it has fallen silent. */
    private @Nullable Failure findCrash(Trace slice, boolean last) {
        console += slice.console();
        boolean stillPrinting = !last && !slice.console().isEmpty() && slice.end() == Trace.End.DONE;
        if (stillPrinting && console.length() <= MAX_OUTPUT) {
            return null;
        }
        Failure crash =
                Crashes.find(slice, console, 0, stack -> runner.symbols().stack(stack));
        if (crash == null && log.length() < MAX_OUTPUT) {
            log.append(console);
        }
        console = "";
        return crash;
    }

    /** Records the first broken TLB rule. Returns its failure only in the second run, which has the stacks. */
    private @Nullable Failure applyRules(MmuTrace mmu) {
        if (mmu.events().isEmpty()) {
            return null;
        }
        events += mmu.events().size();
        for (int i = 0; !wanted.isEmpty() && i < mmu.events().size(); i++) {
            if (wanted.contains(mmu.events().get(i))) {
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
        return first == null || wanted.isEmpty() ? null : BreachReport.of(first, this::origin, runner.symbols());
    }

    private MmuTrace.Origin origin(MmuEvent event) {
        MmuTrace.Origin origin = origins.get(event);
        if (origin == null) {
            throw new GuestException("two runs of the program differ");
        }
        return origin;
    }
}
