package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.random.PresetRow;
import dev.pagetwin.checker.model.twin.coverage.Coverage;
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
 * Works out what a random search has not covered, and which of these gaps are unacceptable. The search uses this class
 * while it runs, to decide whether to go on. {@link CheckReport} uses it at the end, for the verdict.
 *
 * <p>Two things are covered. An <em>operation</em> (a kind of step) is covered once it has run. A <em>property</em> (a
 * rule of the form "if precondition, then ...") is covered once its precondition has held.
 *
 * @param presets one row for each <em>preset</em> that was searched. A preset is a machine size with a set of enabled
 *     operations
 * @param coverage how often each operation has run, and how often each precondition has held
 * @param checksChosenDesign false if the search tests the reference implementation (pagetwin's own). True if the user
 *     has chosen another implementation, a <em>design</em>. A correct design may make some operations unreachable
 */
public record UnreachedCoverage(List<PresetRow> presets, Coverage coverage, boolean checksChosenDesign) {
    /** A cache for {@link #operationsOf}, which a running search calls often. */
    private static final Map<String, List<String>> OPERATIONS_BY_PRESET = new ConcurrentHashMap<>();

    /**
     * The names of the operations and properties that the search had to reach and did not. Properties are required
     * only of the reference implementation, and only in a search of all presets.
     */
    public List<String> requiredButMissing() {
        List<String> neverRun = operationsNeverRun();
        if (checksChosenDesign) {
            return requiredOfEveryDesign(neverRun);
        }
        List<String> missing = new ArrayList<>(neverRun);
        if (includesAllPresets()) {
            missing.addAll(propertiesNeverMet());
        }
        return missing;
    }

    /**
     * The operations that never ran and are not required, because the chosen design or its presets may have made them
     * impossible. Empty in a check of the reference implementation.
     */
    List<String> operationsPerhapsRuledOut() {
        if (!checksChosenDesign) {
            return List.of();
        }
        List<String> required = requiredButMissing();
        return operationsNeverRun().stream()
                .filter(name -> coverage.operations().containsKey(name))
                .filter(name -> !required.contains(name))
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
     * Whether an operation has run at least once, with success ({@code taken}) or with an error ({@code failed}). An
     * attempt that the specification has rejected as impossible does not count.
     */
    private boolean hasRun(String operation) {
        Coverage.Counts counts = coverage.operations().getOrDefault(operation, new Coverage.Counts());
        return counts.taken() + counts.failed() > 0;
    }

    private boolean includesAllPresets() {
        Set<String> names = presets.stream().map(PresetRow::preset).collect(Collectors.toSet());
        return names.containsAll(
                Presets.forRandomTests().stream().map(Preset::name).toList());
    }

    /**
     * Keeps only the operations that every correct design must reach.
     *
     * <p>Some presets are known to reach every operation that they enable. If the search includes such presets, only
     * their operations are required. Otherwise the operations of all searched presets are required.
     *
     * <p>A few operations are never required. For example, KSM does not merge tagged pages, so it never merges under a
     * design that tags every page.
     */
    private List<String> requiredOfEveryDesign(List<String> operations) {
        List<PresetRow> reachingAll = presets.stream()
                .filter(UnreachedCoverage::reachesAllItsOperations)
                .toList();
        Set<String> required = enabledOperations(reachingAll.isEmpty() ? presets : reachingAll);
        return operations.stream()
                .filter(name -> required.contains(name) && !Refinement.mayNeverRun(name))
                .toList();
    }

    /**
     * Whether a preset is known to reach every operation that it enables. That is true of tiny presets, and of
     * combinations of features such as {@code swap+fork}.
     */
    private static boolean reachesAllItsOperations(PresetRow row) {
        return row.preset().startsWith("tiny-") || !Features.in(row.preset()).isEmpty();
    }

    /** The operations that the presets enable. */
    private static Set<String> enabledOperations(List<PresetRow> presets) {
        Set<String> kinds = new HashSet<>();
        presets.forEach(row -> kinds.addAll(operationsOf(row.preset())));
        return kinds;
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
