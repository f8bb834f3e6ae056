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
 * Works out what a random search has not reached, and which of these gaps are unacceptable. The search uses this class
 * while it runs, to decide whether to go on. {@link CheckReport} uses it at the end, for the verdict.
 *
 * <p>A search should run each <em>operation</em> (a kind of step, such as fork). It should also meet the precondition
 * of each <em>property</em> (a rule of the form "if precondition, then ..."), since otherwise the rule was not tested.
 *
 * <p>A search tests either pagetwin's own reference implementation, or another implementation that the user has chosen,
 * called a <em>design</em>. Less is required of a design, since a correct design may make some operations impossible.
 *
 * @param presets the <em>presets</em> that were searched. A preset is a machine size with a set of enabled operations
 * @param coverage how often each operation has run, and how often each precondition has held
 * @param checksChosenDesign true if the search tests a design, false if it tests the reference implementation
 */
public record UnreachedCoverage(List<PresetRow> presets, Coverage coverage, boolean checksChosenDesign) {
    /** A cache for {@link #operationsOf}, which a running search calls often. */
    private static final Map<String, List<String>> OPERATIONS_BY_PRESET = new ConcurrentHashMap<>();

    /** The names of the operations and properties that the search had to reach and did not. */
    public List<String> requiredButMissing() {
        return checksChosenDesign ? missingForChosenDesign() : missingForReference();
    }

    /** The reference implementation must reach every operation, and in a search of all presets every property too. */
    private List<String> missingForReference() {
        List<String> missing = new ArrayList<>(operationsNeverRun());
        if (includesAllPresets()) {
            missing.addAll(propertiesNeverMet());
        }
        return missing;
    }

    /**
     * A design must reach each operation that the small presets enable. Only the small presets count, since only they
     * are known to reach all their operations. A search without small presets is judged by the presets that it has.
     */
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

    /** Whether this is a hand-written tiny preset, or one generated from features, such as {@code swap+fork}. */
    private static boolean isSmall(PresetRow row) {
        String name = row.preset();
        return name.startsWith("tiny-") || !Features.namedInPreset(name).isEmpty();
    }

    /**
     * The operations that never ran and are not required, because the chosen design or its presets may have made them
     * impossible. Empty in a check of the reference implementation.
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

    /** The properties whose precondition was never met, in catalogue order. */
    List<String> propertiesNeverMet() {
        Map<String, Long> timesMet = coverage.preconditions();
        return CheckReport.propertyNames()
                .filter(name -> timesMet.getOrDefault(name, 0L) == 0)
                .toList();
    }

    /**
     * The operations that never ran. In a search of only some presets, an operation is listed only if one of these
     * presets enables it.
     */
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

    /**
     * Whether an operation has run at least once, with success ({@code completed}) or with an error ({@code failed}).
     * An attempt that the specification has rejected as impossible does not count.
     */
    private boolean hasRun(String operation) {
        Coverage.Counts counts = coverage.operations().getOrDefault(operation, new Coverage.Counts());
        return counts.completed() + counts.failed() > 0;
    }

    private boolean includesAllPresets() {
        Set<String> names = presets.stream().map(PresetRow::preset).collect(Collectors.toSet());
        return names.containsAll(
                Presets.forRandomTests().stream().map(Preset::name).toList());
    }

    /** The operations that the presets enable. */
    private static Set<String> enabledOperations(List<PresetRow> presets) {
        Set<String> operations = new HashSet<>();
        presets.forEach(row -> operations.addAll(operationsOf(row.preset())));
        return operations;
    }

    /** The names of the operations that a preset enables; none if its name is unknown. */
    public static List<String> operationsOf(String preset) {
        return OPERATIONS_BY_PRESET.computeIfAbsent(preset, UnreachedCoverage::lookUpOperations);
    }

    private static List<String> lookUpOperations(String name) {
        Preset preset = Presets.named(name);
        return preset == null ? List.of() : preset.operations();
    }
}
