package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Scheduler.Share;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.strategy.random.RandomPrograms;
import dev.pagetwin.checker.linux.search.strategy.slow.SlowPaths;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;

/**
 * Divides a search's budget by weight among {@link Share}s, and within a share among the sources of a
 * {@link RoundRobin}. The main strategy, the <em>directed search</em>, tests single calls and steers towards the
 * changed code.
 *
 * @param reachingPatch transitions known to enter a changed function, each as the state after its call
 */
public record SearchPlan(
        Corpus corpus,
        List<StartState> starts,
        List<State> reachingPatch,
        List<KernelInput> counterexamples,
        Dice dice) {
    // The weights of the everyday work. In a check they add up to 100, since there are two shares of races.
    private static final int DIRECTED_WEIGHT = 48;
    private static final int REPLAY_WEIGHT = 12;
    private static final int FAULT_INJECTION_WEIGHT = 10;
    private static final int RACES_WEIGHT = 10;
    private static final int RANDOM_WEIGHT = 10;

    /** As much as all the everyday work: half of the budget, until all its jobs have run. */
    private static final int URGENT_WEIGHT = 100;

    /** Idle until a difference from the base is seen. */
    private static final int DIFFERENCES_WEIGHT = 120;

    /** Idle most of the time. */
    private static final int SLOW_PATHS_WEIGHT = 48;

    // The checks of reclaim and mlock do not count against the budget. They may add this many percent to the work.
    private static final int PAGING_PERCENT = 2;
    private static final int PAGING_OF_DIFFERENCES_PERCENT = 50;

    private static final int NO_TURNS_OF_ITS_OWN = 0;

    private static final Set<Strategy> NEED_TRANSITIONS =
            Set.of(Strategy.RACES, Strategy.FAULT_INJECTION, Strategy.SLOW_PATHS);

    /** {@code changedFiles} are relative to the kernel tree. */
    public List<Share> forCheck(Set<Strategy> chosen, Set<String> redundant, List<String> changedFiles) {
        TransitionPlanner planner = new TransitionPlanner(corpus, dice.split());
        RacePlanner races = new RacePlanner(corpus, dice.split());
        // Both shares of races take jobs from this one source, and from the planner's one queue of leak checks.
        Source flushRaces = new FlushRaces(races);
        boolean isDirected = chosen.contains(Strategy.DIRECTED);
        // By default all strategies run. A user who picks the slow paths wants all of them, whatever the patch.
        boolean userPickedStrategies = chosen.size() < Strategy.values().length;

        List<Share> shares = List.of(
                new Share(
                        Strategy.DIRECTED,
                        DIRECTED_WEIGHT,
                        isDirected ? directedSearch(planner) : minimalSearch(planner)),
                new Share(Strategy.DIRECTED, DIFFERENCES_WEIGHT, isDirected ? new DifferenceChains(planner) : noJobs()),
                new Share(Strategy.DIRECTED, PAGING_PERCENT, isDirected ? new PagingChecks(corpus) : noJobs()),
                new Share(
                        Strategy.DIRECTED,
                        PAGING_OF_DIFFERENCES_PERCENT,
                        isDirected ? new PagingChecksOfDifferences(corpus) : noJobs()),
                new Share(Strategy.REPLAY, REPLAY_WEIGHT, promisesThenCounterexamples(redundant)),
                new Share(Strategy.FAULT_INJECTION, FAULT_INJECTION_WEIGHT, faultInjection()),
                new Share(Strategy.RACES, RACES_WEIGHT, racesWithManyTimings(races, flushRaces)),
                new Share(Strategy.RACES, RACES_WEIGHT, racesInManyStates(races, flushRaces)),
                new Share(Strategy.RANDOM, RANDOM_WEIGHT, new RandomPrograms(corpus, starts, dice.split())),
                new Share(
                        Strategy.SLOW_PATHS,
                        SLOW_PATHS_WEIGHT,
                        new SlowPaths(corpus, changedFiles, userPickedStrategies)));

        return shares.stream()
                .filter(share -> isRunInCheck(share.strategy(), chosen))
                .toList();
    }

    private Source directedSearch(TransitionPlanner planner) {
        return new RoundRobin()
                .add(3, new SeedTransitions(planner, reachingPatch))
                .add(4, new VariedStates(planner))
                .add(2, new DistantStates(planner, starts))
                .add(1, new FollowingCalls(planner))
                .add(2, new BaseComparisons(planner))
                .add(1, new OrdinaryFolios(planner))
                .add(1, TransitionLeakChecks.limited(planner));
    }

    /** Replaces the directed search if that is not chosen, and finds only what other strategies need. */
    private Source minimalSearch(TransitionPlanner planner) {
        return new RoundRobin()
                .add(1, new SeedTransitions(planner, reachingPatch))
                .addFallback(NO_TURNS_OF_ITS_OWN, DistantStates.untilPatchRuns(planner, starts));
    }

    /** The promises come first, so that a slow counterexample cannot use up their budget. */
    private Source promisesThenCounterexamples(Set<String> redundant) {
        return new RoundRobin()
                .add(1, new PromisePrograms(Promise.ALL))
                .addFallback(NO_TURNS_OF_ITS_OWN, new SavedPrograms(counterexamples, redundant, dice.split()));
    }

    private Source faultInjection() {
        return new RoundRobin()
                .add(1, new FaultInjection(corpus, reachingPatch, dice.split()))
                .add(2, new ErrorPathLeakChecks(corpus));
    }

    private static Source racesWithManyTimings(RacePlanner races, Source flushRaces) {
        return new RoundRobin()
                .addFallback(1, new ManySchedules(races))
                .add(2, races.leakChecks())
                .add(1, flushRaces);
    }

    private static Source racesInManyStates(RacePlanner races, Source flushRaces) {
        return new RoundRobin()
                .addFallback(4, new ManyStates(races))
                .add(2, races.leakChecks())
                .add(1, flushRaces);
    }

    private static Source noJobs() {
        return new RoundRobin();
    }

    public Share urgentShareOfTransitions(List<State> transitions) {
        TransitionPlanner planner = new TransitionPlanner(corpus, dice.split());
        return new Share(Strategy.DIRECTED, URGENT_WEIGHT, new SeedTransitions(planner, transitions));
    }

    public Share urgentShareOfReplays(List<KernelInput> related) {
        return new Share(Strategy.REPLAY, URGENT_WEIGHT, new SavedPrograms(related, Set.of(), dice.split()));
    }

    public List<Share> forIndex() {
        TransitionPlanner planner = new TransitionPlanner(corpus, dice.split());
        Source directed = new RoundRobin()
                .add(4, new DistantStates(planner, starts))
                .add(1, new FollowingCalls(planner))
                .add(1, new VariedStates(planner));
        return List.of(
                new Share(Strategy.DIRECTED, DIRECTED_WEIGHT, directed),
                new Share(Strategy.REPLAY, REPLAY_WEIGHT, new SavedPrograms(counterexamples, Set.of(), dice.split())),
                new Share(Strategy.FAULT_INJECTION, FAULT_INJECTION_WEIGHT, faultInjection()),
                new Share(Strategy.RANDOM, RANDOM_WEIGHT, new RandomPrograms(corpus, starts, dice.split())));
    }

    public List<Share> forExplore(int depth) {
        TransitionPlanner planner = new TransitionPlanner(corpus, dice.split());
        Source everyCall = new RoundRobin()
                .add(1, new EveryCall(planner, starts, depth))
                .add(1, TransitionLeakChecks.unlimited(planner));
        List<Share> shares = new ArrayList<>();
        shares.add(new Share(Strategy.DIRECTED, DIRECTED_WEIGHT, everyCall));
        if (corpus.kernels().hasChangedCode()) {
            shares.add(new Share(Strategy.FAULT_INJECTION, FAULT_INJECTION_WEIGHT, faultInjection()));
        }
        return shares;
    }

    public static boolean isRunInCheck(Strategy strategy, Set<Strategy> chosen) {
        return chosen.contains(strategy)
                || (strategy == Strategy.DIRECTED && !Collections.disjoint(chosen, NEED_TRANSITIONS));
    }
}
