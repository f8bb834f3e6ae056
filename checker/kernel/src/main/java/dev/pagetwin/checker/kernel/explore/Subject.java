package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.explore.Alphabet.Move;
import dev.pagetwin.checker.kernel.observe.Behaviour;
import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.search.Statistics;
import dev.pagetwin.checker.kernel.triage.Disturbance;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.triage.Slice;
import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.checker.kernel.vm.Vm;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/** One kernel as it makes transitions. Not thread-safe. */
final class Subject implements AutoCloseable {
    static final List<Disturbance> DISTURBANCES =
            List.of(new Disturbance(300, 3), new Disturbance(1700, 17), new Disturbance(2900, 60));

    private static final Call COUNTERS = Call.of(CallType.OBSERVE).with(Arg.VIEW, "system");

    /** What a restore and a pause cost the host, as a number of guest instructions that takes as long. */
    static final int REQUEST_COST = 130_000;

    /** The same for an average call of a random program, with its share of the leak checks. */
    static final int CALL_COST = 160_000;

    private final Image image;
    private final Runner runner;
    private final Set<Trace.Branch> branches = new LinkedHashSet<>();
    private final Statistics statistics = new Statistics();
    private long instructions;
    private @Nullable Outcome entered;

    /** The counters in the state of the job. */
    private @Nullable Map<String, Long> before;

    /** A kernel, and its counters before the first call of each root. Threads share it. */
    record Image(Vm.Image vms, Map<String, Map<String, Long>> starts) {
        Image(Vm.Image vms) {
            this(vms, new ConcurrentHashMap<>());
        }
    }

    Subject(Image image) {
        this.image = image;
        this.runner = new Runner(image.vms());
    }

    /** In average calls. It does not depend on what other jobs have done. */
    long work() {
        return instructions / CALL_COST;
    }

    BitSet coverage() {
        return runner.coverage();
    }

    Statistics statistics() {
        return statistics;
    }

    List<Trace.Branch> branches() {
        return List.copyOf(branches);
    }

    Outcome pauseAfter(Program path) {
        Outcome outcome = runner.pauseAfter(null, path);
        if (outcome != entered) {
            entered = counted(outcome);
        }
        return outcome;
    }

    Outcome resume(Program program, boolean open) {
        return counted(runner.resume(program, open));
    }

    /** The moments at which a call after a path drops a lock or runs changed lines. */
    List<Trace.Point> landmarks(Program path, Call call) {
        if (!pauseAfter(path).paused()) {
            return List.of();
        }
        List<Call> calls = new ArrayList<>(path.calls());
        calls.add(call);
        Trace trace = runner.vm().runTo(new Program(path.setup(), calls), calls.size(), true);
        instructions += REQUEST_COST + trace.instructionsSincePause();
        return trace.points(calls.size());
    }

    private Outcome counted(Outcome outcome) {
        instructions += REQUEST_COST + outcome.trace().instructionsSincePause();
        branches.addAll(outcome.trace().branches());
        statistics.addChecks(outcome);
        return outcome;
    }

    /** Makes a transition with the pauses that {@link Expander} has. Null if the path ends early without a failure. */
    @Nullable
    Outcome run(@Nullable Program earlier, Program path, Program whole, boolean open) {
        Outcome start = earlier == null ? pauseAfter(path) : runner.pauseAfter(earlier, path);
        if (!start.paused()) {
            return start.failure() == null ? null : start;
        }
        Outcome outcome = resume(Slice.through(whole, path.calls().size() + 1), open);
        return outcome.paused() ? resume(whole, open) : outcome;
    }

    /** From call {@code first} on. The counters are read only if the kernel is {@code compared} with another. */
    Behaviour behaviour(Root root, Outcome outcome, int first, boolean compared) {
        return Behaviour.of(outcome.program(), outcome.trace(), first, compared ? start(root) : Map.of());
    }

    /** The counts of a call by {@link Transition.Metric}. {@code after} is what followed it in the job's state. */
    List<Long> counts(State from, Trace.Cost cost, Behaviour after) {
        Map<String, Long> counters = before;
        if (counters == null) {
            pauseAfter(from.path());
            Program program = from.then(from.root().counters(Alphabet.after(from.path())));
            counters = Behaviour.of(
                            program,
                            resume(program, false).trace(),
                            program.calls().size(),
                            Map.of())
                    .counters();
            before = counters;
        }
        return List.of(
                cost.instructions(),
                cost.invalidations(),
                events("pgfault", counters, after),
                events("pswpin", counters, after) + events("pswpout", counters, after));
    }

    /** Both readings include the faults of the process that makes them. After an exit that is another one, with fewer. */
    private static long events(String event, Map<String, Long> before, Behaviour after) {
        String name = event + " in vmstat";
        return Math.max(0, after.counters().getOrDefault(name, 0L) - before.getOrDefault(name, 0L));
    }

    /** Reads a root's counters unless another job has. Later that would drop the saved point. */
    void prepare(Root root) {
        start(root);
        runner.coverage().clear();
    }

    private Map<String, Long> start(Root root) {
        Map<String, Long> counters = image.starts().get(root.name());
        if (counters == null) {
            counters = countersAfter(root.setup());
            image.starts().put(root.name(), counters);
        }
        return counters;
    }

    /** Runs the counterexample of a behaviour change, and returns its observable. Null if the program fails. */
    @Nullable
    String value(Finding change) {
        Program whole = change.program();
        int first = Math.max(1, change.failure().call());
        Map<String, Long> start = countersAfter(whole.setup());
        Outcome outcome = run(null, Slice.through(whole, first - 1), whole, false);
        return outcome == null || outcome.failure() != null || whole.calls().isEmpty()
                ? null
                : Behaviour.of(whole, outcome.trace(), first, start)
                        .value(change.failure().subject());
    }

    private Map<String, Long> countersAfter(Call setup) {
        Program program = new Program(setup, List.of(COUNTERS));
        return Behaviour.of(program, runner.run(program).trace(), 1, Map.of()).counters();
    }

    /** Makes a transition again with a disturbance; null if it fails. Its counters can only be compared with those of an equally disturbed run. */
    @Nullable
    Behaviour repeat(State from, Move move, Disturbance disturbance) {
        List<Call> calls = new ArrayList<>(List.of(COUNTERS));
        calls.addAll(disturbance.delay(Expander.whole(from, move, true)).calls());
        int index = 2 + from.path().calls().size();
        Call setup = from.path().setup();
        Program path = new Program(setup, calls.subList(0, index));
        Outcome outcome = run(disturbance.earlier(setup), path, new Program(setup, calls), move.open());
        if (outcome == null || outcome.failure() != null) {
            return null;
        }
        Map<String, Long> start = Behaviour.of(new Program(setup, List.of(COUNTERS)), outcome.trace(), 1, Map.of())
                .counters();
        return Behaviour.of(outcome.program(), outcome.trace(), index + 1, start);
    }

    /** What a call costs after a disturbance. Null if it does not get that far. */
    Trace.@Nullable Cost cost(Transition transition, Disturbance disturbance) {
        Program program = transition.program();
        List<Call> calls = new ArrayList<>(List.of(Call.of(CallType.SLEEP).with(Arg.WAIT, disturbance.micros())));
        calls.addAll(program.calls());
        Program path = new Program(program.setup(), calls.subList(0, calls.size() - 1));
        return runner.pauseAfter(disturbance.earlier(program.setup()), path).paused()
                ? resume(new Program(program.setup(), calls), transition.open())
                        .trace()
                        .cost(calls.size())
                : null;
    }

    @Override
    public void close() {
        runner.close();
    }
}
