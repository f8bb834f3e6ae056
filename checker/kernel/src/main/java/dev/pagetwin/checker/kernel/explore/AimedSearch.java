package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.explore.Expansion.Step;
import dev.pagetwin.checker.kernel.explore.Exploration.Level;
import dev.pagetwin.checker.kernel.explore.Job.Checks;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Breadth-first search of a patched kernel within a budget of guest work. The first level makes every call. The next
 * two make those that have run the patch, in the states that the base has. Its result is a function of the kernels, the
 * roots and the {@link Plan}.
 */
public final class AimedSearch {
    public static final int DEPTH = 3;

    /** The shares of the stages, in percent of what the earlier ones have left of the budget. */
    private static final int FIRST_LEAKS = 6;

    private static final int SPECIAL_ROOTS = 15;
    private static final int OTHER_CALLS = 5;
    private static final int OTHER_CALLS_WITHOUT_HIT = 40;
    private static final int SECOND_LEVEL = 35;
    private static final int THIRD_LEVEL = 35;
    private static final int RARE_WAYS = 15;
    private static final int DEEPER = 20;
    private static final int COMPARISON = 60;

    /** In percent of the budget, and on top of it: with less, the other stages miss behaviour changes. */
    private static final int RACES = 45;

    /** The same for the injected failures that the last stage has no budget for. */
    private static final int SCREENING = 5;

    /** Changed lines that no call has run are often an error path. */
    private static final int SCREENING_FOR_UNREACHED = 30;

    /** In percent of a stage: the most that it spends on pages that have not led into the patch. */
    private static final int UNLIKELY = 15;

    /** Entering a state costs as much as a few calls. */
    private static final int CALLS_PER_VISIT = 8;

    /** Constant, since the calls of a round are chosen by the results of all earlier rounds. */
    private static final int JOBS_PER_ROUND = 48;

    private static final int STATES_AT_A_TIME = 8;
    private static final int COMPARISONS_PER_ROUND = 128;
    private static final int WAYS_INTO_PATCH = 30;

    private final Kernels kernels;
    private final Explorer.Monitor monitor;
    private final Graph graph;
    private final Plan plan;
    private final Random random;
    private final Aim aim = new Aim();

    /** For each type of call, the blocks of kernel code that it ran together with the patch. */
    private final Map<CallType, BitSet> blocks = new EnumMap<>(CallType.class);

    /** The transitions that added to those. */
    private final Set<Transition.Key> ranNewCode = new HashSet<>();

    /** The state after each transition that ran the patch. */
    private final Map<Transition, State> afterPatch = new LinkedHashMap<>();

    /** The transitions that ran changed functions and no changed line, with their blocks there. */
    private final Map<Transition, int[]> nearMisses = new LinkedHashMap<>();

    private long left;

    /**
     * @param budget in average calls, for all after the first level. That level, and the map of the base, each stop at
     *     {@link #UNCOUNTED} times as much.
     * @param comparisons a further budget for comparisons with the base
     */
    public record Plan(long budget, long comparisons, long seed) {
        /** With the default budget neither gets there. */
        static final int UNCOUNTED = 2;
    }

    /**
     * What the rest of a check contributes.
     *
     * @param interlude other tests, which find shallow bugs sooner than the deeper levels. It runs after the first, gets
     *     short programs for different ways through the patch, and says whether to go on.
     * @param incomplete whether these instructions leave changed lines that are worth more search
     */
    public record Others(Predicate<List<Program>> interlude, Predicate<BitSet> incomplete) {}

    public AimedSearch(Kernels kernels, Engine engine, Explorer.Triage triage, Explorer.Monitor monitor, Plan plan) {
        this.kernels = kernels;
        this.monitor = monitor;
        this.graph = new Graph(kernels, engine, triage, monitor);
        this.plan = plan;
        this.random = new Random(plan.seed());
        this.left = plan.budget();
    }

    /**
     * Searches until a new failure, a stop or the end of the budget. Call it once.
     *
     * @param ofBase runs jobs on the base alone
     */
    public Exploration search(List<Root> roots, Engine ofBase, Others others) {
        graph.start(roots, Checks.JUDGE);
        List<Level> levels;
        try (Races races = new Races(kernels, graph)) {
            levels = levels(ofBase, others, races);
        }
        if (kernels.compared()) {
            compare();
        }
        boolean unreached = !graph.ended() && !unreachedFunctions().isEmpty();
        return graph.finish(levels, left, plan.budget() * (unreached ? SCREENING_FOR_UNREACHED : SCREENING) / 100);
    }

    private List<Level> levels(Engine ofBase, Others others, Races races) {
        List<Level> levels = new ArrayList<>(List.of(firstLevel(others.incomplete())));
        monitor.stage(0.03);
        left -= graph.checkLeaks(plan.budget() * FIRST_LEAKS / 100);
        race(races, 3);
        if (!graph.ended() && !others.interlude().test(waysIntoPatch())) {
            graph.end();
        }
        StateMap map = new StateMap(ofBase, graph, monitor, Plan.UNCOUNTED * plan.budget());
        monitor.stage(0.1);
        map.build(DEPTH - 1);
        if (kernels.marked()) {
            int percent = graph.roots().stream().anyMatch(aim::hits) ? OTHER_CALLS : OTHER_CALLS_WITHOUT_HIT;
            int before = graph.size();
            stage(2, map.at(1), percent, state -> calls(state, call -> !aim.hits(call)));
            graph.count(Exploration.SAMPLED, graph.size() - before);
        }
        List<State> second = graph.roots().stream().anyMatch(aim::hits) ? map.at(1) : List.of();
        levels.add(stage(2, second, SECOND_LEVEL, state -> calls(state, aim::hits)));
        race(races, 2);
        List<State> last =
                map.at(2).stream().filter(state -> aim.hits(state.root())).toList();
        levels.add(stage(3, last, THIRD_LEVEL, state -> calls(state, call -> aim.hits(state.root(), call))));
        followRareWays();
        deepen(map);
        race(races, 1);
        // Without the whole map, no level after the first can be called complete.
        return map.complete() ? levels : levels.subList(0, 1);
    }

    /** Special roots get the types of call that are new there or have run the patch, or all if it has hardly run. */
    private Level firstLevel(Predicate<BitSet> incomplete) {
        Map<Boolean, List<State>> bySpecial = graph.states().stream()
                .collect(Collectors.partitioningBy(state -> state.root().special()));
        monitor.stage(0.2);
        Sweep first = new Sweep(
                bySpecial.getOrDefault(false, List.of()), state -> calls(state, any -> true), 8 * CALLS_PER_VISIT, aim);
        Level level = run(1, first, Plan.UNCOUNTED * plan.budget(), true);
        left = plan.budget();
        Set<CallType> missing = EnumSet.noneOf(CallType.class);
        graph.transitions().forEach(one -> missing.add(one.call().type()));
        missing.removeAll(blocks.keySet());
        nearMisses.keySet().forEach(one -> missing.remove(one.call().type()));
        // The coverage includes the start of a program, which may run the patch although no call does.
        boolean missed = kernels.marked() && blocks.isEmpty();
        boolean all =
                !graph.ended() && (missed || !unreachedFunctions().isEmpty() || incomplete.test(graph.coverage()));
        int before = graph.size();
        monitor.stage(0.08);
        Sweep special = new Sweep(
                bySpecial.getOrDefault(true, List.of()),
                state -> calls(state, call -> all || !missing.contains(call.type())),
                2 * CALLS_PER_VISIT,
                aim);
        run(1, special, all ? plan.budget() : plan.budget() * SPECIAL_ROOTS / 100, true);
        left = all ? plan.budget() : left;
        graph.count(Exploration.IN_SPECIAL_ROOTS, graph.size() - before);
        aimAtUnreachedFunctions();
        return level;
    }

    /** The changed functions in which no transition has run a changed line. */
    private BitSet unreachedFunctions() {
        BitSet unreached = (BitSet) kernels.around().clone();
        BitSet ran = graph.coverage();
        ran.and(kernels.marks());
        for (int mark : ran.stream().toArray()) {
            if (unreached.get(mark)) {
                unreached.clear(unreached.previousClearBit(mark) + 1, unreached.nextClearBit(mark));
            }
        }
        return unreached;
    }

    /** The calls that enter such a function are those that may run its changed lines in another state. */
    private void aimAtUnreachedFunctions() {
        BitSet unreached = unreachedFunctions();
        nearMisses.forEach((transition, entered) -> {
            if (IntStream.of(entered).anyMatch(unreached::get)) {
                aim.hit(transition);
            }
        });
    }

    /** The rounds that are to come share what is left for races. */
    private void race(Races races, int rounds) {
        monitor.stage(0.1);
        races.round((plan.budget() * RACES / 100 - races.work()) / rounds);
    }

    private List<Program> waysIntoPatch() {
        List<Transition> reaching = graph.transitions().stream()
                .filter(one -> one.ranPatch() && one.passed() && !one.open())
                .toList();
        return Novelty.order(reaching).stream()
                .limit(WAYS_INTO_PATCH)
                .map(Transition::program)
                .toList();
    }

    /** Those that were not made yet, in a random order. */
    private List<Call> calls(State state, Predicate<Call> wanted) {
        List<Call> calls =
                new ArrayList<>(graph.alphabet(state).all(call -> wanted.test(call) && !graph.made(state, call)));
        Collections.shuffle(calls, random);
        return calls;
    }

    private Level stage(int depth, List<State> states, int percent, Function<State, List<Call>> calls) {
        List<State> shuffled = new ArrayList<>(states);
        shuffled.removeIf(state -> graph.isPrivate(state.path()));
        Collections.shuffle(shuffled, random);
        monitor.stage(percent / 200.0);
        return run(depth, new Sweep(shuffled, calls, CALLS_PER_VISIT, aim), left * percent / 100, true);
    }

    /** Runs the jobs of a sweep until it has no more, or has used its budget. */
    private Level run(int depth, Sweep sweep, long budget, boolean aimed) {
        long start = graph.work();
        aim.restart();
        long limit = budget;
        while (graph.work() - start < limit && !graph.ended()) {
            List<Job> jobs = sweep.next(JOBS_PER_ROUND, aimed && kernels.marked());
            if (depth > 1 && sweep.onlyUnlikely()) {
                limit = Math.min(limit, graph.work() - start + budget * UNLIKELY / 100);
            }
            long end = limit;
            if (jobs.isEmpty()) {
                break;
            }
            graph.run(jobs, (job, expansion) -> {
                expansion.steps().forEach(step -> learn(job.from(), step));
                sweep.done(job);
                long spent = graph.work() - start;
                graph.progress("depth " + depth, Math.max(spent, (long) (budget * sweep.share())), budget);
                return spent < end;
            });
        }
        left -= graph.work() - start;
        return sweep.level(depth);
    }

    private void learn(State from, Step step) {
        Transition transition = step.from(from);
        if (!transition.ranPatch() && kernels.marked()) {
            aim.miss(transition);
            if (step.blocks().length > 0) {
                nearMisses.put(transition, step.blocks());
            }
            return;
        }
        aim.hit(transition);
        BitSet known = blocks.computeIfAbsent(step.call().type(), any -> new BitSet());
        if (!IntStream.of(step.blocks()).allMatch(known::get)) {
            IntStream.of(step.blocks()).forEach(known::set);
            ranNewCode.add(transition.key());
        }
        State reached = step.after(from);
        if (reached != null) {
            afterPatch.put(transition, reached);
        }
    }

    /**
     * A wrong case of the patch often does harm that no state shows, and a later call does. So the states after its rarest
     * ways are expanded even if the map has their like, and each call there makes the trip to swap.
     */
    private void followRareWays() {
        Map<Integer, List<State>> byWay = new LinkedHashMap<>();
        afterPatch.forEach((one, state) ->
                byWay.computeIfAbsent(one.path(), any -> new ArrayList<>()).add(state));
        List<State> states = byWay.values().stream()
                .sorted(Comparator.comparingInt(List::size))
                .limit(Math.max(0, Math.min(STATES_AT_A_TIME, byWay.size() - 1)))
                .map(some -> some.get(0))
                .filter(state -> !graph.isPrivate(state.path()))
                .toList();
        monitor.stage(RARE_WAYS / 200.0);
        expand(states, left * RARE_WAYS / 100);
    }

    private void expand(List<State> states, long budget) {
        int depth = 1 + states.stream().mapToInt(State::depth).max().orElse(0);
        run(depth, new Sweep(states, this::followUps, 2 * CALLS_PER_VISIT, new Aim()), budget, false);
    }

    /**
     * Goes on from the states that the patch has led to, and that the base's map lacks, with the calls that build states
     * and those that run the patch. It ends when each changed branch has gone both ways.
     */
    private void deepen(StateMap map) {
        long end = left - left * DEEPER / 100;
        Set<String> expanded = new HashSet<>();
        monitor.stage(DEEPER / 200.0);
        while (left > end && graph.branches().bothWays() < graph.branches().ran() && !graph.ended()) {
            List<State> states = Novelty.order(List.copyOf(afterPatch.keySet())).stream()
                    .flatMap(one -> Stream.ofNullable(afterPatch.get(one)))
                    .filter(state -> !map.has(state) && expanded.add(state.key()))
                    .limit(STATES_AT_A_TIME)
                    .toList();
            if (states.isEmpty()) {
                return;
            }
            expand(states, Math.min(left - end, 1 + plan.budget() / 50));
        }
    }

    private List<Call> followUps(State state) {
        List<Call> builders = graph.alphabet(state).builders();
        return calls(state, call -> aim.hits(call) || builders.contains(call));
    }

    /** Makes transitions again on both kernels, with all observables. That costs as much as ten calls. */
    private void compare() {
        long budget = Math.max(0, left) * COMPARISON / 100;
        long start = graph.work();
        long all = budget + plan.comparisons();
        List<Transition> order = Novelty.order(
                graph.transitions().stream()
                        .filter(one ->
                                one.result() == Transition.Result.PASSED || one.result() == Transition.Result.ABANDONED)
                        .filter(one -> Expander.comparable(one.from().path()))
                        .filter(one -> one.ranPatch()
                                || !kernels.marked()
                                || one.from().depth() < 0)
                        .toList(),
                one -> ranNewCode.contains(one.key())
                        || !one.passed()
                        || one.from().depth() < 0);
        monitor.stage(0.25);
        for (int i = 0; i < order.size() && graph.work() - start < all && !graph.ended(); ) {
            Map<State, List<Call>> byState = new LinkedHashMap<>();
            for (int end = Math.min(order.size(), i + COMPARISONS_PER_ROUND); i < end; i++) {
                byState.computeIfAbsent(order.get(i).from(), any -> new ArrayList<>())
                        .add(order.get(i).call());
            }
            List<Job> jobs = new ArrayList<>();
            byState.forEach((state, calls) -> jobs.add(new Job(state, calls, Checks.COMPARE, false)));
            graph.run(jobs, (job, expansion) -> {
                graph.progress("comparing with the base", graph.work() - start, all);
                return graph.work() - start < all;
            });
        }
        left -= Math.min(budget, graph.work() - start);
    }
}
