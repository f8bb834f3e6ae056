package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.BudgetOptions;
import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.Converters;
import dev.pagetwin.checker.cli.options.Names;
import dev.pagetwin.checker.cli.options.Reports;
import dev.pagetwin.checker.cli.options.SeedOptions;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.Minimal;
import dev.pagetwin.checker.model.check.ReplayPages;
import dev.pagetwin.checker.model.explain.SeededBugSearch;
import dev.pagetwin.checker.model.explain.SeededBugSearch.SearchedBug;
import dev.pagetwin.checker.model.report.HuntReport;
import dev.pagetwin.checker.model.report.Locations;
import dev.pagetwin.checker.model.report.ReplayCommands;
import dev.pagetwin.checker.model.report.html.HuntPage;
import dev.pagetwin.checker.model.report.html.Throughput;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Hunted;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicReference;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Tests the checker itself: a seeded bug that is found counts as a passed test. */
@CommandLine.Command(
        name = "hunt",
        hidden = true,
        header = "Find seeded bugs by random search and shrink them.",
        description = "Searches until a run violates the property that the bug is expected to violate.",
        footer = {"", "Examples:", "  pagetwin hunt --all --seed 1", "  pagetwin hunt unuse-forgets-restore --out found"
        })
final class HuntCommand extends Command {
    private static final Duration DEFAULT_TIME_PER_BUG = Duration.ofSeconds(60);

    @Parameters(
            paramLabel = "BUG",
            arity = "0..*",
            completionCandidates = Names.OfBugs.class,
            description = "Seeded bugs; see pagetwin list bugs.")
    private List<String> names = new ArrayList<>();

    @Option(names = "--all", description = "All seeded bugs.")
    private boolean allBugs;

    @ArgGroup
    private BudgetOptions budgetOptions = new BudgetOptions();

    @Mixin
    private SeedOptions seedOptions = new SeedOptions();

    @Option(
            names = "--compare",
            paramLabel = "WHAT",
            converter = Converters.Comparison.class,
            description = "state (all internal state) or results (only values visible to callers). Default: set per "
                    + "bug.")
    private @Nullable Compare compare;

    @Option(names = "--out", paramLabel = "DIR", description = "Write each counterexample to this directory.")
    private @Nullable Path out;

    @Option(
            names = "--bless",
            description = "Update committed counterexamples that are missing or longer. Prose is kept if the steps "
                    + "are unchanged.")
    private boolean bless;

    @Mixin
    private Reports reports = new Reports();

    private final Throughput throughput = new Throughput();

    /**
     * @throws BadInput if a bug is unknown, an option does not apply, or not exactly one of names and {@code --all} is
     *     given
     */
    @Override
    public Integer call() {
        stopGracefullyOnSignal();
        // These options come with the Reports mixin, but make no sense for this command.
        rejectOptions("with hunt", "--baseline", "--record-baseline", "--bisect");
        List<SeededBug> bugs = selectedBugs();
        return reports.run(
                this,
                budgetOptions.budget(),
                seedOptions.seed(),
                /* threads= */ null,
                out,
                context -> huntAll(bugs, context.progress()));
    }

    private List<SeededBug> selectedBugs() {
        if (allBugs && names.isEmpty()) {
            return SeededBugs.ALL;
        }
        if (!allBugs && !names.isEmpty()) {
            return names.stream()
                    .distinct()
                    .map(name -> Names.bug(/* where= */ "hunt", name))
                    .toList();
        }
        throw new BadInput("hunt: expected the names of bugs, or --all; see pagetwin list bugs");
    }

    private RunResult huntAll(List<SeededBug> bugs, Progress display) {
        CounterexampleUpdater updater = bless ? new CounterexampleUpdater(Counterexamples.directory(), bugs) : null;
        HuntResults results = new HuntResults(bugs, throughput);
        results.countSteps(0);
        for (int i = 0; i < bugs.size(); i++) {
            SeededBug bug = bugs.get(i);
            String label = (i + 1) + " of " + bugs.size() + ", " + bug.id();
            long startNanos = System.nanoTime();
            SearchedBug search = findAndShrink(bug, progressOfSearch(label, startNanos, display));
            long nanos = System.nanoTime() - startNanos;
            results.countSteps(search.stepsSearched());

            Counterexample cex = search.counterexample();
            if (cex != null) {
                Path file = writeCounterexample(bug, cex);
                List<String> notes = new ArrayList<>();
                if (file != null) {
                    notes.add("written");
                }
                if (updater != null) {
                    notes.add(blessAndDescribe(updater, bug, cex));
                }
                results.addFound(new HuntReport.Row(search, String.join("; ", notes), nanos), cex, file);
            } else if (stop().shouldStop()) {
                // Ctrl-C: this bug and the remaining ones are reported as interrupted.
                break;
            } else {
                results.addMissed(new HuntReport.Row(search, "", nanos));
            }
        }
        return results.finish(seedOptions.seed());
    }

    private SearchedBug findAndShrink(SeededBug bug, Progress progress) {
        Compare comparison = compare == null ? bug.compare() : compare;
        return new SeededBugSearch(seedOptions.seed(), stop())
                .findAndShrink(bug, comparison, budgetOptions.limit(DEFAULT_TIME_PER_BUG), progress);
    }

    /** Shows the share of the allowed steps or, if those are unlimited, of the allowed time. */
    private Progress progressOfSearch(String label, long startNanos, Progress display) {
        long budgetNanos = budgetOptions.time(DEFAULT_TIME_PER_BUG).toNanos();
        return (_, steps, maxSteps) -> {
            String text = String.format(Locale.ROOT, "%s, %,d steps", label, steps);
            boolean stepsAreUnlimited = maxSteps == Long.MAX_VALUE;
            if (stepsAreUnlimited) {
                display.at(text, System.nanoTime() - startNanos, budgetNanos);
            } else {
                display.at(text, steps, maxSteps);
            }
        };
    }

    private @Nullable Path writeCounterexample(SeededBug bug, Counterexample cex) {
        Path directory = out != null ? out : reports.html();
        if (directory == null) {
            return null;
        }
        Path file =
                Output.freeName(directory.resolve(bug.id() + Counterexamples.EXTENSION), Counterexamples.print(cex));
        boolean wasWritten = tryWriteCounterexample(file, cex, reports.json());
        return wasWritten ? file : null;
    }

    private String blessAndDescribe(CounterexampleUpdater updater, SeededBug bug, Counterexample cex) {
        boolean isShrinkingUnfinished = cex.minimal().claim() == Minimal.Claim.UNFINISHED;
        if (isShrinkingUnfinished && stop().shouldStop()) {
            // After Ctrl-C, the counterexample may be far longer than necessary.
            return "not blessed: interrupted";
        }
        // If writing fails, tryWrite catches and reports the error, and the note stays "not written".
        AtomicReference<String> note = new AtomicReference<>("not written");
        root().tryWrite(() -> note.set(updater.update(bug, cex)));
        return note.get();
    }

    /** Collects the searches, each as a table row and a test result. */
    private static final class HuntResults {
        private final List<SeededBug> bugs;

        private final List<HuntReport.Row> rows = new ArrayList<>();
        private final List<TestResult> tests = new ArrayList<>();

        private final Throughput throughput;

        private long totalSteps;

        HuntResults(List<SeededBug> bugs, Throughput throughput) {
            this.bugs = bugs;
            this.throughput = throughput;
        }

        void countSteps(long steps) {
            totalSteps += steps;
            throughput.recordSample("all bugs", totalSteps);
        }

        void addFound(HuntReport.Row row, Counterexample cex, @Nullable Path file) {
            rows.add(row);
            SeededBug bug = row.search().bug();
            String summary = cex.divergence().summary();
            TestResult test = ModelVerdicts.judge(new Hunted(bug.id(), /* found= */ true, summary));
            tests.add(file == null ? test : withLinksTo(file, test, bug, cex));
        }

        private static TestResult withLinksTo(Path file, TestResult test, SeededBug bug, Counterexample cex) {
            String replayCommand = ReplayCommands.forCexFile(
                    cex, bug.design(), file.toAbsolutePath().normalize().toString());
            return test.withCounterexample(file)
                    .withLocation(Locations.of(cex, file.toString()))
                    .withHtml(ReplayPages.ofFailure(cex, bug.design(), replayCommand));
        }

        void addMissed(HuntReport.Row row) {
            rows.add(row);
            SearchedBug search = row.search();
            String preset = search.bug().preset();
            String reason = "not found in " + search.stepsSearched() + " random steps in " + preset;
            tests.add(testOfMissedBug(search.bug().id(), reason));
        }

        private static TestResult testOfMissedBug(String bugId, String reason) {
            return ModelVerdicts.judge(new Hunted(bugId, /* found= */ false, reason));
        }

        /** The bugs that have no row yet are reported as interrupted. */
        RunResult finish(long randomSeed) {
            List<String> interruptedIds = bugs.subList(rows.size(), bugs.size()).stream()
                    .map(SeededBug::id)
                    .toList();
            HuntReport report = new HuntReport(randomSeed, rows, interruptedIds);
            interruptedIds.forEach(id -> tests.add(testOfMissedBug(id, "interrupted")));
            return new RunResult(
                    tests, report.lines(), report.conclusion(), report.json(), HuntPage.of(report, throughput));
        }
    }
}
