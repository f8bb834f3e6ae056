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
 * The states in which the two kernels differ, in the order in which the search goes on from them. There are far more
 * than a budget can follow. So a difference that has grown comes first, and then one that has met a new fact about its
 * pages.
 */
public final class DifferingStates {
    /** How many calls a chain may add to the state in which the kernels first differed. */
    private static final int MAX_CALLS = 8;

    /** The terms of a differing state's penalty, beside which each call of its chain counts 1. */
    private static final int PER_RANK = 2, PER_TURN = 4;

    /** So many unusual values of the start state count like a call. Each may hide the harm. */
    private static final int VALUES_PER_CALL = 4;

    /** Programs of fewer steps count as equally cheap. */
    private static final int CHEAP_STEPS = 8;

    /** What a differing state was the first to show. The most promising comes first. */
    private enum Rank {
        /** These facts differ, and no others. */
        NEW_DIFFERENCE,
        /** A known difference, with a further fact about the pages. */
        NEW_FACT,
        /** A known difference, with another value of the start state. */
        NEW_VALUE,
        /** Only the whole pair of states is new. */
        NEW_PAIR
    }

    /**
     * A state to go on from.
     *
     * @param differing the facts in which its pages differ. Empty if only a result, a VMA or a counter does.
     * @param calls how many calls its chain has made since the kernels first differed
     * @param isFirst whether no earlier differing state had this difference
     */
    public record DifferingState(State state, List<String> differing, int calls, boolean isFirst) {}

    /** A differing state in the queue. The least penalty comes first, and of equal ones the older. */
    private record Waiting(DifferingState candidate, int penalty, int number) {}

    private final Queue<Waiting> waiting =
            new PriorityQueue<>(Comparator.comparingInt(Waiting::penalty).thenComparingInt(Waiting::number));

    /** The states whose turn is still running. A turn may find better states, so the next one waits for it. */
    private final Map<State, Waiting> running = new HashMap<>();

    /** A state that has yet to be held to the paging rules. The best rank comes first, and of equal ones the older. */
    private record Unjudged(State state, Rank rank, int number) {}

    private final Queue<Unjudged> unjudged =
            new PriorityQueue<>(Comparator.comparing(Unjudged::rank).thenComparingInt(Unjudged::number));
    private final Set<State> queuedForPagingRules = new HashSet<>();

    private final Map<State, DifferingState> byState = new HashMap<>();
    private final Set<List<Object>> seen = new HashSet<>();
    private final List<DifferingState> causes = new ArrayList<>();
    private final Map<List<String>, Set<Move>> acting = new HashMap<>();
    private final Set<State> followed = new HashSet<>();
    private final Set<State> chains = new HashSet<>();
    private int longestChain;

    /** Adds a state whose pages differ, unless an earlier one had the same pages on both kernels. */
    void add(PageDifference difference) {
        State state = difference.after();
        DifferingState earlier = state.depth() == 0 ? null : byState.get(state.before());
        if (earlier != null && !earlier.differing.equals(difference.differing())) {
            acting.computeIfAbsent(earlier.differing, absent -> new LinkedHashSet<>())
                    .add(state.last());
        }
        int calls = earlier == null ? 0 : earlier.calls + 1;
        if (calls >= MAX_CALLS) {
            queueForPagingRules(state, Rank.NEW_PAIR);
            return;
        }
        Rank rank = rank(difference);
        if (rank == null) {
            return;
        }
        queueForPagingRules(state, rank);
        DifferingState candidate =
                new DifferingState(state, difference.differing(), calls, rank == Rank.NEW_DIFFERENCE);
        int cost = Integer.SIZE - Integer.numberOfLeadingZeros(difference.steps() / CHEAP_STEPS);
        int unusual = state.start().unusual().size() / VALUES_PER_CALL;
        add(candidate, PER_RANK * rank.ordinal() + calls + cost + unusual);
        if (calls == 0 && rank.compareTo(Rank.NEW_FACT) <= 0) {
            causes.add(candidate);
        }
    }

    private void queueForPagingRules(State state, Rank rank) {
        if (queuedForPagingRules.add(state)) {
            unjudged.add(new Unjudged(state, rank, queuedForPagingRules.size()));
        }
    }

    /** Takes the next state whose pages differ, to hold it to the paging rules. Returns null if none is waiting. */
    public @Nullable State nextForPagingRules() {
        Unjudged next = unjudged.poll();
        return next == null ? null : next.state;
    }

    /** The number of states that {@link #nextForPagingRules} has yet to return. */
    public long waitingForPagingRules() {
        return unjudged.size();
    }

    /**
     * Adds the first state in which some observable differs. A VMA's flags may reach the pages only with a later call.
     */
    void addFirstOfObservable(State state) {
        add(new DifferingState(state, List.of(), 0, /* isFirst= */ true), 0);
    }

    private void add(DifferingState candidate, int penalty) {
        if (byState.putIfAbsent(candidate.state, candidate) == null) {
            waiting.add(new Waiting(candidate, penalty, byState.size()));
        }
    }

    /** Remembers all that is new about a difference. Returns null if nothing is. */
    private @Nullable Rank rank(PageDifference difference) {
        List<String> differing = difference.differing();
        Map<Rank, List<?>> features = Map.of(
                Rank.NEW_DIFFERENCE, List.of(differing),
                Rank.NEW_FACT, difference.ofBase(),
                Rank.NEW_VALUE, difference.after().start().values(),
                Rank.NEW_PAIR, List.of(difference.key()));
        Rank best = null;
        for (Rank rank : Rank.values()) {
            for (Object feature : features.getOrDefault(rank, List.of())) {
                if (seen.add(List.of(differing, String.valueOf(feature))) && best == null) {
                    best = rank;
                }
            }
        }
        return best;
    }

    /** The differing states whose last call has made the pages differ, in a way that was new. The list only grows. */
    public List<DifferingState> causes() {
        return causes;
    }

    /** The calls that have turned a difference into another one. They depend on the state that differs. */
    public Set<Move> actingOn(List<String> differing) {
        return acting.getOrDefault(differing, Set.of());
    }

    /**
     * Gives the most promising differing state a turn. It then waits for its next one, unless it had no call left or
     * its pages agree.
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
                running.put(candidate.state, new Waiting(candidate, next.penalty + PER_TURN, next.number));
            }
            return new Plan(candidate.state, moves, Checks.FOLLOW);
        }
        return null;
    }

    /** Lets a differing state wait for its next turn, if it has had one. */
    public void endTurn(State state) {
        Waiting ended = running.remove(state);
        if (ended != null) {
            waiting.add(ended);
        }
    }

    /** Counts the calls of a job that have gone on from a differing state, and have been read back. */
    void count(JobResult result) {
        for (JobResult.Made tested : result.transitions()) {
            Transition transition = tested.transition();
            DifferingState candidate = byState.get(transition.from());
            boolean isReadBack = transition.result() == Result.PASSED || transition.result() == Result.COMPARED;
            if (candidate != null && isReadBack && transition.plain() && !transition.idle()) {
                followed.add(candidate.state);
                chains.add(transition.after());
                longestChain = Math.max(longestChain, candidate.calls + 1);
            }
        }
    }

    /** The number of differing states that no call has gone on from. */
    public long unfollowed() {
        return byState.size() - followed.size();
    }

    /** The number of differing states that some call has gone on from. */
    public long followed() {
        return followed.size();
    }

    /** The number of calls that have gone on from a differing state, each with its read-back. */
    public long chains() {
        return chains.size();
    }

    /** The most calls that a chain has made after the kernels first differed, without the read-back. */
    public int longestChain() {
        return longestChain;
    }
}
