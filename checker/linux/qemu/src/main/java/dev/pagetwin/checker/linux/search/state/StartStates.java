package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.search.state.Dimension.Condition;
import dev.pagetwin.checker.linux.search.state.Dimension.Guarded;
import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Limits;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The valid start states of one kernel. Immutable. */
public final class StartStates {
    private static final int HALF = StartState.DEFAULT.get("half").dimension();
    private static final List<Condition> ALWAYS = List.of();

    /** The combinations of conditions that rule out each value, indexed by its id. */
    private final List<List<List<Condition>>> conflicts = new ArrayList<>();

    private final Map<Value, Feature> unsupported = new LinkedHashMap<>();

    public StartStates(Capabilities kernel) {
        List<Mapping> mappings = Dimension.VALUES.stream()
                .map(value -> Mapping.of(kernel, List.of(value)))
                .toList();
        for (Value value : Dimension.VALUES) {
            List<List<Condition>> ruledOutBy = violationsOfNeeds(value);
            Mapping mapping = mappings.get(value.id());
            Feature missing = kernel.lacks(new Program(mapping.setup(), List.of(mapping.mmap())).then(callsOf(value)));
            if (missing == null) {
                for (Value other : incompatibleValues(kernel, value, mappings)) {
                    ruledOutBy.add(List.of(Condition.is(other)));
                }
            } else {
                unsupported.put(value, missing);
                ruledOutBy.add(ALWAYS);
            }
            conflicts.add(ruledOutBy);
        }
    }

    /** The values of earlier dimensions with which the kernel or the executor cannot build a value. */
    private static List<Value> incompatibleValues(Capabilities kernel, Value value, List<Mapping> mappings) {
        List<Call> calls = callsOf(value);
        boolean needsTwoPages = StartState.DEFAULT.with(List.of(value)).halvedValue() != null;
        List<Value> incompatible = new ArrayList<>();
        for (Value other : Dimension.VALUES) {
            if (other.dimension() >= value.dimension()) {
                break;
            }
            Mapping mapping = mappings.get(other.id());
            if (!runTogether(kernel, value, other)
                    || lacksACall(kernel, new Program(mapping.setup(), calls))
                    || needsTwoPages && mapping.size() < 2) {
                incompatible.add(other);
            }
        }
        return incompatible;
    }

    /** A need is violated if its guard holds and one of its conditions does not. */
    private static List<List<Condition>> violationsOfNeeds(Value value) {
        List<List<Condition>> violations = new ArrayList<>();
        for (Guarded<List<String>> need : value.needs()) {
            for (String needed : need.item()) {
                List<Condition> violation = new ArrayList<>();
                violation.add(Condition.parse(needed).negated());
                need.guard().forEach(guard -> violation.add(Condition.parse(guard)));
                violations.add(violation);
            }
        }
        return violations;
    }

    /**
     * The calls that the kernel must have for a value. A step for a halved state does not count, or a kernel without
     * zswap could not have {@code place=swap}.
     */
    private static List<Call> callsOf(Value value) {
        List<Call> calls = new ArrayList<>();
        for (Guarded<BuildStep> step : value.steps()) {
            boolean onlyIfHalved = step.guard().stream()
                    .anyMatch(guard -> Condition.parse(guard).dimension() == HALF);
            if (step.item().action() == BuildStep.Action.CALL && !onlyIfHalved) {
                calls.add(step.item().move().call());
            }
        }
        return calls;
    }

    private static boolean lacksACall(Capabilities kernel, Program program) {
        return program.calls().stream().anyMatch(call -> kernel.lacks(program.setup(), call) != null);
    }

    private static boolean runTogether(Capabilities kernel, Value value, Value other) {
        if (value.settings().isEmpty() || other.settings().isEmpty()) {
            return true;
        }
        Mapping combined = Mapping.of(kernel, List.of(value, other));
        return Limits.consistent(combined.setup())
                && kernel.fitsDisk(combined.setup())
                && kernel.lacks(combined.setup(), combined.mmap()) == null;
    }

    /** The values that no state has, each with the feature that the kernel lacks for it. */
    public Map<Value, Feature> unsupported() {
        return unsupported;
    }

    /** Whether a state is valid on this kernel. */
    public boolean contains(StartState state) {
        return vary(state, state.values()) != null;
    }

    /** A valid state with these values, whose other dimensions change only where they conflict. Null if none exists. */
    public @Nullable StartState vary(StartState state, List<Value> wanted) {
        List<Value> values = new ArrayList<>(state.with(wanted).values());
        BitSet fixed = new BitSet();
        wanted.forEach(value -> fixed.set(value.dimension()));
        return values.containsAll(wanted) && repair(values, fixed) ? new StartState(List.copyOf(values)) : null;
    }

    /** Backtracks over the dimensions of one conflict at a time. If it fails, the arguments are as before. */
    private boolean repair(List<Value> values, BitSet fixed) {
        List<Integer> conflict = tightestConflict(values, fixed);
        if (conflict == null) {
            return true;
        }
        for (int dimension : conflict) {
            Value old = values.get(dimension);
            fixed.set(dimension);
            for (Value other : Dimension.ALL.get(dimension).values()) {
                values.set(dimension, other);
                if (!other.equals(old) && repair(values, fixed)) {
                    return true;
                }
            }
            values.set(dimension, old);
        }
        conflict.forEach(fixed::clear);
        return false;
    }

    /** The free dimensions of the conflict that has the fewest; null if the state is valid. */
    private @Nullable List<Integer> tightestConflict(List<Value> values, BitSet fixed) {
        List<Integer> tightest = null;
        for (Value value : values) {
            for (List<Condition> conflict : conflicts.get(value.id())) {
                if (allHold(conflict, values)) {
                    List<Integer> free = new ArrayList<>(List.of(value.dimension()));
                    conflict.forEach(condition -> free.add(condition.dimension()));
                    free.removeIf(fixed::get);
                    // The later dimension gives way, so that a state keeps its backing and its folio if it can.
                    free.sort(Comparator.reverseOrder());
                    if (tightest == null || free.size() < tightest.size()) {
                        tightest = free;
                    }
                }
            }
        }
        return tightest;
    }

    private static boolean allHold(List<Condition> conditions, List<Value> values) {
        for (Condition condition : conditions) {
            if (!condition.holdsIn(values)) {
                return false;
            }
        }
        return true;
    }

    /**
     * States that have every valid pair of values, and every valid triple of those about the page. The plainest is
     * first.
     */
    public List<StartState> covering(Dice dice) {
        return new CoveringArray(values -> vary(StartState.DEFAULT, values), dice).build();
    }
}
