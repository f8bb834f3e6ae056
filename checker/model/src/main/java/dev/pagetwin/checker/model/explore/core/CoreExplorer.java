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
 * Searches all states of a <em>core</em>, a small specification of one subject such as swap, for a broken invariant.
 * The search is breadth-first, so the trace to a failure is a shortest one.
 *
 * <p>A state of a core is a record whose components are sets and maps, here called <em>tables</em>.
 */
public final class CoreExplorer {
    /**
     * The result of a search.
     *
     * @param states the number of distinct states found
     * @param stepsTaken the names of the steps that could run in some state
     * @param broken the name of the invariant that is false after the trace, or null
     * @param trace the steps that break the invariant; empty if no invariant is broken
     * @param exhausted whether all states were visited, and none breaks an invariant
     */
    public record Outcome(
            long states, Set<String> stepsTaken, @Nullable String broken, List<CoreStep> trace, boolean exhausted) {}

    /** A state that is still to be visited, and the steps that lead to it. */
    private record Pending(Record state, List<CoreStep> trace) {}

    /** A member of a set or an entry of a map, with the index of that table among the components of the state. */
    private record TableEntry(int table, @Nullable Object element) {}

    /** The bit that stands for each entry in {@link #bitsOf}. An entry gets the next free bit when it is first seen. */
    private final Map<TableEntry, Integer> bitOfEntry = new HashMap<>();

    private CoreExplorer() {}

    /** Searches until an invariant is broken, no state is left, or the stop is requested. */
    public static Outcome explore(SizedCore core, Stop stop) {
        return new CoreExplorer().search(core, stop);
    }

    private Outcome search(SizedCore core, Stop stop) {
        Queue<Pending> queue = new ArrayDeque<>(List.of(new Pending(core.start(), List.of())));
        Set<BitSet> seen = new HashSet<>(Set.of(bitsOf(core.start())));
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
                if (seen.add(bitsOf(next))) {
                    List<CoreStep> trace = new ArrayList<>(current.trace());
                    trace.add(step);
                    queue.add(new Pending(next, trace));
                }
            }
        }
        return new Outcome(seen.size(), stepsTaken, /* broken= */ null, List.of(), /* exhausted= */ queue.isEmpty());
    }

    /** Encodes a state by setting one bit for each entry of its tables. The bits take far less memory. */
    private BitSet bitsOf(Record state) {
        BitSet bits = new BitSet();
        List<Object> tables = CoreRecords.tablesOf(state);
        for (int index = 0; index < tables.size(); index++) {
            Object table = tables.get(index);
            Set<?> elements = table instanceof Map<?, ?> map ? map.entrySet() : (Set<?>) table;
            for (Object element : elements) {
                TableEntry entry = new TableEntry(index, element);
                bits.set(bitOfEntry.computeIfAbsent(entry, _ -> bitOfEntry.size()));
            }
        }
        return bits;
    }
}
