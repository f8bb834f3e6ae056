package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.calls.CallRow;
import dev.pagetwin.checker.kernel.calls.CallTable;
import dev.pagetwin.checker.kernel.explore.Conflicts.Point;
import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Memory;
import dev.pagetwin.spec.syscall.Program;
import dev.pagetwin.spec.syscall.Step;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Lets the calls that run a patch race with the calls that they conflict with, in both roles, with one preemption on one
 * CPU. Its result is a function of the kernel, the transitions and the budgets. Not thread-safe.
 */
final class Races implements AutoCloseable {
    private static final int STATES_PER_ROUND = 4;
    private static final int CALLS_PER_STATE = 3;

    /** So many schedules are grouped by their state at a time, since entering one costs as much as several. */
    private static final int BATCH = 128;

    /** In instructions. Where the patch interrupts its rival, a point counts as this far from a changed line. */
    private static final int FAR = 4000;

    /** Points within so many instructions of a changed line are equally promising. */
    private static final int NEAR = 128;

    /** Rivals of up to so many instructions are equally cheap. */
    private static final int CHEAP = 400_000;

    /** In microseconds. Reclaim needs several passes before it takes a page that was just written. */
    private static final int RECLAIM_TIME = 800;

    /** A paused program can go on with a race only if it has had one. */
    private static final List<Call> FIRST_RACE =
            List.of(Call.of(CallType.SLEEP).with(Arg.RACE, 1), Call.of(CallType.SLEEP));

    private final Graph graph;
    private final Subject subject;
    private final @Nullable Recorder recorder;

    /** The transitions that were looked at, by root, type of call and way through the patch. */
    private final Set<List<Object>> seen = new HashSet<>();

    private final List<Schedule> waiting = new ArrayList<>();

    /** How many schedules there are for each place of a preemption and type of call that runs there. */
    private final Map<List<Object>, Integer> planned = new HashMap<>();

    /** A pair that has failed is not tried again, since a bug of the base would fail at many points. */
    private final Set<List<CallType>> failed = new HashSet<>();

    /**
     * @param rival the one of the two calls that was chosen for its conflicts
     * @param time of the preemption, in instructions from the start of the first
     * @param rank the lowest is tried first
     */
    private record Schedule(State from, Call first, Call second, Call rival, int time, int rank) {
        List<CallType> pair() {
            return List.of(first.type(), second.type());
        }
    }

    Races(Kernels kernels, Graph graph) {
        this.graph = graph;
        this.subject = new Subject(kernels.tested());
        this.recorder = Recorder.of(kernels);
    }

    /** Adds the schedules of some more transitions, and tries the most promising. The budget is in average calls. */
    void round(long budget) {
        Recorder footprints = recorder;
        if (footprints == null) {
            return;
        }
        long start = work();
        for (Map.Entry<State, List<Call>> state : fresh().entrySet()) {
            if (work() - start < budget / 2 && !graph.ended()) {
                graph.progress("finding rivals", work() - start, budget);
                plan(footprints, state.getKey(), state.getValue());
            }
        }
        waiting.sort(Comparator.comparingInt(Schedule::rank));
        while (!waiting.isEmpty() && work() - start < budget && !graph.ended()) {
            List<Schedule> next = waiting.subList(0, Math.min(BATCH, waiting.size()));
            List<Schedule> batch = new ArrayList<>(next);
            next.clear();
            batch.sort(Comparator.comparing(one -> one.from().key()));
            for (int i = 0; i < batch.size() && !graph.ended(); i++) {
                graph.progress("races", work() - start, budget);
                attempt(batch.get(i), footprints.latency());
            }
        }
        // The threads of the search can use its VM.
        subject.close();
    }

    long work() {
        return subject.work() + (recorder == null ? 0 : recorder.work());
    }

    /** A few states, each with calls that run the patch in a way that has not raced yet. */
    private Map<State, List<Call>> fresh() {
        Map<State, List<Call>> chosen = new LinkedHashMap<>();
        List<Transition> candidates = graph.transitions().stream()
                .filter(one -> one.ranPatch() && one.passed() && !one.open() && mayRace(one.call()))
                .filter(one -> !seen.contains(one.kind()) && !graph.isPrivate(one.program()))
                .toList();
        for (Transition one : Novelty.order(candidates)) {
            List<Call> calls = chosen.getOrDefault(one.from(), new ArrayList<>());
            boolean room = calls.isEmpty() ? chosen.size() < STATES_PER_ROUND : calls.size() < CALLS_PER_STATE;
            if (room && seen.add(one.kind())) {
                calls.add(single(one.call()));
                chosen.put(one.from(), calls);
            }
        }
        return chosen;
    }

    private static boolean mayRace(Call call) {
        return !call.has(Arg.ERROR) && !CallTable.row(call.type()).has(CallRow.Flag.RARE);
    }

    /** The specification orders only accesses of one instruction. */
    private static Call single(Call call) {
        return call.type().access()
                ? call.as(call.type() == CallType.READ ? CallType.LOAD : call.type())
                        .with(Arg.LEN, 1)
                : call;
    }

    /** Each type of call by each process, on the folio and on the first page of a call. They write a granule of their own. */
    private List<Call> rivals(State state, Call of) {
        Set<List<Object>> kinds = new HashSet<>();
        return graph.alphabet(state).all(Races::mayRace).stream()
                .sorted(Comparator.comparing(call -> firstPage(call) != firstPage(of)))
                .map(Races::single)
                .filter(call -> kinds.add(List.of(call.type(), call.mm(), call.len() == 1)))
                .map(call -> call.type() == CallType.RECLAIM ? call.with(Arg.WAIT, RECLAIM_TIME) : call)
                .map(call -> call.type().takes(Arg.DATA) ? call.with(Arg.GRANULE, 1) : call)
                .toList();
    }

    private static int firstPage(Call call) {
        return call.type().takes(Arg.VA) ? call.va() : call.get(Arg.OFF);
    }

    /** Observing the system drains the LRU batches. Reclaim and migration do not see a page that is in one. */
    private static Program path(State state) {
        List<Call> drain = state.root().counters(Alphabet.after(state.path()));
        return new Program(
                state.path().setup(),
                Stream.of(FIRST_RACE, state.path().calls(), drain)
                        .flatMap(List::stream)
                        .toList());
    }

    private void plan(Recorder footprints, State state, List<Call> calls) {
        Program path = path(state);
        Map<Call, Recorder.Profile> profiles = new HashMap<>();
        for (Call call : calls) {
            Recorder.Profile own = footprints.profile(path, call);
            if (own.conflicts().isEmpty() && !call.type().access()) {
                continue;
            }
            rivals(state, call).forEach(rival -> {
                Recorder.Profile theirs = profiles.computeIfAbsent(rival, any -> footprints.profile(path, rival));
                if (race(state, call, rival, 0) != null) {
                    own.conflicts()
                            .points(theirs.conflicts(), rival.type().access())
                            .forEach(point -> add(
                                    state,
                                    call,
                                    rival,
                                    rival,
                                    point,
                                    own.distance(point.time()),
                                    theirs.instructions()));
                }
                if (race(state, rival, call, 0) != null) {
                    theirs.conflicts()
                            .points(own.conflicts(), call.type().access())
                            .forEach(point -> add(state, rival, call, rival, point, FAR, theirs.instructions()));
                }
            });
        }
    }

    private static int doublings(long ratio) {
        return Long.SIZE - Long.numberOfLeadingZeros(ratio);
    }

    /** Twice the distance from a changed line counts like twice the rival's cost, or like one more try of the same place. */
    private void add(State state, Call first, Call second, Call rival, Point point, int distance, long cost) {
        int turn = Novelty.count(planned, List.of(point.site(), second.type()));
        int rank = doublings(distance / NEAR) + doublings(cost / CHEAP) + turn + (point.splitsLocation() ? 0 : 2);
        waiting.add(new Schedule(state, first, second, rival, point.time(), rank));
        graph.count(Exploration.SCHEDULES, 1);
    }

    /** The path, the race and a trip to swap. It is unchecked if the specification leaves the race open. */
    private static @Nullable Program race(State state, Call first, Call second, int delay) {
        Program path = path(state);
        Step step = new Step(List.of(first.with(Arg.RACE, 1).with(Arg.DELAY, delay), second));
        for (Call setup : List.of(path.setup(), path.setup().with(Arg.UNCHECKED, true))) {
            Memory after =
                    step.predict(Alphabet.after(new Program(setup, state.path().calls())));
            if (after != null && !Root.alive(after).isEmpty()) {
                return new Program(
                        setup,
                        Stream.of(path.calls(), step.calls(), state.root().trip(after))
                                .flatMap(List::stream)
                                .toList());
            }
        }
        return null;
    }

    private void attempt(Schedule schedule, int latency) {
        Program path = path(schedule.from());
        Program program =
                race(schedule.from(), schedule.first(), schedule.second(), Math.max(0, schedule.time() - latency));
        if (program == null
                || failed.contains(schedule.pair())
                || !subject.pauseAfter(path).paused()) {
            return;
        }
        Outcome outcome = subject.resume(
                new Program(path.setup(), program.calls()), program.setup().has(Arg.UNCHECKED));
        graph.count(Exploration.TRIED, 1);
        graph.count(Exploration.RIVAL + schedule.rival().type().text(), 1);
        if (outcome.failure() != null) {
            failed.add(schedule.pair());
            graph.judge(new Expansion.Failed(outcome.program(), outcome.failures(), null));
        }
    }

    @Override
    public void close() {
        graph.add(subject);
        subject.close();
        if (recorder != null) {
            recorder.close();
        }
    }
}
