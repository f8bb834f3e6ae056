package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.observe.Behaviour;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs test programs on one kernel in a VM, and counts the work that they cost. The class wraps a {@link Runner} for
 * the duration of one {@link Job}, a batch of tests. Not thread-safe.
 *
 * <p>A job usually tries many calls in one state of memory, so its programs share a <em>prefix</em> that builds the
 * state. {@link #enter} runs the prefix, pauses the guest and saves a snapshot of it. {@link #resume} then runs further
 * calls from there.
 *
 * <p>Work is reported in <em>steps</em>, each about the cost of one system call. It has two sources: this class counts
 * the guest instructions of prefixes and of the calls after them, and the runner counts the {@link Runner#cost} of
 * whole programs, which use no snapshot. The count does not depend on earlier jobs, so a job costs the same wherever it
 * runs.
 */
public final class MeteredKernel {
    /** How many units of {@link Runner#cost} make one step. */
    private static final int RUNNER_COST_PER_STEP = 3;

    private final Runner runner;
    private final Consumer<Outcome> listener;

    /** The runner's own count of work when this job began. */
    private final long startCost;

    /** The cached results of {@link #profile}. The key is the whole program: the prefix, and then the call. */
    private final Map<Program, Profile> profiles = new HashMap<>();

    /** The guest instructions of the prefixes and of the calls after them. */
    private long instructions;

    /** The prefix entered last, even if it failed; its work is counted already. Null if none is remembered. */
    private @Nullable Program enteredPrefix;

    /**
     * The outcome of a call, and all that a process can observe after it. The counters in {@code behaviour} are
     * relative to those just before the call.
     */
    public record Observed(Outcome outcome, Behaviour behaviour) {}

    /**
     * Starts counting the work of a job.
     *
     * @param listener gets the outcome of each run by {@link #enter}, {@link #resume} or {@link #profile}
     */
    public MeteredKernel(Runner runner, Consumer<Outcome> listener) {
        this.runner = runner;
        this.listener = listener;
        this.startCost = runner.cost();
    }

    /**
     * Returns the runner, for running whole programs. Their work is counted too. Running a whole program discards the
     * snapshot, so the entered prefix is forgotten here.
     */
    public Runner forgetPrefixAndGetRunner() {
        enteredPrefix = null;
        return runner;
    }

    /** The work so far, in steps of the search budget. */
    long steps() {
        long stepsWithSnapshots = instructions / SearchBudget.STEP_INSTRUCTIONS;
        long stepsOfWholePrograms = costToSteps(runner.cost() - startCost);
        return stepsWithSnapshots + stepsOfWholePrograms;
    }

    /** Converts a {@link Runner#cost} to steps. */
    public static long costToSteps(long cost) {
        return cost / RUNNER_COST_PER_STEP;
    }

    /**
     * Runs a prefix. If it passes, a snapshot is saved and the outcome {@link Outcome#isPaused is paused}. Entering the
     * same prefix again only restores the snapshot, and is not counted as work.
     */
    public Outcome enter(Program prefix) {
        Outcome outcome = runner.pauseAfter(prefix);
        boolean onlyRestored = outcome.isPaused() && Objects.equals(prefix, enteredPrefix);
        if (!onlyRestored) {
            enteredPrefix = prefix;
            // Besides the run itself, entering is charged as two more requests from the host to the guest.
            instructions += 2 * SearchBudget.REQUEST_INSTRUCTIONS;
            countAndReport(outcome);
        }
        return outcome;
    }

    /**
     * Runs the rest of a program that begins with the entered prefix.
     *
     * <p>The first line of a program, its <em>setup</em>, holds the guest's settings. The guest is running already, so
     * it keeps the setup of the prefix. Only one setting is taken from {@code program}: {@link Arg#UNCHECKED}, which
     * says that the results are not checked against the specification.
     */
    public Outcome resume(Program prefix, Program program) {
        Program withSetupOfPrefix = new Program(prefix.setup(), program.calls());
        Outcome outcome = runner.resume(withSetupOfPrefix, /* unchecked= */ program.uses(Arg.UNCHECKED));
        countAndReport(outcome);
        return outcome;
    }

    /** Enters a prefix and, if that succeeds, runs the rest of the program from there. */
    public Outcome run(Program prefix, Program program) {
        Outcome start = enter(prefix);
        return start.isPaused() ? resume(prefix, program) : start;
    }

    /** Adds the work of one run in the guest, and passes its outcome to the listener. */
    private void countAndReport(Outcome outcome) {
        instructions += SearchBudget.REQUEST_INSTRUCTIONS + outcome.trace().instructionCountSincePause();
        listener.accept(outcome);
    }

    /**
     * Makes one call after a prefix, and observes its effect.
     *
     * @param earlier another program to run before the prefix, or null for none
     * @param whole the prefix, the call, and then the calls that observe its effect
     */
    public Observed observe(@Nullable Program earlier, Program prefix, Program whole) {
        int callNumber = prefix.calls().size() + 1;
        Outcome afterPrefix = earlier == null ? enter(prefix) : enterAfter(earlier, prefix);
        if (!afterPrefix.isPaused()) {
            return observed(afterPrefix, whole, callNumber, /* countersBefore= */ Map.of());
        }

        // Read the system's counters as they are before the call.
        Map<String, Long> countersBefore = Map.of();
        Program withCounterReads = prefix.followedBy(counterReads(whole, callNumber));
        boolean readsCounters = !withCounterReads.equals(prefix);
        if (readsCounters) {
            Outcome afterReads = resume(prefix, withCounterReads);
            Behaviour beforeCall =
                    Behaviour.of(withCounterReads, afterReads.trace(), callNumber, /* startCounters= */ Map.of());
            countersBefore = beforeCall.counters();
            if (!afterReads.isPaused()) {
                return observed(afterReads, whole, callNumber, countersBefore);
            }
        }

        // Go back to the snapshot, so that reading the counters cannot affect the call.
        runner.vm().restore();
        return observed(resume(prefix, whole), whole, callNumber, countersBefore);
    }

    private Outcome enterAfter(Program earlier, Program prefix) {
        Outcome outcome = forgetPrefixAndGetRunner().runEarlierThenPauseAfter(earlier, prefix);
        // The runner counts the earlier program, which may have kept the prefix from running.
        if (outcome.program().equals(prefix)) {
            instructions += 2 * SearchBudget.REQUEST_INSTRUCTIONS;
            countAndReport(outcome);
        }
        return outcome;
    }

    private static Observed observed(Outcome outcome, Program whole, int callNumber, Map<String, Long> countersBefore) {
        return new Observed(outcome, Behaviour.of(whole, outcome.trace(), callNumber, countersBefore));
    }

    /**
     * Returns the calls with which a program reads the system's counters after the tested call, adapted so that they
     * can run before it. The tested call may create the process that reads the counters. So the returned calls run in
     * the process that makes the tested call, which is sure to exist.
     *
     * @param callNumber the number of the tested call, counted from 1
     */
    private static List<Call> counterReads(Program program, int callNumber) {
        return program.calls().stream()
                .skip(callNumber)
                .filter(MeteredKernel::readsSystemCounters)
                .map(call ->
                        call.with(Arg.MM, program.calls().get(callNumber - 1).mm()))
                .toList();
    }

    private static boolean readsSystemCounters(Call call) {
        return call.is(Arg.VIEW, "system");
    }

    /**
     * Times a call after a prefix, to learn at which moments a racing call could interrupt it. The call runs alone.
     *
     * @param failureReporter gets the outcome of the timed run, which may have crashed the kernel
     * @return null if the prefix or the call does not run to its end
     */
    public @Nullable Profile profile(Program prefix, Call call, Consumer<Outcome> failureReporter) {
        Call withoutRacingCalls = call.with(Arg.RACE, 0).with(Arg.DELAY, 0);
        Program program = prefix.followedBy(List.of(withoutRacingCalls));
        Profile cached = profiles.get(program);
        if (cached != null) {
            return cached;
        }
        if (!enter(prefix).isPaused()) {
            return null;
        }
        Outcome outcome = runner.resumeUncheckedWithTiming(program);
        countAndReport(outcome);
        failureReporter.accept(outcome);
        Profile profile = profileOf(call, program.calls().size(), outcome.trace());
        if (profile != null) {
            profiles.put(program, profile);
        }
        return profile;
    }

    /** Extracts the timing of a call from the trace of its run. Returns null if the run did not reach its end. */
    private static @Nullable Profile profileOf(Call call, int callNumber, Trace trace) {
        Trace.Completion completion = trace.completion(callNumber);
        if (trace.end() != Trace.End.PAUSED || completion == null) {
            return null;
        }
        // The duration is in instructions. An exiting process cannot report when it ended, so the whole run counts.
        long duration = call.type() == CallType.EXIT
                ? trace.instructionCountSincePause()
                : completion.end() - completion.start();
        // A race cannot interrupt the call later than the largest delay, so the rest of the call is ignored.
        int reachableByDelay = (int) Math.min(duration, Arg.DELAY.max());
        return new Profile(trace.preemptionPoints(callNumber), reachableByDelay, trace.footprint(callNumber));
    }

    /**
     * Measures how many instructions later than requested an interrupt arrives in a guest with these settings.
     * {@link Worker} caches the result. So the measurement is not counted as work: otherwise a job's cost would depend
     * on whether an earlier job had measured already.
     */
    public int measureInterruptLatency(Call setup) {
        return InterruptLatency.measure(runner, setup);
    }
}
