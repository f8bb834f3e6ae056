package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.check.DesignCoverage;
import dev.pagetwin.checker.model.report.ScopeSummary;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.RunObserver;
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
 * <p>A <em>run</em> is one sequence of kernel steps. It is either a chain of actions that jqwik has drawn, or a
 * sequence that pagetwin's own random search has generated ({@link SearchRunExecutor}). A <em>try</em> is one call of
 * the property's method by jqwik. A design is the implementation under test, a preset is a named size of the model, and
 * a gap is an unmet requirement, which fails the property. The class is used in three phases:
 *
 * <ol>
 *   <li>Before the runs, {@link TestSetup} states the requirements: presets, operations and designs to cover.
 *   <li>Each run reports its start, its steps and its end.
 *   <li>Afterwards, {@link CounterexampleHook} fails the property if {@link #unmetRequirements} finds an unmet
 *       requirement. Otherwise {@link VerdictHook} prints the {@link #textOfPass}.
 * </ol>
 */
final class ChainStatistics {
    /**
     * The statistics of the property that this thread runs. Chains reach them through {@link #current}, whereas jqwik's
     * lifecycle hooks use {@link #ofProperty}.
     */
    static final ThreadLocal<@Nullable ChainStatistics> CURRENT = new ThreadLocal<>();

    /** The name under which jqwik's table counts all rejected steps. */
    private static final String REJECTED = "(rejected)";

    private final List<String> presetOfEachRun = new ArrayList<>();
    private final Set<String> requiredPresets = new LinkedHashSet<>();
    private final Set<String> requiredOperations = new LinkedHashSet<>();

    /** Remarks for the text of a PASS. */
    private final Set<String> notes = new LinkedHashSet<>();

    /** What a PASS lists after "not tested:". */
    private final Set<String> notTestedItems = new LinkedHashSet<>();

    /** The inventory: details of what was tested, which only a property with {@code @StatisticsReport} prints. */
    private final Set<String> detailLines = new LinkedHashSet<>();

    /** The counts of the steps that ran on each design, by the design's name. */
    private final Map<String, Coverage> stepsByDesign = new LinkedHashMap<>();

    /**
     * The designs that were passed to {@link #requireDesign}, by name. A {@code @Provide} method may load its design
     * anew for each try, so one name can have several loaded copies. The first copy stands for all copies.
     */
    private final Map<String, Set<Design>> designs = new LinkedHashMap<>();

    /**
     * The actions that the user has added to the chains, each with the number of times that it had already run when
     * this property began.
     */
    private final Map<CountedUserAction, Long> ownActions = new LinkedHashMap<>();

    /**
     * For each parameter of the property's method that is a chain: whether any try has called {@code run()} on it. The
     * key is the parameter's position, counted from 1.
     */
    private final Map<Integer, Boolean> chainParameterHasRun = new TreeMap<>();

    /** Whether the property searches all presets. */
    private boolean isFullSearch;

    private boolean hasFailed;

    /** The word for a run in messages: "chain" or "run". */
    private String unit = "chain";

    /** Whether the property has asked for chains or runs. If so, it must not pass unless at least one has run. */
    private boolean expectsRuns;

    /** The directory for the report of a failure. */
    private Path reports = FailureReport.DEFAULT_DIRECTORY;

    /** The statistics of the running property, which its hooks share. */
    static ChainStatistics ofProperty() {
        return Store.getOrCreate(ChainStatistics.class, Lifespan.PROPERTY, ChainStatistics::new)
                .get();
    }

    /**
     * Returns the statistics of this thread's property. A user may also draw a chain with jqwik's
     * {@code Arbitrary.sample()}, outside any property. Such a chain gets a new object that nobody reads.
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
     * Requires that the design runs, and that each of its {@code @Sometimes} conditions holds in at least one state. A
     * PASS then also reports the design's line coverage.
     */
    void requireDesign(Design design) {
        designs.computeIfAbsent(nameOf(design), key -> new LinkedHashSet<>()).add(design);
    }

    private static String nameOf(Design design) {
        return design instanceof UserDesign userDesign ? userDesign.fullName() : design.name();
    }

    private static Design firstCopy(Set<Design> copies) {
        return copies.iterator().next();
    }

    /** Requires a run in each preset, and that each kind of operation takes effect at least once. */
    void requirePresetsAndOperations(List<Preset> presets, List<OpKind> kinds) {
        presets.forEach(preset -> requiredPresets.add(preset.name()));
        kinds.forEach(kind -> requiredOperations.add(kind.name()));
    }

    /** Requires that an action that the user has added runs at least once. */
    void requireAction(CountedUserAction action) {
        ownActions.putIfAbsent(action, action.runs());
    }

    /** Records, for each chain among the parameters of a finished try, whether the try has run it. */
    void recordTry(List<Object> parameters) {
        for (int index = 0; index < parameters.size(); index++) {
            if (parameters.get(index) instanceof LockstepChain chain) {
                boolean hasRun = chain.running() != RunningState.NOT_RUN;
                chainParameterHasRun.merge(index + 1, hasRun, Boolean::logicalOr);
            }
        }
    }

    /**
     * Notes that the property itself has failed. The test may still pass, if a jqwik lifecycle hook expects the
     * failure.
     */
    void recordPropertyFailure() {
        hasFailed = true;
    }

    /**
     * Adds an item to the "not tested" list of a PASS. Unlike the {@link #unmetRequirements}, it does not fail the
     * property.
     */
    void addUntested(String item) {
        notTestedItems.add(item);
    }

    /** Adds a line that only a property with {@code @StatisticsReport} prints. */
    void addDetailLine(String line) {
        detailLines.add(line);
    }

    /**
     * Records the start of a run, and returns the observer that counts its steps. {@code runUnit} is the word for the
     * run in messages: "chain" or "run".
     */
    RunObserver recordRunStart(String runUnit, Design design, Preset preset) {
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

    /**
     * Records how a run has ended. The twin holds the run's specification and design. A run that has found a bug gets a
     * note, since the property may catch the error and pass nevertheless.
     */
    void recordRunEnd(Twin twin) {
        boolean hasFoundBug = twin.divergence() != null;
        if (hasFoundBug) {
            notes.add("the " + unit + "s found a bug, which the test catches");
        } else if (!Cleanup.leftOver(twin.machine()).isEmpty()) {
            // A run ends by reading back and freeing all pages. Some pages are left, because the user has excluded
            // operations that this needs.
            addUntested("reading back and freeing some pages, which the restrictions prevent");
        }
    }

    boolean hasStartedARun() {
        return !presetOfEachRun.isEmpty();
    }

    /**
     * Gives the counts to jqwik's statistics. {@code Statistics.label} creates a table of counts, and is called only
     * together with a value to count. jqwik throws for an empty table, and that error would hide the property's
     * failure.
     */
    void publishToJqwik() {
        presetOfEachRun.forEach(
                preset -> Statistics.label(LockstepChains.PRESETS).collect(preset));
        total().operations().forEach((operation, counts) -> {
            // A call that returns an error, such as ENOMEM, has taken effect. A rejected step was not possible at all.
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
    List<String> unmetRequirements() {
        if (!hasStartedARun()) {
            return expectsRuns ? List.of("no step ran; call run() on the chain") : List.of();
        }
        // The operations that got past their precondition at least once. taken() counts the calls that have succeeded,
        // and failed() counts the calls that have returned an error such as ENOMEM.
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
            Coverage steps = stepsByDesign.getOrDefault(name, new Coverage());
            List<String> neverMet = steps.conditionsNeverMet();
            addGap(gaps, "no " + unit + " met @Sometimes ", neverMet, /* reached= */ List.of());
            // Add the design's own gaps. After a full search, a known bug that was not reproduced is a gap too.
            Design design = firstCopy(copies);
            gaps.addAll(isFullSearch ? DesignCoverage.untestedByFullSearch(design) : design.untestedParts());
        });
        return gaps;
    }

    /**
     * Takes note that the property searches all presets, and so should reproduce each known bug. A known bug is a leak
     * that was already seen when the design was loaded and inspected.
     */
    void requireKnownBugsReproduced() {
        isFullSearch = true;
    }

    /** Lines of advice that tell the user how to get the untested parts of the designs tested. */
    List<String> adviceOnUntestedCode() {
        List<String> lines = new ArrayList<>();
        designs.values().forEach(copies -> lines.addAll(firstCopy(copies).adviceForUntestedParts()));
        return lines;
    }

    /**
     * Returns a message for each user's action that never ran. A {@code @Provide} method may create its actions anew
     * for each try, so actions with the same name count together.
     */
    private List<String> unrunActions() {
        Map<String, Long> runsByName = new LinkedHashMap<>();
        ownActions.forEach(
                (action, earlierRuns) -> runsByName.merge(action.name(), action.runs() - earlierRuns, Long::sum));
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
    String textOfPass() {
        if (hasFailed) {
            return "the expected failure came after " + Phrases.count(presetOfEachRun.size(), unit);
        }
        Coverage coverage = total();
        List<String> notTested = new ArrayList<>(notTestedItems);
        List<String> remarks = new ArrayList<>(notes);
        for (Set<Design> copies : designs.values()) {
            Design first = firstCopy(copies);
            // The caveats of a PASS, such as leaks that the checks cannot rule out.
            notTested.addAll(first.notTestedRemarks());
            if (first instanceof UserDesign userDesign) {
                mergeLineCoverage(userDesign, copies);
                remarks.addAll(userDesign.lineCoverage().notes());
            }
        }
        // Notes on violated rules that only ask for a human review, and do not fail a run.
        remarks.addAll(coverage.reviewNotes());
        // differing() lists the operations in which the design behaved correctly, but not like pagetwin's reference
        // implementation.
        if (!designs.isEmpty() && !coverage.differing().isEmpty()) {
            remarks.add("chooses otherwise than the reference in " + Phrases.first(3, coverage.differing())
                    + ", see strict()");
        }
        // Scope.SAMPLE is the caveat that another seed may find more.
        List<String> parts = new ArrayList<>(List.of(summary() + " " + ScopeSummary.SAMPLE_CAVEAT));
        parts.addAll(remarks);
        if (!notTested.isEmpty()) {
            parts.add("not tested: " + String.join("; ", notTested));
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
    List<String> detailLines() {
        List<String> lines = new ArrayList<>(detailLines);
        designs.values().forEach(copies -> lines.addAll(firstCopy(copies).notes()));
        return lines;
    }
}
