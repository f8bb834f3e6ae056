package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.spec.syscall.Call;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * The calls that are left to make in some states. The states take turns, each time with a few calls, so that a short
 * budget is spread over them. A root gets turns by its {@link Aim#share}. Calls that are unlikely to run the patch come last.
 */
final class Sweep {
    /** A round ends early if the root that is due has a job for each of its states, but it keeps so many threads busy. */
    private static final int MIN_JOBS = 16;

    private final List<State> states;
    private final Function<State, List<Call>> wanted;
    private final int callsPerVisit;
    private final Aim aim;

    private final Map<String, Queue> waiting = new LinkedHashMap<>();
    private final Deque<State> unlikely = new ArrayDeque<>();

    /** For each state that has had a turn. */
    private final Map<State, List<Call>> left = new IdentityHashMap<>();

    private final Set<State> visited = Collections.newSetFromMap(new IdentityHashMap<>());
    private int finished;
    private boolean onlyUnlikely;

    /** The states of one root that wait for a turn. */
    private static final class Queue {
        final Deque<State> states = new ArrayDeque<>();
        double share;

        /** Its turns so far, each divided by its share at the time. */
        double used;
    }

    /** {@code wanted} is asked at a state's first turn. */
    Sweep(List<State> states, Function<State, List<Call>> wanted, int callsPerVisit, Aim aim) {
        this.states = states;
        this.wanted = wanted;
        this.callsPerVisit = callsPerVisit;
        this.aim = aim;
        for (State state : states) {
            queueOf(state, waiting).states.add(state);
        }
    }

    private static Queue queueOf(State state, Map<String, Queue> queues) {
        return queues.computeIfAbsent(state.root().name(), any -> new Queue());
    }

    /** At most so many jobs, each for another state. A state gets no further one until {@link #done} has this one. */
    List<Job> next(int count, boolean aimed) {
        List<Job> jobs = new ArrayList<>();
        List<Queue> queues = new ArrayList<>(waiting.values());
        queues.removeIf(queue -> queue.states.isEmpty());
        // At depth 1 a root's few hits say little about its other calls.
        queues.forEach(queue -> queue.share = queue.states.element().depth() == 0
                ? 1
                : aim.share(queue.states.element().root()));
        while (jobs.size() < count && !queues.isEmpty()) {
            Queue queue = Collections.min(queues, Comparator.comparingDouble(one -> one.used + 1 / one.share));
            State state = queue.states.poll();
            if (state == null) {
                queues.removeIf(one -> one == queue || jobs.size() >= MIN_JOBS);
                continue;
            }
            List<Call> calls = left.computeIfAbsent(state, any -> new ArrayList<>(wanted.apply(state)));
            List<Call> likely =
                    calls.stream().filter(call -> aim.likely(state, call)).toList();
            if (calls.isEmpty()) {
                finished++;
            } else if (likely.isEmpty()) {
                unlikely.add(state);
            } else {
                jobs.add(job(state, likely, aimed));
                queue.used += 1 / queue.share;
            }
        }
        onlyUnlikely = jobs.isEmpty();
        while (onlyUnlikely && jobs.size() < count && !unlikely.isEmpty()) {
            State state = unlikely.remove();
            jobs.add(job(state, left.getOrDefault(state, List.of()), aimed));
        }
        return jobs;
    }

    /** Whether the last jobs have no call that is likely to run the patch. */
    boolean onlyUnlikely() {
        return onlyUnlikely;
    }

    private Job job(State state, List<Call> calls, boolean aimed) {
        return new Job(state, aim.choose(calls, callsPerVisit), Job.Checks.JUDGE, aimed);
    }

    void done(Job job) {
        List<Call> calls = left.getOrDefault(job.from(), new ArrayList<>());
        calls.removeAll(job.calls());
        if (calls.isEmpty()) {
            visited.remove(job.from());
            finished++;
        } else {
            visited.add(job.from());
            queueOf(job.from(), waiting).states.add(job.from());
        }
    }

    /** Of the states that are finished. */
    double share() {
        return (double) finished / states.size();
    }

    Exploration.Level level(int depth) {
        return new Exploration.Level(depth, states.size(), finished, visited.size());
    }
}
