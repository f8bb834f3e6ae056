package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.BudgetOptions;
import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.Converters;
import dev.pagetwin.checker.cli.options.Names;
import dev.pagetwin.checker.cli.options.Reports;
import dev.pagetwin.checker.cli.options.SeedOptions;
import dev.pagetwin.checker.common.report.RunPage;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.Minimal;
import dev.pagetwin.checker.model.check.FailureResults;
import dev.pagetwin.checker.model.explain.SeededBugSearch;
import dev.pagetwin.checker.model.report.HuntReport;
import dev.pagetwin.checker.model.report.Locations;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.ReplayCommands;
import dev.pagetwin.checker.model.report.html.CexPage;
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

/**
 * {@code pagetwin hunt}: a command for maintainers, which tests the checker itself. A seeded bug is a deliberately
 * faulty variant of the implementation. For each bug, the command runs a random search for a counterexample, which is a
 * sequence of steps that exposes the bug. It then shrinks the counterexample to as few steps as it can. A bug that is
 * found counts as a passed test.
 *
 * <p>The repository has a counterexample file for each bug. With {@code --bless}, {@link CounterexampleUpdater} updates
 * these files from the results.
 */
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

    /** Samples of the steps taken over time, for the HTML report. */
    private final Throughput throughput = new Throughput();
    /** One result for each bug that has been searched for so far. */
    private final List<TestResult> tests = new ArrayList<>();

    /** The random steps taken for all bugs so far. */
    private long totalSteps;

    /**
     * @throws BadInput if a bug is unknown, an option does not apply, or not exactly one of names and {@code --all} is
     *     given
     */
    @Override
    public Integer call() {
        stopGracefullyOnSignal();
        // These two options come with the Reports mixin, but make no sense for this command, so refuse them.
        rejectOptions(/* mode= */ "with hunt", "--baseline", "--bisect");
        List<SeededBug> bugs = selectedBugs();
        // reports.run calls the lambda with a progress display, writes the reports, and returns the exit code.
        return reports.run(
                this,
                budgetOptions.budget(),
                seedOptions.seed(),
                /* threads= */ null,
                out,
                context -> huntAll(bugs, context.progress()));
    }

    /** Searches for each bug in turn. After Ctrl-C, the remaining bugs are reported as interrupted. */
    private RunResult huntAll(List<SeededBug> bugs, Progress reporter) {
        CounterexampleUpdater updater = bless ? new CounterexampleUpdater(Counterexamples.directory(), bugs) : null;
        List<HuntReport.Row> rows = new ArrayList<>();
        // Take the first sample, at zero steps.
        throughput.recordSample("all bugs", /* total= */ 0);
        for (SeededBug bug : bugs) {
            String label = (rows.size() + 1) + " of " + bugs.size() + ", " + bug.id();
            HuntReport.Row row = huntBug(bug, label, updater, reporter);
            boolean wasFound = row.search().counterexample() != null;
            if (!wasFound && stop().shouldStop()) {
                // This search was cut short, so the bug gets no row and counts as unsearched.
                break;
            }
            rows.add(row);
        }
        List<String> unsearched = bugs.subList(rows.size(), bugs.size()).stream()
                .map(SeededBug::id)
                .toList();
        HuntReport report = new HuntReport(seedOptions.seed(), rows, unsearched);
        unsearched.forEach(id -> tests.add(resultOfMissedBug(id, "interrupted")));
        // The HTML report links to the counterexample of each bug that was found.
        List<RunPage.Found> links = rows.stream()
                .flatMap(row -> FailureResults.linksToPage(row.search().counterexample()).stream())
                .toList();
        // The last argument builds the HTML report on demand, from the final line of the command's output.
        return new RunResult(
                tests,
                report.lines(),
                report.conclusion(),
                report.json(),
                lastLine -> HuntPage.of(report, links, throughput).html(lastLine));
    }

    /** The bugs that the command line selects. */
    private List<SeededBug> selectedBugs() {
        boolean hasNames = !names.isEmpty();
        // Exactly one of --all and a list of names must be given.
        if (allBugs == hasNames) {
            throw new BadInput("hunt: expected the names of bugs, or --all; see pagetwin list bugs");
        }
        if (allBugs) {
            return SeededBugs.ALL;
        }
        List<SeededBug> bugs = new ArrayList<>();
        for (String name : names.stream().distinct().toList()) {
            bugs.add(Names.bug(/* where= */ "hunt", name));
        }
        return bugs;
    }

    /**
     * Searches for one bug, adds its result to {@link #tests}, and returns its row of the report.
     *
     * @param label the text for the progress display
     * @param updater null without {@code --bless}
     */
    private HuntReport.Row huntBug(
            SeededBug bug, String label, @Nullable CounterexampleUpdater updater, Progress reporter) {
        long startNanos = System.nanoTime();
        Compare comparison = compare == null ? bug.compare() : compare;
        SeededBugSearch search = new SeededBugSearch(seedOptions.seed(), stop());
        // Run random steps until the bug shows or the budget is used up, and shrink the failing run.
        SeededBugSearch.SearchedBug searched = search.findAndShrink(
                bug, comparison, budgetOptions.limit(DEFAULT_TIME_PER_BUG), progressOfBug(label, startNanos, reporter));
        long nanos = System.nanoTime() - startNanos;
        totalSteps += searched.stepsSearched();
        throughput.recordSample("all bugs", totalSteps);
        Counterexample cex = searched.counterexample();
        // Notes for the report, which say whether the counterexample was written, and what --bless has done with it.
        List<String> fileNotes = new ArrayList<>();
        if (cex != null) {
            Path file = writeCounterexample(bug, cex);
            if (file != null) {
                fileNotes.add("written");
            }
            tests.add(resultOfFoundBug(bug, cex, file));
            if (updater != null) {
                fileNotes.add(tryUpdateCommitted(updater, bug, cex));
            }
        } else if (!stop().shouldStop()) {
            // The preset is the named configuration of the model in which the search has run.
            String reason = "not found in " + searched.stepsSearched() + " random steps in " + bug.preset();
            tests.add(resultOfMissedBug(bug.id(), reason));
        }
        return new HuntReport.Row(searched, String.join("; ", fileNotes), nanos);
    }

    /** Writes to the directory of {@code --out}, or else of {@code --html}. Returns null if no file was written. */
    private @Nullable Path writeCounterexample(SeededBug bug, Counterexample cex) {
        Path directory = out != null ? out : reports.html();
        if (directory == null) {
            return null;
        }
        Path file = directory.resolve(bug.id() + Counterexamples.EXTENSION);
        boolean wasWritten = tryWriteCounterexample(file, cex, reports.json());
        return wasWritten ? file : null;
    }

    /** The test result for a bug that was not found. */
    private static TestResult resultOfMissedBug(String bugId, String reason) {
        return ModelVerdicts.judge(new Hunted(bugId, /* found= */ false, reason));
    }

    /** The test result for a bug that was found, with links to its counterexample if that is in a file. */
    private static TestResult resultOfFoundBug(SeededBug bug, Counterexample cex, @Nullable Path file) {
        // The divergence is the first difference between the faulty implementation and the specification.
        TestResult test = ModelVerdicts.judge(
                new Hunted(bug.id(), /* found= */ true, cex.divergence().summary()));
        if (file == null) {
            return test;
        }
        String replayCommand = ReplayCommands.forCexFile(
                cex, bug.design(), file.toAbsolutePath().normalize().toString());
        // To build the HTML page, the steps must run again with every state recorded. So it is built only on demand.
        return test.withCounterexample(file)
                .withLocation(Locations.of(cex, file.toString()))
                .withHtml(() -> CexPage.ofFailure(cex, RecordedRun.of(cex, bug.design()), bug.design(), replayCommand)
                        .html());
    }

    /** Updates the bug's counterexample file in the repository, and returns a status for the report. */
    private String tryUpdateCommitted(CounterexampleUpdater updater, SeededBug bug, Counterexample cex) {
        // UNFINISHED means that shrinking has stopped early. After Ctrl-C, such a counterexample may be far longer than
        // necessary, and must not be committed.
        boolean shrinkingWasInterrupted = cex.minimal().claim() == Minimal.Claim.UNFINISHED && stop().shouldStop();
        if (shrinkingWasInterrupted) {
            return "not blessed: interrupted";
        }
        // root() is the top-level command. Its tryWrite runs the lambda, and reports the error if writing fails. The
        // status then stays "not written".
        AtomicReference<String> status = new AtomicReference<>("not written");
        root().tryWrite(() -> status.set(updater.update(bug, cex)));
        return status.get();
    }

    /**
     * Returns the progress listener for one bug's search. It shows how many of the allowed steps have been taken. If
     * the steps are unlimited, it shows how much of the allowed time has passed.
     */
    private Progress progressOfBug(String label, long startNanos, Progress reporter) {
        long budgetNanos = budgetOptions.time(DEFAULT_TIME_PER_BUG).toNanos();
        return (activity, steps, maxSteps) -> {
            String text = String.format(Locale.ROOT, "%s, %,d steps", label, steps);
            boolean stepsAreUnlimited = maxSteps == Long.MAX_VALUE;
            if (stepsAreUnlimited) {
                reporter.at(text, System.nanoTime() - startNanos, budgetNanos);
            } else {
                reporter.at(text, steps, maxSteps);
            }
        };
    }
}
