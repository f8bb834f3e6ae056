package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.common.report.RunPage;
import dev.pagetwin.checker.common.report.RunReport;
import dev.pagetwin.checker.common.result.RunHtml;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.Minimal;
import dev.pagetwin.checker.model.coverage.Coverage;
import dev.pagetwin.checker.model.explain.SeededBugSearch;
import dev.pagetwin.checker.model.report.CheckReport;
import dev.pagetwin.checker.model.report.CoreReport;
import dev.pagetwin.checker.model.report.HuntReport;
import dev.pagetwin.checker.model.report.OptimisedCodeReport;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.ReplaySummary;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;

/** Fixtures for HTML report tests. */
public final class Pages {
    private static final Path COMMITTED = Path.of(System.getProperty("pagetwin.root", ".."), "counterexamples");

    private Pages() {}

    /** The committed counterexamples of all seeded bugs. */
    public static List<Counterexample> committed() throws Exception {
        List<Counterexample> counterexamples = new ArrayList<>();
        try (Stream<Path> files = Files.walk(COMMITTED)) {
            for (Path file : files.filter(f -> f.toString().endsWith(Counterexamples.EXTENSION))
                    .filter(f ->
                            !f.startsWith(COMMITTED.resolve("syscalls")) && !f.startsWith(COMMITTED.resolve("fixed")))
                    .sorted()
                    .toList()) {
                counterexamples.add(Counterexamples.load(file));
            }
        }
        return counterexamples;
    }

    /** A committed counterexample. */
    public static Counterexample of(String bug) throws Exception {
        return Counterexamples.load(bug(bug).file());
    }

    static Design design(Counterexample cex) {
        return bug(Objects.requireNonNull(cex.bug())).design();
    }

    private static SeededBug bug(String id) {
        return Objects.requireNonNull(SeededBugs.named(id));
    }

    /** The HTML report of a counterexample. */
    public static String page(Counterexample cex) {
        Design design = design(cex);
        return CexPage.ofFailure(cex, RecordedRun.of(cex, design), design, "pagetwin replay " + cex.id())
                .html();
    }

    /** The HTML report of a search that found three bugs and missed one. */
    public static RunPage hunt() throws Exception {
        List<HuntReport.Row> rows = new ArrayList<>();
        for (String id : List.of("unuse-forgets-restore", "free-keeps-flag", "swap-free-before-restore")) {
            Counterexample cex = of(id);
            rows.add(new HuntReport.Row(
                    new SeededBugSearch.SearchedBug(bug(id), 1234, cex, cex.ops()), "", 1_500_000_000));
        }
        rows.add(new HuntReport.Row(
                new SeededBugSearch.SearchedBug(bug("split-forgets-tail-flag"), 9, null, List.of()), "", 1_000_000));
        Throughput throughput = new Throughput();
        throughput.recordSample("all bugs", 0);
        throughput.recordSample("all bugs", 3711);
        return index("hunt", HuntPage.of(new HuntReport(1, rows, List.of()), throughput));
    }

    /** The HTML report of a check of one step. */
    public static RunPage check() {
        Coverage coverage = new Coverage();
        coverage.addOperationCounts("mmap", /* completed= */ 1, /* failed= */ 0, Map.of());
        CheckReport report = new CheckReport(
                "mte",
                0,
                "0 steps",
                /* budgetNeeded= */ null,
                new ReplaySummary(0, 0, List.of(), Map.of(), /* ranOnChosenDesign= */ false, Map.of()),
                "none",
                "nothing",
                null,
                CoreReport.NONE,
                OptimisedCodeReport.NONE,
                List.of("a note"),
                List.of(),
                coverage,
                null,
                0,
                /* interrupted= */ false,
                List.of(),
                /* endedAtLeftover= */ false);
        return index("check", CheckPage.of(report, /* hasFailures= */ false, new Throughput()));
    }

    /** An index with a test of each verdict. */
    private static RunPage index(String command, RunHtml statistics) {
        List<TestResult> tests = Stream.of(Verdict.values())
                .map(verdict -> TestResult.of("counterexamples/mte/swap/" + verdict + ".cex", verdict, "a message"))
                .toList();
        RunResult result = new RunResult(tests, List.of(), /* conclusion= */ "", /* json= */ null, statistics);
        List<RunPage.Row> rows = tests.stream()
                .map(test -> new RunPage.Row(test, "a.html", "a.cex"))
                .toList();
        return new RunPage(command, result, rows, new RunReport(command, result).json());
    }

    /** A copy with another title, description and root cause. */
    public static Counterexample described(Counterexample cex, String title, List<String> description, String why) {
        return cex.withIdAndTitle(cex.id(), title).withDescription(description, why);
    }

    /** An unshrunk run: at least this many random steps before swapoff may start, then on to the divergence. */
    public static Counterexample longRun(int min) {
        SeededBug bug = bug("unuse-forgets-restore");
        Preset preset = Objects.requireNonNull(Presets.named("fork+swapoff"));
        List<Op> alphabet = preset.alphabet().stream().flatMap(List::stream).toList();
        for (long seed = 1; ; seed++) {
            Random random = new Random(seed);
            Twin twin = new Twin(preset.bounds(), bug.design(), Compare.STATE, RunObserver.NONE);
            List<Op> ops = new ArrayList<>();
            List<Result> results = new ArrayList<>();
            while (ops.size() < min + 200) {
                boolean calm = ops.size() < min;
                List<Op> possible = alphabet.stream()
                        .filter(op -> op.guard(twin.machine()) == null && !(calm && op instanceof Swapoff))
                        .toList();
                Op op = possible.get(random.nextInt(possible.size()));
                ops.add(op);
                Divergence divergence = twin.step(op);
                results.add(twin.result());
                if (divergence != null) {
                    Run run = new Run(ops, results, divergence);
                    return Counterexample.ofFailingRun(
                                    "long-run",
                                    bug.design().name(),
                                    preset.name(),
                                    preset.bounds(),
                                    Compare.STATE,
                                    run,
                                    new Minimal(ops.size(), null, Minimal.Claim.UNFINISHED),
                                    "seed " + seed)
                            .withBug(bug.id());
                }
            }
        }
    }
}
