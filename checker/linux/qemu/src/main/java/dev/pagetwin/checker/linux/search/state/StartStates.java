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

/**
 * Knows which {@link StartState}s can be built on one kernel, and repairs an invalid state with few changes. Immutable.
 *
 * <p>A start state describes a prepared mapping in which a test begins. It has one <em>value</em> in each
 * {@link Dimension}, such as {@code folio=pmd} or {@code place=swap}. Not all values go together.
 *
 * <p>This class is a small constraint solver. The constructor lists the {@link Conflict}s of each value. They come from
 * the {@code needs} lines of {@code dimensions.txt}, from features that the kernel lacks, and from the limits of the
 * executor, the program that makes the calls in the guest. A state is valid if no conflict of its values applies.
 * {@link #vary} resolves conflicts by backtracking.
 *
 * <p>A state is built by a <em>setup</em> call, which holds the program's settings, an mmap, and further calls. A
 * {@link Mapping} is the first two of these. {@code kernel.lacks(...)} returns a feature that some calls need and the
 * kernel does not have, or null if it has all.
 */
public final class StartStates {
    /**
     * The position of the dimension {@code half}. That dimension can say that only half of the pages have the value of
     * another dimension, for example that only half are swapped out. The state is then <em>halved</em>.
     */
    private static final int HALF_DIMENSION = StartState.DEFAULT.get("half").dimension();

    /**
     * A reason why a value cannot be used. It applies to each state in which all of its conditions hold. A condition
     * says which values one dimension has, such as {@code folio=pmd}.
     */
    private record Conflict(List<Condition> conditions) {
        static final Conflict ALWAYS = new Conflict(List.of());

        boolean appliesTo(List<Value> values) {
            for (Condition condition : conditions) {
                if (!condition.holdsIn(values)) {
                    return false;
                }
            }
            return true;
        }
    }

    /** The conflicts of each value, indexed by its id. */
    private final List<List<Conflict>> conflictsByValue = new ArrayList<>();

    private final Map<Value, Feature> unsupported = new LinkedHashMap<>();

    public StartStates(Capabilities kernel) {
        List<Mapping> mappings = Dimension.VALUES.stream()
                .map(value -> Mapping.of(kernel, List.of(value)))
                .toList();
        for (Value value : Dimension.VALUES) {
            List<Conflict> ruledOutBy = violationsOfNeeds(value);
            Mapping mapping = mappings.get(value.id());
            Program buildingValue = new Program(mapping.setup(), List.of(mapping.mmap())).then(callsOf(value));
            Feature missing = kernel.lacks(buildingValue);
            if (missing == null) {
                for (Value other : incompatibleValues(kernel, value, mappings)) {
                    ruledOutBy.add(new Conflict(List.of(Condition.is(other))));
                }
            } else {
                unsupported.put(value, missing);
                ruledOutBy.add(Conflict.ALWAYS);
            }
            conflictsByValue.add(ruledOutBy);
        }
    }

    /**
     * Returns the values that the kernel or the executor cannot combine with {@code value}. Only earlier dimensions are
     * searched, so that each pair is examined once.
     *
     * @param mappings the setup and mmap calls of each value on its own, by the value's id
     */
    private static List<Value> incompatibleValues(Capabilities kernel, Value value, List<Mapping> mappings) {
        List<Call> calls = callsOf(value);
        // A value that halves the state needs a mapping of at least two pages.
        boolean needsTwoPages = StartState.DEFAULT.with(List.of(value)).halvedValue() != null;
        List<Value> incompatible = new ArrayList<>();
        for (Value other : Dimension.VALUES) {
            if (other.dimension() >= value.dimension()) {
                break;
            }
            Mapping mapping = mappings.get(other.id());
            // The second test asks whether the kernel can make this value's calls under the other value's setup.
            if (!settingsAreCompatible(kernel, value, other)
                    || lacksAnyCall(kernel, new Program(mapping.setup(), calls))
                    || (needsTwoPages && mapping.size() < 2)) {
                incompatible.add(other);
            }
        }
        return incompatible;
    }

    /**
     * Turns the {@code needs} lines of a value into conflicts.
     *
     * <p>A line has the form "if the <em>guard</em> holds, these conditions are required". The guard is a list of
     * conditions, and may be empty. Each required condition gives one conflict, which applies if the guard holds and
     * the required condition does not. {@code item()} is the list of the required conditions.
     */
    private static List<Conflict> violationsOfNeeds(Value value) {
        List<Conflict> violations = new ArrayList<>();
        for (Guarded<List<String>> need : value.needs()) {
            for (String needed : need.item()) {
                List<Condition> violation = new ArrayList<>();
                violation.add(Condition.parse(needed).negated());
                need.guard().forEach(guard -> violation.add(Condition.parse(guard)));
                violations.add(new Conflict(violation));
            }
        }
        return violations;
    }

    /**
     * Returns the calls that the kernel must support to build a value. Steps that apply only in a halved state are left
     * out. For example, {@code place=swap} uses zswap only in some halved states, and must stay available on a kernel
     * without zswap.
     */
    private static List<Call> callsOf(Value value) {
        List<Call> calls = new ArrayList<>();
        // Each step that builds the value has a guard: the conditions under which the step is made.
        for (Guarded<BuildStep> step : value.steps()) {
            boolean onlyIfHalved = step.guard().stream()
                    .anyMatch(guard -> Condition.parse(guard).dimension() == HALF_DIMENSION);
            if (step.item().action() == BuildStep.Action.CALL && !onlyIfHalved) {
                calls.add(step.item().move().call());
            }
        }
        return calls;
    }

    private static boolean lacksAnyCall(Capabilities kernel, Program program) {
        return program.calls().stream().anyMatch(call -> kernel.lacks(program.setup(), call) != null);
    }

    /** Whether the executor and the kernel accept a setup and an mmap with the settings of both values. */
    private static boolean settingsAreCompatible(Capabilities kernel, Value value, Value other) {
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
        // With all values fixed, vary() can repair nothing, so it succeeds only for a valid state.
        return vary(state, state.values()) != null;
    }

    /**
     * Returns a valid state that has the {@code wanted} values. Its other dimensions are as in {@code state}, except
     * where that would conflict. Returns null if no such state exists.
     */
    public @Nullable StartState vary(StartState state, List<Value> wanted) {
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
            for (Conflict conflict : conflictsByValue.get(value.id())) {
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
        return new CoveringArray(values -> vary(StartState.DEFAULT, values), dice).build();
    }
}
