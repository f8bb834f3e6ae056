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
import dev.pagetwin.checker.model.check.Failures;
import dev.pagetwin.checker.model.explain.Hunt;
import dev.pagetwin.checker.model.report.FailureAdvice;
import dev.pagetwin.checker.model.report.HuntReport;
import dev.pagetwin.checker.model.report.Locations;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.checker.model.report.html.RunPages;
import dev.pagetwin.checker.model.report.html.Throughput;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Hunted;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code pagetwin hunt}. */
@CommandLine.Command(
        name = "hunt",
        hidden = true,
        header = "Find seeded bugs by random search and shrink them.",
        description = "Searches until a run violates the property that the bug is expected to violate.",
        footer = {"", "Examples:", "  pagetwin hunt --all --seed 1", "  pagetwin hunt unuse-forgets-restore --out found"
        })
final class HuntCommand extends Command {
    private static final Duration DEFAULT = Duration.ofSeconds(60);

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
    private final List<TestResult> tests = new ArrayList<>();
    private long taken;

    /**
     * @throws BadInput if a bug is unknown, an option does not apply, or not exactly one of names and {@code --all} is
     *     given
     */
    @Override
    public Integer call() {
        pollsStop();
        reject("with hunt", "--baseline", "--bisect");
        List<SeededBug> bugs = bugs();
        return reports.run(
                this, budgetOptions.budget(), seedOptions.seed(), null, out, context -> hunt(bugs, context.progress()));
    }

    private RunResult hunt(List<SeededBug> bugs, Progress reporter) {
        Bless blessing = bless ? new Bless(Counterexamples.directory(), bugs) : null;
        List<HuntReport.Row> rows = new ArrayList<>();
        throughput.at("all bugs", 0);
        for (SeededBug bug : bugs) {
            String label = (rows.size() + 1) + " of " + bugs.size() + ", " + bug.id();
            HuntReport.Row row = row(bug, label, blessing, reporter);
            if (row.caught().counterexample() == null && stop().requested()) {
                break;
            }
            rows.add(row);
        }
        List<String> left = bugs.subList(rows.size(), bugs.size()).stream()
                .map(SeededBug::id)
                .toList();
        HuntReport report = new HuntReport(seedOptions.seed(), rows, left);
        left.forEach(id -> tests.add(ModelVerdicts.judge(new Hunted(id, /* found= */ false, "interrupted"))));
        List<RunPage.Found> links = rows.stream()
                .flatMap(row -> Failures.link(row.caught().counterexample()).stream())
                .toList();
        return new RunResult(
                tests,
                report.lines(),
                report.conclusion(),
                report.json(),
                last -> RunPages.of(report, links, throughput).html(last));
    }

    private List<SeededBug> bugs() {
        if (allBugs == !names.isEmpty()) {
            throw new BadInput("hunt: expected the names of bugs, or --all; see pagetwin list bugs");
        }
        if (allBugs) {
            return SeededBugs.ALL;
        }
        List<SeededBug> bugs = new ArrayList<>();
        for (String name : names.stream().distinct().toList()) {
            bugs.add(Names.bug("hunt", name));
        }
        return bugs;
    }

    private HuntReport.Row row(SeededBug bug, String label, @Nullable Bless blessing, Progress reporter) {
        long startNanos = System.nanoTime();
        Compare comparison = compare == null ? bug.compare() : compare;
        Hunt.Detected caught = new Hunt(seedOptions.seed(), stop())
                .bug(bug, comparison, budgetOptions.limit(DEFAULT), progress(label, startNanos, reporter));
        long nanos = System.nanoTime() - startNanos;
        taken += caught.steps();
        throughput.at("all bugs", taken);
        Counterexample cex = caught.counterexample();
        List<String> files = new ArrayList<>();
        if (cex != null) {
            TestResult test = ModelVerdicts.judge(
                    new Hunted(bug.id(), /* found= */ true, cex.divergence().summary()));
            Path directory = out != null ? out : reports.html();
            Path file = directory == null ? null : directory.resolve(bug.id() + Counterexamples.EXTENSION);
            if (file != null && tryWrite(file, cex, reports.json())) {
                files.add("written");
                String replay = FailureAdvice.replayCommand(
                        cex, bug.design(), file.toAbsolutePath().normalize().toString());
                test = test.withCounterexample(file)
                        .withLocation(Locations.of(cex, file.toString()))
                        .withHtml(() -> CexPage.ofFailure(cex, RecordedRun.of(cex, bug.design()), bug.design(), replay)
                                .html());
            }
            tests.add(test);
        } else if (!stop().requested()) {
            tests.add(ModelVerdicts.judge(new Hunted(
                    bug.id(),
                    /* found= */ false,
                    "not found in " + caught.steps() + " random steps in " + bug.preset())));
        }
        if (cex != null && blessing != null) {
            boolean cut = cex.minimal().claim() == Minimal.Claim.UNFINISHED && stop().requested();
            files.add(cut ? "not blessed: interrupted" : blessed(blessing, bug, cex));
        }
        return new HuntReport.Row(caught, String.join("; ", files), nanos);
    }

    private String blessed(Bless blessing, SeededBug bug, Counterexample cex) {
        String[] outcome = {"not written"};
        root().tryWrite(() -> outcome[0] = blessing.bless(bug, cex));
        return outcome[0];
    }

    private Progress progress(String label, long startNanos, Progress reporter) {
        long nanos = budgetOptions.time(DEFAULT).toNanos();
        return (activity, steps, max) -> reporter.at(
                String.format(Locale.ROOT, "%s, %,d steps", label, steps),
                max == Long.MAX_VALUE ? System.nanoTime() - startNanos : steps,
                max == Long.MAX_VALUE ? nanos : max);
    }
}
