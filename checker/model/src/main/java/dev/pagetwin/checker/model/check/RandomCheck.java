package dev.pagetwin.checker.model.check;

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
 * Runs the command {@code check}, which compares a design with the specification on random steps. Without a design it
 * is the self-test: it tests the reference implementation, and that pagetwin still catches the seeded bugs.
 * {@link CheckRounds} orders the tests, and {@link RandomCheckReporter} says what was and was not tested.
 */
public final class RandomCheck {
    /** The design that the user has chosen, which may be a built-in one. Null for the self-test. */
    private final @Nullable Design chosenDesign;

    /** The design under test: {@link #chosenDesign}, or else the reference implementation. */
    private final Design design;

    /** What is compared after each step. */
    private final Compare compare;

    private final Settings settings;
    private final RunContext context;

    private final long startNanos = System.nanoTime();

    /** Selects the known failures, which are reported but do not stop the search. */
    private final Predicate<RandomSearch.FailingRun> isKnown;

    /** See {@link #reviewNotes()}. */
    private List<String> reviewNotes = List.of();

    /** Gives the number of lines that the caller prints besides the summary. See {@link #leaveRoomFor}. */
    private IntSupplier linesOfCaller = () -> 0;

    /**
     * The options of {@code check} that apply only to a design that runs in this JVM, and not to a real kernel.
     *
     * @param presets the names of the presets to test; if empty, the default presets of random tests
     * @param counterexamples the directory of the user's files to replay, or null
     * @param remote the cluster to search on, or null
     */
    public record Settings(
            List<String> presets,
            @Nullable Path counterexamples,
            boolean verbose,
            @Nullable ClusterAndDesignName remote) {
        public static final Settings DEFAULT =
                new Settings(List.of(), /* counterexamples= */ null, /* verbose= */ false, /* remote= */ null);
    }

    /** Creates a check that takes the known failures from the user's baseline file, which lists accepted failures. */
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
     * Reserves lines of the output for the caller. The output of a PASS has a limit on its lines, so the summary gets
     * shorter.
     *
     * @param lines gives the number of lines to reserve. It is called when the check ends
     */
    public void leaveRoomFor(IntSupplier lines) {
        linesOfCaller = lines;
    }

    /**
     * Runs all stages, under a {@link Watchdog} for endless loops.
     *
     * @throws UnshrunkFailure if the design under test fails in a way that cannot be shrunk
     */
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
        RunSchedule schedule = new RunSchedule(design, compare, selectedPresets, SeededBugRun.committed());
        RandomCheckReporter.Findings findings = new CheckRounds(
                        schedule, chosenDesign, settings, new KnownFailureLog(isKnown), workers(), threads(), context)
                .run();
        reviewNotes = findings.search().coverage().reviewNotes();
        RandomCheckReporter reporter = new RandomCheckReporter(
                design, /* checksChosenDesign= */ chosenDesign != null, settings, selectedPresets, context, startNanos);
        return reporter.result(findings, linesOfCaller);
    }

    /** The workers that run the random tests: the cluster's workers if there is a cluster, and else local threads. */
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

    /**
     * Notes on the advisory hardware rules that the design has broken. Breaking such a rule is no failure, but needs
     * review. The list is empty until {@link #run} ends.
     */
    public List<String> reviewNotes() {
        return reviewNotes;
    }
}
