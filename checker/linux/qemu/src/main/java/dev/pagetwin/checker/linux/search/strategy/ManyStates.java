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
 * Runs races in many states, with one random timing for each pair of calls. A race bug is missed more often because the
 * state is wrong than because the timing is.
 */
final class ManyStates implements Source {
    private static final int STATES_PER_JOB = 3;

    /** At each greater distance from the patch, a group gets this many times fewer turns. */
    private static final int DISTANCE_FACTOR = 4;

    private final RacePlanner planner;
    private final Corpus corpus;
    private final Dice dice;
    private final TryCounts<Dimension.Value> triedValues = new TryCounts<>();
    private long possibleSchedules;

    private final Map<GroupKey, Group> groups = new LinkedHashMap<>();
    private int transitionsSeen;

    ManyStates(RacePlanner planner) {
        this.planner = planner;
        this.corpus = planner.corpus();
        this.dice = planner.dice();
    }

    @Override
    public @Nullable Job next() {
        List<Group> usefulGroups = updateAndListUsefulGroups();
        if (usefulGroups.isEmpty()) {
            return null;
        }
        List<Target> targets = new ArrayList<>();
        for (int i = 0; i < STATES_PER_JOB; i++) {
            Transition transition = drawTransition(usefulGroups);
            targets.add(inVariedState(transition));
        }
        int cpus = planner.mayUseTwoCpus() ? 2 : 1;
        return new Batch(targets, cpus, dice.nextSeed());
    }

    private Target inVariedState(Transition transition) {
        State state =
                new State(changeOneDimension(transition), transition.from().moves());
        List<Move> partners = planner.partners(/* source= */ this, transition, state);
        return new Target(state, transition.move(), dice.shuffled(partners));
    }

    private StartState changeOneDimension(Transition transition) {
        StartState start = transition.from().start();
        // These two values decide most about the code that a call runs, so they are kept.
        Dimension.Value backing = start.get("backing");
        Dimension.Value folioSize = start.get("folio");
        List<Dimension.Value> candidates = dice.shuffled(Dimension.VALUES);
        candidates.removeAll(start.values());
        // The call should still run the same part of the patch in the new state.
        candidates.removeIf(value -> !dice.withProbability(corpus.chanceToRunSamePatchCode(transition, value)));
        while (!candidates.isEmpty()) {
            Dimension.Value value = triedValues.takeLeastTried(candidates, 1).get(0);
            List<Dimension.Value> wanted = List.of(backing, folioSize, value);
            StartState varied = corpus.validStartStates().nearestWith(start, wanted);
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

    // The groups of transitions take turns, and those nearer to the patch get more.

    private List<Group> updateAndListUsefulGroups() {
        groupNewTransitions();
        // As the search gets nearer to the patch, groups that are further away are no longer useful.
        Distance limit = corpus.maxUsefulDistance();
        return groups.values().stream()
                .filter(group -> group.distance.isWithin(limit))
                .toList();
    }

    private void groupNewTransitions() {
        while (transitionsSeen < corpus.novelTransitions().size()) {
            Corpus.NovelTransition novel = corpus.novelTransitions().get(transitionsSeen++);
            if (RacePlanner.mayRace(novel.transition())) {
                GroupKey key = new GroupKey(CallOnFolio.of(novel.transition()), novel.distance());
                Group group = groups.computeIfAbsent(key, _ -> new Group(novel.distance()));
                group.transitions.add(novel.transition());
            }
        }
    }

    private Transition drawTransition(List<Group> candidates) {
        Group group = Collections.min(candidates, Comparator.comparingDouble(Group::load));
        group.turns++;
        // Take the simpler of two random transitions. In a complex state, one unusual value can hide a bug that another
        // value would show.
        Transition first = dice.of(group.transitions);
        Transition second = dice.of(group.transitions);
        return first.complexity() <= second.complexity() ? first : second;
    }

    record Target(State state, Move move, List<Move> partners) {}

    /** Each target has its own budget, so that a costly state cannot starve the other targets. */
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
                if (race == null) {
                    continue;
                }
                boolean passed = runner.runRandomSchedule(race);
                if (!passed) {
                    return;
                }
            }
        }
    }

    private record GroupKey(CallOnFolio call, Distance distance) {}

    private static final class Group {
        private final Distance distance;
        private final List<Transition> transitions = new ArrayList<>();
        private int turns;

        private Group(Distance distance) {
            this.distance = distance;
        }

        /** The group with the lowest load gets the next turn. */
        private double load() {
            return (turns + 1) * StrictMath.pow(DISTANCE_FACTOR, distance.ordinal());
        }
    }
}
