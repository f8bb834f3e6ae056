package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.explore.Expansion.Step;
import dev.pagetwin.checker.kernel.explore.Job.Checks;
import dev.pagetwin.checker.text.Phrases;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The states that two calls can build on a base kernel. No patch affects this work, so its engine can keep it. */
final class StateMap {
    private final Engine engine;
    private final Graph graph;
    private final Explorer.Monitor monitor;
    private final Map<String, State> states = new LinkedHashMap<>();
    private long left;
    private boolean complete = true;

    /** {@code budget} is in average calls, and counts work that the engine has kept too. */
    StateMap(Engine engine, Graph graph, Explorer.Monitor monitor, long budget) {
        this.engine = engine;
        this.graph = graph;
        this.monitor = monitor;
        this.left = budget;
    }

    void build(int depth) {
        run(graph.roots().stream().map(root -> root.job(Checks.OBSERVE)).toList());
        for (int from = 0; from < depth; from++) {
            run(takingTurns(at(from)).stream()
                    .map(state -> new Job(state, graph.alphabet(state).builders(), Checks.OBSERVE, false))
                    .toList());
        }
    }

    /** The same states, with their roots taking turns. A special root has every third. */
    private static List<State> takingTurns(List<State> states) {
        Map<String, Integer> counts = new HashMap<>();
        Map<Integer, List<State>> turns = new TreeMap<>();
        for (State state : states) {
            int turn = Novelty.count(counts, state.root().name());
            turns.computeIfAbsent(state.root().special() ? 3 * turn : turn, any -> new ArrayList<>())
                    .add(state);
        }
        return turns.values().stream().flatMap(List::stream).toList();
    }

    private void run(List<Job> jobs) {
        int done = 0;
        try (Engine.Results results = engine.run(jobs)) {
            for (; done < jobs.size() && left > 0 && !graph.ended(); done++) {
                monitor.progress("mapping the base, once: " + Phrases.count(states.size(), "state"), done, jobs.size());
                add(jobs.get(done).from(), results.next());
            }
        }
        complete &= done == jobs.size();
    }

    private void add(State from, Expansion expansion) {
        left -= expansion.work();
        for (Step step : expansion.steps()) {
            Stream.ofNullable(step.after(from)).forEach(state -> states.putIfAbsent(state.key(), state));
        }
        expansion.failures().forEach(graph::failsInMap);
    }

    List<State> at(int depth) {
        return states.values().stream().filter(state -> state.depth() == depth).toList();
    }

    boolean has(State state) {
        return states.containsKey(state.key());
    }

    /** False if the budget has ended it. */
    boolean complete() {
        return complete;
    }
}
