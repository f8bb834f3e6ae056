package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.report.JunitXml;
import dev.pagetwin.checker.common.report.Ktap;
import dev.pagetwin.checker.common.report.RunReport;
import dev.pagetwin.checker.common.report.Sarif;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.check.EarlyFailures;
import dev.pagetwin.checker.model.check.FailureResults;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Option;

/**
 * Runs the work of a command, and reports its verdict: PASS, FAIL or INCONCLUSIVE. This picocli mixin also holds the
 * options for report files and exit codes.
 *
 * <p>The <em>baseline</em> is an optional file that lists known failures. A known failure does not fail the run.
 *
 * <p>A command passes its work to {@link #run}, which:
 * <ol>
 *   <li>checks that the outputs are writable, and reads the baseline;
 *   <li>runs the work with a progress display, and marks the known failures in its result;
 *   <li>writes the report files and, unless interrupted, records the baseline if that file does not exist yet;
 *   <li>prints the result, and returns the exit code.
 * </ol>
 */
public final class Reports {
    private static final Path CURRENT_DIRECTORY = Path.of("");

    @Option(
            names = "--baseline",
            paramLabel = "FILE",
            description = "Accept the failures listed in FILE. If it does not exist, record them there.")
    private @Nullable Path baseline;

    @Option(
            names = "--bisect",
            description = "Exit codes for git bisect run: 0 good, 1 bad, 125 cannot be tested, 128 stop.")
    private boolean bisect;

    @Option(names = "--json", description = "Print results as JSON.")
    private boolean json;

    @Option(names = "--ktap", paramLabel = "FILE", description = "Write results as KTAP.")
    private @Nullable Path ktap;

    @Option(names = "--junit-xml", paramLabel = "FILE", description = "Write results as JUnit XML.")
    private @Nullable Path junit;

    @Option(names = "--sarif", paramLabel = "FILE", description = "Write failures as SARIF 2.1.0.")
    private @Nullable Path sarif;

    @Option(names = "--html", paramLabel = "DIR", description = "Write an HTML report, starting at DIR/index.html.")
    private @Nullable Path html;

    public boolean json() {
        return json;
    }

    public @Nullable Path html() {
        return html;
    }

    /**
     * Runs the work, reports its results and returns the exit code.
     *
     * @param budget how long the work may search
     * @param threads the value of {@code --threads}, or null for the default
     * @param out the directory for the work's files, or null for the current directory
     * @throws BadInput if an output is not writable, or the baseline is unusable. Also if the work rejects its input,
     *     unless {@code --bisect} is given
     * @throws Unsupported if the work meets a limit of pagetwin, unless {@code --bisect} is given
     */
    public int run(
            Command command,
            Budget budget,
            long seed,
            @Nullable Integer threads,
            @Nullable Path out,
            Function<RunContext, RunResult> work) {
        command.stopGracefullyOnSignal();
        checkWritable(out);
        String name = command.name();
        Baseline knownFailures = readBaseline(command);
        RunContext context;
        RunResult result;
        boolean wasInterrupted;
        try (ProgressReporter display = command.progressReporter(name)) {
            // The work may print its verdict early: a check of a kernel does so before a slow build.
            EarlyVerdictPrinter progress = new EarlyVerdictPrinter(display, command.err());
            context = new RunContext(
                    budget,
                    seed,
                    threads,
                    out == null ? CURRENT_DIRECTORY : out,
                    html != null,
                    progress,
                    command.stop(),
                    knownFailures,
                    command.root()::addWriteError);
            result = knownFailures.markKnownFailures(runCatchingReferenceBugs(work, context));
            // A Ctrl-C after an early verdict does not count as an interruption, since that verdict still stands.
            wasInterrupted = context.stop().shouldStop() && !progress.hasPrintedVerdict();
        } catch (BadInput | Unsupported e) {
            if (!bisect) {
                throw e;
            }
            // Tell git bisect to skip this commit, since it cannot be tested.
            printError(command, e);
            return ExitCode.BISECT_SKIP;
        }
        RunReport report = new RunReport(name, wasInterrupted ? result.interrupted() : result);
        writeReports(report, context);
        // An interrupted run may have missed failures, so it must not become the baseline.
        if (!wasInterrupted) {
            recordBaselineIfNew(command, result, context);
        }
        print(command, report);
        return exitCode(command, report);
    }

    /**
     * Checks in advance that the output directory and all requested report files can be written.
     *
     * @throws BadInput if {@code out}, or the place of a report, is not writable
     */
    public void checkWritable(@Nullable Path out) {
        if (out != null) {
            Output.checkWritable(out);
        }
        if (html != null) {
            Output.checkWritable(html);
        }
        Output.checkWritableFile("--junit-xml", junit);
        Output.checkWritableFile("--ktap", ktap);
        Output.checkWritableFile("--sarif", sarif);
        Path file = baseline;
        // An existing baseline is only read, so it need not be writable.
        if (file != null && !Files.isRegularFile(file)) {
            Output.checkWritableFile("--baseline", file);
        }
    }

    /** Reads the file of {@code --baseline}. Without that option, no failure is known. */
    private Baseline readBaseline(Command command) {
        Baseline knownFailures = baseline == null ? Baseline.NONE : command.readBaseline(baseline);
        if (bisect && knownFailures.isBeingRecorded()) {
            throw new BadInput("--baseline " + baseline + ": no such file; record it before --bisect");
        }
        return knownFailures;
    }

    /**
     * Runs the work. A bug in pagetwin's own implementation (the reference), or a failure whose steps cannot be run
     * again, ends the work early and becomes a FAIL with a counterexample.
     */
    private static RunResult runCatchingReferenceBugs(Function<RunContext, RunResult> work, RunContext context) {
        return EarlyFailures.runAndReport(() -> work.apply(context), FailureResults.fileWriter(context), context);
    }

    private static void printError(Command command, Exception error) {
        String message = String.valueOf(error.getMessage());
        message.lines().forEach(line -> command.err().println("pagetwin: " + Output.oneLine(line)));
    }

    /** Writes each report file that an option asks for. */
    private void writeReports(RunReport report, RunContext context) {
        String suite = "pagetwin " + report.command();
        List<TestResult> tests = report.result().tests();
        writeIfRequested(junit, () -> JunitXml.render(suite, tests), context);
        writeIfRequested(ktap, () -> Ktap.render(tests), context);
        writeIfRequested(sarif, () -> Json.text(Sarif.of(suite, tests)) + "\n", context);
        if (html != null) {
            report.writeHtml(html, context);
        }
    }

    /** Writes one report. The file is null if its option was not given. */
    private static void writeIfRequested(@Nullable Path file, Supplier<String> text, RunContext context) {
        if (file != null) {
            context.tryWrite(() -> Output.write(file, text.get()));
        }
    }

    /** Writes this run's failures to the file of {@code --baseline}, if that file did not exist before. */
    private void recordBaselineIfNew(Command command, RunResult result, RunContext context) {
        Path file = baseline;
        boolean isNewBaseline = context.baseline().isBeingRecorded();
        if (file == null || !isNewBaseline) {
            return;
        }
        boolean wasWritten = context.tryWrite(() -> Baseline.write(file, result));
        if (wasWritten) {
            command.err().println(file + ": new baseline written; every failure of this run counts as known");
        }
    }

    /** Prints the result: as JSON, or as a list of tests or a summary, followed by the verdict line. */
    private void print(Command command, RunReport report) {
        if (json) {
            command.printJson(report.json());
            return;
        }
        if (command.listsEveryTest()) {
            command.print(report.longText(command.colours(), command.isQuiet()));
        } else if (!command.isQuiet()) {
            command.print(report.shortText(command.colours()));
        }
        Verdict verdict = report.result().verdict();
        String lastLine = Output.oneLine(report.result().lastLine());
        // printVerdictLine wraps a long line. If the work has a separate report of all tests, the line stays whole.
        if (report.result().hasCompleteReport()) {
            command.out().println(command.colours().verdict(verdict, lastLine));
        } else {
            command.printVerdictLine(verdict, lastLine);
        }
    }

    private int exitCode(Command command, RunReport report) {
        int code = report.result().verdict().exitCode();
        // git bisect treats any ordinary nonzero code as a bad commit. So if there is no verdict, or a file could not
        // be written, tell git to skip the commit.
        boolean untested = code == ExitCode.INCONCLUSIVE || command.root().hasWriteErrors();
        return bisect && untested ? ExitCode.BISECT_SKIP : code;
    }
}
