package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.check.DesignCoverage;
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
 * Counts what one jqwik property has tested, and compares that with what it should have tested.
 *
 * <p>A property runs either jqwik's chains of actions, or runs that pagetwin's own engine plans ({@link EngineRuns}).
 * Both are called runs here. A design is the implementation under test, a preset is a named size of the model, and a
 * gap is something that should have been tested but was not. The class is used in three phases:
 *
 * <ol>
 *   <li>Before the runs, {@link TestSetup} states the requirements: presets, operations and designs to cover.
 *   <li>Each run reports its start, its steps and its end.
 *   <li>Afterwards, {@link CounterexampleHook} fails the property if {@link #gaps} finds an unmet requirement.
 *       Otherwise {@link VerdictHook} prints the {@link #conclusion}.
 * </ol>
 */
final class ChainStatistics {
    /** The statistics of the property that this thread runs. */
    static final ThreadLocal<@Nullable ChainStatistics> CURRENT = new ThreadLocal<>();

    /** The name under which jqwik's table counts all rejected steps. */
    private static final String REJECTED = "(rejected)";

    private final List<String> presetOfEachRun = new ArrayList<>();
    private final Set<String> requiredPresets = new LinkedHashSet<>();
    private final Set<String> requiredOperations = new LinkedHashSet<>();

    /** Remarks for the text of a PASS. */
    private final Set<String> notes = new LinkedHashSet<>();

    /** What a PASS lists after "not tested:". */
    private final Set<String> untested = new LinkedHashSet<>();

    /** The lines that are printed only for a property with {@code @StatisticsReport}. */
    private final Set<String> inventory = new LinkedHashSet<>();

    /** The steps of each design, by its name. */
    private final Map<String, Coverage> stepsByDesign = new LinkedHashMap<>();

    /**
     * The designs whose coverage is judged, by name. A {@code @Provide} method may load its design anew for each try,
     * so one name can have several loaded copies.
     */
    private final Map<String, Set<Design>> designs = new LinkedHashMap<>();

    /** The user's actions, each with the number of times that it had already run when this property began. */
    private final Map<OwnAction, Long> ownActions = new LinkedHashMap<>();

    /** Whether any try has run a chain parameter of the property. The key is the parameter's position, from 1. */
    private final Map<Integer, Boolean> chainParameterHasRun = new TreeMap<>();

    /** Whether the property searches all presets. */
    private boolean isFullSearch;

    private boolean hasFailed;

    /** The word for a run in messages: "chain" or "run". */
    private String unit = "chain";

    /** Whether the property has asked for chains or runs. If so, it must not pass unless at least one has run. */
    private boolean expectsRuns;

    private Path reports = FailureReport.DEFAULT_DIRECTORY;

    /** The statistics of the running property, which its hooks share. */
    static ChainStatistics ofProperty() {
        return Store.getOrCreate(ChainStatistics.class, Lifespan.PROPERTY, ChainStatistics::new)
                .get();
    }

    /**
     * Returns the statistics of this thread's property. A chain from {@code sample()} may run outside any property, and
     * gets a new object that nobody reads.
     */
    static ChainStatistics current() {
        ChainStatistics statistics = CURRENT.get();
        return statistics == null ? new ChainStatistics() : statistics;
    }

    /** Notes that the property has asked for chains or runs, and the directory for the report of a failure. */
    void expectRuns(Path directory) {
        expectsRuns = true;
        reports = directory;
    }

    Path reports() {
        return reports;
    }

    /**
     * Requires that the design runs, and that each of its {@code @Sometimes} conditions is met. A PASS then also
     * reports the design's line coverage.
     */
    void judge(Design design) {
        designs.computeIfAbsent(nameOf(design), key -> new LinkedHashSet<>()).add(design);
    }

    private static String nameOf(Design design) {
        return design instanceof UserDesign userDesign ? userDesign.fullName() : design.name();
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

    /** Records, for each chain among the parameters of a finished try, whether the try has run it. */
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

    /** Adds an item to the "not tested" list of a PASS. Unlike the {@link #gaps}, it does not fail the property. */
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
        return stepsByDesign.computeIfAbsent(nameOf(design), key -> new Coverage());
    }

    /** The step counts of all designs, added up. */
    private Coverage total() {
        Coverage total = new Coverage();
        stepsByDesign.values().forEach(total::add);
        return total;
    }

    /** Takes note of how a run has ended. A property can pass though a chain has failed, if it catches the error. */
    void ended(Twin twin) {
        boolean hasFoundBug = twin.divergence() != null;
        if (hasFoundBug) {
            notes.add("the " + unit + "s found a bug, which the test catches");
        } else if (!Cleanup.leftOver(twin.machine()).isEmpty()) {
            addUntested("reading back and freeing some pages, which the restrictions prevent");
        }
    }

    boolean hasStarted() {
        return !presetOfEachRun.isEmpty();
    }

    /**
     * Gives the counts to jqwik's statistics. A label is created only if there is something to count. jqwik throws for
     * an empty label, and that error would hide the property's failure.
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

    /** Returns a message for each unmet requirement. Any such message fails a property that has found no bug. */
    List<String> gaps() {
        if (!hasStarted()) {
            return expectsRuns ? List.of("no step ran; call run() on the chain") : List.of();
        }
        // The operations that got past their precondition at least once. A failed call, as with ENOMEM, counts too.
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
        addGap(gaps, "designs on which no " + unit + " ran: ", designs.keySet(), stepsByDesign.keySet());
        gaps.addAll(unrunActions());
        chainParameterHasRun.forEach((number, hasRun) -> {
            if (!hasRun) {
                gaps.add("the chain in parameter " + number + " never ran; call run() on it");
            }
        });
        designs.forEach((name, copies) -> {
            List<String> neverMet =
                    stepsByDesign.getOrDefault(name, new Coverage()).conditionsNeverMet();
            addGap(gaps, "no " + unit + " met @Sometimes ", neverMet, /* reached= */ List.of());
            Design design = copies.iterator().next();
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
        designs.values().forEach(copies -> lines.addAll(copies.iterator().next().remedy()));
        return lines;
    }

    /**
     * Returns a message for each user's action that never ran. A {@code @Provide} method may create its actions anew
     * for each try, so actions with the same name count together.
     */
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

    /** If some required names were not reached, adds a message that lists them. */
    private static void addGap(
            List<String> gaps, String problem, Collection<String> required, Collection<String> reached) {
        String names = required.stream().filter(name -> !reached.contains(name)).collect(Collectors.joining(", "));
        if (!names.isEmpty()) {
            gaps.add(problem + names);
        }
    }

    /** Says how many runs and steps there were, and in how many presets. */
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
        for (Set<Design> copies : designs.values()) {
            Design first = copies.iterator().next();
            // The caveats of a PASS, such as leaks that the checks cannot rule out.
            gaps.addAll(first.reservations());
            if (first instanceof UserDesign userDesign) {
                mergeLineCoverage(userDesign, copies);
                remarks.addAll(userDesign.lineCoverage().notes());
            }
        }
        remarks.addAll(coverage.reviewNotes());
        // differing() lists the operations in which the design chose differently from the reference.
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

    /** Adds the executed lines of all later copies of a design to the line coverage of its first copy. */
    private static void mergeLineCoverage(UserDesign first, Set<Design> copies) {
        for (Design copy : copies.stream().skip(1).toList()) {
            first.lineCoverage().merge(((UserDesign) copy).lineCoverage().hits());
        }
    }

    /** The further lines that a property with {@code @StatisticsReport} prints. */
    List<String> inventory() {
        List<String> lines = new ArrayList<>(inventory);
        designs.values().forEach(copies -> lines.addAll(copies.iterator().next().notes()));
        return lines;
    }
}
