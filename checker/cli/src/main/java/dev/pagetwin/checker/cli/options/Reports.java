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
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.check.Failures;
import dev.pagetwin.checker.model.check.ImplementationBugs;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Option;

/**
 * The options for reports and exit codes, which all commands with a verdict share. Such a command passes its work to
 * {@link #run}, which:
 * <ol>
 *   <li>checks that the outputs are writable, and reads the baseline, a file that lists known failures;
 *   <li>runs the work with a progress display, and marks the known failures in its result;
 *   <li>writes the report files, and the baseline if it is new;
 *   <li>prints the result, and returns the exit code.
 * </ol>
 */
public final class Reports {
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

    /**
     * Forwards progress to the display, and prints a verdict that is known before the work ends, such as a failure that
     * is still being shrunk. That verdict goes to stderr, since stdout may be JSON.
     */
    private static final class EarlyVerdict implements Progress {
        private final ProgressReporter display;
        private final PrintWriter err;

        /** Whether an early verdict has been printed. */
        private boolean printed;

        EarlyVerdict(ProgressReporter display, PrintWriter err) {
            this.display = display;
            this.err = err;
        }

        @Override
        public void at(String activity, long done, long total) {
            display.at(activity, done, total);
        }

        @Override
        public void line(String text) {
            display.line(text);
        }

        @Override
        public void decided(String verdict) {
            printed = true;
            display.clear();
            err.println(Output.oneLine(verdict));
            err.flush();
        }
    }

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
     * @param out the directory for the work's files, or null if it writes none
     * @throws BadInput if an output is not writable, the baseline is unusable, or, without {@code --bisect}, the work
     *     rejects its input
     * @throws Unsupported if the work meets a limit of pagetwin, without {@code --bisect}
     */
    public int run(
            Command command,
            Budget budget,
            long seed,
            @Nullable Integer threads,
            @Nullable Path out,
            Function<RunContext, RunResult> work) {
        // Let Ctrl-C set the stop flag instead of ending the JVM.
        command.pollsStop();
        checkWritable(out);
        String name = command.name();
        Baseline knownFailures = baseline == null ? Baseline.NONE : command.readBaseline(baseline);
        boolean isNewBaseline = knownFailures.recording();
        if (bisect && isNewBaseline) {
            throw new BadInput("--baseline " + baseline + ": no such file; record it before --bisect");
        }
        RunContext context;
        RunResult result;
        boolean cutShort;
        try (ProgressReporter display = command.progressReporter(name)) {
            EarlyVerdict progress = new EarlyVerdict(display, command.err());
            context = new RunContext(
                    budget,
                    seed,
                    threads,
                    out == null ? Path.of("") : out,
                    html != null,
                    progress,
                    command.stop(),
                    knownFailures,
                    // Collects the errors of files that cannot be written.
                    command.root().unwritten()::add);
            result = knownFailures.apply(runCatchingReferenceBugs(work, context));
            // Once a verdict has been printed, Ctrl-C does not take it back.
            cutShort = context.stop().requested() && !progress.printed;
        } catch (BadInput | Unsupported e) {
            if (!bisect) {
                throw e;
            }
            // Under git bisect, a commit that cannot be tested is skipped.
            String.valueOf(e.getMessage())
                    .lines()
                    .forEach(line -> command.err().println("pagetwin: " + Output.oneLine(line)));
            return ExitCode.BISECT_SKIP;
        }
        RunReport report = new RunReport(name, cutShort ? result.interrupted() : result);
        write(report, context);
        if (!cutShort) {
            recordBaseline(command, result, context);
        }
        print(command, report);
        int code = report.result().verdict().exitCode();
        // git bisect treats any ordinary nonzero code as a bad commit. So if there is no verdict, or a file could not
        // be written, tell git to skip the commit.
        boolean hasWriteErrors = !command.root().unwritten().isEmpty();
        boolean untested = code == ExitCode.INCONCLUSIVE || hasWriteErrors;
        return bisect && untested ? ExitCode.BISECT_SKIP : code;
    }

    /** Runs the work. If it stops at a bug in the reference implementation, that bug becomes the run's result. */
    private static RunResult runCatchingReferenceBugs(Function<RunContext, RunResult> work, RunContext context) {
        return ImplementationBugs.reportedBy(() -> work.apply(context), Failures.writer(context), context);
    }

    /** @throws BadInput if {@code out}, or the place of a report, is not writable */
    public void checkWritable(@Nullable Path out) {
        if (out != null) {
            Output.checkWritable(out);
        }
        if (html != null) {
            Output.checkWritable(html);
        }
        Output.checkFile("--junit-xml", junit);
        Output.checkFile("--ktap", ktap);
        Output.checkFile("--sarif", sarif);
        Path file = baseline;
        if (file != null && !Files.isRegularFile(file)) {
            Output.checkFile("--baseline", file);
        }
    }

    /** Writes each report file that an option asks for. */
    private void write(RunReport report, RunContext context) {
        String suite = "pagetwin " + report.command();
        List<TestResult> tests = report.result().tests();
        write(junit, () -> JunitXml.of(suite, tests), context);
        write(ktap, () -> Ktap.of(tests), context);
        write(sarif, () -> Json.text(Sarif.of(suite, tests)) + "\n", context);
        if (html != null) {
            report.writeHtml(html, context);
        }
    }

    private static void write(@Nullable Path file, Supplier<String> text, RunContext context) {
        if (file != null) {
            context.tryWrite(() -> Output.write(file, text.get()));
        }
    }

    /** Writes this run's failures to the file of {@code --baseline}, if that file did not exist before. */
    private void recordBaseline(Command command, RunResult result, RunContext context) {
        Path file = baseline;
        boolean isNewBaseline = context.baseline().recording();
        if (file != null && isNewBaseline && context.tryWrite(() -> Baseline.write(file, result))) {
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
            command.print(report.listing(command.paint(), command.root().quiet()));
        } else if (!command.root().quiet()) {
            command.print(report.summary(command.paint()));
        }
        Verdict verdict = report.result().verdict();
        String lastLine = Output.oneLine(report.result().lastLine());
        if (report.result().hasCompleteReport()) {
            command.out().println(command.paint().verdict(verdict, lastLine));
        } else {
            command.conclude(verdict, lastLine);
        }
    }
}
