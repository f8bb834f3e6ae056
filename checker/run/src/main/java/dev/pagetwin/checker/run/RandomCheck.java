package dev.pagetwin.checker.run;

import dev.pagetwin.checker.cex.Counterexample;
import dev.pagetwin.checker.cex.Counterexamples;
import dev.pagetwin.checker.design.Designs;
import dev.pagetwin.checker.html.RunPage;
import dev.pagetwin.checker.html.RunPages;
import dev.pagetwin.checker.html.Throughput;
import dev.pagetwin.checker.report.CheckJson;
import dev.pagetwin.checker.report.CheckReport;
import dev.pagetwin.checker.report.CheckReport.Diverged;
import dev.pagetwin.checker.report.CheckText;
import dev.pagetwin.checker.report.Colours;
import dev.pagetwin.checker.report.LongRunText;
import dev.pagetwin.checker.report.RecordedRun;
import dev.pagetwin.checker.report.Replayed;
import dev.pagetwin.checker.search.Coverage;
import dev.pagetwin.checker.search.Hunt;
import dev.pagetwin.checker.search.RandomSearch;
import dev.pagetwin.checker.search.cluster.Campaign;
import dev.pagetwin.checker.search.longrun.LongRun;
import dev.pagetwin.checker.search.longrun.LongSearch;
import dev.pagetwin.checker.search.pair.PairModelSource;
import dev.pagetwin.checker.source.SourceDesign;
import dev.pagetwin.checker.stop.Unsupported;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Output;
import dev.pagetwin.checker.target.RunContext;
import dev.pagetwin.checker.target.RunResult;
import dev.pagetwin.checker.target.TestResult;
import dev.pagetwin.checker.target.Verdict;
import dev.pagetwin.checker.twin.Compare;
import dev.pagetwin.checker.twin.Design;
import dev.pagetwin.checker.twin.Thrown;
import dev.pagetwin.checker.twin.Twin;
import dev.pagetwin.spec.preset.Preset;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Checks a design: replays the committed counterexamples, then runs random tests. */
public final class RandomCheck {
    private final @Nullable Design given;
    private final Design design;
    private final Settings settings;
    private final RunContext context;
    private final Throughput throughput = new Throughput();
    private final List<TestResult> tests = new ArrayList<>();
    private final long begun = System.nanoTime();
    private long extraSteps;

    /**
     * The options that only in-process targets have.
     *
     * @param presets names of presets; empty for all that exercise the design
     * @param counterexamples the directory to replay, or null for the committed files
     * @param resume the directory of a resumable run, or null
     * @param remote the cluster to search on, or null
     */
    public record Settings(
            List<String> presets,
            @Nullable Path counterexamples,
            @Nullable Path resume,
            boolean verbose,
            boolean races,
            @Nullable Remote remote) {
        public static final Settings DEFAULT = new Settings(List.of(), null, null, false, false, null);
    }

    private record Searched(
            List<CheckReport.PresetRow> rows,
            Coverage coverage,
            Rounds.@Nullable Stopped stopped,
            @Nullable LongRun longRun) {}

    RandomCheck(@Nullable Design given, Settings settings, RunContext context) {
        this.given = given;
        this.design = given == null ? Designs.reference() : given;
        this.settings = settings;
        this.context = context;
    }

    RunResult run() {
        List<Preset> asked = PresetSelection.of(settings.presets()).stream()
                .filter(preset -> !settings.presets().isEmpty() || design.isExercised(preset.bounds()))
                .toList();
        List<Preset> chosen = asked.stream()
                .map(preset -> PairModelSource.fitting(preset, design))
                .toList();
        checkBoots(design, chosen);
        Replayed replayed = replay();
        Searched searched = search(chosen);
        Rounds.Stopped stopped = searched.stopped();
        Diverged diverged = stopped == null
                ? null
                : shrink(
                        stopped,
                        searched.rows().stream()
                                .mapToLong(CheckReport.PresetRow::steps)
                                .sum());
        CheckReport report = new CheckReport(
                design.name(),
                context.seed(),
                limit(),
                replayed,
                SourceNotes.withCoverage(design, notes(asked, chosen, searched.longRun()), diverged != null),
                searched.rows(),
                searched.coverage(),
                diverged,
                System.nanoTime() - begun,
                context.stop().requested(),
                SourceNotes.untested(design));
        tests.addAll(report.tests());
        List<String> summary = new ArrayList<>();
        if (settings.verbose() || settings.races()) {
            summary.addAll(CheckText.tables(report, settings.races(), Colours.PLAIN));
        }
        summary.addAll(CheckText.summary(report, Colours.PLAIN));
        List<RunPage.Found> links = Failures.link(diverged == null ? null : diverged.counterexample());
        return new RunResult(
                tests,
                summary,
                // The conclusion does not mention known failures; the counts do.
                tests.stream().anyMatch(TestResult::known) ? "" : report.conclusion(),
                CheckJson.of(report),
                last -> RunPages.of(report, links, throughput, searched.longRun())
                        .html(last));
    }

    private Replayed replay() {
        Path directory = settings.counterexamples();
        Replays replays =
                Replays.of(CexFiles.below(directory == null ? Counterexamples.directory() : directory), given, context);
        if (!replays.unreadable().isEmpty()) {
            throw new BadInput(replays.unreadable());
        }
        tests.addAll(replays.tests());
        return replays.summary();
    }

    private Searched search(List<Preset> presets) {
        Remote remote = settings.remote();
        Long steps = context.budget().steps();
        try {
            if (remote != null && steps != null) {
                return onCluster(remote, presets, steps);
            }
            return settings.resume() != null || context.threads() != null
                    ? onThreads(presets, steps)
                    : inRounds(presets, steps);
        } catch (IOException e) {
            throw new BadInput((settings.resume() == null
                            ? "check: cannot continue, "
                            : settings.resume() + ": cannot be saved to, ")
                    + Output.reason(e));
        }
    }

    private Searched inRounds(List<Preset> presets, @Nullable Long steps) {
        Rounds rounds = new Rounds(presets, design, context, throughput);
        Rounds.Stopped stopped = steps == null ? rounds.time(left()) : rounds.steps(steps);
        if (steps == null && stopped == null) {
            long inTime = rounds.done();
            stopped = rounds.untilCovered();
            extraSteps = rounds.done() - inTime;
        }
        rounds.known()
                .forEach(known -> tests.add(TestResult.of("random test", Verdict.FAIL, known)
                        .withSignature(known)
                        .asKnown()));
        return new Searched(rounds.rows(), rounds.coverage(), stopped, null);
    }

    private Searched onCluster(Remote remote, List<Preset> presets, long steps) throws IOException {
        Campaign campaign = new Campaign(remote.cluster(), remote.design(), presets, context.seed());
        Campaign.Stopped found =
                campaign.steps(steps, Rounds.STEPS_PER_TURN, RandomSearch::violatesProperty, (what, n, all) -> {
                    throughput.at(what, n);
                    context.progress().at(what, n, all);
                });
        List<CheckReport.PresetRow> rows = campaign.rows().stream()
                .map(row -> new CheckReport.PresetRow(row.preset().name(), row.steps(), row.runs(), row.nanos()))
                .toList();
        return new Searched(
                rows,
                campaign.coverage(),
                found == null ? null : new Rounds.Stopped(found.preset(), found.found()),
                null);
    }

    private Searched onThreads(List<Preset> presets, @Nullable Long steps) throws IOException {
        Path directory = settings.resume();
        LongRun run = directory == null
                ? LongRun.begun(
                        design.name(),
                        context.seed(),
                        presets.stream().map(Preset::name).toList())
                : new LongRuns(directory).open(design.name(), context.seed(), presets);
        LongSearch.Saver saver = directory == null ? unsaved -> {} : new LongRuns(directory)::save;
        Integer threads = context.threads();
        LongSearch search = new LongSearch(
                presets,
                design,
                run,
                threads == null ? Runtime.getRuntime().availableProcessors() : threads,
                context.stop());
        search.overrunUntil(
                () -> CheckReport.neverReached(rows(run), run.coverage()).isEmpty(), Rounds.COVERAGE_STEPS);
        LongSearch.Stopped found = steps == null
                ? search.time(time(), context.progress(), saver)
                : search.steps(steps, context.progress(), saver);
        extraSteps = search.extraSteps();
        return new Searched(
                rows(run),
                run.coverage(),
                found == null ? null : new Rounds.Stopped(found.preset(), found.found()),
                directory == null ? null : run);
    }

    private static List<CheckReport.PresetRow> rows(LongRun run) {
        return run.rows().stream()
                .map(row -> new CheckReport.PresetRow(row.preset(), row.steps(), row.runs(), row.nanos()))
                .toList();
    }

    private Diverged shrink(Rounds.Stopped stopped, long steps) {
        Counterexample cex =
                new Hunt(context.seed(), context.stop()).design(design, stopped.preset(), stopped.found(), steps);
        String signature = Failures.signature(stopped.found().divergence());
        tests.add(
                0,
                Failures.found(cex, RecordedRun.of(cex, design), SourceNotes.description(design, cex), context)
                        .withSignature(signature));
        if (context.baseline().accepts(signature)) {
            tests.add(TestResult.of(
                    "search", Verdict.INCONCLUSIVE, "a parallel search cannot continue past a known failure"));
        }
        return new Diverged(stopped.preset().name(), cex.id() + Counterexamples.ENDING, cex);
    }

    /** The default is shorter for C, where the user also waits for the compiler. */
    private Duration time() {
        return context.budget().timeOr(Duration.ofSeconds(design instanceof SourceDesign ? 12 : 30));
    }

    /** The remaining time, but at least half of the budget. */
    private Duration left() {
        Duration all = time();
        Duration left = all.minusNanos(System.nanoTime() - begun);
        Duration half = all.dividedBy(2);
        return left.compareTo(half) > 0 ? left : half;
    }

    /** Rejects a design that throws while booting. */
    private static void checkBoots(Design design, List<Preset> presets) {
        for (Preset preset : presets) {
            try {
                Twin.run(preset.bounds(), design, Compare.STATE, List.of());
            } catch (RuntimeException | LinkageError e) {
                Unsupported.rethrow(e);
                throw new BadInput("design " + design.name() + ": does not boot in " + preset.name() + ", "
                        + Objects.requireNonNullElse(Thrown.place(e), e.toString()));
            }
        }
    }

    private List<String> notes(List<Preset> asked, List<Preset> chosen, @Nullable LongRun run) {
        List<String> notes = new ArrayList<>();
        if (run != null) {
            notes.add(LongRunText.of(run));
        }
        if (extraSteps > 0) {
            notes.add(String.format(
                    Locale.ROOT, "ran %,d steps past the time limit because coverage was incomplete", extraSteps));
        }
        if (!asked.equals(chosen)) {
            notes.add("tags are saved where the design saves them, whatever a preset says");
        }
        return notes;
    }

    private String limit() {
        Long steps = context.budget().steps();
        if (steps != null) {
            return String.format(Locale.ROOT, "%,d steps", steps);
        }
        long millis = time().toMillis();
        return millis % 1000 == 0 ? millis / 1000 + " s" : millis + " ms";
    }
}
