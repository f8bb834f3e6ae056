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
 * A priority queue of the states in which the kernels differ. A difference is not yet a bug, so the search makes
 * further calls there to see whether it does harm. A turn is one batch of such calls, and a chain is the calls since
 * the kernels first differed.
 */
public final class DifferingStates {
    private static final int MAX_CHAIN_CALLS = 8;

    private static final Rank LOWEST_RANK = Rank.NEW_PAIR;

    /** For each {@link Rank} below the best. Each call of a chain adds 1. */
    private static final int PENALTY_PER_RANK = 2;

    private static final int PENALTY_PER_TURN = 4;

    /** An unusual setting of the start state may hide the harm of a difference. */
    private static final int NON_DEFAULT_VALUES_PER_PENALTY = 4;

    /**
     * {@code differingProperties}, such as {@code -saved tags}, is empty if only a result, a VMA or a counter differs.
     */
    public record DifferingState(
            State state, List<String> differingProperties, int callsInChain, boolean isNewDifference) {}

    public record Turn(State state, List<Move> moves) {}

    /** The lowest penalty comes first, and then the earliest {@code arrival}. */
    private record Entry(DifferingState candidate, int penalty, int arrival) {}

    private final Queue<Entry> waiting =
            new PriorityQueue<>(Comparator.comparingInt(Entry::penalty).thenComparingInt(Entry::arrival));

    /** Kept out of the queue until the turn has ended, since it may find better states to test next. */
    private final Map<State, Entry> inTurn = new HashMap<>();

    private final Map<State, DifferingState> everQueued = new HashMap<>();

    private final DifferenceRanker ranker = new DifferenceRanker();

    /** A second queue, independent of the turns. */
    private final PagingCheckQueue pagingChecks = new PagingCheckQueue();

    private final List<DifferingState> causes = new ArrayList<>();

    private final Map<List<String>, Set<Move>> movesByChangedDifference = new HashMap<>();

    private final ChainStatistics statistics = new ChainStatistics();

    // Queueing states.

    /** Queues a state for a turn and for the paging rules, unless nothing about it is new. */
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

    private void rememberIfDifferenceChanged(DifferingState before, PageDifference now) {
        if (!before.differingProperties.equals(now.differing())) {
            movesByChangedDifference
                    .computeIfAbsent(before.differingProperties, _ -> new LinkedHashSet<>())
                    .add(now.after().lastMove());
        }
    }

    private static int penalty(PageDifference difference, Rank rank, int callsInChain) {
        int costPenalty = SearchBudget.costPenalty(difference.steps());
        int startStatePenalty = difference.after().start().nonDefaultValues().size() / NON_DEFAULT_VALUES_PER_PENALTY;
        return PENALTY_PER_RANK * rank.ordinal() + callsInChain + costPenalty + startStatePenalty;
    }

    /** The pages need not differ yet: a wrong flag of a VMA, for example, may affect them only in a later call. */
    void addNewObservableDifference(State state) {
        enqueue(
                new DifferingState(
                        state, /* differing= */ List.of(), /* callsInChain= */ 0, /* isNewDifference= */ true),
                /* penalty= */ 0);
    }

    private void enqueue(DifferingState candidate, int penalty) {
        if (everQueued.putIfAbsent(candidate.state, candidate) == null) {
            waiting.add(new Entry(candidate, penalty, /* arrival= */ everQueued.size()));
        }
    }

    // Taking states.

    /** Returns null if no state has a call left. A state whose pages do not differ gets only one turn. */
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

    public void endTurn(State state) {
        Entry ended = inTurn.remove(state);
        if (ended != null) {
            waiting.add(ended);
        }
    }

    public @Nullable State nextForPagingRules() {
        return pagingChecks.poll();
    }

    public long countWaitingForPagingRules() {
        return pagingChecks.size();
    }

    // What the differences have shown, as hints for planning further tests.

    /** The states that start a chain with a new difference, which their last call is taken to cause. Only grows. */
    public List<DifferingState> causes() {
        return causes;
    }

    /** The calls that have turned this difference into another, and so evidently depend on it. */
    public Set<Move> movesThatChanged(List<String> differingProperties) {
        return movesByChangedDifference.getOrDefault(differingProperties, Set.of());
    }

    // Statistics for the report.

    /** A call counts only if the pages were read back after it, and no failure was injected into it. */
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

    public long countStatesWithoutFurtherCall() {
        return everQueued.size() - statistics.countStatesWithFurtherCall();
    }

    public ChainStatistics statistics() {
        return statistics;
    }

    public static final class ChainStatistics {
        private final Set<State> followed = new HashSet<>();

        private final Set<State> chainEnds = new HashSet<>();

        private int longestChain;

        private void addCall(DifferingState before, State after) {
            followed.add(before.state);
            chainEnds.add(after);
            longestChain = Math.max(longestChain, before.callsInChain + 1);
        }

        public long countStatesWithFurtherCall() {
            return followed.size();
        }

        /** Each further call in a differing state ends one chain. */
        public long chainCount() {
            return chainEnds.size();
        }

        /** The calls that read the pages back do not count. */
        public int longestChain() {
            return longestChain;
        }
    }

    /** The differing states that wait for the paging rules: the best rank first, and among equals the oldest. */
    private static final class PagingCheckQueue {
        private record Waiting(State state, DifferenceRanker.Rank rank, int arrival) {}

        private final Queue<Waiting> waiting =
                new PriorityQueue<>(Comparator.comparing(Waiting::rank).thenComparingInt(Waiting::arrival));
        private final Set<State> everQueued = new HashSet<>();

        void add(State state, DifferenceRanker.Rank rank) {
            if (everQueued.add(state)) {
                waiting.add(new Waiting(state, rank, everQueued.size()));
            }
        }

        @Nullable
        State poll() {
            Waiting next = waiting.poll();
            return next == null ? null : next.state;
        }

        int size() {
            return waiting.size();
        }
    }
}
