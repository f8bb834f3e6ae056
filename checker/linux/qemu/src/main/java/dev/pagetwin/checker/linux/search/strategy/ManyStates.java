package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Corpus.Distance;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.TryCounts;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.Race;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Call;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs races in many different states of memory, with only one random timing for each pair of calls. A race bug is
 * missed more often because the state is wrong than because the timing is. {@link ManySchedules} is the counterpart
 * that varies the timing.
 *
 * <p>The races are derived from the {@link Transition}s of the {@link Corpus}:
 *
 * <ol>
 *   <li>The transitions are grouped by type of call, backing, folio size and distance from the patch.
 *   <li>The group that has had the fewest turns gives one of its transitions.
 *   <li>One property of that transition's start state is changed, for example to {@code sharing=forked}.
 *   <li>The {@link RacePlanner} chooses the <em>partners</em>, the calls to race against the transition's call.
 * </ol>
 */
final class ManyStates implements Source {
    private static final int STATES_PER_JOB = 3;

    /** With each degree of distance from the patch, a group gets this many times fewer turns. */
    private static final int DISTANCE_FACTOR = 4;

    /**
     * What the transitions of a group share: the type of call, backing and folio size, and how near they came to the
     * patch.
     */
    private record GroupKey(CallOnFolio call, Distance distance) {}

    /** The transitions of the corpus that have one key. */
    private static final class Group {
        final Distance distance;
        final List<Transition> transitions = new ArrayList<>();
        int turns;

        Group(Distance distance) {
            this.distance = distance;
        }

        /**
         * The group's turns, weighted by its distance from the patch. The group with the lowest load gets the next
         * turn.
         */
        double load() {
            return (turns + 1) * StrictMath.pow(DISTANCE_FACTOR, distance.ordinal());
        }
    }

    private final RacePlanner planner;
    private final Corpus corpus;
    private final Dice dice;
    private final Map<GroupKey, Group> groups = new LinkedHashMap<>();
    private final TryCounts<Dimension.Value> triedValues = new TryCounts<>();
    /** How many transitions of the corpus {@link #groupNewTransitions} has seen. */
    private int transitionsSeen;
    /** An estimate of how many schedules the races so far have, for the report. */
    private long possibleSchedules;

    ManyStates(RacePlanner planner) {
        this.planner = planner;
        this.corpus = planner.corpus();
        this.dice = planner.dice();
    }

    @Override
    public @Nullable Job next() {
        groupNewTransitions();
        // As the search gets nearer to the patch, groups that are further away are no longer useful.
        Distance limit = corpus.maxUsefulDistance();
        List<Group> usefulGroups = groups.values().stream()
                .filter(group -> group.distance.isWithin(limit))
                .toList();
        if (usefulGroups.isEmpty()) {
            return null;
        }
        List<Target> targets = new ArrayList<>();
        for (int i = 0; i < STATES_PER_JOB; i++) {
            Group leastLoaded = Collections.min(usefulGroups, Comparator.comparingDouble(Group::load));
            targets.add(takeTurn(leastLoaded));
        }
        int cpus = planner.mayUseTwoCpus() ? 2 : 1;
        return new Batch(targets, cpus, dice.nextSeed());
    }

    /** Sorts the new transitions of the corpus that are worth racing into their groups. */
    private void groupNewTransitions() {
        while (transitionsSeen < corpus.novelTransitions().size()) {
            Corpus.NovelTransition novel = corpus.novelTransitions().get(transitionsSeen++);
            if (RacePlanner.mayRace(novel.transition())) {
                GroupKey key = new GroupKey(CallOnFolio.of(novel.transition()), novel.distance());
                groups.computeIfAbsent(key, absent -> new Group(novel.distance()))
                        .transitions
                        .add(novel.transition());
            }
        }
    }

    /** Gives a group a turn, and returns the state and the calls that it has chosen. */
    private Target takeTurn(Group group) {
        group.turns++;
        // Take the simpler of two random transitions. A simple state is
        // better, because one unusual value can hide a bug that another value would show.
        Transition first = dice.of(group.transitions);
        Transition second = dice.of(group.transitions);
        Transition transition = first.complexity() <= second.complexity() ? first : second;
        State state =
                new State(changeOneDimension(transition), transition.from().moves());
        return new Target(state, transition.move(), dice.shuffled(planner.partners(this, transition, state)));
    }

    /**
     * Returns a transition's start state with one new value, or unchanged if no value fits. The new value is the least
     * tried among those that are compatible with the state's backing and folio size.
     */
    private StartState changeOneDimension(Transition transition) {
        StartState start = transition.from().start();
        CallOnFolio call = CallOnFolio.of(transition);
        List<Dimension.Value> candidates = dice.shuffled(Dimension.VALUES);
        candidates.removeAll(start.values());
        // The call should still run the same part of the patch in the new state. The corpus estimates the chance of
        // that for each value, and the value stays a candidate with that chance.
        candidates.removeIf(value -> !dice.withProbability(corpus.chanceToKeepPath(transition, value)));
        while (!candidates.isEmpty()) {
            Dimension.Value value = triedValues.takeLeastTried(candidates, 1).get(0);
            StartState varied =
                    corpus.validStartStates().nearestWith(start, List.of(call.backing(), call.folio(), value));
            if (varied != null) {
                return varied;
            }
            candidates.remove(value);
        }
        return start;
    }

    @Override
    public void learn(Job job, JobResult result) {
        planner.learn(result);
        possibleSchedules += RacePlanner.possibleSchedules(result);
    }

    @Override
    public long possibleTests() {
        return possibleSchedules;
    }

    /** A call in a state, and the calls to race against it. */
    record Target(State state, Move move, List<Move> partners) {}

    /**
     * The job that runs one schedule for each partner of each target. Each target has its own limit of steps, so that a
     * costly state cannot use up the steps of the other targets.
     */
    record Batch(List<Target> targets, int cpus, long seed) implements Job {
        @Override
        public void run(Worker worker) {
            Dice dice = new Dice(seed);
            for (Target target : targets) {
                AddressSpace space = AddressSpace.of(worker.kernels().features(), target.state);
                if (space != null) {
                    raceIn(space, target, worker, dice);
                }
            }
        }

        /** Races a target's call against each of its partners, until the target has used the steps of one job. */
        private void raceIn(AddressSpace space, Target target, Worker worker, Dice dice) {
            long limit = worker.steps() + SearchBudget.STEPS_PER_JOB;
            RaceRunner runner = new RaceRunner(worker, target.state, dice);
            Call testedCall = RaceRunner.adaptToThread(space.place(target.move), /* thread= */ 0);
            for (Move partner : target.partners) {
                if (worker.hasSpentOrMustStop(limit)) {
                    return;
                }
                Call partnerCall = RaceRunner.adaptToThread(space.place(partner), /* thread= */ 1);
                boolean partnerGoesFirst = dice.oneIn(3);
                List<Call> calls =
                        partnerGoesFirst ? List.of(partnerCall, testedCall) : List.of(testedCall, partnerCall);
                Race race = Race.of(space, cpus, calls);
                // The race is null if these two calls cannot run at once. If a race does not pass, the target is given
                // up.
                if (race != null && !runner.runRandomSchedule(race)) {
                    return;
                }
            }
        }
    }
}
