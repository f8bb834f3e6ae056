package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.calls.CallRow;
import dev.pagetwin.checker.linux.calls.Capabilities;
import dev.pagetwin.checker.linux.search.Agenda;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Corpus.Distance;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Statistics;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.TryCounts;
import dev.pagetwin.checker.linux.search.Visit;
import dev.pagetwin.checker.linux.search.Visit.Checks;
import dev.pagetwin.checker.linux.search.Visit.Plan;
import dev.pagetwin.checker.linux.state.Alphabet;
import dev.pagetwin.checker.linux.state.Dice;
import dev.pagetwin.checker.linux.state.Dimension;
import dev.pagetwin.checker.linux.state.Dimension.Value;
import dev.pagetwin.checker.linux.state.Move;
import dev.pagetwin.checker.linux.state.StartState;
import dev.pagetwin.checker.linux.state.StartStates;
import dev.pagetwin.checker.linux.state.State;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Makes single calls in saved states. Within a budget it spreads out from the transitions that reach the patch, one
 * dimension or one further call at a time. Without one it makes every call in every state, up to a depth.
 */
public final class BreadthFirst implements Strategy {
    /** How many states a job visits, and how many calls it plans in each: entering one costs as much as a few. */
    private static final int STATES = 6, FEW_CALLS = 2, MANY_CALLS = 48;

    /** A slow call costs about as much as so many others, so it is offered that much less often. */
    private static final int SLOWDOWN = 16;

    /** The kinds of job, which take turns. */
    public enum Mechanism {
        /** Runs the programs of the index. */
        SEED,
        /** Makes a call with each flag and on each part of a plain folio, with tags and without. */
        SWEEP,
        /** Makes a transition again, with one dimension of its start state changed. */
        VARY,

        /** Makes similar calls in its place, repeats it, and makes other calls after it. */
        FOLLOW,
        /** Goes on after a behaviour change, and brings it about in other states, to see whether it does harm. */
        PURSUE,
        /** Goes through all start states. */
        WIDEN,
        COMPARE,
        CHECK_LEAKS,
        /** Makes every call in the next state of a complete search. */
        EXHAUST;

        /** The turns in the check of a patch or a kernel. */
        public static final List<Mechanism> CHECK = Stream.concat(
                        Stream.of(SEED, SEED, VARY, FOLLOW, WIDEN, COMPARE, VARY, PURSUE),
                        Stream.of(SEED, SWEEP, VARY, COMPARE, PURSUE, CHECK_LEAKS, VARY, WIDEN))
                .toList();

        /** Those that build an index. It needs the code of each call, and no read-back. */
        public static final List<Mechanism> INDEX = List.of(WIDEN, WIDEN, FOLLOW, WIDEN, WIDEN, VARY);

        private static final Set<Mechanism> ONCE = Set.of(SWEEP, COMPARE, CHECK_LEAKS);
    }

    private final Corpus corpus;
    private final Capabilities kernel;
    private final StartStates valid;
    private final List<StartState> starts;
    private final Dice dice;
    private final List<Mechanism> mechanisms;
    private final int depth;

    /** The programs of the index that have yet to run; in a complete search, the states that await their calls. */
    private final Deque<State> queue;

    private final Map<Mechanism, Agenda> agendas = new EnumMap<>(Mechanism.class);
    private final TryCounts tried = new TryCounts();
    private final Map<Move, int[]> triedWithValue = new HashMap<>();
    private final Set<List<Object>> reached = new HashSet<>();

    private final Set<Integer> visited = new HashSet<>();

    /** In steps. Leak checks get at most a sixth of the work: one of huge pages costs as much as many tours. */
    private long leakCredit;

    private long possible;
    private int turn;
    private int widened;

    private BreadthFirst(
            Corpus corpus,
            List<StartState> starts,
            List<State> queue,
            Dice dice,
            List<Mechanism> mechanisms,
            int depth) {
        this.corpus = corpus;
        this.kernel = corpus.kernels().features();
        this.valid = corpus.valid();
        this.starts = starts;
        this.queue = new ArrayDeque<>(queue);
        this.queue.removeIf(state -> state.last().injected());
        this.dice = dice;
        this.mechanisms = mechanisms;
        this.depth = depth;
    }

    /** For a budget. {@code seeds} are the programs of the index that enter a changed function. */
    public static BreadthFirst sampling(
            Corpus corpus, List<StartState> starts, List<State> seeds, Dice dice, List<Mechanism> mechanisms) {
        return new BreadthFirst(corpus, starts, seeds, dice, mechanisms, 0);
    }

    /** Makes every call after up to {@code depth - 1} that build states, and then ends. */
    public static BreadthFirst complete(Corpus corpus, List<StartState> starts, int depth) {
        List<State> states = starts.stream().map(State::new).toList();
        return new BreadthFirst(
                corpus, starts, states, new Dice(0), List.of(Mechanism.EXHAUST, Mechanism.CHECK_LEAKS), depth);
    }

    @Override
    public @Nullable Job next() {
        for (int i = 0; i < mechanisms.size(); i++) {
            Mechanism mechanism = mechanisms.get(turn++ % mechanisms.size());
            // The first use of each swap device looks like a leak, which takes further runs to refute.
            Job job = mechanism == Mechanism.CHECK_LEAKS
                    ? LeakCheck.of(
                            leakCredit < 0 ? List.of() : agenda(mechanism).nextAlike(2 * STATES, "swap"), kernel)
                    : tour(mechanism);
            if (job != null) {
                return job;
            }
        }
        // Another strategy may wait for transitions that the index does not have.
        return depth == 0 && !corpus.hit() ? tour(Mechanism.WIDEN) : null;
    }

    private List<Plan> plans(Mechanism mechanism) {
        return switch (mechanism) {
            case SEED -> seed();
            case SWEEP -> around(mechanism, 1, this::sweep);
            case VARY ->
                around(
                        mechanism,
                        2,
                        one -> vary(one, List.of(one.reach().path(), one.move().type()), STATES / 2));

            case FOLLOW -> around(mechanism, 1, this::follow);
            case PURSUE -> around(mechanism, 1, this::pursue);
            case COMPARE ->
                around(
                        mechanism,
                        STATES / 2,
                        one -> List.of(new Plan(one.from(), List.of(one.move()), Checks.COMPARE)));
            case WIDEN -> widen();
            case EXHAUST -> exhaust();
            case CHECK_LEAKS -> List.of();
        };
    }

    private Agenda agenda(Mechanism mechanism) {
        int turns = Mechanism.ONCE.contains(mechanism) ? 1 : Integer.MAX_VALUE;
        return agendas.computeIfAbsent(mechanism, any -> new Agenda(corpus, turns, one -> wants(mechanism, one)));
    }

    private boolean wants(Mechanism mechanism, Transition one) {
        State from = one.from();
        boolean plain = !one.move().injected();
        boolean judged = plain && one.result() != Transition.Result.MISSED_PATCH;
        boolean uncompared = corpus.kernels().compared() && one.result() != Transition.Result.COMPARED;
        return switch (mechanism) {
            case SWEEP -> judged && !one.idle() && isFirst(mechanism, from.start(), one);
            case CHECK_LEAKS -> judged;
            case COMPARE -> judged && uncompared && Transition.comparable(from.moves());
            case PURSUE -> one.reach().differs() || !one.differences().isEmpty();
            // A patch to an error path needs other states too.
            case VARY -> plain || one.ranPatch() && !corpus.hit();
            default -> plain;
        };
    }

    private List<Plan> around(Mechanism mechanism, int count, Function<Transition, List<Plan>> plans) {
        return agenda(mechanism).next(count).stream()
                .flatMap(one -> plans.apply(one).stream())
                .toList();
    }

    private @Nullable Job tour(Mechanism mechanism) {
        List<Plan> useful = plans(mechanism).stream()
                .filter(plan -> !plan.moves().isEmpty())
                .toList();
        for (Plan plan : useful) {
            State state = plan.state();
            possible += visited.add(state.toString().hashCode())
                    ? alphabet(state).all().size()
                    : 0;
        }
        long steps = SearchBudget.JOB * (mechanism == Mechanism.SWEEP ? 4 : 1);
        return useful.isEmpty() ? null : new Visit.Tour(useful, depth == 0 ? steps : Long.MAX_VALUE);
    }

    private List<Plan> seed() {
        List<Plan> plans = new ArrayList<>();
        for (State seed; plans.size() < STATES && (seed = queue.poll()) != null; ) {
            plans.add(plan(seed.before(), Stream.of(seed.last()), Checks.DIRECTED));
        }
        return plans;
    }

    /** Most memory is in such a state, but hardly any covering state is, and so few programs of the index. */
    private List<Plan> sweep(Transition one) {
        return Stream.of(StartState.DEFAULT, StartState.parse("tags=none"))
                .flatMap(plain ->
                        Stream.ofNullable(valid.vary(plain, kindOf(one.from().start()))))
                .distinct()
                .map(State::new)
                .map(state -> plan(
                        state,
                        leastTried(state, move -> move.type() == one.move().type(), MANY_CALLS),
                        Checks.DIRECTED))
                .toList();
    }

    /** These two dimensions decide most about the code that a call runs. */
    private static List<Value> kindOf(StartState start) {
        return List.of(start.get("backing"), start.get("folio"));
    }

    private boolean isFirst(Mechanism mechanism, StartState start, Transition one) {
        return reached.add(List.of(mechanism, kindOf(start), one.move().type(), one.ranPatch()));
    }

    /** With so many of the values that were tried least in a context, and on a kind of folio that is new to the call. */
    private List<Plan> vary(Transition one, Object context, int count) {
        StartState start = one.from().start();
        List<Value> others = dice.shuffled(Dimension.VALUES);
        others.removeAll(start.values());
        List<Plan> plans = new ArrayList<>(List.of(plan(
                simpler(one), Stream.of(one.move().with(Arg.MM, 0), one.move()), Checks.DIRECTED)));
        Stream<Value> newKind = others.stream()
                .filter(value -> isFirst(Mechanism.VARY, start.with(List.of(value)), one))
                .limit(corpus.indexing() ? 0 : 1);
        Stream.concat(newKind, tried.least(context, others, count).stream())
                .flatMap(value -> Stream.ofNullable(valid.vary(start, List.of(value))))
                .forEach(varied ->
                        plans.add(again(one, new State(varied, one.from().moves()))));
        return plans;
    }

    /** What a path does not need may hide the harm that it does, and costs time. */
    private State simpler(Transition one) {
        State plainer = towards(one, StartState.DEFAULT);
        return new State(
                plainer.start(),
                plainer.moves().stream().filter(any -> !dice.oneIn(3)).toList());
    }

    /** The same call in another state, at times by the other process, and a few more that may reach the patch there. */
    private Plan again(Transition one, State state) {
        Move byOther = one.move().with(Arg.MM, one.call().mm() == 0 ? 1 : 0);
        Move move = dice.oneIn(3) && alphabet(state).all().contains(byOther) ? byOther : one.move();
        return plan(state, Stream.concat(Stream.of(move, one.move()), reaching(state, FEW_CALLS)), Checks.DIRECTED);
    }

    private List<Plan> follow(Transition one) {
        State after = one.after();
        // Of an idle transition it is not known which call has reached the patch.
        Set<CallType> types =
                new HashSet<>(one.program().calls().stream().map(Call::type).toList());
        Stream<Move> similar = offered(alphabet(one.from()).all()).stream()
                .filter(move -> one.idle()
                        ? types.remove(move.type())
                        : move.type() == one.move().type());
        List<Move> builders = offered(alphabet(after).builders());
        Object context = List.of(Mechanism.FOLLOW, one.reach().path());
        Stream<Move> next = Stream.of(
                        Stream.of(one.move()),
                        reaching(after, STATES),
                        tried.least(context, builders, STATES).stream(),
                        offered(alphabet(after).all()).stream().limit(MANY_CALLS))
                .flatMap(moves -> moves);
        Stream<Move> instead = similar.limit(one.idle() ? MANY_CALLS : STATES);
        return List.of(
                plan(one.from(), Stream.concat(instead, reaching(one.from(), FEW_CALLS)), Checks.DIRECTED),
                plan(after, next, one.ranPatch() ? Checks.READ_BACK : Checks.DIRECTED));
    }

    private List<Plan> pursue(Transition one) {
        if (dice.oneIn(2)) {
            return vary(one, Mechanism.PURSUE, 2 * STATES);
        }
        State after = one.after();
        List<Move> builders = offered(alphabet(after).builders());
        Stream<Move> any = offered(alphabet(after).all()).stream().limit(MANY_CALLS);
        return List.of(
                new Plan(after, List.of(dice.oneIn(2) ? one.move() : builders.get(0)), Checks.COMPARE),
                plan(after, Stream.concat(builders.stream().limit(STATES), any), Checks.READ_BACK));
    }

    /** With the calls that reach the patch; often with all, as long as a part of it has not been reached. */
    private List<Plan> widen() {
        boolean blind = !corpus.kernels().directed() || corpus.entries().isEmpty();
        if (blind || dice.oneIn(corpus.horizon() == Distance.FAR ? 2 : 10)) {
            State state = new State(nextStart());
            Stream<Move> moves = Stream.concat(Stream.of(Move.IDLE), leastTried(state, any -> true, MANY_CALLS));
            return List.of(plan(state, moves, Checks.DIRECTED));
        }
        return around(Mechanism.WIDEN, STATES, one -> List.of(again(one, towards(one, other(one)))));
    }

    /** In the covering states a value that few of them allow is rare, and many values at once can hide harm. */
    private StartState other(Transition one) {
        if (dice.oneIn(3)) {
            return nextStart();
        }
        return one.from().start().with(tried.least(one.reach().path(), dice.shuffled(Dimension.VALUES), 2 * STATES));
    }

    private StartState nextStart() {
        return starts.get(widened++ % starts.size());
    }

    /** The state of a transition with the values of another start state, except those with which its path is seldom taken. */
    private State towards(Transition one, StartState other) {
        StartState start = one.from().start();
        List<Value> taken = dice.shuffled(other.values());
        taken.removeIf(value -> dice.below(100) >= 100 * corpus.keepsPath(one, value));
        List<Value> fixed = new ArrayList<>(start.values());
        fixed.removeIf(value -> taken.contains(other.values().get(value.dimension())));
        for (Value value : taken) {
            fixed.add(value);
            StartState varied = valid.vary(start, fixed);
            if (varied == null) {
                fixed.remove(value);
            } else {
                start = varied;
            }
        }
        return new State(start, one.from().moves());
    }

    private List<Plan> exhaust() {
        State state = queue.poll();
        if (state == null) {
            return List.of();
        }
        List<Move> building = new ArrayList<>(state.depth() == 0 ? List.of(Move.IDLE) : List.of());
        building.addAll(state.depth() < depth - 1 ? alphabet(state).builders() : List.of());
        List<Move> rest = new ArrayList<>(alphabet(state).all());
        rest.removeAll(building);
        return List.of(
                new Plan(state, building, Checks.COMPARE),
                new Plan(state, rest, corpus.kernels().directed() ? Checks.COMPARE_DIRECTED : Checks.COMPARE));
    }

    /** If no call runs the patch, it may have changed what they all work on, so all are read back. */
    private Plan plan(State state, Stream<Move> moves, Checks wanted) {
        boolean undirected =
                !corpus.kernels().directed() || corpus.horizon() == Distance.FAR && !corpus.hit() && dice.oneIn(4);
        return new Plan(
                state,
                moves.distinct().filter(move -> !corpus.made(state, move)).toList(),
                corpus.indexing() ? Checks.DIRECTED : undirected ? Checks.READ_BACK : wanted);
    }

    private Stream<Move> reaching(State state, int count) {
        Distance most =
                corpus.horizon() == Distance.HIT || corpus.hit() && !dice.oneIn(4) ? Distance.HIT : Distance.NEAR;
        return leastTried(state, move -> corpus.distance(move).compareTo(most) <= 0, count);
    }

    /** Each call should meet each value, so those come first that have met the values of this state least. */
    private Stream<Move> leastTried(State state, Predicate<Move> wanted, int count) {
        List<Move> moves = offered(alphabet(state).all().stream().filter(wanted).toList());
        double[] novelty = new double[moves.size()];
        for (int i = 0; i < novelty.length; i++) {
            int[] counts = counts(moves.get(i));
            for (Value value : state.start().values()) {
                novelty[i] += 1.0 / (1 + counts[value.id()]);
            }
        }
        List<Move> chosen = IntStream.range(0, novelty.length)
                .boxed()
                .sorted(Comparator.comparingDouble(i -> -novelty[i]))
                .map(moves::get)
                .filter(move -> !corpus.made(state, move))
                .limit(count)
                .toList();
        chosen.forEach(move -> state.start().values().forEach(value -> counts(move)[value.id()]++));
        return chosen.stream();
    }

    private int[] counts(Move move) {
        return triedWithValue.computeIfAbsent(move, any -> new int[Dimension.VALUES.size()]);
    }

    /** In a random order. */
    private List<Move> offered(List<Move> moves) {
        List<Move> offered = dice.shuffled(moves);
        offered.removeIf(move -> move.has(CallRow.Flag.SLOW) && !dice.oneIn(SLOWDOWN));
        return offered;
    }

    private Alphabet alphabet(State state) {
        return Alphabet.of(kernel, state);
    }

    @Override
    public void learn(Job job, JobResult result) {
        leakCredit += result.statistics().get(Statistics.STEPS) * (depth == 0 && job instanceof LeakCheck ? -5 : 1);
        for (JobResult.Made made : depth == 0 ? List.<JobResult.Made>of() : result.transitions()) {
            Transition one = made.transition();
            boolean builds = !one.failed()
                    && one.after().depth() < depth
                    && (one.idle() || alphabet(one.from()).builders().contains(one.move()));
            if (builds && reached.add(List.of(one.from().start(), made.key())) && !one.idle()) {
                queue.add(one.after());
            }
        }
    }

    /** The calls in the states that it has visited. */
    @Override
    public long possible() {
        return possible;
    }

    @Override
    public Map<String, Long> leftOut() {
        Map<String, Long> left = new LinkedHashMap<>();
        left.put(depth == 0 ? "programs of the index" : "states", (long) queue.size());
        left.put(
                "comparisons with the base",
                depth == 0 ? agenda(Mechanism.COMPARE).waiting() : 0);
        left.put("leak checks of transitions", agenda(Mechanism.CHECK_LEAKS).waiting());
        return left;
    }
}
