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

/** Searches all states of a core for a broken invariant, breadth first, so that the trace is a shortest one. */
public final class CoreExplorer {
    /** {@code broken} is the invariant that is false after the trace, or null. */
    public record Outcome(
            long states, Set<String> stepsTaken, @Nullable String broken, List<CoreStep> trace, boolean exhausted) {}

    private record Pending(Record state, List<CoreStep> trace) {}

    /** A member of a set or an entry of a map, with the index of that component of the state. */
    private record TableEntry(int table, @Nullable Object element) {}

    /** An entry gets the next free bit when it is first seen. */
    private final Map<TableEntry, Integer> bitOfEntry = new HashMap<>();

    private CoreExplorer() {}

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

    /** One bit for each entry takes far less memory. */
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
