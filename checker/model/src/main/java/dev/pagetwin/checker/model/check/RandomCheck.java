package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.report.RunPage;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.PresetSelection;
import dev.pagetwin.checker.model.explain.Hunt;
import dev.pagetwin.checker.model.random.BatchWorkers;
import dev.pagetwin.checker.model.random.KnownScenario;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.bulk.BulkCheck;
import dev.pagetwin.checker.model.random.cluster.ClusterWorkers;
import dev.pagetwin.checker.model.report.CheckJson;
import dev.pagetwin.checker.model.report.CheckReport;
import dev.pagetwin.checker.model.report.CheckReport.Diverged;
import dev.pagetwin.checker.model.report.CheckText;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.Replayed;
import dev.pagetwin.checker.model.report.html.RunPages;
import dev.pagetwin.checker.model.report.html.Throughput;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.DesignOutput;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.coverage.Coverage;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Checks a design: executes the {@link RunSchedule}, and shrinks its first failure. */
public final class RandomCheck {
    /** The default budget is so many steps for each preset that applies, but at least {@link #MIN_STEPS}. */
    private static final long STEPS_PER_PRESET = 1_600;

    private static final long MIN_STEPS = 120_000;
    private static final long STEPS_FOR_C = 100_000;

    /** A design that changes core mm has far more code to test than hooks have. */
    private static final long STEPS_FOR_CORE_MM = 300_000;

    /** The steps of each extension of a search: to complete the coverage, or to find a clearer failure. */
    private static final long EXTENSION = 5_000;

    private static final int MOST_EXTENSIONS = 60;

    private final @Nullable Design given;
    private final Design design;
    private final Compare compare;
    private final Settings settings;
    private final RunContext context;
    private final Throughput throughput = new Throughput();
    private final List<TestResult> tests = new ArrayList<>();
    private final long startNanos = System.nanoTime();
    private final long budgetSteps;
    private final Predicate<RandomSearch.Found> isKnown;
    private long extraSteps;
    private List<String> reviewNotes = List.of();

    /** The signatures of the known failures that the search met and continued past. */
    private final Set<String> known = new ConcurrentSkipListSet<>();

    /**
     * The options that only in-process targets have.
     *
     * @param presets names of presets; empty for all that exercise the design
     * @param counterexamples the directory of the user's files to replay, or null
     * @param resume the directory of a kernel's resumable run, or null
     * @param remote the cluster to search on, or null
     */
    public record Settings(
            List<String> presets,
            @Nullable Path counterexamples,
            @Nullable Path resume,
            boolean verbose,
            @Nullable Remote remote) {
        public static final Settings DEFAULT = new Settings(List.of(), null, null, /* verbose= */ false, null);
    }

    RandomCheck(@Nullable Design given, Compare compare, Settings settings, RunContext context) {
        this(
                given,
                compare,
                settings,
                context,
                found -> context.baseline().accepts(Failures.signature(found.divergence())));
    }

    /** @param isKnown selects the failures that the search continues past */
    public RandomCheck(
            @Nullable Design given,
            Compare compare,
            Settings settings,
            RunContext context,
            Predicate<RandomSearch.Found> isKnown) {
        this.isKnown = isKnown;
        this.given = given;
        this.compare = compare;
        this.design = given == null ? Designs.reference() : given;
        this.settings = settings;
        this.context = context;
        this.budgetSteps = Objects.requireNonNullElse(context.budget().steps(), defaultSteps(design));
    }

    public RunResult run() {
        List<Preset> asked = PresetSelection.of("--preset", settings.presets());
        RunSchedule schedule = new RunSchedule(design, compare, asked, KnownScenario.committed());
        Replayed files = replayFiles();
        RandomSearch search = new RandomSearch(schedule, workers());
        RandomSearch.Found found = search(search, schedule);
        Diverged diverged = found == null ? null : shrink(found);
        boolean testsItself = given == null && settings.presets().isEmpty() && found == null;
        BulkCheck bulk = testsItself ? BulkCheck.run(context.seed(), context.stop(), context.progress()) : null;
        CheckReport report = new CheckReport(
                design.name(),
                context.seed(),
                limit(),
                given == null ? files : withScenarios(files, schedule, search),
                schedule.describeWaves(search.runs()),
                bulk,
                SourceNotes.withLineCoverage(design, notes(asked, search.coverage(), found != null), diverged != null),
                search.rows(),
                search.coverage(),
                diverged,
                System.nanoTime() - startNanos,
                context.stop().requested(),
                SourceNotes.untested(design));
        tests.addAll(report.tests());
        List<String> summary = new ArrayList<>();
        if (settings.verbose()) {
            summary.addAll(CheckText.tables(report));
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

    /** Replays the user's files. Without a design, the committed ones must reproduce their seeded bugs. */
    private Replayed replayFiles() {
        Path directory = settings.counterexamples();
        if (directory == null && given == null) {
            directory = Counterexamples.directory();
        }
        Replays replays =
                Replays.of(directory == null ? List.of() : CexFiles.below(directory), given, compare, context);
        if (!replays.unreadable().isEmpty()) {
            throw new BadInput(replays.unreadable());
        }
        tests.addAll(replays.tests());
        return replays.summary();
    }

    /** Adds the committed scenarios, which are the first runs of the search. */
    private Replayed withScenarios(Replayed files, RunSchedule schedule, RandomSearch search) {
        int replayed = (int) Math.min(search.runs(), schedule.replays());

        Map<String, Integer> skips = new LinkedHashMap<>(files.skips());
        for (KnownScenario scenario : KnownScenario.committed()) {
            String reason = design.skipReason(scenario.preset().bounds());
            if (reason != null) {
                skips.merge(reason, 1, Integer::sum);
            }
        }
        return new Replayed(
                files.files() + replayed,
                files.held() + replayed - search.failedReplays(),
                files.findings(),
                files.bugs(),
                /* onTarget= */ true,
                skips);
    }

    private BatchWorkers workers() {
        Remote remote = settings.remote();
        Integer threads = context.threads();
        if (remote != null) {
            return new ClusterWorkers(remote.cluster(), remote.design(), design, List.copyOf(settings.presets()));
        }
        return BatchWorkers.threads(threads == null ? 1 : threads);
    }

    private RandomSearch.@Nullable Found search(RandomSearch search, RunSchedule schedule) {
        Duration time = context.budget().time();
        RandomSearch.Found found =
                search(search, time == null ? Limit.ofSteps(budgetSteps) : Limit.ofTime(time), this::isNew);
        while (found == null && needsExtension(search)) {
            found = extend(search, schedule);
        }
        if (found != null && !explainsItself(found)) {
            found = Objects.requireNonNullElse(
                    search(search, Limit.ofSteps(EXTENSION), other -> explainsItself(other) && isNew(other)), found);
        }
        known.forEach(signature -> tests.add(TestResult.of("random test", Verdict.FAIL, signature)
                .withSignature(signature)
                .asKnown()));
        return found;
    }

    private RandomSearch.@Nullable Found search(
            RandomSearch search, Limit limit, Predicate<RandomSearch.Found> wanted) {

        try {
            return search.run(context.seed(), limit.or(context.stop()), progressOf(search), wanted);
        } catch (UncheckedIOException e) {
            throw new BadInput("check: cannot continue, " + Output.reason(Objects.requireNonNull(e.getCause())));
        }
    }

    private Progress progressOf(RandomSearch search) {
        return (activity, done, total) -> {
            long steps = search.coverage().steps();
            throughput.at("all presets", steps);
            String text = steps == 0 ? activity : Phrases.count(steps, "step");
            Duration time = context.budget().time();
            if (time == null) {
                context.progress().at(text, steps, budgetSteps + extraSteps);
            } else {
                context.progress().at(text, System.nanoTime() - startNanos, time.toNanos());
            }
        };
    }

    /** A gap in the coverage must not be a matter of the seed, or of the machine's speed. Only {@code --steps} is exact. */
    private boolean needsExtension(RandomSearch search) {
        return context.budget().steps() == null
                && extraSteps < MOST_EXTENSIONS * EXTENSION
                && !context.stop().requested()
                && !(CheckReport.neverReached(search.rows(), search.coverage(), given != null)
                                .isEmpty()
                        && search.coverage().conditionsNeverMet().isEmpty());
    }

    /** Goes on in the small presets that have an operation that never ran. For any other gap, goes on as before. */
    private RandomSearch.@Nullable Found extend(RandomSearch search, RunSchedule schedule) {
        extraSteps += EXTENSION;
        List<String> missing = CheckReport.neverReached(search.rows(), search.coverage(), given != null);
        List<Preset> presets = schedule.presets().stream()
                .filter(preset ->
                        preset.isTiny() && !Collections.disjoint(CheckReport.operationsOf(preset.name()), missing))
                .toList();
        if (presets.isEmpty()) {
            return search(search, Limit.ofSteps(EXTENSION), this::isNew);
        }
        RandomSearch directed =
                new RandomSearch(new RunSchedule(design, compare, presets, List.of()), BatchWorkers.threads(1));
        RandomSearch.Found found = directed.run(
                context.seed() + extraSteps,
                Limit.ofSteps(EXTENSION).or(context.stop()),
                progressOf(search),
                this::isNew);
        search.add(directed);
        return found;
    }

    /** A broken property or an exception says more than a mere difference of the states. */
    private static boolean explainsItself(RandomSearch.Found found) {
        return !found.divergence().broken().isEmpty() || found.divergence().failure() == FailureClass.CRASH;
    }

    private boolean isNew(RandomSearch.Found found) {
        if (isKnown.test(found)) {
            known.add(Failures.signature(found.divergence()));
            return false;
        }
        return true;
    }

    private Diverged shrink(RandomSearch.Found found) {
        context.progress()
                .at("shrinking a failure of " + Phrases.count(found.ops().size(), "step"), 0, Long.MAX_VALUE);
        Counterexample cex = new Hunt(context.seed(), context.stop()).design(design, compare, found);
        DesignOutput.show(cex.bounds(), design, cex.compare(), cex.ops());
        String signature = Failures.signature(found.divergence());
        tests.add(
                0,
                Failures.found(cex, RecordedRun.of(cex, design), SourceNotes.description(design, cex), context)
                        .withSignature(signature));

        return new Diverged(found.preset().name(), cex.id() + Counterexamples.ENDING, cex);
    }

    private static long defaultSteps(Design design) {
        if (design.stepCost() > 1) {
            // A step of C costs several times as much. This is enough for each size of wave.
            return STEPS_FOR_C;
        }
        int presets = DesignPresets.applying(Presets.DEFAULT, design).size();
        return design.hasOnlyHooks() ? Math.max(MIN_STEPS, STEPS_PER_PRESET * presets) : STEPS_FOR_CORE_MM;
    }

    private List<String> notes(List<Preset> asked, Coverage coverage, boolean failed) {
        List<String> notes = new ArrayList<>();

        if (extraSteps > 0) {
            notes.add(String.format(
                    Locale.ROOT, "ran %,d steps past the budget because coverage was incomplete", extraSteps));
        }
        notes.addAll(DesignPresets.notes(asked, design));
        reviewNotes = coverage.reviewNotes();
        notes.addAll(reviewNotes);
        List<String> differing = coverage.differing();
        if (!differing.isEmpty() && !failed) {
            notes.add("chooses otherwise than the reference in " + Phrases.first(3, differing) + "; see --strict");
        }
        return notes;
    }

    /** The broken rules that only ask for review. Ask after the run. */
    public List<String> reviewNotes() {
        return reviewNotes;
    }

    private String limit() {
        Duration time = context.budget().time();
        if (time == null) {
            return String.format(Locale.ROOT, "%,d steps", budgetSteps);
        }
        long millis = time.toMillis();
        return millis % 1000 == 0 ? millis / 1000 + " s" : millis + " ms";
    }
}
