package dev.pagetwin.checker.model.explore.core;

import dev.pagetwin.checker.common.stop.Stop;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks a core, a small specification of one subject, on its own. It visits every reachable state breadth-first, and
 * tests the core's invariants in each, so the trace to a failure is a shortest one. {@link CoreRecords} describes the
 * form of a core.
 */
public final class CoreExplorer {
    /**
     * @param stepsTaken the names of the steps that could run in some state
     * @param broken the invariant that is false after the trace, or null
     * @param trace the steps that break it; empty if none is broken
     * @param exhausted whether all states were visited, and none breaks an invariant
     */
    public record Outcome(
            long states, Set<String> stepsTaken, @Nullable String broken, List<CoreStep> trace, boolean exhausted) {}

    /** A state that is still to be visited, and the steps that lead to it. */
    private record Pending(Record state, List<CoreStep> trace) {}

    /**
     * One element of a state: a member of a set or an entry of a map. {@code table} is the index of that set or map.
     */
    private record Fact(int table, @Nullable Object element) {}

    /** Numbers each fact when it is first seen, for {@link #factsOf}. */
    private final Map<Fact, Integer> bitOfFact = new HashMap<>();

    private CoreExplorer() {}

    /** Searches until an invariant is broken, no state is left, or the stop is requested. */
    public static Outcome explore(SizedCore core, Stop stop) {
        return new CoreExplorer().search(core, stop);
    }

    private Outcome search(SizedCore core, Stop stop) {
        Queue<Pending> queue = new ArrayDeque<>(List.of(new Pending(core.start(), List.of())));
        Set<BitSet> seen = new HashSet<>(Set.of(factsOf(core.start())));
        Set<String> stepsTaken = new TreeSet<>();
        while (!queue.isEmpty() && !stop.shouldStop()) {
            Pending current = queue.remove();
            String broken = CoreRecords.brokenInvariant(current.state());
            if (broken != null) {
                return new Outcome(seen.size(), stepsTaken, broken, current.trace(), /* exhausted= */ false);
            }
            for (CoreStep step : core.steps()) {
                Record next = step.stateAfter(current.state());
                if (next == null) {
                    continue;
                }
                stepsTaken.add(step.name());
                if (seen.add(factsOf(next))) {
                    List<CoreStep> trace = new ArrayList<>(current.trace());
                    trace.add(step);
                    queue.add(new Pending(next, trace));
                }
            }
        }
        return new Outcome(seen.size(), stepsTaken, /* broken= */ null, List.of(), /* exhausted= */ queue.isEmpty());
    }

    /** A state as one bit for each of its facts, which takes far less memory than its tables. */
    private BitSet factsOf(Record state) {
        BitSet bits = new BitSet();
        List<Object> tables = CoreRecords.tablesOf(state);
        for (int index = 0; index < tables.size(); index++) {
            Object table = tables.get(index);
            for (Object element : table instanceof Map<?, ?> map ? map.entrySet() : (Set<?>) table) {
                Fact fact = new Fact(index, element);
                bits.set(bitOfFact.computeIfAbsent(fact, unknown -> bitOfFact.size()));
            }
        }
        return bits;
    }
}
