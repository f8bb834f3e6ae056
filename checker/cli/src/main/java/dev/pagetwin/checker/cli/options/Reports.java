package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.report.JunitXml;
import dev.pagetwin.checker.common.report.Ktap;
import dev.pagetwin.checker.common.report.RunPage;
import dev.pagetwin.checker.common.report.RunReport;
import dev.pagetwin.checker.common.report.Sarif;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.InputText;
import dev.pagetwin.checker.common.result.Inputs;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.check.EarlyFailures;
import dev.pagetwin.checker.model.check.FailureResults;
import dev.pagetwin.checker.model.report.Itf;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

/** Runs a command's work, applies the baseline, writes the reports and returns the exit code. */
public final class Reports {
    private static final Path CURRENT_DIRECTORY = Path.of("");

    /** The message of a report whose run has ended with neither a result nor an error, or is still going on. */
    public static final String UNFINISHED = "the run has not finished";

    /** So many characters at the start of a report tell its format, as in "KTAP version". */
    private static final int FORMAT_LENGTH = 12;

    @Option(names = "--baseline", paramLabel = "FILE", description = "Accept the failures listed in FILE.")
    private @Nullable Path baseline;

    @Option(
            names = "--record-baseline",
            paramLabel = "FILE",
            description = "Accept every failure, and list them in FILE for --baseline.")
    private @Nullable Path recordedBaseline;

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
        // With --watch, the reports are still those of the last round.
        writeWithoutResult(name, UNFINISHED);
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
        } catch (RuntimeException | Error e) {
            // With --watch or --bisect, the error does not reach Main.
            writeWithoutResult(name, Objects.requireNonNullElse(e.getMessage(), UNFINISHED));
            if (!bisect || !(e instanceof BadInput || e instanceof Unsupported)) {
                throw e;
            }
            // Tell git bisect to skip this commit, since it cannot be tested.
            printError(command, e);
            return ExitCode.BISECT_SKIP;
        }
        RunReport report = new RunReport(name, wasInterrupted ? result.interrupted() : result);
        writeReports(report, context);
        // A run that was interrupted, or could not read a test, may have missed failures.
        if (!wasInterrupted && !command.root().hasWriteErrors()) {
            recordBaseline(command, result, context);
        }
        print(command, report);
        return exitCode(command, report);
    }

    /** @throws BadInput if {@code out}, or the place of a report, is not writable */
    public void checkWritable(@Nullable Path out) {
        if (out != null) {
            Output.checkWritable(out);
        }
        Path directory = html;
        if (directory != null) {
            Output.checkWritable(directory);
            Output.checkFree(directory.resolve(RunPage.FILE));
        }
        Output.checkWritableFile("--junit-xml", junit);
        Output.checkWritableFile("--ktap", ktap);
        Output.checkWritableFile("--sarif", sarif);
        Output.checkWritableFile("--record-baseline", recordedBaseline);
    }

    private Baseline readBaseline(Command command) {
        if (recordedBaseline != null) {
            for (String option : List.of("--baseline", "--bisect", "--watch")) {
                if (command.commandLine().getParseResult().hasMatchedOption(option)) {
                    throw new BadInput("--record-baseline: cannot be combined with " + option);
                }
            }
            return Baseline.RECORDING;
        }
        Path file = baseline;
        if (file == null) {
            return Baseline.NONE;
        }
        if (Files.exists(file) && !Files.isRegularFile(file)) {
            Output.checkWritableFile("--baseline", file); // says what it is instead
        }
        return command.readBaseline(file);
    }

    /** A bug in the reference, or a failure that cannot be rerun, ends the work as a FAIL with a counterexample. */
    private static RunResult runCatchingReferenceBugs(Function<RunContext, RunResult> work, RunContext context) {
        return EarlyFailures.runAndReport(() -> work.apply(context), FailureResults.fileWriter(context), context);
    }

    private static void printError(Command command, Throwable error) {
        String message = String.valueOf(error.getMessage());
        message.lines().forEach(line -> command.err().println("pagetwin: " + Output.oneLine(line)));
    }

    private void writeReports(RunReport report, RunContext context) {
        reportFiles(report).forEach((file, text) -> context.tryWrite(() -> Output.write(file, text.get())));
        if (html != null) {
            report.writeHtml(html, context);
        }
    }

    private Map<Path, Supplier<String>> reportFiles(RunReport report) {
        String suite = "pagetwin " + report.command();
        List<TestResult> tests = report.result().tests();
        Map<Path, Supplier<String>> files = new LinkedHashMap<>();
        if (junit != null) {
            files.put(junit, () -> JunitXml.render(suite, tests));
        }
        if (ktap != null) {
            files.put(ktap, () -> Ktap.render(tests));
        }
        if (sarif != null) {
            files.put(sarif, () -> Json.text(Sarif.of(suite, tests)) + "\n");
        }
        return files;
    }

    /**
     * Makes the reports that a command line asks for say why there is no result. The command line may be wrong in any
     * way.
     */
    public static void writeWithoutResult(String[] args, String message) {
        Reports reports = new Reports();
        CommandLine parser = new CommandLine(reports).setUnmatchedArgumentsAllowed(true);
        parser.getCommandSpec().parser().collectErrors(true).overwrittenOptionsAllowed(true);
        OptionSpec itf = OptionSpec.builder("--itf").type(Path.class).build();
        parser.getCommandSpec().addOption(itf);
        List<String> otherWords;
        try {
            otherWords = parser.parseArgs(args).unmatched();
        } catch (CommandLine.PicocliException _) {
            // An @FILE cannot be read, which the command's own parser reports.
            return;
        }
        // Any other word may be an input.
        List<Path> inputs = new ArrayList<>();
        otherWords.forEach(word -> inputs.addAll(FileArguments.paths(word.replaceFirst("^--[\\w-]+=", ""))));
        inputs.removeIf(Files::isDirectory);
        if (reports.baseline != null) {
            inputs.add(reports.baseline);
        }
        int nameLength = otherWords.indexOf("linux") == 0 ? 2 : 1;
        try (Inputs _ = Inputs.protect(inputs)) {
            reports.writeWithoutResult(otherWords.stream().limit(nameLength).collect(Collectors.joining(" ")), message);
            if (itf.getValue() instanceof Path trace && Files.isRegularFile(trace)) {
                replaceReport(trace, Json.text(Itf.withoutStates(message)) + "\n", /* isPage= */ false);
            }
        }
    }

    private void writeWithoutResult(String name, String message) {
        if (junit == null && ktap == null && sarif == null && html == null) {
            return;
        }
        RunReport report = new RunReport(name, RunResult.ofError(message));
        reportFiles(report).forEach((file, text) -> replaceReport(file, text.get(), /* isPage= */ false));
        Path place = html;
        if (place != null && Files.exists(place.resolve(RunPage.FILE))) {
            replaceReport(place.resolve(RunPage.FILE), report.indexHtml(), /* isPage= */ true);
        } else if (place != null && Files.isRegularFile(place)) {
            // The --html of show names a file.
            replaceReport(place, report.indexHtml(), /* isPage= */ true);
        }
    }

    /** Spares a file of another format: in {@code replay --ktap a.cex}, the user has only left out a word. */
    private static void replaceReport(Path file, String text, boolean isPage) {
        BiConsumer<Path, String> writer = isPage ? Output::writeOwn : Output::write;
        try {
            if (Files.isRegularFile(file)) {
                try (InputStream in = Files.newInputStream(file)) {
                    if (!text.startsWith(InputText.decode(in.readNBytes(FORMAT_LENGTH)))) {
                        return;
                    }
                }
            }
            try {
                writer.accept(file, text);
            } catch (BadInput _) {
                // A full disk takes no new report, and the old one must not stand for this run.
                boolean isOurs = isPage ? Output.isFree(file) : !Inputs.contain(file);
                if (isOurs && Files.isRegularFile(file)) {
                    Files.delete(file.toRealPath());
                }
            }
        } catch (IOException _) {
            // checkWritable reports this, unless there is an earlier error.
        }
    }

    private void recordBaseline(Command command, RunResult result, RunContext context) {
        Path file = recordedBaseline;
        if (file != null && context.tryWrite(() -> Baseline.write(file, result))) {
            command.err().println(file + ": new baseline written; every failure of this run counts as known");
        }
    }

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
        // If the work has a separate report of all tests, the line is not wrapped.
        if (report.result().hasCompleteReport()) {
            command.out().println(command.colours().verdict(verdict, lastLine));
        } else {
            command.printVerdictLine(verdict, lastLine);
        }
    }

    private int exitCode(Command command, RunReport report) {
        int code = report.result().verdict().exitCode();
        // git bisect takes any ordinary nonzero code for a bad commit, so skip an untested one.
        boolean untested = code == ExitCode.INCONCLUSIVE || command.root().hasWriteErrors();
        return bisect && untested ? ExitCode.BISECT_SKIP : code;
    }

    /** Forwards progress, and prints a verdict that is known early: to stderr, since stdout may be JSON. */
    private static final class EarlyVerdictPrinter implements Progress {
        private final ProgressReporter display;
        private final PrintWriter err;

        private boolean hasPrintedVerdict;

        EarlyVerdictPrinter(ProgressReporter display, PrintWriter err) {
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
            hasPrintedVerdict = true;
            display.clear();
            err.println(Output.oneLine(verdict));
            err.flush();
        }

        /** If so, {@link Reports} does not report the run as interrupted. */
        boolean hasPrintedVerdict() {
            return hasPrintedVerdict;
        }
    }
}
