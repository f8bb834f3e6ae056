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
 * Knows which {@link StartState}s can be built on one kernel, and repairs an invalid state with few changes. The test
 * generators use it to vary their states. Immutable.
 *
 * <p>A start state describes the pages with which a test begins. It has one <em>value</em> for each of several
 * properties, the <em>dimensions</em>. For example, {@code file=disk} is a value of the dimension {@code file}. Not all
 * values go together: {@code file=disk} needs {@code tags=none}. A <em>conflict</em> is such a forbidden combination,
 * and a state is valid if no conflict applies to it. {@link #nearestWith} is a small constraint solver, which resolves
 * conflicts by backtracking.
 */
public final class ValidStartStates {
    private final ValueConflicts conflicts;

    public ValidStartStates(Capabilities kernel) {
        this.conflicts = new ValueConflicts(kernel);
    }

    /** Returns the values that this kernel cannot build, each with the feature that the kernel lacks for it. */
    public Map<Value, Feature> unsupported() {
        return conflicts.unsupported();
    }

    /** Whether a state is valid on this kernel. */
    public boolean contains(StartState state) {
        // If all values of the state are wanted, none may be changed. So there is a result only if the state is valid.
        return nearestWith(state, state.values()) != null;
    }

    /**
     * Returns a valid state that has the {@code wanted} values. Its other dimensions are as in {@code state}, except
     * where that would conflict. Returns null if no such state exists.
     */
    public @Nullable StartState nearestWith(StartState state, List<Value> wanted) {
        List<Value> values = new ArrayList<>(state.with(wanted).values());
        BitSet fixed = new BitSet();
        wanted.forEach(value -> fixed.set(value.dimensionIndex()));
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
     * <p>The method picks one conflict. To resolve it, one of the conflict's free dimensions must change. So the method
     * tries each other value in each of these dimensions, and calls itself to resolve the remaining conflicts.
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
            // The recursion must not change this dimension again. If no other value helps, the dimension stays fixed
            // while the next ones are tried, since changing it is known to fail.
            fixed.set(dimension);
            for (Value other : Dimension.ALL.get(dimension).values()) {
                if (other.equals(old)) {
                    continue;
                }
                values.set(dimension, other);
                boolean repaired = repair(values, fixed);
                if (repaired) {
                    return true;
                }
            }
            values.set(dimension, old);
        }
        freeDimensions.forEach(fixed::clear);
        return false;
    }

    /**
     * Finds the <em>tightest</em> of the conflicts that apply, which is the one with the fewest free dimensions.
     *
     * @return the free dimensions of that conflict. Empty if all its dimensions are fixed, so that it cannot be
     *     resolved. Null if no conflict applies
     */
    private @Nullable List<Integer> freeDimensionsOfTightestConflict(List<Value> values, BitSet fixed) {
        List<Integer> tightest = null;
        for (Value value : values) {
            for (ValueConflicts.Conflict conflict : conflicts.of(value)) {
                if (conflict.appliesTo(values)) {
                    // A conflict involves the value's own dimension, and the dimension of each of its conditions.
                    List<Integer> freeDimensions = new ArrayList<>(List.of(value.dimensionIndex()));
                    conflict.conditions().forEach(condition -> freeDimensions.add(condition.dimension()));
                    freeDimensions.removeIf(fixed::get);
                    // Change later dimensions first. The early ones, such as backing and folio size, are then kept if
                    // possible.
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
        return new CoveringArray(this, dice).build();
    }
}
