package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.search.state.Dimension.Guarded;
import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.ExecutorLimits;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The reasons why a value cannot be used in a start state: an unmet {@code needs} line in {@code dimensions.txt}, a
 * feature that the kernel lacks, or another value that the kernel or the executor cannot combine with it.
 */
final class ValueConflicts {
    private static final int HALF_DIMENSION = StartState.DEFAULT.get("half").dimensionIndex();

    /** Applies to each state in which all of its conditions hold. */
    record Conflict(List<StateCondition> conditions) {
        static final Conflict ALWAYS = new Conflict(List.of());

        boolean appliesTo(List<Value> values) {
            for (StateCondition condition : conditions) {
                if (!condition.holdsIn(values)) {
                    return false;
                }
            }
            return true;
        }
    }

    private final List<List<Conflict>> conflictsByValue = new ArrayList<>();

    private final Map<Value, Feature> unsupported = new LinkedHashMap<>();

    ValueConflicts(Capabilities kernel) {
        List<Mapping> soloMappings = Dimension.VALUES.stream()
                .map(value -> Mapping.of(kernel, List.of(value)))
                .toList();
        for (Value value : Dimension.VALUES) {
            List<Conflict> conflicts = violationsOfNeeds(value);
            Feature missing = missingFeature(kernel, value, soloMappings.get(value.id()));
            if (missing != null) {
                unsupported.put(value, missing);
                conflicts.add(Conflict.ALWAYS);
            } else {
                conflicts.addAll(conflictsWithOtherValues(kernel, value, soloMappings));
            }
            conflictsByValue.add(conflicts);
        }
    }

    List<Conflict> of(Value value) {
        return conflictsByValue.get(value.id());
    }

    Map<Value, Feature> unsupported() {
        return unsupported;
    }

    /**
     * {@code needs [backing!=shared] folio=small} gives a conflict with the conditions {@code folio!=small} and
     * {@code backing!=shared}.
     */
    private static List<Conflict> violationsOfNeeds(Value value) {
        List<Conflict> violations = new ArrayList<>();
        for (Guarded<List<String>> need : value.needs()) {
            List<String> requiredConditions = need.item();
            for (String needed : requiredConditions) {
                List<StateCondition> violation = new ArrayList<>();
                violation.add(StateCondition.parse(needed).negated());
                need.guard().forEach(guard -> violation.add(StateCondition.parse(guard)));
                violations.add(new Conflict(violation));
            }
        }
        return violations;
    }

    private static @Nullable Feature missingFeature(Capabilities kernel, Value value, Mapping soloMapping) {
        Program mapFolio = new Program(soloMapping.setup(), List.of(soloMapping.mmap()));
        return kernel.missingFeatureFor(mapFolio.followedBy(requiredCalls(value)));
    }

    /** Only earlier dimensions are searched, so that each pair is examined once. */
    private static List<Conflict> conflictsWithOtherValues(
            Capabilities kernel, Value value, List<Mapping> soloMappings) {
        List<Call> calls = requiredCalls(value);
        boolean splitsPagesInHalves = StartState.DEFAULT.with(List.of(value)).is("half!=none");
        List<Value> earlierValues = Dimension.VALUES.stream()
                .filter(other -> other.dimensionIndex() < value.dimensionIndex())
                .toList();
        List<Conflict> conflicts = new ArrayList<>();
        for (Value other : earlierValues) {
            Mapping otherMapping = soloMappings.get(other.id());
            boolean canCombine = settingsAreCompatible(kernel, value, other)
                    && supportsCalls(kernel, otherMapping.setup(), calls)
                    && (!splitsPagesInHalves || otherMapping.size() >= 2);
            if (!canCombine) {
                conflicts.add(new Conflict(List.of(StateCondition.is(other))));
            }
        }
        return conflicts;
    }

    /**
     * Leaves out the steps that depend on {@code half}: {@code place=swap} switches zswap only with {@code half=zswap},
     * and must stay available on a kernel without zswap.
     */
    private static List<Call> requiredCalls(Value value) {
        List<Call> calls = new ArrayList<>();
        for (Guarded<BuildStep> guardedStep : value.steps()) {
            BuildStep step = guardedStep.item();
            boolean dependsOnHalf = guardedStep.guard().stream()
                    .anyMatch(condition -> StateCondition.parse(condition).dimension() == HALF_DIMENSION);
            if (step.action() == BuildStep.Action.CALL && !dependsOnHalf) {
                calls.add(step.move().call());
            }
        }
        return calls;
    }

    private static boolean settingsAreCompatible(Capabilities kernel, Value value, Value other) {
        if (value.settings().isEmpty() || other.settings().isEmpty()) {
            return true;
        }
        Mapping combined = Mapping.of(kernel, List.of(value, other));
        return ExecutorLimits.isConsistentSetup(combined.setup())
                && kernel.fitsDisk(combined.setup())
                && kernel.missingFeatureFor(combined.setup(), combined.mmap()) == null;
    }

    private static boolean supportsCalls(Capabilities kernel, Call setup, List<Call> calls) {
        return calls.stream().allMatch(call -> kernel.missingFeatureFor(setup, call) == null);
    }
}
