package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.explore.Alphabet.Move;
import dev.pagetwin.checker.kernel.observe.Behaviour;
import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.checker.kernel.vm.Vm;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/** One kernel as it makes transitions. Not thread-safe. */
final class Subject implements AutoCloseable {
    /** A harmless patch changes when a program runs, and which frames it gets. So does each of these. */
    static final List<Disturbance> DISTURBANCES =
            List.of(new Disturbance(300, 3), new Disturbance(1700, 17), new Disturbance(2900, 60));

    private static final Call COUNTERS = Call.of(CallType.OBSERVE).with(Arg.VIEW, "system");

    private final Image image;
    private final Runner runner;

    /**
     * @param micros moves a program against the timer tick, and lets reclaim go on longer
     * @param pages so many are allocated and freed before it
     */
    record Disturbance(int micros, int pages) {
        Program earlier(Call setup) {
            Program program = Program.parse("setup pages=%1$d; mmap len=%1$d; store len=%1$d data=1".formatted(pages));
            return new Program(program.setup().with(Arg.SWAP, setup.get(Arg.SWAP)), program.calls());
        }
    }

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

    Runner runner() {
        return runner;
    }

    boolean pauseAfter(Program path) {
        return runner.pauseAfter(null, path);
    }

    Outcome resume(Program program, boolean open) {
        return runner.resume(program, open);
    }

    /** Makes a transition with the pauses that {@link Expander#make} has. Null if the path does not reach its end. */
    @Nullable
    Outcome run(@Nullable Program earlier, Program path, Program whole, boolean open) {
        if (!runner.pauseAfter(earlier, path)) {
            return null;
        }
        Outcome outcome = resume(
                new Program(path.setup(), whole.calls().subList(0, path.calls().size() + 1)), open);
        return outcome.failure() == null && outcome.trace().end() == Trace.End.PAUSED ? resume(whole, open) : outcome;
    }

    /** From call {@code first} on. The counters are read only if the kernel is {@code compared} with another. */
    Behaviour behaviour(Root root, Outcome outcome, int first, boolean compared) {
        return Behaviour.of(outcome.program(), outcome.trace(), first, compared ? start(root) : Map.of());
    }

    State.Events events(Root root, Behaviour seen) {
        return new State.Events(
                since(root, seen, "pgfault"), since(root, seen, "pswpin") + since(root, seen, "pswpout"));
    }

    private long since(Root root, Behaviour seen, String event) {
        String name = event + " in vmstat";
        return seen.counters().getOrDefault(name, 0L) - start(root).getOrDefault(name, 0L);
    }

    private Map<String, Long> start(Root root) {
        Map<String, Long> counters = image.starts().get(root.name());
        if (counters == null) {
            Program program = new Program(root.setup(), List.of(COUNTERS));
            counters = Behaviour.of(program, runner.run(program).trace(), 1, Map.of())
                    .counters();
            image.starts().put(root.name(), counters);
        }
        return counters;
    }

    /** Makes a transition again. Null if it fails. */
    @Nullable
    Behaviour repeat(State from, Move move) {
        Outcome outcome = run(null, from.path(), Expander.whole(from, move, true), move.open());
        return outcome == null || outcome.failure() != null
                ? null
                : behaviour(from.root(), outcome, from.path().calls().size() + 1, true);
    }

    /** The same with a disturbance. Its counters can only be compared with those of an equally disturbed run. */
    @Nullable
    Behaviour repeat(State from, Move move, Disturbance disturbance) {
        List<Call> calls = new ArrayList<>(List.of(COUNTERS, Call.of(CallType.SLEEP)));
        int index = calls.size() + from.path().calls().size();
        calls.addAll(Expander.whole(from, move, true).calls());
        calls.replaceAll(call -> call.with(Arg.WAIT, call.get(Arg.WAIT) + disturbance.micros()));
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

    @Override
    public void close() {
        runner.close();
    }
}
