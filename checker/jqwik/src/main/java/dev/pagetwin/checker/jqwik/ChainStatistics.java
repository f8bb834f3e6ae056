package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.coverage.Coverage;
import dev.pagetwin.checker.model.report.ScopeSummary;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.preset.Preset;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import net.jqwik.api.lifecycle.Lifespan;
import net.jqwik.api.lifecycle.Store;
import net.jqwik.api.statistics.Statistics;

/**
 * Counts what one jqwik property has tested, and compares that with what it should have tested.
 *
 * <p>A property tests a <em>design</em> (the implementation under test) in many <em>runs</em>. A run is one sequence of
 * kernel steps. It is either a chain of actions that jqwik has drawn, or a sequence that pagetwin's own random search
 * has generated ({@link SearchRunExecutor}). Each run takes place in a <em>preset</em>, which is a named size of the
 * modelled machine.
 *
 * <p>The class is used in three phases:
 *
 * <ol>
 *   <li>Before the runs, {@link TestSetup} states the {@link #requirements}: presets, operations and designs to cover.
 *   <li>The runs report their starts, steps and ends. Only the first run of each chain is counted.
 *   <li>Afterwards, {@link CounterexampleHook} fails the property if {@link #unmetRequirements} lists any.
 *       Otherwise {@link VerdictHook} prints the {@link #textOfPass}.
 * </ol>
 */
final class ChainStatistics {
    /**
     * The statistics of the property that this thread runs, for {@link #current}. {@link CounterexampleHook} binds it.
     */
    static final ScopedValue<ChainStatistics> CURRENT = ScopedValue.newInstance();

    /** The name under which jqwik's statistics count all rejected steps. A step is rejected if it is not possible. */
    private static final String REJECTED = "(rejected)";

    private final CoverageRequirements requirements = new CoverageRequirements();

    private final List<String> presetOfEachRun = new ArrayList<>();

    /** The warnings that a PASS prints if a run has found a bug, but the test has caught the error. */
    private final Set<String> caughtBugWarnings = new LinkedHashSet<>();

    /** What a PASS lists after "not tested:". */
    private final Set<String> notTestedItems = new LinkedHashSet<>();

    /** Details of what was tested, which only a property with {@code @StatisticsReport} prints. */
    private final Set<String> detailLines = new LinkedHashSet<>();

    /** The counts of the steps that ran on each design, by the design's name. */
    private final Map<String, Coverage> stepsByDesign = new LinkedHashMap<>();

    private boolean hasFailed;

    /** The word for a run in messages: "chain" or "run". */
    private String wordForRun = "chain";

    /** Whether the property has asked for chains or runs. If so, it must not pass unless at least one has run. */
    private boolean expectsRuns;

    /** The directory for the report of a failure. */
    private Path reportDirectory = FailureReport.DEFAULT_DIRECTORY;

    /** Returns the statistics of the running property to one of jqwik's lifecycle hooks, which share a store. */
    static ChainStatistics ofProperty() {
        return Store.getOrCreate(ChainStatistics.class, Lifespan.PROPERTY, ChainStatistics::new)
                .get();
    }

    /**
     * Returns the statistics of the running property to a run. A user may also draw a chain with jqwik's
     * {@code Arbitrary.sample()}, outside any property. Such a chain gets a new object that nobody reads.
     */
    static ChainStatistics current() {
        return CURRENT.isBound() ? CURRENT.get() : new ChainStatistics();
    }

    /** Notes that the property has asked for chains or runs, and the directory for the report of a failure. */
    void expectRuns(Path directory) {
        expectsRuns = true;
        reportDirectory = directory;
    }

    CoverageRequirements requirements() {
        return requirements;
    }

    Path reportDirectory() {
        return reportDirectory;
    }

    /**
     * Notes that the property has failed. A test may expect that failure, and turn it into a PASS with a jqwik
     * lifecycle hook. {@link #textOfPass} then reports the expected failure.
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
     * Records the start of a run, and returns the observer that counts its steps.
     *
     * @param word what messages call the run: "chain" or "run"
     */
    RunObserver recordRunStart(String word, Design design, Preset preset) {
        wordForRun = word;
        presetOfEachRun.add(preset.name());
        return stepsByDesign.computeIfAbsent(CoverageRequirements.nameOf(design), _ -> new Coverage());
    }

    /** The step counts of all designs, added up. */
    private Coverage stepsOfAllDesigns() {
        Coverage total = new Coverage();
        stepsByDesign.values().forEach(total::add);
        return total;
    }

    /**
     * Records how a run has ended. A run that has found a bug gets a note, since the property may catch the error and
     * pass nevertheless.
     *
     * @param twin the specification and the design, in their states at the end of the run
     */
    void recordRunEnd(Twin twin) {
        boolean hasFoundBug = twin.divergence() != null;
        if (hasFoundBug) {
            caughtBugWarnings.add("the " + wordForRun + "s found a bug, which the test catches");
        } else if (!Cleanup.leftOver(twin.machine()).isEmpty()) {
            // A run should end by reading back and freeing all pages. Here some pages are left, because the user has
            // excluded operations that are needed to free them, or the run has reached its step limit.
            addUntested("reading back and freeing some pages, which the restrictions prevent");
        }
    }

    boolean hasStartedARun() {
        return !presetOfEachRun.isEmpty();
    }

    /**
     * Gives the counts to jqwik's statistics.
     *
     * <p>{@code Statistics.label} creates a table of counts. If a table stays empty, jqwik throws an error, which would
     * hide the property's own failure. So {@code label} is called inside the loops, only when there is a value to
     * count.
     */
    void publishToJqwik() {
        presetOfEachRun.forEach(
                preset -> Statistics.label(LockstepChains.PRESETS).collect(preset));
        stepsOfAllDesigns().operations().forEach((operation, counts) -> {
            collect(operation, effectiveSteps(counts));
            collect(REJECTED, counts.rejections());
        });
    }

    /** The number of steps that have taken effect: they succeeded, or returned an error such as ENOMEM. */
    private static long effectiveSteps(Coverage.Counts counts) {
        return counts.completed() + counts.failed();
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
        Set<String> effective = effectiveOperations();
        if (effective.isEmpty()) {
            return List.of("no step took effect; allow more operations");
        }
        return requirements.describeUnmet(wordForRun, presetOfEachRun, effective, stepsByDesign);
    }

    /** The operations that have taken effect at least once. */
    private Set<String> effectiveOperations() {
        Set<String> effective = new HashSet<>();
        stepsOfAllDesigns().operations().forEach((name, counts) -> {
            if (effectiveSteps(counts) > 0) {
                effective.add(name);
            }
        });
        return effective;
    }

    /** The text of a PASS: how much has run, some remarks, and what was not tested. */
    String textOfPass() {
        if (hasFailed) {
            return "the expected failure came after " + Phrases.count(presetOfEachRun.size(), wordForRun);
        }
        List<String> parts = new ArrayList<>();
        parts.add(howMuchHasRun() + " " + ScopeSummary.SAMPLE_CAVEAT);
        parts.addAll(caughtBugWarnings);
        parts.addAll(lineCoverageRemarks());
        parts.addAll(remarksForReview());
        List<String> notTested = notTested();
        if (!notTested.isEmpty()) {
            parts.add("not tested: " + String.join("; ", notTested));
        }
        return String.join("; ", parts);
    }

    /** For example, "100 chains with 900 steps in 3 presets". */
    private String howMuchHasRun() {
        String runs = Phrases.count(presetOfEachRun.size(), wordForRun);
        String steps = Phrases.count(stepsOfAllDesigns().steps(), "step");
        String presets = Phrases.count(Set.copyOf(presetOfEachRun).size(), "preset");
        return runs + " with " + steps + " in " + presets;
    }

    /** Says which lines of the user's designs have run. A design that was loaded several times is reported once. */
    private List<String> lineCoverageRemarks() {
        List<String> remarks = new ArrayList<>();
        for (CoverageRequirements.LoadedCopies copies : requirements.designs()) {
            if (copies.first() instanceof UserDesign design) {
                copies.mergeLineCoverageInto(design);
                remarks.addAll(design.lineCoverage().notes());
            }
        }
        return remarks;
    }

    /**
     * Says what a design has done that does not fail a run, but that its author should look at: it has broken a rule
     * that only warns, or has made another legal choice than pagetwin's reference implementation.
     */
    private List<String> remarksForReview() {
        Coverage steps = stepsOfAllDesigns();
        List<String> remarks = new ArrayList<>(steps.reviewNotes());
        List<String> operationsUnlikeReference = steps.operationsUnlikeReference();
        if (!requirements.designs().isEmpty() && !operationsUnlikeReference.isEmpty()) {
            remarks.add("chooses otherwise than the reference in " + Phrases.first(3, operationsUnlikeReference)
                    + ", see strict()");
        }
        return remarks;
    }

    /** What the property has left out, followed by the parts of its designs that could not be checked. */
    private List<String> notTested() {
        List<String> items = new ArrayList<>(notTestedItems);
        items.addAll(requirements.describeWaivedConditions(stepsByDesign));
        requirements
                .designs()
                .forEach(copies -> items.addAll(copies.first().scope().minorUntestedParts()));
        return items;
    }

    /** The details of what was tested, which only a property with {@code @StatisticsReport} prints. */
    List<String> detailLines() {
        List<String> lines = new ArrayList<>(detailLines);
        requirements
                .designs()
                .forEach(copies -> lines.addAll(copies.first().scope().notes()));
        return lines;
    }
}
