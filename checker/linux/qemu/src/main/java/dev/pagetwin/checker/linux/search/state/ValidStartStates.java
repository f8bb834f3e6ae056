package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Knows which {@link StartState}s can be built on one kernel, and repairs an invalid state with few changes. The
 * sources of tests use it to vary their states. Immutable.
 *
 * <p>Not all values of a start state go together: {@code file=disk} needs {@code tags=none}, for example. A state is
 * valid if none of the {@link ValueConflicts} of its values applies. {@link #nearestWith} is a small constraint solver,
 * which resolves conflicts by backtracking.
 */
public final class ValidStartStates {
    private final ValueConflicts conflicts;

    public ValidStartStates(Capabilities kernel) {
        this.conflicts = new ValueConflicts(kernel);
    }

    /** The values that no state has, each with the feature that the kernel lacks for it. */
    public Map<Value, Feature> unsupported() {
        return conflicts.unsupported();
    }

    /** Whether a state is valid on this kernel. */
    public boolean contains(StartState state) {
        // With all values fixed nothing can be repaired, so the search succeeds only for a valid state.
        return nearestWith(state, state.values()) != null;
    }

    /**
     * Returns a valid state that has the {@code wanted} values. Its other dimensions are as in {@code state}, except
     * where that would conflict. Returns null if no such state exists.
     */
    public @Nullable StartState nearestWith(StartState state, List<Value> wanted) {
        List<Value> values = new ArrayList<>(state.with(wanted).values());
        BitSet fixed = new BitSet();
        wanted.forEach(value -> fixed.set(value.dimension()));
        if (!values.containsAll(wanted)) {
            // Two wanted values belong to the same dimension.
            return null;
        }
        return repair(values, fixed) ? new StartState(List.copyOf(values)) : null;
    }

    /**
     * Changes {@code values} until no conflict applies, and returns whether that succeeded. If it fails, both arguments
     * are as before.
     *
     * <p>It takes one conflict. To resolve it, one of the conflict's free dimensions must change. So it tries each
     * other value in each of these dimensions, and calls itself to resolve the remaining conflicts.
     *
     * @param fixed the dimensions that must not change; the others are <em>free</em>
     */
    private boolean repair(List<Value> values, BitSet fixed) {
        List<Integer> freeDimensions = freeDimensionsOfTightestConflict(values, fixed);
        if (freeDimensions == null) {
            // No conflict applies.
            return true;
        }
        for (int dimension : freeDimensions) {
            Value old = values.get(dimension);
            // The recursion must not change this dimension again. It stays fixed for the rest of the loop too, since
            // all its other values will then have been tried.
            fixed.set(dimension);
            for (Value other : Dimension.ALL.get(dimension).values()) {
                values.set(dimension, other);
                if (!other.equals(old) && repair(values, fixed)) {
                    return true;
                }
            }
            values.set(dimension, old);
        }
        freeDimensions.forEach(fixed::clear);
        return false;
    }

    /**
     * Finds the <em>tightest</em> conflict: among those that apply, the conflict with the fewest dimensions that are
     * not fixed. Returns these dimensions. The list is empty if that conflict cannot be resolved, and null if no
     * conflict applies.
     */
    private @Nullable List<Integer> freeDimensionsOfTightestConflict(List<Value> values, BitSet fixed) {
        List<Integer> tightest = null;
        for (Value value : values) {
            for (ValueConflicts.Conflict conflict : conflicts.of(value)) {
                if (conflict.appliesTo(values)) {
                    List<Integer> freeDimensions = new ArrayList<>(List.of(value.dimension()));
                    conflict.conditions().forEach(condition -> freeDimensions.add(condition.dimension()));
                    freeDimensions.removeIf(fixed::get);
                    // Later dimensions are changed first, so that a state keeps its backing and its folio if it can.
                    freeDimensions.sort(Comparator.reverseOrder());
                    if (tightest == null || freeDimensions.size() < tightest.size()) {
                        tightest = freeDimensions;
                    }
                }
            }
        }
        return tightest;
    }

    /**
     * Returns a short list of states in which every valid pair of values occurs, and every valid triple of the values
     * that describe the page; see {@link CoveringArray}. The state that is closest to the default comes first.
     */
    public List<StartState> covering(Dice dice) {
        return new CoveringArray(values -> nearestWith(StartState.DEFAULT, values), dice).build();
    }
}
