package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.search.JobResult.PageDifference;
import dev.pagetwin.checker.linux.search.Transition.Result;
import dev.pagetwin.checker.linux.search.Visit.Checks;
import dev.pagetwin.checker.linux.search.Visit.Plan;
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
 * A priority queue of the states in which the patched kernel differs from the base, the kernel without the patch.
 *
 * <p>A difference, such as a page flag that only one kernel sets, is not yet a bug. To find out whether it does harm,
 * the search <em>follows</em> the state: it makes further calls there, and reads the pages back. If the pages still
 * differ after such a call, the new state is queued too. The calls made since the kernels first differed are a
 * <em>chain</em>. A <em>turn</em> is one job that follows one state.
 *
 * <p>There are far more such states than a budget can follow, so they are ordered by what is new about them; see
 * {@link Rank}. Each state gets a <em>penalty</em> from its rank, its cost and its earlier turns, and the lowest goes
 * first. A difference is described by the <em>facts</em> about the pages, such as a flag, that only one of the kernels
 * has.
 *
 * <p>Each state is also put into a second queue. There it waits to be checked against the <em>paging rules</em>, which
 * are the rules on reclaim and mlock.
 */
public final class DifferingStates {
    /** How many calls a chain may add to the state in which the kernels first differed. */
    private static final int MAX_CHAIN_CALLS = 8;

    /** The penalty of a state for each {@link Rank}. For comparison, each call of its chain adds 1. */
    private static final int PENALTY_PER_RANK = 2;

    /** Added to a state's penalty for each turn that it has had. */
    private static final int PENALTY_PER_TURN = 4;

    /**
     * A start state is described by values such as {@code folio=pmd}. This many non-default values add 1 to the
     * penalty, since an unusual value may hide the harm.
     */
    private static final int UNUSUAL_VALUES_PER_PENALTY = 4;

    /** Each doubling of a program's cost, from this many steps of the budget, adds 1 to the penalty. */
    private static final int CHEAP_STEPS = 8;

    /** What a differing state was the first to show. The most promising comes first. */
    private enum Rank {
        /** No earlier state differed in exactly these facts. */
        NEW_DIFFERENCE,
        /** A known difference, with a further fact about the pages. */
        NEW_FACT,
        /** A known difference, with another value of the start state. */
        NEW_VALUE,
        /** Only the combination of the VMAs and the pages of both kernels is new. */
        NEW_PAIR
    }

    /**
     * A state in which the kernels differ, and in which further calls are to be made.
     *
     * @param differing the facts in which its pages differ. Empty if only a result, a VMA or a counter does.
     * @param calls how many calls its chain has made since the kernels first differed
     * @param isFirst whether no earlier differing state had this difference
     */
    public record DifferingState(State state, List<String> differing, int calls, boolean isFirst) {}

    /**
     * A differing state in the queue. The lowest penalty comes first.
     *
     * @param number the order of arrival, which breaks ties in favour of the older state
     */
    private record Waiting(DifferingState candidate, int penalty, int number) {}

    /** The states that wait for a turn. */
    private final Queue<Waiting> waiting =
            new PriorityQueue<>(Comparator.comparingInt(Waiting::penalty).thenComparingInt(Waiting::number));

    /**
     * The states whose turn is still running. A state gets no second turn until its first has ended, since the first
     * turn may find better states.
     */
    private final Map<State, Waiting> running = new HashMap<>();

    /**
     * A state in the queue for the paging rules. The best rank comes first, and then the lower {@code number}, the
     * older state.
     */
    private record AwaitingPagingRules(State state, Rank rank, int number) {}

    private final Queue<AwaitingPagingRules> awaitingPagingRules = new PriorityQueue<>(
            Comparator.comparing(AwaitingPagingRules::rank).thenComparingInt(AwaitingPagingRules::number));
    /** Every state that has ever been in {@link #awaitingPagingRules}, so that none is checked twice. */
    private final Set<State> queuedForPagingRules = new HashSet<>();

    /** Every state that has ever been queued for a turn. */
    private final Map<State, DifferingState> byState = new HashMap<>();
    /** A feature, such as a fact or a value of the start state, that has occurred with a difference. */
    private record SeenFeature(List<String> differing, String feature) {}

    /** What the differing states so far have shown. A state is ranked by what it adds to this set. */
    private final Set<SeenFeature> seenFeatures = new HashSet<>();
    /** See {@link #causes()}. */
    private final List<DifferingState> causes = new ArrayList<>();

    /** For each difference, the moves (calls) after which the kernels differed in other facts than before. */
    private final Map<List<String>, Set<Move>> movesByChangedDifference = new HashMap<>();

    /** The differing states in which at least one further call has been made and read back. */
    private final Set<State> followed = new HashSet<>();

    /** The states after the calls that have followed a differing state. */
    private final Set<State> chainEnds = new HashSet<>();

    private int longestChain;

    /**
     * Queues a state whose pages differ, unless nothing about it is new. A state at the end of a chain of full length
     * is only queued for the paging rules.
     */
    void add(PageDifference difference) {
        State state = difference.after();
        // The state before the last call, if the kernels differed there already. This state then continues its chain.
        DifferingState earlier = state.depth() == 0 ? null : byState.get(state.before());
        if (earlier != null && !earlier.differing.equals(difference.differing())) {
            movesByChangedDifference
                    .computeIfAbsent(earlier.differing, absent -> new LinkedHashSet<>())
                    .add(state.last());
        }
        int calls = earlier == null ? 0 : earlier.calls + 1;
        if (calls >= MAX_CHAIN_CALLS) {
            queueForPagingRules(state, Rank.NEW_PAIR);
            return;
        }
        Rank rank = recordAndRank(difference);
        if (rank == null) {
            return;
        }
        queueForPagingRules(state, rank);
        DifferingState candidate =
                new DifferingState(state, difference.differing(), calls, rank == Rank.NEW_DIFFERENCE);
        enqueue(candidate, penalty(difference, rank, calls));
        boolean startsChain = calls == 0;
        if (startsChain && (rank == Rank.NEW_DIFFERENCE || rank == Rank.NEW_FACT)) {
            causes.add(candidate);
        }
    }

    /** Returns the penalty with which a state enters the queue. */
    private static int penalty(PageDifference difference, Rank rank, int callsInChain) {
        // The number of binary digits of the quotient: 0 for a cheap program, and 1 more for each doubling.
        int costPenalty = Integer.SIZE - Integer.numberOfLeadingZeros(difference.steps() / CHEAP_STEPS);
        int unusualValuesPenalty = difference.after().start().unusual().size() / UNUSUAL_VALUES_PER_PENALTY;
        return PENALTY_PER_RANK * rank.ordinal() + callsInChain + costPenalty + unusualValuesPenalty;
    }

    private void queueForPagingRules(State state, Rank rank) {
        if (queuedForPagingRules.add(state)) {
            awaitingPagingRules.add(new AwaitingPagingRules(state, rank, queuedForPagingRules.size()));
        }
    }

    /** Takes the next state to check against the paging rules. Returns null if none is waiting. */
    public @Nullable State nextForPagingRules() {
        AwaitingPagingRules next = awaitingPagingRules.poll();
        return next == null ? null : next.state;
    }

    /** The number of states that {@link #nextForPagingRules} has yet to return. */
    public long waitingForPagingRules() {
        return awaitingPagingRules.size();
    }

    /**
     * Queues the first state in which an <em>observable</em>, such as a counter or a call's result, differs, even if
     * its pages agree. A wrong flag of a VMA, for example, may reach the pages only with a later call.
     */
    void addFirstOfObservable(State state) {
        enqueue(new DifferingState(state, List.of(), /* calls= */ 0, /* isFirst= */ true), /* penalty= */ 0);
    }

    /** Queues a state for a turn, unless it has been queued before. */
    private void enqueue(DifferingState candidate, int penalty) {
        if (byState.putIfAbsent(candidate.state, candidate) == null) {
            waiting.add(new Waiting(candidate, penalty, byState.size()));
        }
    }

    /**
     * Records the features of a difference, and returns the best rank that has a new feature. Returns null if none is
     * new.
     */
    private @Nullable Rank recordAndRank(PageDifference difference) {
        List<String> differing = difference.differing();
        // Each rank has a list of features. The state earns the rank if at least one of those features is new.
        Map<Rank, List<?>> features = Map.of(
                Rank.NEW_DIFFERENCE, List.of(differing),
                Rank.NEW_FACT, difference.ofBase(),
                Rank.NEW_VALUE, difference.after().start().values(),
                Rank.NEW_PAIR, List.of(difference.key()));
        Rank best = null;
        for (Rank rank : Rank.values()) {
            for (Object feature : features.getOrDefault(rank, List.of())) {
                boolean isNew = seenFeatures.add(new SeenFeature(differing, String.valueOf(feature)));
                if (isNew && best == null) {
                    best = rank;
                }
            }
        }
        return best;
    }

    /**
     * Returns the states whose last call first made the pages differ, with a new difference or a new fact. The list
     * only grows.
     */
    public List<DifferingState> causes() {
        return causes;
    }

    /**
     * Returns the moves that have changed this difference into a different one. These moves evidently depend on the
     * differing facts.
     */
    public Set<Move> actingOn(List<String> differing) {
        return movesByChangedDifference.getOrDefault(differing, Set.of());
    }

    /**
     * Plans a turn for the most promising state. The state returns to the queue at {@link #endTurn}, with a higher
     * penalty. A state leaves the queue for good when it has no call left, or after one turn if its pages do not
     * differ.
     *
     * @param calls chooses the calls of a turn
     * @return null if no differing state has a call left
     */
    public @Nullable Plan nextTurn(Function<DifferingState, List<Move>> calls) {
        for (Waiting next = waiting.poll(); next != null; next = waiting.poll()) {
            DifferingState candidate = next.candidate;
            List<Move> moves = calls.apply(candidate);
            if (moves.isEmpty()) {
                continue;
            }
            if (!candidate.differing.isEmpty()) {
                running.put(candidate.state, new Waiting(candidate, next.penalty + PENALTY_PER_TURN, next.number));
            }
            return new Plan(candidate.state, moves, Checks.FOLLOW);
        }
        return null;
    }

    /** Puts a state back into the queue after its turn. Does nothing if it has no running turn. */
    public void endTurn(State state) {
        Waiting ended = running.remove(state);
        if (ended != null) {
            waiting.add(ended);
        }
    }

    /**
     * Updates the statistics with the calls that a job has made in differing states. A call counts only if its pages
     * were read back, and it had no injected failure.
     */
    void count(JobResult result) {
        for (JobResult.TestedTransition tested : result.transitions()) {
            Transition transition = tested.transition();
            DifferingState candidate = byState.get(transition.from());
            boolean isReadBack = transition.result() == Result.PASSED || transition.result() == Result.COMPARED;
            // Plain: without an injected failure. Idle: the transition made no call of its own.
            if (candidate != null && isReadBack && transition.plain() && !transition.idle()) {
                followed.add(candidate.state);
                chainEnds.add(transition.after());
                longestChain = Math.max(longestChain, candidate.calls + 1);
            }
        }
    }

    /** The number of differing states in which no further call has been made. */
    public long unfollowed() {
        return byState.size() - followed.size();
    }

    /** The number of differing states in which a further call has been made. */
    public long followed() {
        return followed.size();
    }

    /** The number of calls that were made in a differing state, and then read back. */
    public long chains() {
        return chainEnds.size();
    }

    /** The most calls that a chain has made after the kernels first differed, without the read-back. */
    public int longestChain() {
        return longestChain;
    }
}
