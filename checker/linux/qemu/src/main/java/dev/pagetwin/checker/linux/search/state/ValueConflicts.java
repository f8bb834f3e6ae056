package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.search.state.Dimension.Condition;
import dev.pagetwin.checker.linux.search.state.Dimension.Guarded;
import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.ExecutorLimits;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Lists which properties cannot be combined in the start state of a kernel test. A start state describes the test's
 * pages by one <em>value</em> for each <em>dimension</em>. For example, {@code folio=pmd} is a value of the dimension
 * {@code folio}. A <em>conflict</em> is a reason why a value cannot be used in some states. There are three kinds:
 *
 * <ul>
 *   <li>The value has a {@code needs} line in {@code dimensions.txt}, and the state does not meet it.
 *   <li>The value needs a feature that this kernel does not have.
 *   <li>The state has another value, and the kernel or the executor cannot combine the two. The <em>executor</em> is
 *       the program that makes a test's calls inside the guest.
 * </ul>
 */
final class ValueConflicts {
    /**
     * The position of the dimension {@code half}. That dimension can say that only half of the pages have the value of
     * another dimension, for example that only half are swapped out. The state is then <em>halved</em>.
     */
    private static final int HALF_DIMENSION = StartState.DEFAULT.get("half").dimension();

    /**
     * A conflict of one value. It applies to each state in which all of its conditions hold. A condition restricts one
     * dimension, as in {@code place!=swap}.
     */
    record Conflict(List<Condition> conditions) {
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

    ValueConflicts(Capabilities kernel) {
        // For each value, the program's first two calls (setup and mmap) if only that value's settings are applied.
        List<Mapping> mappings = Dimension.VALUES.stream()
                .map(value -> Mapping.of(kernel, List.of(value)))
                .toList();
        for (Value value : Dimension.VALUES) {
            List<Conflict> conflicts = violationsOfNeeds(value);
            Mapping mapping = mappings.get(value.id());
            Program programOfValue = new Program(mapping.setup(), List.of(mapping.mmap())).followedBy(callsOf(value));
            Feature missing = kernel.missingFeatureFor(programOfValue);
            if (missing == null) {
                for (Value other : incompatibleValues(kernel, value, mappings)) {
                    conflicts.add(new Conflict(List.of(Condition.is(other))));
                }
            } else {
                unsupported.put(value, missing);
                conflicts.add(Conflict.ALWAYS);
            }
            conflictsByValue.add(conflicts);
        }
    }

    List<Conflict> of(Value value) {
        return conflictsByValue.get(value.id());
    }

    /** Returns the values that this kernel cannot build, each with the feature that the kernel lacks for it. */
    Map<Value, Feature> unsupported() {
        return unsupported;
    }

    /**
     * Turns the {@code needs} lines of a value into conflicts.
     *
     * <p>A line has the form "if the <em>guard</em> holds, these conditions are required". The guard is a list of
     * conditions, and may be empty. Each required condition gives one conflict, which applies if the guard holds and
     * the required condition does not. For example, {@code needs [backing!=shared] folio=small} gives a conflict with
     * the conditions {@code folio!=small} and {@code backing!=shared}.
     */
    private static List<Conflict> violationsOfNeeds(Value value) {
        List<Conflict> violations = new ArrayList<>();
        for (Guarded<List<String>> need : value.needs()) {
            List<String> requiredConditions = need.item();
            for (String needed : requiredConditions) {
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
            Program callsUnderOtherSetup = new Program(mapping.setup(), calls);
            boolean isTooSmall = needsTwoPages && mapping.size() < 2;
            if (!settingsAreCompatible(kernel, value, other)
                    || hasUnsupportedCall(kernel, callsUnderOtherSetup)
                    || isTooSmall) {
                incompatible.add(other);
            }
        }
        return incompatible;
    }

    /** Whether the executor and the kernel accept a setup and an mmap with the settings of both values. */
    private static boolean settingsAreCompatible(Capabilities kernel, Value value, Value other) {
        if (value.settings().isEmpty() || other.settings().isEmpty()) {
            return true;
        }
        Mapping combined = Mapping.of(kernel, List.of(value, other));
        return ExecutorLimits.isConsistentSetup(combined.setup())
                && kernel.fitsDisk(combined.setup())
                && kernel.missingFeatureFor(combined.setup(), combined.mmap()) == null;
    }

    private static boolean hasUnsupportedCall(Capabilities kernel, Program program) {
        return program.calls().stream().anyMatch(call -> kernel.missingFeatureFor(program.setup(), call) != null);
    }
}
