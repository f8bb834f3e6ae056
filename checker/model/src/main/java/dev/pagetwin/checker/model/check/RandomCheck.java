package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.PresetSelection;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.random.BatchWorkers;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.random.cluster.ClusterWorkers;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.UnshrunkFailure;
import dev.pagetwin.spec.preset.Preset;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The command {@code check}, which compares a design with the specification on random steps. Without a design it is the
 * self-test: it tests the reference implementation, and that the seeded bugs are still caught.
 */
public final class RandomCheck {
    /** Null for the self-test. */
    private final @Nullable Design chosenDesign;

    private final Design design;

    private final Compare compare;

    private final Settings settings;
    private final RunContext context;

    private final long startNanos = System.nanoTime();

    private final Predicate<RandomSearch.FailingRun> isKnown;

    private List<String> reviewNotes = List.of();

    private IntSupplier linesOfCaller = () -> 0;

    /**
     * Options for a design in this JVM. Empty {@code presets} mean the defaults, and a null {@code remote} local
     * threads.
     */
    public record Settings(
            List<String> presets,
            @Nullable Path counterexamples,
            boolean verbose,
            @Nullable ClusterAndDesignName remote) {
        public static final Settings DEFAULT =
                new Settings(List.of(), /* counterexamples= */ null, /* verbose= */ false, /* remote= */ null);
    }

    RandomCheck(@Nullable Design chosenDesign, Compare compare, Settings settings, RunContext context) {
        this(
                chosenDesign,
                compare,
                settings,
                context,
                found -> context.baseline().accepts(FailureResults.signature(found.divergence())));
    }

    /** @param isKnown selects the failures that the search continues past */
    public RandomCheck(
            @Nullable Design chosenDesign,
            Compare compare,
            Settings settings,
            RunContext context,
            Predicate<RandomSearch.FailingRun> isKnown) {
        this.isKnown = isKnown;
        this.chosenDesign = chosenDesign;
        this.compare = compare;
        this.design = chosenDesign == null ? Designs.reference() : chosenDesign;
        this.settings = settings;
        this.context = context;
    }

    /**
     * The output of a PASS has a limit on its lines, so the summary gets shorter. {@code lines} is called at the end.
     */
    public void leaveRoomFor(IntSupplier lines) {
        linesOfCaller = lines;
    }

    /** @throws UnshrunkFailure if the design under test fails in a way that cannot be shrunk */
    public RunResult run() {
        try {
            return Watchdog.watch(this::runStages);
        } catch (UnshrunkFailure failure) {
            boolean hangsOnOneOfSeveralThreads = failure.isEndless() && threads() != 1 && settings.remote() == null;
            if (!hangsOnOneOfSeveralThreads) {
                throw failure;
            }
            // Which of several threads gets stuck first is a matter of chance. Run again on a single thread, so that
            // the report is the same each time.
            RandomCheck retry = new RandomCheck(chosenDesign, compare, settings, context.withThreads(1), isKnown);
            retry.leaveRoomFor(linesOfCaller);
            RunResult result = retry.run();
            reviewNotes = retry.reviewNotes();
            return result;
        }
    }

    private RunResult runStages() {
        List<Preset> selectedPresets = PresetSelection.expandNames("--preset", settings.presets());
        if (selectedPresets.stream().anyMatch(Preset::triesBulkCalls)) {
            throw new BadInput("--preset: only explore makes the bulk calls of the family bulk; use pagetwin explore");
        }
        RunSchedule schedule = new RunSchedule(design, compare, selectedPresets, SeededBugRun.committed());
        RandomCheckReporter.Findings findings = new CheckRounds(
                        schedule, chosenDesign, settings, new KnownFailureLog(isKnown), workers(), threads(), context)
                .run();
        reviewNotes = findings.search().coverage().reviewNotes();
        RandomCheckReporter reporter = new RandomCheckReporter(
                design, /* checksChosenDesign= */ chosenDesign != null, settings, selectedPresets, context, startNanos);
        return reporter.result(findings, linesOfCaller);
    }

    private BatchWorkers workers() {
        ClusterAndDesignName remote = settings.remote();
        if (remote != null) {
            return new ClusterWorkers(remote.cluster(), remote.design(), design, List.copyOf(settings.presets()));
        }
        return BatchWorkers.threads(threads());
    }

    private int threads() {
        return Objects.requireNonNullElse(
                context.threads(), Runtime.getRuntime().availableProcessors());
    }

    /** The advisory hardware rules that the design has broken. Empty until {@link #run} ends. */
    public List<String> reviewNotes() {
        return reviewNotes;
    }
}
