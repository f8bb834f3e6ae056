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
 * A priority queue of the states of memory in which the patched kernel differs from the base, the kernel without the
 * patch. A {@link State} is a <em>start state</em>, which is a prepared mapping, and the calls made after it. Such a
 * call is a {@link Move}. A start state has <em>values</em>, such as {@code folio=pmd}. A <em>fact</em> is one property
 * of a page, such as a flag. A <em>difference</em> is the list of the facts that only one of the kernels has.
 *
 * <p>A difference is not yet a bug. To find out whether it does harm, the search <em>follows</em> the state: it makes
 * further calls there, and reads the pages back. If the pages still differ after one of these calls, the new state is
 * queued too. The calls made since the kernels first differed are a <em>chain</em>. A <em>turn</em> is one job that
 * follows one state.
 *
 * <p>There are far more differing states than the search can follow. So each state gets a {@link Rank}, which says what
 * is new about it. The rank, the state's cost and its earlier turns add up to a <em>penalty</em>, and the state with
 * the lowest penalty goes first.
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

    /** This many non-default values in a start state add 1 to the penalty, since an unusual value may hide the harm. */
    private static final int UNUSUAL_VALUES_PER_PENALTY = 4;

    /**
     * A program that costs fewer steps (the unit of the search's budget) has no penalty for its cost. From here on,
     * each doubling of the cost adds 1.
     */
    private static final int CHEAP_STEPS = 8;

    /** What a differing state was the first to show. The most promising comes first. */
    private enum Rank {
        /** No earlier state differed in exactly these facts. */
        NEW_DIFFERENCE,
        /** The difference is known, but the pages of the base have a fact that has not yet occurred with it. */
        NEW_FACT,
        /** The difference is known, but the start state has a value that has not yet occurred with it. */
        NEW_VALUE,
        /** Only the exact pair of states is new: the VMAs and pages of the patched kernel, and the base's pages. */
        NEW_PAIR
    }

    /**
     * A state in which the kernels differ, and in which further calls are to be made.
     *
     * @param differing the difference of its pages. Empty if only a call's result, a VMA or a counter differs.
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
    /**
     * A <em>feature</em> that has occurred together with a difference. A feature is anything that can earn a state a
     * {@link Rank}, such as a fact or a value, written as text.
     */
    private record SeenFeature(List<String> differing, String feature) {}

    /** What the differing states so far have shown. A state is ranked by what it adds to this set. */
    private final Set<SeenFeature> seenFeatures = new HashSet<>();
    /** See {@link #causes()}. */
    private final List<DifferingState> causes = new ArrayList<>();

    /** For each difference, the moves that have turned it into another difference. */
    private final Map<List<String>, Set<Move>> movesChangingDifference = new HashMap<>();

    /** The differing states in which at least one further call has been made and read back. */
    private final Set<State> followed = new HashSet<>();

    /** The states after the calls that have followed a differing state. */
    private final Set<State> chainEnds = new HashSet<>();

    private int longestChain;

    /**
     * Queues a state whose pages differ, unless nothing about it is new. If its chain has reached {@link
     * #MAX_CHAIN_CALLS}, the state is not followed further, and is queued only for the paging rules.
     */
    void add(PageDifference difference) {
        State state = difference.after();
        // If the kernels differed before the last call already, this state continues the chain of that earlier state.
        // Otherwise "earlier" is null. depth() is the number of calls after the start state.
        DifferingState earlier = state.depth() == 0 ? null : byState.get(state.before());
        if (earlier != null && !earlier.differing.equals(difference.differing())) {
            movesChangingDifference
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
            // Nothing about this state is new.
            return;
        }
        queueForPagingRules(state, rank);
        DifferingState candidate =
                new DifferingState(state, difference.differing(), calls, /* isFirst= */ rank == Rank.NEW_DIFFERENCE);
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
        enqueue(
                new DifferingState(state, /* differing= */ List.of(), /* calls= */ 0, /* isFirst= */ true),
                /* penalty= */ 0);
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
        // Each rank has a list of features, and the state earns the rank if one of them is new. ofBase() lists the
        // facts of the base's pages, and key() is a digest of the states of both kernels.
        Map<Rank, List<?>> features = Map.of(
                Rank.NEW_DIFFERENCE, List.of(differing),
                Rank.NEW_FACT, difference.ofBase(),
                Rank.NEW_VALUE, difference.after().start().values(),
                Rank.NEW_PAIR, List.of(difference.key()));
        // The loop goes on after the best rank is found, since every feature must be recorded.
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
     * Returns the states that begin a chain and have one of the two best ranks. The last call of each has caused its
     * difference. The list only grows.
     */
    public List<DifferingState> causes() {
        return causes;
    }

    /**
     * Returns the moves that have changed this difference into a different one. These moves evidently depend on the
     * differing facts.
     */
    public Set<Move> actingOn(List<String> differing) {
        return movesChangingDifference.getOrDefault(differing, Set.of());
    }

    /**
     * Plans a turn for the state with the lowest penalty. {@link #endTurn} later puts the state back into the queue,
     * with a higher penalty. A state is dropped if no call is left to make in it. A state whose pages do not differ
     * gets only one turn.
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
            // A plain transition has no injected failure. An idle transition makes no call of its own.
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
