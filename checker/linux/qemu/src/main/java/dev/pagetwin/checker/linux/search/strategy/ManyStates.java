package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.Corpus;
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
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs races in many different states of memory, with only one random timing for each pair of calls. A race bug is
 * missed more often because the state is wrong than because the timing is. {@link ManySchedules} is the counterpart
 * that varies the timing.
 *
 * <p>The races are derived from the search's earlier tests, which the {@link Corpus} holds. Such a test is a {@link
 * Transition}: one call (a {@link Move}) in one state of memory.
 *
 * <ol>
 *   <li>{@link TransitionGroups} chooses a transition.
 *   <li>The transition's state begins with a {@link StartState}, which has a value for each property of the folio. One
 *       value is changed, for example to {@code sharing=forked}.
 *   <li>The {@link RacePlanner} chooses the <em>partners</em>, the calls to race against the transition's call.
 * </ol>
 */
final class ManyStates implements Source {
    private static final int STATES_PER_JOB = 3;

    private final RacePlanner planner;
    private final Corpus corpus;
    private final Dice dice;
    private final TransitionGroups groups;
    private final TryCounts<Dimension.Value> triedValues = new TryCounts<>();
    /** For the report: an estimate of how many different timings exist for the races that have run. */
    private long possibleSchedules;

    ManyStates(RacePlanner planner) {
        this.planner = planner;
        this.corpus = planner.corpus();
        this.dice = planner.dice();
        this.groups = new TransitionGroups(planner.corpus(), planner.dice());
    }

    @Override
    public @Nullable Job next() {
        List<TransitionGroups.Group> usefulGroups = groups.updateAndListUseful();
        if (usefulGroups.isEmpty()) {
            return null;
        }
        List<Target> targets = new ArrayList<>();
        for (int i = 0; i < STATES_PER_JOB; i++) {
            Transition transition = groups.draw(usefulGroups);
            targets.add(inVariedState(transition));
        }
        int cpus = planner.mayUseTwoCpus() ? 2 : 1;
        return new Batch(targets, cpus, dice.nextSeed());
    }

    /** Returns a transition's call in a slightly changed state, with its partners. */
    private Target inVariedState(Transition transition) {
        State state =
                new State(changeOneDimension(transition), transition.from().moves());
        // The planner prefers the partners that this source has tried least.
        List<Move> partners = planner.partners(/* source= */ this, transition, state);
        return new Target(state, transition.move(), dice.shuffled(partners));
    }

    /**
     * Returns a transition's start state with one new value, or unchanged if no value fits. The new value is the least
     * tried among those that are compatible with the state's backing and folio size. Other values that conflict with it
     * change too.
     */
    private StartState changeOneDimension(Transition transition) {
        StartState start = transition.from().start();
        // These two values decide most about the code that a call runs, so they are kept.
        Dimension.Value backing = start.get("backing");
        Dimension.Value folioSize = start.get("folio");
        List<Dimension.Value> candidates = dice.shuffled(Dimension.VALUES);
        candidates.removeAll(start.values());
        // The call should still run the same part of the patch in the new state. The corpus estimates how likely that
        // is for each value. A value with an estimate of 30 % stays a candidate 30 % of the time.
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

    /** A call in a state, and the calls to race against it. */
    record Target(State state, Move move, List<Move> partners) {}

    /**
     * The job that runs one race for each partner of each target. Each target has its own budget, so that a costly
     * state cannot starve the other targets.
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

        /** Races a target's call against each of its partners, until a race fails or the target's budget is spent. */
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
                    // These two calls cannot run at once.
                    continue;
                }
                boolean passed = runner.runRandomSchedule(race);
                if (!passed) {
                    return;
                }
            }
        }
    }
}
