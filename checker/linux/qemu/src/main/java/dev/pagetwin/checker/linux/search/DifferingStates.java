package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.search.DifferenceRanker.Rank;
import dev.pagetwin.checker.linux.search.JobResult.PageDifference;
import dev.pagetwin.checker.linux.search.Transition.Result;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A priority queue of the states of memory in which the patched kernel differs from the unpatched kernel. A difference
 * is not yet a bug, so the search makes further system calls in these states to find out whether it does harm.
 *
 * <p>A {@link State} is described by how to reach it: a start state, such as a swapped-out folio, and a list of calls.
 * Each call is a {@link Move}. Suppose that after a fork, a page has saved tags only on the unpatched kernel:
 *
 * <ol>
 *   <li>{@link #add} queues the state "swapped out; fork". There are far more states than the search can test, so each
 *       gets a penalty, which is low if the state shows something new and is cheap to build.
 *   <li>{@link #nextTurn} gives the state with the lowest penalty a <em>turn</em>: one batch of tests. Each test makes
 *       a further call in that state, say mremap, and then reads the pages back to check their contents.
 *   <li>If the pages still differ, "swapped out; fork; mremap" is queued too. The calls made since the kernels first
 *       differed, here only the mremap, are a <em>chain</em>.
 *   <li>{@link #endTurn} puts "swapped out; fork" back, with a higher penalty.
 * </ol>
 */
public final class DifferingStates {
    /** How many calls a chain may add to the state in which the kernels first differed. */
    private static final int MAX_CHAIN_CALLS = 8;

    private static final Rank LOWEST_RANK = Rank.NEW_PAIR;

    /** A state's penalty grows by this much for each {@link Rank} below the best. Each call of its chain adds 1. */
    private static final int PENALTY_PER_RANK = 2;

    /** Added to a state's penalty for each turn that it has had. */
    private static final int PENALTY_PER_TURN = 4;

    /**
     * A start state has settings such as {@code folio=pmd}. An unusual setting may hide the harm of a difference. So
     * every four settings that are not at their default add 1 to the penalty.
     */
    private static final int NON_DEFAULT_VALUES_PER_PENALTY = 4;

    /**
     * A state in which the kernels differ, and in which further calls are to be made.
     *
     * @param differingProperties the properties of pages that only one kernel has, such as {@code -saved tags}. Empty
     *     if only a call's result, a VMA or a counter differs
     * @param callsInChain how many calls were made since the kernels first differed
     * @param isNewDifference whether no earlier state differed in the same properties
     */
    public record DifferingState(
            State state, List<String> differingProperties, int callsInChain, boolean isNewDifference) {}

    /** The calls that one batch of tests is to try in a differing state. */
    public record Turn(State state, List<Move> moves) {}

    /**
     * A differing state in the queue. The lowest penalty comes first.
     *
     * @param arrival the order of arrival, which breaks ties in favour of the older state
     */
    private record Entry(DifferingState candidate, int penalty, int arrival) {}

    /** The states that wait for a turn. */
    private final Queue<Entry> waiting =
            new PriorityQueue<>(Comparator.comparingInt(Entry::penalty).thenComparingInt(Entry::arrival));

    /**
     * The states whose turn is still running. Such a state is kept out of the queue until the turn has ended, since the
     * turn may find better states to test next.
     */
    private final Map<State, Entry> inTurn = new HashMap<>();

    /** Every state that has ever been queued for a turn. */
    private final Map<State, DifferingState> everQueued = new HashMap<>();

    /** Tells how much is new about a state. */
    private final DifferenceRanker ranker = new DifferenceRanker();

    /**
     * A second queue of the differing states, independent of the turns. Its tests check that reclaim and mlock still
     * work in each state; see {@link #nextForPagingRules}.
     */
    private final PagingCheckQueue pagingChecks = new PagingCheckQueue();

    /** The states that start a chain with a new kind of difference; see {@link #causes()}. */
    private final List<DifferingState> causes = new ArrayList<>();

    /** The answers of {@link #movesThatChanged}. */
    private final Map<List<String>, Set<Move>> movesByChangedDifference = new HashMap<>();

    private final ChainStatistics statistics = new ChainStatistics();

    // Queueing states.

    /**
     * Queues a state whose pages differ, unless nothing about it is new. The state is queued both for a turn and for
     * {@link #nextForPagingRules}. If its chain has reached {@link #MAX_CHAIN_CALLS}, it gets no turn.
     */
    void add(PageDifference difference) {
        State state = difference.after();
        // The state continues a chain if the state before its last call has been queued.
        DifferingState previousInChain = state.moveCount() == 0 ? null : everQueued.get(state.beforeLastMove());
        if (previousInChain != null) {
            rememberIfDifferenceChanged(previousInChain, difference);
        }
        int callsInChain = previousInChain == null ? 0 : previousInChain.callsInChain + 1;
        if (callsInChain >= MAX_CHAIN_CALLS) {
            // The chain is too long for another turn, so the state gets only the paging check, with the lowest rank.
            pagingChecks.add(state, LOWEST_RANK);
            return;
        }
        Rank rank = ranker.recordAndRank(difference);
        if (rank == null) {
            // Nothing about this state is new.
            return;
        }
        pagingChecks.add(state, rank);
        boolean isNewDifference = rank == Rank.NEW_DIFFERENCE;
        DifferingState candidate = new DifferingState(state, difference.differing(), callsInChain, isNewDifference);
        enqueue(candidate, penalty(difference, rank, callsInChain));

        boolean startsChain = callsInChain == 0;
        boolean isKnownDifferenceOnNewKindOfPage = rank == Rank.NEW_FACT;
        if (startsChain && (isNewDifference || isKnownDifferenceOnNewKindOfPage)) {
            causes.add(candidate);
        }
    }

    /** Records the last call of {@code now} for {@link #movesThatChanged}, if other properties differ since then. */
    private void rememberIfDifferenceChanged(DifferingState before, PageDifference now) {
        if (!before.differingProperties.equals(now.differing())) {
            movesByChangedDifference
                    .computeIfAbsent(before.differingProperties, _ -> new LinkedHashSet<>())
                    .add(now.after().lastMove());
        }
    }

    /** Returns the penalty with which a state enters the queue. */
    private static int penalty(PageDifference difference, Rank rank, int callsInChain) {
        int costPenalty = SearchBudget.costPenalty(difference.steps());
        int startStatePenalty = difference.after().start().nonDefaultValues().size() / NON_DEFAULT_VALUES_PER_PENALTY;
        return PENALTY_PER_RANK * rank.ordinal() + callsInChain + costPenalty + startStatePenalty;
    }

    /**
     * Queues a state, with no penalty, in which some counter, call's result or the like differs for the first time. The
     * pages need not differ yet: a wrong flag of a VMA, for example, may affect them only in a later call.
     */
    void addNewObservableDifference(State state) {
        enqueue(
                new DifferingState(
                        state, /* differing= */ List.of(), /* callsInChain= */ 0, /* isNewDifference= */ true),
                /* penalty= */ 0);
    }

    /** Queues a state for a turn, unless it has been queued before. */
    private void enqueue(DifferingState candidate, int penalty) {
        if (everQueued.putIfAbsent(candidate.state, candidate) == null) {
            waiting.add(new Entry(candidate, penalty, /* arrival= */ everQueued.size()));
        }
    }

    // Taking states.

    /**
     * Plans a turn for the state with the lowest penalty. {@link #endTurn} later puts the state back into the queue,
     * with a higher penalty. A state is dropped if no call is left to make in it. A state whose pages do not differ
     * gets only one turn.
     *
     * @param chooseMoves chooses the calls of a turn
     * @return null if no differing state has a call left
     */
    public @Nullable Turn nextTurn(Function<DifferingState, List<Move>> chooseMoves) {
        for (Entry next = waiting.poll(); next != null; next = waiting.poll()) {
            DifferingState candidate = next.candidate;
            List<Move> moves = chooseMoves.apply(candidate);
            if (moves.isEmpty()) {
                continue;
            }
            boolean pagesDiffer = !candidate.differingProperties.isEmpty();
            if (pagesDiffer) {
                inTurn.put(candidate.state, new Entry(candidate, next.penalty + PENALTY_PER_TURN, next.arrival));
            }
            return new Turn(candidate.state, moves);
        }
        return null;
    }

    /** Puts a state back into the queue after its turn. Does nothing if it has no running turn. */
    public void endTurn(State state) {
        Entry ended = inTurn.remove(state);
        if (ended != null) {
            waiting.add(ended);
        }
    }

    /**
     * Takes the next state to check against the two paging rules: a full reclaim leaves no page resident, and a present
     * small page in a locked VMA is mlocked. Returns null if no state is waiting.
     */
    public @Nullable State nextForPagingRules() {
        return pagingChecks.poll();
    }

    /** The number of states that {@link #nextForPagingRules} has yet to return. */
    public long countWaitingForPagingRules() {
        return pagingChecks.size();
    }

    // What the differences have shown, as hints for planning further tests.

    /**
     * Returns the states that start a chain, and have a new difference or a known one on a new kind of page. Their last
     * call is taken to be the cause of the difference. The list only grows.
     */
    public List<DifferingState> causes() {
        return causes;
    }

    /**
     * Returns the calls that have turned this difference into another, and so evidently depend on it. For example, if
     * {@code -saved tags} differed before an mremap and something else differed after it, the mremap is such a call.
     */
    public Set<Move> movesThatChanged(List<String> differingProperties) {
        return movesByChangedDifference.getOrDefault(differingProperties, Set.of());
    }

    // Statistics for the report.

    /**
     * Updates the statistics with the further calls that a batch of tests has made in differing states. A call counts
     * only if the pages were read back after it, and if no failure was injected into it.
     */
    void countCallsInQueuedStates(JobResult result) {
        for (JobResult.TestedTransition tested : result.transitions()) {
            Transition transition = tested.transition();
            DifferingState before = everQueued.get(transition.from());
            boolean isReadBack = transition.result() == Result.PASSED || transition.result() == Result.COMPARED;
            if (before != null && isReadBack && transition.hasCallWithoutInjectedFailure()) {
                statistics.addCall(before, transition.after());
            }
        }
    }

    /** The number of differing states in which no further call has been made. */
    public long countStatesWithoutFurtherCall() {
        return everQueued.size() - statistics.countStatesWithFurtherCall();
    }

    /** How many further calls were made, and in how many states. */
    public ChainStatistics statistics() {
        return statistics;
    }

    /** Counts the further calls that were made in differing states. */
    public static final class ChainStatistics {
        /** The differing states in which at least one further call has been tested. */
        private final Set<State> followed = new HashSet<>();

        /** The states that those further calls have led to. */
        private final Set<State> chainEnds = new HashSet<>();

        private int longestChain;

        private void addCall(DifferingState before, State after) {
            followed.add(before.state);
            chainEnds.add(after);
            longestChain = Math.max(longestChain, before.callsInChain + 1);
        }

        /** The number of differing states in which a further call has been made. */
        public long countStatesWithFurtherCall() {
            return followed.size();
        }

        /** The number of different chains that were tested. Each further call in a differing state ends one chain. */
        public long chainCount() {
            return chainEnds.size();
        }

        /** The number of calls in the longest chain. The calls that read the pages back do not count. */
        public int longestChain() {
            return longestChain;
        }
    }
}
