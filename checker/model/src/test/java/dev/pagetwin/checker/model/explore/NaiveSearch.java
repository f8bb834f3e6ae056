package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Expander;
import dev.pagetwin.checker.model.explore.engine.Sink;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A naive breadth-first search that keeps every state: the oracle for the engine on small models. */
final class NaiveSearch implements Sink {
    /** A key as emitted by the expander. */
    record Key(long hi, long lo) {}

    private final Map<Key, long[]> states = new LinkedHashMap<>();
    private final List<long[]> queue = new ArrayList<>();
    private long transitions;

    static NaiveSearch of(ExplorationSettings question) {
        Expander expander = new PairModel(question).expander();
        NaiveSearch search = new NaiveSearch();
        expander.emitInitialStates(search);
        search.transitions = 0;
        for (int i = 0; i < search.queue.size(); i++) {
            long[] state = search.queue.get(i);
            expander.load(state, 0, state.length);
            String broken = expander.violation();
            if (broken != null) {
                throw new AssertionError(broken);
            }
            expander.expand(search);
        }
        return search;
    }

    /** The words of every state. */
    List<long[]> all() {
        return List.copyOf(states.values());
    }

    List<Key> keys() {
        return List.copyOf(states.keySet());
    }

    long transitions() {
        return transitions;
    }

    @Override
    public void successor(int action, long key) {
        successor(action, 0, key, new long[] {key}, 0, 1);
    }

    @Override
    public void successor(int action, long hi, long lo, long[] words, int from, int length) {
        transitions++;
        long[] state = Arrays.copyOfRange(words, from, from + length);
        if (states.putIfAbsent(new Key(hi, lo), state) == null) {
            queue.add(state);
        }
    }

    @Override
    public void selfLoop(int action) {
        transitions++;
    }

    @Override
    public void violatingTransition(int action, String property) {
        throw new AssertionError(property);
    }

    @Override
    public void stateStalls(String reason) {
        throw new AssertionError(reason);
    }

    @Override
    public void count(int counter) {
        // The naive search ignores this event.
    }
}
