package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.search.state.State;
import java.util.Comparator;
import java.util.HashSet;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The differing states that wait for the paging rules: the best rank first, and among equals the oldest. */
final class PagingCheckQueue {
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
