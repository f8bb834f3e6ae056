package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.observe.Behaviour;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** One kernel in one job. It counts its work, which does not depend on earlier jobs. Not thread-safe. */
public final class Subject {
    /** The races that measure {@link #latency}. Each mmap takes longer than its delay. */
    private static final Program TIMED =
            Program.parse("setup pages=64" + "; mmap len=64 populate=yes race=1 delay=3000; sleep".repeat(5));

    private static final int RUNNER_COST_PER_STEP = 3;

    private final Runner runner;
    private final Consumer<Outcome> listener;
    private final long startCost;
    private final Map<Program, Profile> profiles = new HashMap<>();
    private long instructions;
    private @Nullable Program entered;

    /** A call with all its observables. The counters are relative to those just before it. */
    public record Observed(Outcome outcome, Behaviour behaviour, Map<String, Long> before) {}

    /** {@code listener} gets the outcome of each request that pauses a program. */
    public Subject(Runner runner, Consumer<Outcome> listener) {
        this.runner = runner;
        this.listener = listener;
        this.startCost = runner.cost();
    }

    /** Returns the runner for whole programs. Their work counts too, and they leave the entered state. */
    public Runner runner() {
        entered = null;
        return runner;
    }

    long steps() {
        return instructions / SearchBudget.STEP_INSTRUCTIONS + steps(runner.cost() - startCost);
    }

    /** Converts a {@link Runner#cost} to steps. */
    public static long steps(long cost) {
        return cost / RUNNER_COST_PER_STEP;
    }

    /** Goes to the state after a program. The second time that costs only a restore. */
    public Outcome enter(Program path) {
        Outcome outcome = runner.pauseAfter(null, path);
        if (!Objects.equals(path, entered) || !outcome.paused()) {
            entered = path;
            instructions += 2 * SearchBudget.REQUEST_INSTRUCTIONS;
            counted(outcome);
        }
        return outcome;
    }

    /** Goes on from where a run of {@code path} is paused. {@code program} may be unchecked although that is not. */
    public Outcome resume(Program path, Program program) {
        return counted(runner.resume(new Program(path.setup(), program.calls()), program.uses(Arg.UNCHECKED)));
    }

    /** Enters a state and, if that succeeds, runs the program from there. */
    public Outcome run(Program path, Program program) {
        Outcome start = enter(path);
        return start.paused() ? resume(path, program) : start;
    }

    private Outcome counted(Outcome outcome) {
        instructions += SearchBudget.REQUEST_INSTRUCTIONS + outcome.trace().instructionsSincePause();
        listener.accept(outcome);
        return outcome;
    }

    /**
     * Makes the call after a path, and the rest of a program, which observes its effect.
     *
     * @param earlier a program after which the kernel settles first, or null
     */
    public Observed observe(@Nullable Program earlier, Program path, Program whole) {
        int index = path.calls().size() + 1;
        Outcome outcome = earlier == null ? enter(path) : runner().pauseAfter(earlier, path);
        Map<String, Long> before = Map.of();
        if (outcome.paused()) {
            Program counting = path.then(counterReads(whole, index));
            if (!counting.equals(path)) {
                outcome = resume(path, counting);
                before =
                        Behaviour.of(counting, outcome.trace(), index, Map.of()).counters();
            }
        }
        if (outcome.paused()) {
            runner.vm().restore();
            outcome = resume(path, whole);
        }
        return new Observed(outcome, Behaviour.of(whole, outcome.trace(), index, before), before);
    }

    /** The calls after call {@code index} that read the system's counters, made by that call's process. */
    private static List<Call> counterReads(Program program, int index) {
        return program.calls().stream()
                .skip(index)
                .filter(call -> call.is(Arg.VIEW, "system"))
                .map(call -> call.with(Arg.MM, program.calls().get(index - 1).mm()))
                .toList();
    }

    /** Makes a call alone after a path. Null unless it returns. {@code judge} gets the outcome, which may be a crash. */
    public @Nullable Profile profile(Program path, Call call, Consumer<Outcome> judge) {
        Program program = path.then(List.of(call.with(Arg.RACE, 0).with(Arg.DELAY, 0)));
        int index = program.calls().size();
        if (!profiles.containsKey(program) && enter(path).paused()) {
            Outcome outcome = counted(runner.profile(program));
            Trace trace = outcome.trace();
            judge.accept(outcome);
            Trace.Completion done = trace.completion(index);
            if (trace.end() == Trace.End.PAUSED && done != null) {
                // An exit cannot report its own duration.
                long length = call.type() == CallType.EXIT ? trace.instructionsSincePause() : done.end() - done.start();
                int reachable = (int) Math.min(length, Arg.DELAY.max());
                profiles.put(program, new Profile(trace.points(index), reachable, trace.footprint(index)));
            }
        }
        return profiles.get(program);
    }

    /**
     * The instructions between a race's delay and its interrupt. It takes a median: a tick or a kernel
     * thread can delay one by more than most calls take. This work does not count, so the result may be kept.
     */
    public int latency(Call setup) {
        Program timed = new Program(setup.with(Arg.PAGES, TIMED.setup().get(Arg.PAGES)), TIMED.calls());
        runner.reset(setup);
        Trace trace = runner.vm().run(timed, /* profile= */ true);
        int[] times = IntStream.iterate(1, call -> call < timed.calls().size(), call -> call + 2)
                .map(trace::interrupt)
                .filter(time -> time >= 0)
                .sorted()
                .toArray();
        return times.length == 0
                ? 0
                : times[times.length / 2] - timed.calls().get(0).get(Arg.DELAY);
    }
}
