package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.calls.CallRow;
import dev.pagetwin.checker.kernel.calls.CallTable;
import dev.pagetwin.checker.kernel.calls.Feature;
import dev.pagetwin.checker.kernel.explore.Conflicts.Point;
import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Lets the calls that run a patch race with the calls that they conflict with, in both roles: with one preemption, with
 * two, and on two CPUs. Its result is a function of the kernels, the transitions and the budgets. Not thread-safe.
 */
final class Races implements AutoCloseable {
    private static final int STATES_PER_ROUND = 4;
    private static final int CALLS_PER_STATE = 3;
    private static final int PREDECESSORS_PER_ROUND = 16;
    private static final int WINDOW_CALLS_PER_ROUND = 6;
    private static final int TURNS = 3;

    /** So many schedules are grouped by their state at a time, since entering one costs as much as several. */
    private static final int BATCH = 48;

    /** Points within so many instructions of a changed line are equally promising. */
    private static final int NEAR = 128;

    /** Only points within so many instructions of a changed line get a second preemption, or a second CPU. */
    private static final int CLOSE = 1024;

    /** In instructions. The distance of a rival's point whose locations the changed call does not use near its changed lines. */
    private static final int FAR = 4000;

    /** So many points of each call are combined for two preemptions. */
    private static final int COMBINED = 2;

    /** Rivals of up to so many instructions are equally cheap. */
    private static final int CHEAP = 400_000;

    /** In microseconds. Reclaim needs several passes before it takes a page that was just written. */
    private static final int RECLAIM_TIME = 800;

    /** By so much the rank of a pair falls once it has run code of the changed functions that nothing else has. */
    private static final int REWARD = 6;

    /** In percent of a round, and on top of it. */
    private static final int LEAK_CHECKS = 12;

    private final Graph graph;
    private final BitSet functions;
    private final Subject subject;
    private final @Nullable Subject onTwoCpus;
    private final @Nullable Recorder recorder;
    private final @Nullable RaceOutcomes outcomes;

    /** Of a call in a state on two CPUs, where its times differ from the recorded ones. */
    private final Map<List<Object>, List<Trace.Point>> landmarks = new HashMap<>();

    /** The transitions that were looked at, by root, type of call and way through the patch. */
    private final Set<List<Object>> seen = new HashSet<>();

    private final Map<Kind, List<Schedule>> waiting = new EnumMap<>(Kind.class);
    private final Map<Kind, Long> spent = new EnumMap<>(Kind.class);

    /** In how many states the rivals were recorded. */
    private int statesPlanned;

    /** How many schedules there are for each place of a preemption and type of call that runs there, and for each race. */
    private final Map<List<Object>, Integer> planned = new HashMap<>();

    /** A pair that has failed is not tried again in that root, since a bug of the base would fail at many points. */
    private final Set<List<Object>> failed = new HashSet<>();

    /** The instructions of the changed functions that have not run. */
    private final BitSet unrun = new BitSet();

    private final Set<Pair> rewarded = Collections.newSetFromMap(new IdentityHashMap<>());

    /** The ways that races have taken through the changed functions, and a program for each that awaits its leak check. */
    private final Set<List<Integer>> ways = new HashSet<>();

    private final List<Program> unchecked = new ArrayList<>();

    /** The kinds of schedule share the work, since their ranks cannot be compared. */
    private enum Kind {
        /** At a changed line, whether or not the two conflict. */
        WINDOW(40),
        CHANGED_CALL_FIRST(25),
        RIVAL_FIRST(30),
        /** The changed call interrupts the call that has led to its state. */
        PREDECESSOR(17),
        TWO_CPUS(20),
        TWO_PREEMPTIONS(8);

        private final int share;

        Kind(int share) {
            this.share = share;
        }
    }

    /** A point of a call, and how many instructions lie between it, or an access that it conflicts with, and a changed line. */
    private record Place(Point point, int distance) {
        /** Twice the distance counts like twice the rival's cost, or like one more try of the same place. */
        int rank() {
            return doublings(distance / NEAR) + (point.splitsLocation() ? 0 : 2);
        }
    }

    /**
     * @param rival the one of the two calls that was chosen for its conflicts
     * @param profile of the first call
     * @param cost what the rival adds to the rank
     */
    private record Pair(Race race, Call rival, Recorder.Profile profile, int cost) {}

    /**
     * @param time of the preemption, in instructions from the start of the first call
     * @param resume the same for the second call, or 0 if that is not preempted
     * @param rank the lowest is tried first
     */
    private record Schedule(Pair pair, int cpus, int time, int resume, int rank) {}

    Races(Kernels kernels, Graph graph) {
        Subject.Image base = kernels.base();
        this.graph = graph;
        this.functions = kernels.around();
        this.unrun.or(functions);
        this.subject = new Subject(kernels.tested());
        this.onTwoCpus = kernels.features().has(Feature.TWO_CPUS) ? new Subject(kernels.tested()) : null;
        this.recorder = Recorder.of(kernels.tested(), kernels.marks(), kernels.around());
        this.outcomes = base == null ? null : new RaceOutcomes(graph, subject, base, kernels.marks());
    }

    /** Adds the schedules of some more transitions, and tries the most promising. The budget is in average calls. */
    void round(long budget) {
        Recorder footprints = recorder;
        if (footprints == null) {
            return;
        }
        long start = work();
        unrun.andNot(graph.coverage());
        for (Transition one : forWindows()) {
            if (work() - start < budget / 10 && !graph.ended()) {
                graph.progress("finding rivals", work() - start, budget);
                planWindows(footprints, one.from(), single(one.call()));
            }
        }
        attempt(footprints, start, budget / 4, Kind.WINDOW);
        for (Transition one : afterNewCalls()) {
            if (work() - start < budget * 3 / 8 && !graph.ended()) {
                planWithPredecessor(footprints, one);
            }
        }
        for (Map.Entry<State, List<Call>> state : fresh().entrySet()) {
            if (work() - start < budget / 2 && !graph.ended()) {
                graph.progress("finding rivals", work() - start, budget);
                plan(footprints, state.getKey(), state.getValue());
            }
        }
        attempt(footprints, start, budget, Kind.values());
        release();
        unchecked
                .subList(0, graph.checkAlone(unchecked, budget * LEAK_CHECKS / 100))
                .clear();
    }

    /** Tries schedules of these kinds, until the work since {@code start} has reached the budget. */
    private void attempt(Recorder footprints, long start, long budget, Kind... kinds) {
        sortSchedules();
        for (Kind kind = nextKind(kinds);
                kind != null && work() - start < budget && !graph.ended();
                kind = nextKind(kinds)) {
            List<Schedule> all = waiting.getOrDefault(kind, List.of());
            List<Schedule> next = all.subList(0, Math.min(BATCH, all.size()));
            List<Schedule> batch = new ArrayList<>(next);
            next.clear();
            batch.sort(Comparator.comparing(one -> one.pair().race().from().key()));
            long before = work();
            for (int i = 0; i < batch.size() && !graph.ended(); i++) {
                graph.progress("races", work() - start, budget);
                attempt(batch.get(i), footprints.latency());
            }
            spent.put(kind, spent.getOrDefault(kind, 0L) + work() - before);
        }
    }

    private void sortSchedules() {
        waiting.values()
                .forEach(list -> list.sort(
                        Comparator.comparingInt(one -> one.rank() - (rewarded.contains(one.pair()) ? REWARD : 0))));
    }

    /**
     * Code that only a race reaches retries or backs out, and is where references get lost. So each new way is due a leak
     * check. One with new code comes first, and its pair gets more of its schedules tried.
     */
    private void learn(Pair pair, Outcome outcome, int first) {
        Trace trace = outcome.trace();
        // The guest with two CPUs counts no kmalloc objects.
        if (!ways.add(List.of(
                trace.path(first, first + 1, functions),
                outcome.program().setup().get(Arg.CPUS)))) {
            return;
        }
        boolean newCode =
                graph.addBranches(trace.branches()) || trace.coverage().intersects(unrun);
        unchecked.add(newCode ? 0 : unchecked.size(), outcome.program());
        unrun.andNot(trace.coverage());
        if (newCode && rewarded.add(pair)) {
            sortSchedules();
        }
    }

    /** The kind that has had the least of its share; null if no schedule is left. */
    private @Nullable Kind nextKind(Kind... kinds) {
        return Stream.of(kinds)
                .filter(kind -> !waiting.getOrDefault(kind, List.of()).isEmpty())
                .min(Comparator.comparingDouble(kind -> (double) spent.getOrDefault(kind, 0L) / kind.share))
                .orElse(null);
    }

    /** The threads of the search can use the VMs. */
    private void release() {
        subjects().forEach(Subject::close);
        Stream.ofNullable(outcomes).forEach(RaceOutcomes::close);
    }

    private Stream<Subject> subjects() {
        return Stream.concat(Stream.of(subject), Stream.ofNullable(onTwoCpus));
    }

    long work() {
        return subjects().mapToLong(Subject::work).sum()
                + (recorder == null ? 0 : recorder.work())
                + (outcomes == null ? 0 : outcomes.work());
    }

    /** A few states, each with calls that run the patch in a way that has not raced yet. */
    private Map<State, List<Call>> fresh() {
        Map<State, List<Call>> chosen = new LinkedHashMap<>();
        for (Transition one : candidates(one -> !seen.contains(one.kind()))) {
            List<Call> calls = chosen.getOrDefault(one.from(), new ArrayList<>());
            boolean room = calls.isEmpty() ? chosen.size() < STATES_PER_ROUND : calls.size() < CALLS_PER_STATE;
            if (room && seen.add(one.kind())) {
                calls.add(single(one.call()));
                chosen.put(one.from(), calls);
            }
        }
        return chosen;
    }

    /** The transitions that can race, the most promising first. A way that has raced in one state is not new in another. */
    private List<Transition> candidates(Predicate<Transition> wanted) {
        return Novelty.order(graph.promising().stream()
                        .filter(one -> one.way().context() != 0 || one.ranPatch())
                        .filter(one -> mayRace(one.call()))
                        .filter(one -> !graph.isPrivate(one.program()))
                        .sorted(Comparator.comparing(Transition::open).thenComparingInt(one -> intricacy(one.call())))
                        .toList())
                .stream()
                .filter(wanted)
                .sorted(Comparator.comparing(one -> Aim.slow(one.call())))
                .toList();
    }

    /** Of the calls that take one way, a plain access holds the fewest locks, and the specification defines most of its races. */
    private static int intricacy(Call call) {
        CallRow row = CallTable.row(call.type());
        return row.has(CallRow.Flag.ORDINARY) && call.type().access() ? 0 : row.simpler() == call.type() ? 1 : 2;
    }

    /** A few transitions, each with a way through the patch that is new after the type of call before it. */
    private List<Transition> afterNewCalls() {
        List<Transition> chosen = new ArrayList<>();
        for (Transition one : candidates(one -> !one.from().path().calls().isEmpty() && mayRace(last(one.from())))) {
            if (chosen.size() < PREDECESSORS_PER_ROUND
                    && seen.add(List.of(last(one.from()).type(), one.call().type(), one.path()))) {
                chosen.add(one);
            }
        }
        return chosen;
    }

    /** A few transitions, each the first with its way through the changed functions in its root. */
    private List<Transition> forWindows() {
        return candidates(Transition::ranPatch).stream()
                .filter(one -> seen.add(List.of(Kind.WINDOW, one.from().root().name(), one.way())))
                .limit(WINDOW_CALLS_PER_ROUND)
                .toList();
    }

    /**
     * A rival is recorded alone, so it has no conflict on what the changed call is only about to create. And a deleted
     * check has none either. So each call that changes pages is tried just before and after the changed lines.
     */
    private void planWindows(Recorder footprints, State state, Call call) {
        Recorder.Profile own = footprints.profile(Race.path(state, 1), call);
        List<Point> points = own.windows();
        Set<List<Object>> kinds = new HashSet<>();
        for (Call rival : rivals(state, call, Set.of())) {
            Race race = changesPages(rival) && kinds.add(List.of(rival.type(), rival.mm()))
                    ? Race.of(state, call, rival)
                    : null;
            if (race != null) {
                Pair pair = new Pair(race, rival, own, 0);
                points.forEach(point -> add(Kind.WINDOW, pair, List.of(new Place(point, 0))));
            }
        }
    }

    private static boolean changesPages(Call call) {
        CallRow row = CallTable.row(call.type());
        return !Aim.slow(call)
                && (!row.family().isEmpty() || row.has(CallRow.Flag.DESTRUCTIVE) || call.type() == CallType.STORE);
    }

    private static Call last(State state) {
        return state.path().calls().get(state.path().calls().size() - 1);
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

    /**
     * Each type of call by each process, on the folio and on the first page of a call, in a variant that has run the
     * patch if there is one. They write a granule of their own.
     */
    private List<Call> rivals(State state, Call of, Set<Call> changed) {
        Set<List<Object>> kinds = new HashSet<>();
        return graph
                .alphabet(state)
                .all(call -> mayRace(call) && (getsTurn(call) || changed.contains(Aim.kind(call)) && !Aim.slow(call)))
                .stream()
                .map(Races::single)
                .sorted(Comparator.comparing((Call call) -> !changed.contains(Aim.kind(call)))
                        .thenComparing(call -> firstPage(call) != firstPage(of)))
                .filter(call -> kinds.add(List.of(call.type(), call.mm(), call.len() == 1)))
                .map(call -> call.type() == CallType.RECLAIM ? call.with(Arg.WAIT, RECLAIM_TIME) : call)
                .map(call -> call.type().takes(Arg.DATA) ? call.with(Arg.GRANULE, 1) : call)
                .toList();
    }

    /** Recording a slow call, such as {@code kswapd}, costs as much as all others. Calls that resemble a simpler one take turns. */
    private boolean getsTurn(Call rival) {
        CallType type = rival.type();
        return Aim.slow(rival)
                ? statesPlanned == 0
                : CallTable.row(type).simpler() == type || (type.ordinal() + statesPlanned) % TURNS == 0;
    }

    private static int firstPage(Call call) {
        return call.type().takes(Arg.VA) ? call.va() : call.get(Arg.OFF);
    }

    private void plan(Recorder footprints, State state, List<Call> calls) {
        Program path = Race.path(state, 1);
        Map<Call, Recorder.Profile> profiles = new HashMap<>();
        Function<Call, Recorder.Profile> profile =
                call -> profiles.computeIfAbsent(call, any -> footprints.profile(path, call));
        Set<Call> reaching = new HashSet<>();
        graph.transitions().stream()
                .filter(Transition::ranPatch)
                .forEach(one -> reaching.add(Aim.kind(single(one.call()))));
        for (Call call : calls) {
            Recorder.Profile own = profile.apply(call);
            if (own.conflicts().isEmpty() && !call.type().access()) {
                continue;
            }
            Side changed = new Side(call, own, point -> own.distance(point.time()));
            ToIntFunction<Point> ofRival = distanceFrom(own);
            List<Side> rivals = rivals(state, call, reaching).stream()
                    .map(rival -> new Side(rival, profile.apply(rival), ofRival))
                    .toList();
            for (Side rival : rivals) {
                plan(Kind.CHANGED_CALL_FIRST, state, changed, rival, rival);
                plan(Kind.RIVAL_FIRST, state, rival, changed, rival);
                // On another part of the folio, the same call may reach the patch only if it finds the folio busy.
                rivals.stream()
                        .filter(other -> other.call().type() == call.type()
                                && other.call().mm() == call.mm())
                        .filter(other -> other.call().len() > 1 != call.len() > 1 && !calls.contains(other.call()))
                        .forEach(other -> plan(Kind.RIVAL_FIRST, state, rival, other, rival));
            }
        }
        statesPlanned++;
    }

    /**
     * A call may reach the patch only after another, and then alone it has no conflict to show. Its footprint is taken
     * after that other call, which it then interrupts: the changed lines find its work half done.
     */
    private void planWithPredecessor(Recorder footprints, Transition one) {
        State after = one.from();
        List<Call> calls = after.path().calls();
        State before = new State(
                after.root(),
                new Program(after.path().setup(), calls.subList(0, calls.size() - 1)),
                after.depth() - 1,
                List.of(),
                "before " + after.key());
        Call call = single(one.call());
        Call earlier = single(last(after));
        Recorder.Profile own = footprints.profile(Race.path(after, 1), call);
        Side other = new Side(earlier, footprints.profile(Race.path(before, 1), earlier), distanceFrom(own));
        plan(Kind.PREDECESSOR, before, other, new Side(call, own, point -> own.distance(point.time())), other);
    }

    /** A rival's point is as near to a changed line as the changed call's accesses to the locations around that point. */
    private static ToIntFunction<Point> distanceFrom(Recorder.Profile own) {
        Map<Long, Integer> distances = own.conflicts().leastByLocation(own::distance);
        return point -> 2 * NEAR
                + point.locations().stream()
                        .mapToInt(location -> Math.min(distances.getOrDefault(location, FAR), FAR))
                        .min()
                        .orElse(FAR);
    }

    /** One of the two calls of a race. */
    private record Side(Call call, Recorder.Profile profile, ToIntFunction<Point> distance) {
        List<Place> places(Side other, int cpus) {
            Conflicts theirs = other.profile.conflicts();
            boolean throughMmu = other.call.type().access();
            return (cpus == 1
                            ? profile.conflicts().points(theirs, throughMmu)
                            : profile.conflicts().pointsInSections(theirs, throughMmu))
                    .stream()
                            .map(point -> new Place(point, distance.applyAsInt(point)))
                            .sorted(Comparator.comparingInt(Place::rank))
                            .toList();
        }
    }

    private void plan(Kind kind, State state, Side first, Side second, Side rival) {
        Race race = Race.of(state, first.call(), second.call());
        if (race == null) {
            return;
        }
        Pair pair = new Pair(
                race, rival.call(), first.profile(), doublings(rival.profile().instructions() / CHEAP));
        List<Place> places = first.places(second, 1);
        places.forEach(place -> add(kind, pair, List.of(place)));
        // The page tables and stacks of kmem=yes would use up a limit.
        if (onTwoCpus != null && !state.path().uses(Arg.LIMIT)) {
            closest(first.places(second, 2), Integer.MAX_VALUE)
                    .forEach(place -> add(Kind.TWO_CPUS, pair, List.of(place)));
        }
        for (Place back : closest(second.places(first, 1), COMBINED)) {
            closest(places, COMBINED).forEach(place -> add(Kind.TWO_PREEMPTIONS, pair, List.of(place, back)));
        }
    }

    private static List<Place> closest(List<Place> places, int count) {
        return places.stream()
                .filter(place -> place.distance() <= CLOSE)
                .limit(count)
                .toList();
    }

    private static int doublings(long ratio) {
        return Long.SIZE - Long.numberOfLeadingZeros(ratio);
    }

    /** Each earlier schedule with the same places and type of second call pushes it back, and less so each of the same race. */
    private void add(Kind kind, Pair pair, List<Place> places) {
        Race race = pair.race();
        List<Long> sites = places.stream().map(place -> place.point().site()).toList();
        int rank = pair.cost() + places.stream().mapToInt(Place::rank).sum();
        rank += Novelty.count(
                planned,
                List.of(
                        sites,
                        race.second().type(),
                        race.second().len() > 1,
                        race.first().mm() == race.second().mm(),
                        kind));
        rank += doublings(Novelty.count(planned, List.of(race.from().key(), race.first(), race.second(), kind)));
        int time = places.get(0).point().time();
        int resume = places.size() > 1 ? places.get(1).point().time() : 0;
        waiting.computeIfAbsent(kind, any -> new ArrayList<>())
                .add(new Schedule(pair, kind == Kind.TWO_CPUS ? 2 : 1, time, resume, rank));
        graph.count(Exploration.SCHEDULES, 1);
    }

    /** The race is followed by a trip to swap. */
    private void attempt(Schedule schedule, int latency) {
        Race race = schedule.pair().race();
        Program path = Race.path(race.from(), schedule.cpus());
        Subject guest = schedule.cpus() > 1 && onTwoCpus != null ? onTwoCpus : subject;
        List<Object> types = List.of(race.from().root().name(), race.types());
        if (failed.contains(types) || !enter(guest, path)) {
            return;
        }
        int time = schedule.cpus() == 1
                ? schedule.time()
                : schedule.pair()
                        .profile()
                        .timeIn(
                                landmarks.computeIfAbsent(
                                        List.of(race.from().key(), race.first()),
                                        any -> guest.landmarks(path, race.first())),
                                schedule.time());
        if (schedule.cpus() > 1) {
            // The landmarks may have been profiled in between.
            guest.pauseAfter(path);
        }
        RaceOutcomes comparison =
                schedule.cpus() == 1 && schedule.resume() == 0 && RaceOutcomes.comparable(race) ? outcomes : null;
        List<Call> then = new ArrayList<>(
                comparison == null ? List.of() : race.from().root().occupancy(race.after()));
        then.addAll(race.from().root().trip(race.after()));
        int resume = schedule.resume() == 0 ? 0 : Math.max(1, schedule.resume() - latency);
        Outcome outcome = guest.resume(race.program(schedule.cpus(), time - latency, resume, then), race.open());
        graph.count(Exploration.TRIED, 1);
        graph.count(
                Exploration.PREEMPTED_TWICE,
                resume > 0 && endsFirst(outcome.trace(), path.calls().size() + 1) ? 1 : 0);
        graph.count(Exploration.ON_TWO_CPUS, schedule.cpus() - 1);
        graph.count(Exploration.RIVAL + schedule.pair().rival().type().text(), 1);
        if (outcome.failure() != null) {
            failed.add(types);
            graph.judge(new Expansion.Failed(outcome.program(), outcome.failures(), null));
        } else if (outcome.paused()) {
            learn(schedule.pair(), outcome, path.calls().size() + 1);
            if (comparison != null) {
                comparison.add(race, schedule.pair().rival(), time - latency, outcome);
            }
        }
    }

    /** The guest with two CPUs checks poison, so a path that has passed before may fail there. */
    private boolean enter(Subject guest, Program path) {
        Outcome outcome = failed.contains(List.<Object>of(path)) ? null : guest.pauseAfter(path);
        if (outcome != null && outcome.failure() != null) {
            failed.add(List.of(path));
            graph.judge(new Expansion.Failed(outcome.program(), outcome.failures(), null));
        }
        return outcome != null && outcome.paused();
    }

    /** Whether a call has ended before the one that follows it. */
    private static boolean endsFirst(Trace trace, int call) {
        Trace.Completion first = trace.completion(call);
        Trace.Completion second = trace.completion(call + 1);
        return first != null && second != null && first.end() < second.end();
    }

    @Override
    public void close() {
        graph.count(Exploration.UNCHECKED_RACES, unchecked.size());
        subjects().forEach(graph::add);
        release();
        if (recorder != null) {
            recorder.close();
        }
    }
}
