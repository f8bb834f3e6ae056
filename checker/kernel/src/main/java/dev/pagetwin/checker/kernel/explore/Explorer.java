package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.explore.Exploration.Level;
import dev.pagetwin.checker.kernel.explore.Job.Checks;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.checker.kernel.triage.Bugs;
import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.spec.syscall.Call;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Breadth-first search of a kernel. The early levels make the calls that build states, and the last makes every call in
 * every state. Its result does not depend on the {@link Engine}.
 */
public final class Explorer {
    /** Each round's calls are listed before it runs, and it is the least that a cluster is given. */
    private static final int STATES_PER_ROUND = 1024;

    private final Kernels kernels;
    private final Monitor monitor;
    private final Graph graph;

    /** The surroundings of a search. */
    public interface Monitor extends Stop {
        /** A stage begins that takes about this share of the remaining time. */
        void stage(double share);

        void progress(String doing, long done, long all);
    }

    /**
     * Takes the failures.
     *
     * @param runner the judge's runner of the kernel under test
     * @param ends whether a bug ends the search. It must fail the run, since the search then claims nothing.
     */
    public record Triage(Runner runner, Bugs bugs, Predicate<Bug> ends) {}

    public Explorer(Kernels kernels, Engine engine, Triage triage, Monitor monitor) {
        this.kernels = kernels;
        this.monitor = monitor;
        this.graph = new Graph(kernels, engine, triage, monitor);
    }

    /** Searches until a new failure, a stop, or the end of level {@code depth}, which is at least 1. Call it once. */
    public Exploration explore(List<Root> roots, int depth) {
        graph.start(roots, Checks.COMPARE);
        for (int level = 1; level < depth; level++) {
            monitor.stage(0.1 / (depth - level));
            expand(level, at(level - 1), false, from -> graph.alphabet(from).builders());
        }
        List<State> states = graph.states();
        List<Level> levels = IntStream.range(0, depth)
                .mapToObj(from -> new Level(from + 1, at(from).size(), at(from).size(), 0))
                .toList();
        monitor.stage(0.9);
        expand(depth, states, !kernels.marks().isEmpty(), from -> {
            Alphabet alphabet = graph.alphabet(from);
            List<Call> made = from.depth() < depth - 1 ? alphabet.builders() : List.of();
            return alphabet.all(call -> !made.contains(call));
        });
        return graph.finish(levels, Long.MAX_VALUE, 0);
    }

    private List<State> at(int depth) {
        return graph.states().stream().filter(state -> state.depth() == depth).toList();
    }

    private void expand(int level, List<State> states, boolean aimed, Function<State, List<Call>> calls) {
        int[] done = {0};
        while (done[0] < states.size() && !graph.ended()) {
            graph.progress("depth " + level, done[0], states.size());
            List<Job> jobs = states.stream()
                    .skip(done[0])
                    .limit(STATES_PER_ROUND)
                    .map(from -> new Job(from, calls.apply(from), Checks.COMPARE, aimed))
                    .toList();
            graph.run(jobs, (job, expansion) -> {
                graph.progress("depth " + level, ++done[0], states.size());
                return true;
            });
        }
    }
}
