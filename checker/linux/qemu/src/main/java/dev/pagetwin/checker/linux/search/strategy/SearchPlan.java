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
 * Says how a search of a real kernel divides its budget among the {@link Source}s, which generate its test jobs.
 *
 * <p>There are two levels of weights. The budget is divided among {@link Share}s, in proportion to their weights. A
 * share may combine several sources in a {@link RoundRobin}, whose weights divide the share's jobs among them.
 *
 * <p>The main strategy is the <em>directed search</em>. It tests single calls, and steers towards the code that the
 * patch changes. One call in one state of memory is a <em>transition</em>.
 *
 * @param corpus the results so far, which all sources share
 * @param starts the initial states of the folio under test. Together they cover each valid pair of properties.
 * @param seeds transitions that are known to enter a changed function. Each is given as the state after its call.
 * @param counterexamples the files to replay
 * @param dice the random generator, from which each source splits off a generator of its own
 */
public record SearchPlan(
        Corpus corpus, List<StartState> starts, List<State> seeds, List<KernelInput> counterexamples, Dice dice) {
    /** These strategies start from transitions that the directed search has found. */
    private static final Set<Strategy> NEED_TRANSITIONS =
            Set.of(Strategy.RACES, Strategy.FAULT_INJECTION, Strategy.SLOW_PATHS);

    /**
     * Returns the shares of the command {@code check}.
     *
     * @param chosen the strategies to run
     * @param redundant the names of the counterexamples to leave out
     * @param changedFiles the files of the patch, relative to the kernel tree
     */
    public List<Share> forCheck(Set<Strategy> chosen, Set<String> redundant, List<String> changedFiles) {
        TransitionPlanner planner = new TransitionPlanner(corpus, dice.split());
        RacePlanner races = new RacePlanner(corpus, dice.split());
        Source flushRaces = new FlushRaces(races);
        boolean isDirected = chosen.contains(Strategy.DIRECTED);
        boolean chosenByUser = chosen.size() < Strategy.values().length;

        // Six shares do the everyday work, and their weights add up to 100. The other four have a comment.
        List<Share> shares = List.of(
                new Share(Strategy.DIRECTED, 48, isDirected ? directedSearch(planner) : minimalSearch(planner)),
                // Idle until the patched and the unpatched kernel are seen to differ. Then it gets most of the budget.
                new Share(Strategy.DIRECTED, 120, isDirected ? new DifferenceChains(planner) : noJobs()),
                // These two check reclaim and mlock. They run on top of the budget, and may add 2 % and 50 % to it.
                new Share(Strategy.DIRECTED, 2, isDirected ? new PagingChecks(corpus) : noJobs()),
                new Share(Strategy.DIRECTED, 50, isDirected ? new PagingChecksOfDifferences(corpus) : noJobs()),
                new Share(Strategy.REPLAY, 12, promisesThenCounterexamples(redundant)),
                new Share(Strategy.FAULT_INJECTION, 10, faultInjection()),
                new Share(Strategy.RACES, 10, racesWithManyTimings(races, flushRaces)),
                new Share(Strategy.RACES, 10, racesInManyStates(races, flushRaces)),
                new Share(Strategy.RANDOM, 10, new RandomPrograms(corpus, starts, dice.split())),
                // Hibernation and gigantic pages. Idle most of the time.
                new Share(Strategy.SLOW_PATHS, 48, new SlowPaths(corpus, changedFiles, chosenByUser)));

        return shares.stream()
                .filter(share -> isRunInCheck(share.strategy(), chosen))
                .toList();
    }

    private Source directedSearch(TransitionPlanner planner) {
        return new RoundRobin()
                .add(3, new SeedTransitions(planner, seeds))
                .add(4, new VariedStates(planner))
                .add(2, new DistantStates(planner, starts))
                .add(1, new FollowingCalls(planner))
                .add(2, new BaseComparisons(planner))
                .add(1, new OrdinaryFolios(planner))
                .add(1, TransitionLeakChecks.limited(planner));
    }

    /** Replaces the directed search if that is not chosen. Finds only the transitions that other strategies need. */
    private Source minimalSearch(TransitionPlanner planner) {
        return new RoundRobin()
                .add(1, new SeedTransitions(planner, seeds))
                .addFallback(0, DistantStates.untilPatchRuns(planner, starts));
    }

    /**
     * Tests the ABI's promises to user space, and then replays the counterexamples. A fallback with weight 0 runs only
     * when the other source has no job. So a slow counterexample cannot use up the budget of the promises.
     */
    private Source promisesThenCounterexamples(Set<String> redundant) {
        return new RoundRobin()
                .add(1, new PromisePrograms(Promise.ALL))
                .addFallback(0, new SavedPrograms(counterexamples, redundant, dice.split()));
    }

    private Source faultInjection() {
        return new RoundRobin()
                .add(1, new FaultInjection(corpus, seeds, dice.split()))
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

    /**
     * Returns an extra share for a check, which tests the given transitions. Its weight equals that of all the everyday
     * work, so it gets half of the budget until all its transitions have run.
     */
    public Share urgentShareOfTransitions(List<State> transitions) {
        return new Share(
                Strategy.DIRECTED, 100, new SeedTransitions(new TransitionPlanner(corpus, dice.split()), transitions));
    }

    /**
     * Returns an extra share that replays the counterexamples about a changed function. As in {@link #urgentShareOfTransitions}, it
     * gets half of the budget until all of them have run.
     */
    public Share urgentShareOfReplays(List<KernelInput> related) {
        return new Share(Strategy.REPLAY, 100, new SavedPrograms(related, Set.of(), dice.split()));
    }

    /**
     * Returns the shares that build an index: a record of which calls reach which functions of the unpatched kernel.
     */
    public List<Share> forIndex() {
        TransitionPlanner planner = new TransitionPlanner(corpus, dice.split());
        Source directed = new RoundRobin()
                .add(4, new DistantStates(planner, starts))
                .add(1, new FollowingCalls(planner))
                .add(1, new VariedStates(planner));
        return List.of(
                new Share(Strategy.DIRECTED, 48, directed),
                new Share(Strategy.REPLAY, 12, new SavedPrograms(counterexamples, Set.of(), dice.split())),
                new Share(Strategy.FAULT_INJECTION, 10, faultInjection()),
                new Share(Strategy.RANDOM, 10, new RandomPrograms(corpus, starts, dice.split())));
    }

    /**
     * Returns the shares of the command {@code explore}. With a patch, failures are injected into the calls that reach
     * it.
     */
    public List<Share> forExplore(int depth) {
        TransitionPlanner planner = new TransitionPlanner(corpus, dice.split());
        Source everyCall = new RoundRobin()
                .add(1, new EveryCall(planner, starts, depth))
                .add(1, TransitionLeakChecks.unlimited(planner));
        List<Share> shares = new ArrayList<>();
        shares.add(new Share(Strategy.DIRECTED, 48, everyCall));
        if (corpus.kernels().hasChangedCode()) {
            shares.add(new Share(Strategy.FAULT_INJECTION, 10, faultInjection()));
        }
        return shares;
    }

    /**
     * Whether a strategy runs in a check: either it is chosen, or it is the directed search, whose transitions a chosen
     * strategy needs.
     */
    public static boolean isRunInCheck(Strategy strategy, Set<Strategy> chosen) {
        return chosen.contains(strategy)
                || (strategy == Strategy.DIRECTED && !Collections.disjoint(chosen, NEED_TRANSITIONS));
    }
}
