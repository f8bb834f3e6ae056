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
 * share may combine several sources in a {@link RoundRobin}, whose weights divide the share's jobs among them. An empty
 * {@code RoundRobin} has no jobs.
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
     * Returns the shares of the command {@code check}. The weights of the six ordinary shares add up to 100. Four more
     * shares are special:
     *
     * <ul>
     *   <li>{@link DifferenceChains} has jobs only once the patched and the unpatched kernel are seen to differ. It
     *       then gets most of the budget.
     *   <li>{@link SlowPaths} (hibernation and gigantic pages) has no job most of the time.
     *   <li>The two shares of paging checks (on reclaim and mlock) are not charged to the budget.
     * </ul>
     *
     * @param chosen the strategies to run
     * @param redundant the names of the counterexamples to leave out
     * @param changedFiles the files of the patch, relative to the kernel tree
     */
    public List<Share> forCheck(Set<Strategy> chosen, Set<String> redundant, List<String> changedFiles) {
        TransitionPlanner planner = new TransitionPlanner(corpus, dice.split());
        RacePlanner races = new RacePlanner(corpus, dice.split());
        Source flushRaces = new FlushRaces(races);
        boolean chosenByUser = chosen.size() < Strategy.values().length;

        Source directed = new RoundRobin()
                .add(3, new SeedTransitions(planner, seeds))
                .add(4, new VariedStates(planner))
                .add(2, new DistantStates(planner, starts))
                .add(1, new FollowingCalls(planner))
                .add(2, new BaseComparisons(planner))
                .add(1, new OrdinaryFolios(planner))
                .add(1, TransitionLeakChecks.limited(planner));
        // This replaces the directed search if that is not chosen. It finds the transitions that other strategies need.
        Source seedsOnly = new RoundRobin()
                .add(1, new SeedTransitions(planner, seeds))
                .addFallback(0, DistantStates.untilPatchRuns(planner, starts));
        // With weight 0, the counterexamples run only after all tests of the ABI's promises to user space. So no slow
        // counterexample can use up the budget of those tests.
        Source replay = new RoundRobin()
                .add(1, new PromisePrograms(Promise.ALL))
                .addFallback(0, new SavedPrograms(counterexamples, redundant, dice.split()));
        Source manySchedules = new RoundRobin()
                .addFallback(1, new ManySchedules(races))
                .add(2, races.leakChecks())
                .add(1, flushRaces);
        Source manyStates = new RoundRobin()
                .addFallback(4, new ManyStates(races))
                .add(2, races.leakChecks())
                .add(1, flushRaces);
        boolean isDirected = chosen.contains(Strategy.DIRECTED);
        Source chains = isDirected ? new DifferenceChains(planner) : new RoundRobin();
        List<Share> shares = List.of(
                new Share(Strategy.DIRECTED, 48, isDirected ? directed : seedsOnly),
                // The next three shares are special.
                new Share(Strategy.DIRECTED, 120, chains),
                new Share(Strategy.DIRECTED, 2, isDirected ? new PagingChecks(corpus) : new RoundRobin()),
                new Share(Strategy.DIRECTED, 50, isDirected ? new PagingChecksOfDifferences(corpus) : new RoundRobin()),
                // The other ordinary shares.
                new Share(Strategy.REPLAY, 12, replay),
                new Share(Strategy.FAULT_INJECTION, 10, faultInjection()),
                new Share(Strategy.RACES, 10, manySchedules),
                new Share(Strategy.RACES, 10, manyStates),
                new Share(Strategy.RANDOM, 10, new RandomPrograms(corpus, starts, dice.split())),
                // The last special share.
                new Share(Strategy.SLOW_PATHS, 48, new SlowPaths(corpus, changedFiles, chosenByUser)));

        return shares.stream()
                .filter(share -> isRunInCheck(share.strategy(), chosen))
                .toList();
    }

    /**
     * Returns an extra share for a check, which tests the given transitions. Its weight equals the sum of the ordinary
     * shares, so it gets half of the budget until all its transitions have run.
     */
    public Share forGiven(List<State> transitions) {
        return new Share(
                Strategy.DIRECTED, 100, new SeedTransitions(new TransitionPlanner(corpus, dice.split()), transitions));
    }

    /**
     * Returns an extra share that replays the counterexamples about a changed function. As in {@link #forGiven}, it
     * gets half of the budget until all of them have run.
     */
    public Share forRelated(List<KernelInput> related) {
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

    private Source faultInjection() {
        return new RoundRobin()
                .add(1, new FaultInjection(corpus, seeds, dice.split()))
                .add(2, new ErrorPathLeakChecks(corpus));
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
