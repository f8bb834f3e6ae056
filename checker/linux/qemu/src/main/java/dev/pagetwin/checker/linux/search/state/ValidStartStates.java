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

/** Knows which {@link StartState}s a kernel can build, and repairs an invalid state with few changes. Immutable. */
public final class ValidStartStates {
    private final ValueConflicts conflicts;

    public ValidStartStates(Capabilities kernel) {
        this.conflicts = new ValueConflicts(kernel);
    }

    public Map<Value, Feature> unsupported() {
        return conflicts.unsupported();
    }

    public boolean contains(StartState state) {
        return nearestWith(state, state.values()) != null;
    }

    /**
     * Returns a valid state with the {@code wanted} values that keeps the rest of {@code state} where it can, or null.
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
     * Changes the dimensions that are not {@code fixed} until no conflict applies. If it fails, both arguments are as
     * before.
     *
     * @param fixed the dimensions that must not change; the others are <em>free</em>
     */
    private boolean repair(List<Value> values, BitSet fixed) {
        List<Integer> freeDimensions = freeDimensionsOfTightestConflict(values, fixed);
        if (freeDimensions == null) {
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

    /** The tightest conflict has the fewest free dimensions. Empty if it cannot be resolved, null if none applies. */
    private @Nullable List<Integer> freeDimensionsOfTightestConflict(List<Value> values, BitSet fixed) {
        List<Integer> tightest = null;
        for (Value value : values) {
            for (ValueConflicts.Conflict conflict : conflicts.of(value)) {
                if (conflict.appliesTo(values)) {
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

    /** Returns a {@link CoveringArray} of the valid states. The one closest to the default comes first. */
    public List<StartState> covering(Dice dice) {
        return new CoveringArray(this, dice).build();
    }
}
