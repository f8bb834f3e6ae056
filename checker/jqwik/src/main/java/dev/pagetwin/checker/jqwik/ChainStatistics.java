package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.check.DesignCoverage;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.report.Scope;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Observer;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.coverage.Coverage;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.preset.Preset;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import net.jqwik.api.lifecycle.Lifespan;
import net.jqwik.api.lifecycle.Store;
import net.jqwik.api.state.ActionChain.RunningState;
import net.jqwik.api.statistics.Statistics;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What the chains of one property have tested, or the runs of pagetwin's engine in one test, and what they should have.
 */
final class ChainStatistics {
    /** The statistics of the property that this thread runs. */
    static final ThreadLocal<@Nullable ChainStatistics> CURRENT = new ThreadLocal<>();

    private static final String REJECTED = "(rejected)";

    private final List<String> presetOfEachRun = new ArrayList<>();
    private final Set<String> requiredPresets = new LinkedHashSet<>();
    private final Set<String> requiredOperations = new LinkedHashSet<>();
    private final Set<String> notes = new LinkedHashSet<>();
    private final Set<String> untested = new LinkedHashSet<>();
    private final Set<String> inventory = new LinkedHashSet<>();

    /** The steps of each design, by its name. */
    private final Map<String, Coverage> steps = new LinkedHashMap<>();

    /** The designs whose coverage is judged, by name. A provider may load one anew for each try. */
    private final Map<String, Set<Design>> designs = new LinkedHashMap<>();

    /** The user's actions, each with the number of its runs in earlier properties. */
    private final Map<OwnAction, Long> ownActions = new LinkedHashMap<>();

    /** For each parameter of the property that is a chain, from 1, whether any try has run it. */
    private final Map<Integer, Boolean> chainParameterHasRun = new TreeMap<>();

    private boolean isFullSearch;
    private boolean hasFailed;
    private String unit = "chain";
    private boolean expectsRuns;
    private Path reports = FailureReport.DEFAULT_DIRECTORY;

    /** The statistics of the running property, which its hooks share. */
    static ChainStatistics ofProperty() {
        return Store.getOrCreate(ChainStatistics.class, Lifespan.PROPERTY, ChainStatistics::new)
                .get();
    }

    /** A chain from {@code sample()} may run outside a property. Nobody reads its statistics. */
    static ChainStatistics current() {
        ChainStatistics statistics = CURRENT.get();
        return statistics == null ? new ChainStatistics() : statistics;
    }

    /** Notes that the property has asked for chains or runs, and where their failure goes. */
    void expectRuns(Path directory) {
        expectsRuns = true;
        reports = directory;
    }

    Path reports() {
        return reports;
    }

    /** A PASS then needs each {@code @Sometimes} of the design, and says which of its lines have run. */
    void judge(Design design) {
        designs.computeIfAbsent(nameOf(design), key -> new LinkedHashSet<>()).add(design);
    }

    private static String nameOf(Design design) {
        return design instanceof UserDesign own ? own.fullName() : design.name();
    }

    /** Requires a run in each preset, and an effect of each kind of operation. */
    void require(List<Preset> presets, List<OpKind> kinds) {
        presets.forEach(preset -> requiredPresets.add(preset.name()));
        kinds.forEach(kind -> requiredOperations.add(kind.name()));
    }

    /** Requires a run of an action of the user. */
    void require(OwnAction action) {
        ownActions.putIfAbsent(action, action.runs());
    }

    /** Notes which of its chains a try has run. */
    void tried(List<Object> parameters) {
        for (int index = 0; index < parameters.size(); index++) {
            if (parameters.get(index) instanceof LockstepChain chain) {
                chainParameterHasRun.merge(index + 1, chain.running() != RunningState.NOT_RUN, Boolean::logicalOr);
            }
        }
    }

    /** Notes that the property itself has failed. A hook that expects the failure can still pass the test. */
    void propertyFailed() {
        hasFailed = true;
    }

    /** Adds a gap that does not prevent a PASS. */
    void addUntested(String gap) {
        untested.add(gap);
    }

    /** Adds a line that only a property with {@code @StatisticsReport} prints. */
    void addInventory(String line) {
        inventory.add(line);
    }

    /** Counts a "chain" or a "run", and returns the observer that counts its steps. */
    Observer start(String runUnit, Design design, Preset preset) {
        unit = runUnit;
        presetOfEachRun.add(preset.name());
        return steps.computeIfAbsent(nameOf(design), key -> new Coverage());
    }

    private Coverage total() {
        Coverage total = new Coverage();
        steps.values().forEach(total::add);
        return total;
    }

    /** Takes note of how a run has ended. A property can pass though a chain has failed, if it catches the error. */
    void ended(Twin twin) {
        if (twin.divergence() != null) {
            notes.add("the " + unit + "s found a bug, which the test catches");
        } else if (!Cleanup.leftOver(twin.machine()).isEmpty()) {
            addUntested("reading back and freeing some pages, which the restrictions prevent");
        }
    }

    boolean hasStarted() {
        return !presetOfEachRun.isEmpty();
    }

    /**
     * Gives the counts to jqwik's statistics. A label without any would make jqwik throw, and hide the property's
     * failure.
     */
    void publish() {
        presetOfEachRun.forEach(
                preset -> Statistics.label(LockstepChains.PRESETS).collect(preset));
        total().operations().forEach((operation, counts) -> {
            collect(operation, counts.taken() + counts.failed());
            collect(REJECTED, counts.rejections());
        });
    }

    private static void collect(String operation, long times) {
        for (long i = 0; i < times; i++) {
            Statistics.label(LockstepChains.OPERATIONS).collect(operation);
        }
    }

    /** Why the property cannot pass, though nothing has failed. */
    List<String> gaps() {
        if (!hasStarted()) {
            return expectsRuns ? List.of("no step ran; call run() on the chain") : List.of();
        }
        Set<String> effective = new HashSet<>();
        total().operations().forEach((name, counts) -> {
            if (counts.taken() + counts.failed() > 0) {
                effective.add(name);
            }
        });
        if (effective.isEmpty()) {
            return List.of("no step took effect; allow more operations");
        }
        List<String> gaps = new ArrayList<>();
        addGap(gaps, "presets in which no " + unit + " ran: ", requiredPresets, presetOfEachRun);
        addGap(gaps, "operations that never took effect: ", requiredOperations, effective);
        addGap(gaps, "designs on which no " + unit + " ran: ", designs.keySet(), steps.keySet());
        gaps.addAll(unrunActions());
        chainParameterHasRun.forEach((number, hasRun) -> {
            if (!hasRun) {
                gaps.add("the chain in parameter " + number + " never ran; call run() on it");
            }
        });
        designs.forEach((name, loads) -> {
            List<String> neverMet = steps.getOrDefault(name, new Coverage()).conditionsNeverMet();
            addGap(gaps, "no " + unit + " met @Sometimes ", neverMet, List.of());
            Design design = loads.iterator().next();
            gaps.addAll(isFullSearch ? DesignCoverage.untestedByFullSearch(design) : design.untested());
        });
        return gaps;
    }

    /** Takes note that the property searches all presets, and so should reproduce each known bug of its design. */
    void searchesAllPresets() {
        isFullSearch = true;
    }

    /** The lines that show how to close the designs' gaps. */
    List<String> remedies() {
        List<String> lines = new ArrayList<>();
        designs.values().forEach(loads -> lines.addAll(loads.iterator().next().remedy()));
        return lines;
    }

    /** A provider may create its actions anew for each try, so those of one name count together. */
    private List<String> unrunActions() {
        Map<String, Long> runsByName = new LinkedHashMap<>();
        ownActions.forEach((action, before) -> runsByName.merge(action.name(), action.runs() - before, Long::sum));
        List<String> gaps = new ArrayList<>();
        runsByName.forEach((name, runs) -> {
            if (runs == 0) {
                gaps.add(name + " never ran; check its precondition, or raise its weight");
            }
        });
        return gaps;
    }

    private static void addGap(
            List<String> gaps, String problem, Collection<String> required, Collection<String> reached) {
        String names = required.stream().filter(name -> !reached.contains(name)).collect(Collectors.joining(", "));
        if (!names.isEmpty()) {
            gaps.add(problem + names);
        }
    }

    /** How much has run. */
    private String summary() {
        return Phrases.count(presetOfEachRun.size(), unit) + " with " + Phrases.count(total().steps(), "step") + " in "
                + Phrases.count(Set.copyOf(presetOfEachRun).size(), "preset");
    }

    /** The text of a PASS: how much has run, what was not tested, and other notes. */
    String conclusion() {
        if (hasFailed) {
            return "the expected failure came after " + Phrases.count(presetOfEachRun.size(), unit);
        }
        Coverage coverage = total();
        List<String> gaps = new ArrayList<>(untested);
        List<String> remarks = new ArrayList<>(notes);
        for (Set<Design> loads : designs.values()) {
            Design first = loads.iterator().next();
            gaps.addAll(first.reservations());
            if (first instanceof UserDesign own) {
                loads.stream()
                        .skip(1)
                        .forEach(other -> own.lineCoverage()
                                .merge(((UserDesign) other).lineCoverage().hits()));
                remarks.addAll(own.lineCoverage().notes());
            }
        }
        remarks.addAll(coverage.reviewNotes());
        if (!designs.isEmpty() && !coverage.differing().isEmpty()) {
            remarks.add("chooses otherwise than the reference in " + Phrases.first(3, coverage.differing())
                    + ", see strict()");
        }
        List<String> parts = new ArrayList<>(List.of(summary() + " " + Scope.SAMPLE));
        parts.addAll(remarks);
        if (!gaps.isEmpty()) {
            parts.add("not tested: " + String.join("; ", gaps));
        }
        return String.join("; ", parts);
    }

    /** The further lines that a property with {@code @StatisticsReport} prints. */
    List<String> inventory() {
        List<String> lines = new ArrayList<>(inventory);
        designs.values().forEach(loads -> lines.addAll(loads.iterator().next().notes()));
        return lines;
    }
}
