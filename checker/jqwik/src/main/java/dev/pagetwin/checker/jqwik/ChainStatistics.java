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
 * Counts what one jqwik property has tested, and compares that with what it should have tested. Only the first run of
 * each chain is counted.
 */
final class ChainStatistics {
    /** Bound by {@link CounterexampleHook} for the property that this thread runs. */
    static final ScopedValue<ChainStatistics> CURRENT = ScopedValue.newInstance();

    private static final String REJECTED = "(rejected)";

    private final CoverageRequirements requirements = new CoverageRequirements();

    private final List<String> presetOfEachRun = new ArrayList<>();

    private final Set<String> caughtBugWarnings = new LinkedHashSet<>();

    private final Set<String> notTestedItems = new LinkedHashSet<>();

    private final Set<String> detailLines = new LinkedHashSet<>();

    private final Map<String, Coverage> stepsByDesign = new LinkedHashMap<>();

    private boolean hasFailed;

    /** The word for a run in messages: "chain" or "run". */
    private String wordForRun = "chain";

    /** A property that has asked for chains or runs must not pass unless at least one has run. */
    private boolean expectsRuns;

    private Path reportDirectory = FailureReport.DEFAULT_DIRECTORY;

    /** For jqwik's lifecycle hooks, which share a store. */
    static ChainStatistics ofProperty() {
        return Store.getOrCreate(ChainStatistics.class, Lifespan.PROPERTY, ChainStatistics::new)
                .get();
    }

    /** A chain drawn with {@code Arbitrary.sample()}, outside any property, gets a new object that nobody reads. */
    static ChainStatistics current() {
        return CURRENT.isBound() ? CURRENT.get() : new ChainStatistics();
    }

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
     * A test may expect the failure, and turn it into a PASS with a lifecycle hook. {@link #textOfPass} then says so.
     */
    void recordPropertyFailure() {
        hasFailed = true;
    }

    /** Unlike the {@link #unmetRequirements}, an untested item does not fail the property. */
    void addUntested(String item) {
        notTestedItems.add(item);
    }

    void addDetailLine(String line) {
        detailLines.add(line);
    }

    /** @param word what messages call the run: "chain" or "run" */
    RunObserver recordRunStart(String word, Design design, Preset preset) {
        wordForRun = word;
        presetOfEachRun.add(preset.name());
        return stepsByDesign.computeIfAbsent(CoverageRequirements.nameOf(design), _ -> new Coverage());
    }

    private Coverage stepsOfAllDesigns() {
        Coverage total = new Coverage();
        stepsByDesign.values().forEach(total::add);
        return total;
    }

    /** A run that has found a bug gets a note, since the property may catch the error and pass nevertheless. */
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
     * An empty table makes jqwik throw, which would hide the property's own failure. So {@code Statistics.label} is
     * called inside the loops, only when there is a value to count.
     */
    void publishToJqwik() {
        presetOfEachRun.forEach(
                preset -> Statistics.label(LockstepChains.PRESETS).collect(preset));
        stepsOfAllDesigns().operations().forEach((operation, counts) -> {
            collect(operation, effectiveSteps(counts));
            collect(REJECTED, counts.rejections());
        });
    }

    /** A step that returned an error, such as ENOMEM, has taken effect too. */
    private static long effectiveSteps(Coverage.Counts counts) {
        return counts.completed() + counts.failed();
    }

    private static void collect(String operation, long times) {
        for (long i = 0; i < times; i++) {
            Statistics.label(LockstepChains.OPERATIONS).collect(operation);
        }
    }

    /** Any of these messages fails a property that has found no bug. */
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

    private Set<String> effectiveOperations() {
        Set<String> effective = new HashSet<>();
        stepsOfAllDesigns().operations().forEach((name, counts) -> {
            if (effectiveSteps(counts) > 0) {
                effective.add(name);
            }
        });
        return effective;
    }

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

    /** A design that was loaded several times is reported once. */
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
     * What fails no run, but deserves the author's look: a broken rule that only warns, or another legal choice than
     * the reference's.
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

    private List<String> notTested() {
        List<String> items = new ArrayList<>(notTestedItems);
        items.addAll(requirements.describeWaivedConditions(stepsByDesign));
        requirements
                .designs()
                .forEach(copies -> items.addAll(copies.first().scope().minorUntestedParts()));
        return items;
    }

    List<String> detailLines() {
        List<String> lines = new ArrayList<>(detailLines);
        requirements
                .designs()
                .forEach(copies -> lines.addAll(copies.first().scope().notes()));
        return lines;
    }
}
