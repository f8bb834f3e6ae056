package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.coverage.Coverage;
import dev.pagetwin.checker.model.random.PresetRow;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Features;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.refinement.Refinement;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Works out which operations and preconditions a random search has not reached, and which of them it had to. Less is
 * required of a chosen design, since a correct one may make some operations impossible.
 */
public record UnreachedCoverage(List<PresetRow> presets, Coverage coverage, boolean checksChosenDesign) {
    /** A cache for {@link #operationsOf}, which a running search calls often. */
    private static final Map<String, List<String>> OPERATIONS_BY_PRESET = new ConcurrentHashMap<>();

    public List<String> requiredButMissing() {
        return checksChosenDesign ? missingForChosenDesign() : missingForReference();
    }

    private List<String> missingForReference() {
        List<String> missing = new ArrayList<>(operationsNeverRun());
        if (includesAllPresets()) {
            missing.addAll(propertiesNeverMet());
        }
        return missing;
    }

    /** Only the small presets count, if there are any, since only they are known to reach all their operations. */
    private List<String> missingForChosenDesign() {
        List<String> neverRun = operationsNeverRun();
        List<PresetRow> smallPresets =
                presets.stream().filter(UnreachedCoverage::isSmall).toList();
        Set<String> enabled = enabledOperations(smallPresets.isEmpty() ? presets : smallPresets);
        // A few operations are optional. For example, KSM never merges under a design that tags every page.
        return neverRun.stream()
                .filter(operation -> enabled.contains(operation) && !Refinement.isOptionalOperation(operation))
                .toList();
    }

    private static boolean isSmall(PresetRow row) {
        String name = row.preset();
        return name.startsWith("tiny-") || !Features.namedInPreset(name).isEmpty();
    }

    /**
     * The operations that never ran, but that the chosen design or its presets may have made impossible. Empty for the
     * reference implementation.
     */
    List<String> operationsPerhapsRuledOut() {
        if (!checksChosenDesign) {
            return List.of();
        }
        List<String> unacceptable = missingForChosenDesign();
        return operationsNeverRun().stream()
                .filter(operation -> !unacceptable.contains(operation))
                .toList();
    }

    List<String> propertiesNeverMet() {
        Map<String, Long> timesMet = coverage.preconditions();
        return CheckReport.propertyNames()
                .filter(name -> timesMet.getOrDefault(name, 0L) == 0)
                .toList();
    }

    /** In a search of only some presets, an operation is listed only if one of these presets enables it. */
    private List<String> operationsNeverRun() {
        List<String> neverRun = new ArrayList<>();
        for (OpKind kind : Ops.KINDS) {
            if (!hasRun(kind.name())) {
                neverRun.add(kind.name());
            }
        }
        if (!includesAllPresets()) {
            neverRun.retainAll(enabledOperations(presets));
        }
        return neverRun;
    }

    /** An attempt that the specification has rejected as impossible does not count. */
    private boolean hasRun(String operation) {
        Coverage.Counts counts = coverage.operations().getOrDefault(operation, new Coverage.Counts());
        return counts.completed() + counts.failed() > 0;
    }

    private boolean includesAllPresets() {
        Set<String> names = presets.stream().map(PresetRow::preset).collect(Collectors.toSet());
        return names.containsAll(
                Presets.forRandomTests().stream().map(Preset::name).toList());
    }

    private static Set<String> enabledOperations(List<PresetRow> presets) {
        Set<String> operations = new HashSet<>();
        presets.forEach(row -> operations.addAll(operationsOf(row.preset())));
        return operations;
    }

    public static List<String> operationsOf(String preset) {
        return OPERATIONS_BY_PRESET.computeIfAbsent(preset, UnreachedCoverage::lookUpOperations);
    }

    private static List<String> lookUpOperations(String name) {
        Preset preset = Presets.named(name);
        return preset == null ? List.of() : preset.operations();
    }
}
