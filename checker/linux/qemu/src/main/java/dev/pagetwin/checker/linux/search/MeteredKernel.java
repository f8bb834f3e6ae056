package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.observe.Behaviour;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Wraps a {@link Runner} for one {@link Job}, and counts its work in steps. A job's programs share a prefix, which
 * {@link #enter} runs and saves as a snapshot. The count does not depend on earlier jobs, so a job costs the same
 * anywhere. Not thread-safe.
 */
public final class MeteredKernel {
    private static final int RUNNER_COST_PER_STEP = 3;

    private static final int SAMPLES = 5;

    /** The delay, in instructions, that each race asks for. */
    private static final int REQUESTED_DELAY = 3000;

    /** Each mmap populates 64 pages, so that it is still running when the interrupt arrives. */
    private static final Program RACES = Program.parse("setup pages=64"
            + ("; mmap len=64 populate=yes race=1 delay=" + REQUESTED_DELAY + "; sleep").repeat(SAMPLES));

    private final Runner runner;
    private final Consumer<Outcome> listener;

    private final long startCost;

    private final Map<Program, Profile> profiles = new HashMap<>();

    /** The guest instructions of the prefixes and of the calls after them. */
    private long instructions;

    /** The prefix entered last, even if it failed; its work is counted already. */
    private @Nullable Program enteredPrefix;

    /** The counters in {@code behaviour} are relative to those just before the call. */
    public record Observed(Outcome outcome, Behaviour behaviour) {}

    /** {@code listener} gets the outcome of each run by {@link #enter}, {@link #resume} or {@link #profile}. */
    public MeteredKernel(Runner runner, Consumer<Outcome> listener) {
        this.runner = runner;
        this.listener = listener;
        this.startCost = runner.cost();
    }

    /** Running a whole program discards the snapshot, so the prefix is forgotten. Its work is counted too. */
    public Runner forgetPrefixAndGetRunner() {
        enteredPrefix = null;
        return runner;
    }

    long steps() {
        long stepsWithSnapshots = instructions / SearchBudget.STEP_INSTRUCTIONS;
        long stepsOfWholePrograms = costToSteps(runner.cost() - startCost);
        return stepsWithSnapshots + stepsOfWholePrograms;
    }

    public static long costToSteps(long cost) {
        return cost / RUNNER_COST_PER_STEP;
    }

    /** Runs a prefix and saves a snapshot. Entering the same prefix again only restores it, and costs nothing. */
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
     * The guest is running already, so it keeps the prefix's setup. Only {@link Arg#UNCHECKED} is taken from
     * {@code program}.
     */
    public Outcome resume(Program prefix, Program program) {
        Program withSetupOfPrefix = new Program(prefix.setup(), program.calls());
        Outcome outcome = runner.resume(withSetupOfPrefix, /* unchecked= */ program.uses(Arg.UNCHECKED));
        countAndReport(outcome);
        return outcome;
    }

    public Outcome run(Program prefix, Program program) {
        Outcome start = enter(prefix);
        return start.isPaused() ? resume(prefix, program) : start;
    }

    private void countAndReport(Outcome outcome) {
        instructions += SearchBudget.REQUEST_INSTRUCTIONS + outcome.trace().instructionCountSincePause();
        listener.accept(outcome);
    }

    /** {@code whole} has the prefix, one call, and the calls that observe it. {@code earlier}, if any, runs first. */
    public Observed observe(@Nullable Program earlier, Program prefix, Program whole) {
        int callNumber = prefix.calls().size() + 1;
        Outcome afterPrefix = earlier == null ? enter(prefix) : enterAfter(earlier, prefix);
        if (!afterPrefix.isPaused()) {
            return observed(afterPrefix, whole, callNumber, /* countersBefore= */ Map.of());
        }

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
     * The tested call, counted from 1, may create the reading process. So these run in its own, which is sure to exist.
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

    /** Times a call that runs alone. Returns null if it or the prefix does not run to its end. */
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

    private static @Nullable Profile profileOf(Call call, int callNumber, Trace trace) {
        Trace.Completion completion = trace.completion(callNumber);
        if (trace.end() != Trace.End.PAUSED || completion == null) {
            return null;
        }
        // In instructions. An exiting process cannot report when it ended, so the whole run counts.
        long duration = call.type() == CallType.EXIT
                ? trace.instructionCountSincePause()
                : completion.end() - completion.start();
        // A race cannot interrupt the call later than the largest delay, so the rest of the call is ignored.
        int reachableByDelay = (int) Math.min(duration, Arg.DELAY.max());
        return new Profile(trace.preemptionPoints(callNumber), reachableByDelay, trace.footprint(callNumber));
    }

    /** In instructions. Not counted as work: {@link Worker} caches it, so a job's cost would depend on earlier jobs. */
    public int measureInterruptLatency(Call setup) {
        return medianInterruptLatency(runner, setup);
    }

    /**
     * Measures how many instructions later than its {@link Arg#DELAY} the interrupt of a race arrives. In instructions,
     * or 0 if no interrupt was seen. A median, since a timer tick or a kernel thread can delay one greatly.
     */
    private static int medianInterruptLatency(Runner runner, Call setup) {
        int pages = RACES.setup().get(Arg.PAGES);
        Program races = new Program(setup.with(Arg.PAGES, pages), RACES.calls());
        runner.reset(setup);
        Trace trace = runner.vm().run(races, /* profile= */ true);
        List<Integer> latencies = new ArrayList<>();
        for (int sample = 0; sample < SAMPLES; sample++) {
            // Each race has two calls, the mmap first, and calls count from 1.
            int mmapCallNumber = 2 * sample + 1;
            int interruptTime = trace.firstInterruptDelay(mmapCallNumber);
            // A negative time means that no interrupt was seen.
            if (interruptTime >= 0) {
                latencies.add(interruptTime - REQUESTED_DELAY);
            }
        }
        Collections.sort(latencies);
        return latencies.isEmpty() ? 0 : latencies.get(latencies.size() / 2);
    }
}
