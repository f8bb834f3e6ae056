package dev.pagetwin.checker.cli.run;

import dev.pagetwin.checker.common.report.RunPage;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.csource.SourceDesign;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.PresetSelection;
import dev.pagetwin.checker.model.html.RunPages;
import dev.pagetwin.checker.model.html.Throughput;
import dev.pagetwin.checker.model.input.CexFiles;
import dev.pagetwin.checker.model.report.CheckJson;
import dev.pagetwin.checker.model.report.CheckReport;
import dev.pagetwin.checker.model.report.CheckReport.Diverged;
import dev.pagetwin.checker.model.report.CheckText;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.Replayed;
import dev.pagetwin.checker.model.search.Coverage;
import dev.pagetwin.checker.model.search.Hunt;
import dev.pagetwin.checker.model.search.PresetRow;
import dev.pagetwin.checker.model.search.RandomSearch;
import dev.pagetwin.checker.model.search.ThreadedSearch;
import dev.pagetwin.checker.model.search.cluster.ShardedSearch;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.DesignOutput;
import dev.pagetwin.checker.model.twin.Thrown;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.preset.Preset;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Checks a design: replays the committed counterexamples, then runs random tests. */
public final class RandomCheck {
    private final @Nullable Design given;
    private final Design design;
    private final Compare compare;
    private final Settings settings;
    private final RunContext context;
    private final Throughput throughput = new Throughput();
    private final List<TestResult> tests = new ArrayList<>();
    private final long startNanos = System.nanoTime();
    private long extraSteps;

    /** The signatures of the known failures that the search met and continued past. */
    private final Set<String> known = new ConcurrentSkipListSet<>();

    /**
     * The options that only in-process targets have.
     *
     * @param presets names of presets; empty for all that exercise the design
     * @param counterexamples the directory to replay, or null for the committed files
     * @param resume the directory of a kernel's resumable run, or null
     * @param remote the cluster to search on, or null
     */
    public record Settings(
            List<String> presets,
            @Nullable Path counterexamples,
            @Nullable Path resume,
            boolean verbose,
            boolean races,
            @Nullable Remote remote) {
        public static final Settings DEFAULT =
                new Settings(List.of(), null, null, /* verbose= */ false, /* races= */ false, null);
    }

    private record Searched(List<PresetRow> rows, Coverage coverage, RandomSearch.@Nullable Found found) {}

    RandomCheck(@Nullable Design given, Compare compare, Settings settings, RunContext context) {
        this.given = given;
        this.compare = compare;
        this.design = given == null ? Designs.reference() : given;
        this.settings = settings;
        this.context = context;
    }

    RunResult run() {
        List<Preset> asked = PresetSelection.of("--preset", settings.presets());
        List<Preset> chosen = DesignPresets.applying(asked, design).stream()
                .map(preset -> DesignPresets.fitting(preset, design))
                .toList();
        checkBoots(design, chosen);
        Replayed replayed = replay();
        Searched searched = search(chosen);
        RandomSearch.Found found = searched.found();
        Diverged diverged =
                found == null ? null : shrink(found, searched.coverage().steps());
        CheckReport report = new CheckReport(
                design.name(),
                context.seed(),
                limit(),
                replayed,
                SourceNotes.withLineCoverage(design, notes(asked, searched), diverged != null),
                searched.rows(),
                searched.coverage(),
                diverged,
                System.nanoTime() - startNanos,
                context.stop().requested(),
                SourceNotes.untested(design));
        tests.addAll(report.tests());
        List<String> summary = new ArrayList<>();
        if (settings.verbose() || settings.races()) {
            summary.addAll(CheckText.tables(report, settings.races()));
        }
        summary.addAll(CheckText.summary(report));
        List<RunPage.Found> links = Failures.link(diverged == null ? null : diverged.counterexample());
        return new RunResult(
                tests,
                summary,
                // The conclusion does not mention known failures; the counts do.
                tests.stream().anyMatch(TestResult::known) ? "" : report.conclusion(),
                CheckJson.of(report),
                last -> RunPages.of(report, links, throughput).html(last));
    }

    private Replayed replay() {
        Path directory = settings.counterexamples();
        Replays replays = Replays.of(
                CexFiles.below(directory == null ? Counterexamples.directory() : directory), given, compare, context);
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
            return remote != null && steps != null ? onCluster(remote, presets, steps) : onThreads(presets, steps);
        } catch (IOException e) {
            throw new BadInput("check: cannot continue, " + Output.reason(e));
        }
    }

    private Searched onCluster(Remote remote, List<Preset> presets, long steps) throws IOException {
        ShardedSearch campaign = new ShardedSearch(remote.cluster(), remote.design(), presets, context.seed());
        RandomSearch.Found found = campaign.steps(
                steps, ThreadedSearch.STEPS_PER_TURN, RandomSearch::violatesProperty, (activity, n, total) -> {
                    throughput.at(activity, n);
                    context.progress().at(activity, n, total);
                });
        return new Searched(campaign.rows(), campaign.coverage(), found);
    }

    private Searched onThreads(List<Preset> presets, @Nullable Long steps) {
        Integer threads = context.threads();
        ThreadedSearch search = new ThreadedSearch(
                presets, design, compare, context.seed(), threads == null ? 1 : threads, context.stop());
        search.overrunUntil(() -> CheckReport.neverReached(search.rows(), search.coverage(), given != null)
                .isEmpty());
        if (!context.baseline().equals(Baseline.NONE)) {
            search.stopOnlyAt(this::isNew);
        }
        Progress progress = (activity, n, total) -> {
            throughput.at("all presets", search.coverage().steps());
            context.progress().at(activity, n, total);
        };
        RandomSearch.Found found =
                steps == null ? search.time(remainingTime(), progress) : search.steps(steps, progress);
        extraSteps = search.extraSteps();
        known.forEach(signature -> tests.add(TestResult.of("random test", Verdict.FAIL, signature)
                .withSignature(signature)
                .asKnown()));
        return new Searched(search.rows(), search.coverage(), found);
    }

    private boolean isNew(RandomSearch.Found found) {
        String signature = Failures.signature(found.divergence());
        if (context.baseline().accepts(signature)) {
            known.add(signature);
            return false;
        }
        return true;
    }

    private Diverged shrink(RandomSearch.Found found, long steps) {
        Counterexample cex =
                new Hunt(context.seed(), context.stop()).design(design, compare, found.preset(), found, steps);
        DesignOutput.show(cex.bounds(), design, cex.compare(), cex.ops());
        String signature = Failures.signature(found.divergence());
        tests.add(
                0,
                Failures.found(cex, RecordedRun.of(cex, design), SourceNotes.description(design, cex), context)
                        .withSignature(signature));
        if (context.baseline().accepts(signature)) {
            tests.add(TestResult.of(
                    "search", Verdict.INCONCLUSIVE, "a search on a cluster cannot continue past a known failure"));
        }
        return new Diverged(found.preset().name(), cex.id() + Counterexamples.ENDING, cex);
    }

    /** The default is shorter for C, where the user also waits for the compiler. */
    private Duration time() {
        return context.budget().timeOr(Duration.ofSeconds(design instanceof SourceDesign ? 12 : 30));
    }

    /** The remaining time, but at least half of the budget. */
    private Duration remainingTime() {
        Duration budget = time();
        Duration left = budget.minusNanos(System.nanoTime() - startNanos);
        Duration half = budget.dividedBy(2);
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

    private List<String> notes(List<Preset> asked, Searched searched) {
        List<String> notes = new ArrayList<>();

        if (extraSteps > 0) {
            notes.add(String.format(
                    Locale.ROOT, "ran %,d steps past the time limit because coverage was incomplete", extraSteps));
        }
        notes.addAll(DesignPresets.notes(asked, design));
        List<String> differing = searched.coverage().differing();
        if (!differing.isEmpty() && searched.found() == null) {
            notes.add("chooses otherwise than the reference in " + Phrases.first(3, differing) + "; see --strict");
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
