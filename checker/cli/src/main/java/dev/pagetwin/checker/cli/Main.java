package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.FileArguments;
import dev.pagetwin.checker.cli.options.Interrupt;
import dev.pagetwin.checker.cli.options.Pagetwin;
import dev.pagetwin.checker.cli.options.Reports;
import dev.pagetwin.checker.cli.options.Terminal;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Inputs;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.design.JavacError;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

public final class Main {
    private static final String LINUX = "linux";

    private Main() {}

    public static void main(String[] args) {
        PrintWriter err = writer(new FileOutputStream(FileDescriptor.err));
        Interrupt interrupt = new Interrupt(err);
        interrupt.installSignalHandlers();
        // A PrintWriter hides I/O errors, such as a full disk.
        CheckedOutput stdout = new CheckedOutput(new FileOutputStream(FileDescriptor.out));
        int code = run(writer(stdout), err, interrupt, args);
        String writeError = stdout.writeError();
        if (writeError != null) {
            err.println("pagetwin: " + writeError);
            err.flush();
            code = ExitCode.BAD_INPUT;
        }
        // "git bisect run" has its own convention for exit codes.
        System.exit(List.of(args).contains("--bisect") ? ExitCode.forBisect(code) : code);
    }

    private static PrintWriter writer(OutputStream to) {
        return new PrintWriter(new OutputStreamWriter(to, StandardCharsets.UTF_8), /* autoFlush= */ false);
    }

    static int run(PrintWriter out, PrintWriter err, Interrupt interrupt, String... args) {
        Pagetwin root = new Pagetwin(interrupt);
        CommandLine parser =
                configure(Commands.parser(root, args), root, args).setOut(out).setErr(err);
        try {
            if (asksForSecondProgram(args) && !parser.getSubcommands().containsKey(LINUX)) {
                String problem =
                        "linux: this build lacks the second program; it needs a checkout with checker/linux, or the release archive";
                Reports.writeWithoutResult(args, problem);
                return reportError(root, err, new BadInput(problem));
            }
            int code = parser.execute(args);
            // With 2>&1, the two buffers would else cut each other's lines.
            out.flush();
            List<String> writeErrors = root.outputErrors();
            writeErrors.stream().distinct().forEach(text -> err.println("pagetwin: " + Output.oneLine(text)));
            // A write error overrides even a pass, but not BISECT_SKIP, which tells git bisect to skip the commit.
            boolean hasWriteErrors = !writeErrors.isEmpty();
            return hasWriteErrors && code != ExitCode.BISECT_SKIP ? ExitCode.BAD_INPUT : code;
        } catch (Throwable e) {
            root.outputErrors().forEach(text -> err.println("pagetwin: " + Output.oneLine(text)));
            Reports.writeWithoutResult(args, e.toString());
            return reportUnexpected(root, err, e);
        } finally {
            out.flush();
            err.flush();
        }
    }

    private static boolean asksForSecondProgram(String[] args) {
        return Stream.of(args)
                .filter(word -> !word.startsWith("-") && !word.equals("help"))
                .limit(1)
                .anyMatch(LINUX::equals);
    }

    private static CommandLine configure(CommandLine parser, Pagetwin root, String[] args) {
        parser.setColorScheme(Help.defaultColorScheme(Terminal.usesColours() ? Help.Ansi.ON : Help.Ansi.OFF));
        // A checkout builds the second program at its first use.
        if (!parser.getSubcommands().containsKey(LINUX)) {
            parser.getCommandSpec().usageMessage().footer("", "To test Linux's own code, see pagetwin linux --help.");
        }
        parser.setUsageHelpWidth(Wrap.WIDTH);
        parser.setParameterExceptionHandler((e, _) -> {
            Reports.writeWithoutResult(args, usageError(e));
            return reportBadUsage(e);
        });
        parser.setExecutionExceptionHandler((e, command, _) -> {
            Reports.writeWithoutResult(args, Objects.requireNonNullElse(e.getMessage(), e.toString()));
            return reportError(root, command.getErr(), e);
        });
        parser.setExecutionStrategy(parsed -> execute(parsed, args));
        return parser;
    }

    private static int execute(ParseResult parsed, String[] args) {
        Integer codeOfHelp = CommandLine.executeHelpRequest(parsed);
        if (codeOfHelp != null) {
            return codeOfHelp;
        }
        FileArguments files = new FileArguments(parsed);
        try (Inputs _ = Inputs.protect(files.inputs())) {
            files.checkOutputs();
            // If the process is killed, no report of an earlier run may be left.
            Reports.writeWithoutResult(args, Reports.UNFINISHED);
            return new CommandLine.RunLast().execute(parsed);
        } catch (BadInput e) {
            throw new CommandLine.ExecutionException(parsed.commandSpec().commandLine(), e.toString(), e);
        }
    }

    private static int reportBadUsage(ParameterException e) {
        CommandLine command = e.getCommandLine();
        String message = usageError(e);
        String name = command.getCommandSpec().qualifiedName();
        String separator = message.endsWith("?") ? " " : "; ";
        command.getErr().println(Output.oneLine(name + ": " + message + separator + "see " + name + " --help"));
        return ExitCode.BAD_INPUT;
    }

    /** Rephrases picocli's error as what was found and what was expected. */
    private static String usageError(ParameterException e) {
        if (e instanceof UnmatchedArgumentException unmatched
                && !unmatched.getUnmatched().isEmpty()) {
            boolean expectsCommand = !e.getCommandLine().getSubcommands().isEmpty();
            List<String> suggestions = unmatched.getSuggestions();
            String guess = suggestions.isEmpty() ? "" : "; did you mean " + String.join(" or ", suggestions) + "?";
            String problem;
            if (unmatched.isUnknownOption()) {
                problem = "but this command has no such option";
            } else if (expectsCommand) {
                problem = "expected a command";
            } else {
                problem = "expected an option";
            }
            return "found '" + unmatched.getUnmatched().get(0) + "', " + problem + guess;
        }
        return String.valueOf(e.getMessage()).replaceFirst("^Error: ", "");
    }

    static int reportError(Pagetwin root, PrintWriter err, Throwable e) {
        if (e instanceof JavacError error) {
            error.lines().forEach(err::println);
            return ExitCode.BAD_INPUT;
        }
        // Unsupported: the input may be valid, but it exceeds a limit of pagetwin.
        if (e instanceof Unsupported) {
            String.valueOf(e.getMessage()).lines().forEach(text -> err.println("pagetwin: " + Output.oneLine(text)));
            return ExitCode.INCONCLUSIVE;
        }
        if (!(e instanceof BadInput bad)) {
            return reportUnexpected(root, err, e);
        }
        bad.lines().forEach(text -> err.println("pagetwin: " + Output.oneLine(text)));
        if (root.stackTrace()) {
            e.printStackTrace(err);
        }
        return ExitCode.BAD_INPUT;
    }

    /** A full heap is INCONCLUSIVE; anything else is our bug. */
    private static int reportUnexpected(Pagetwin root, PrintWriter err, Throwable e) {
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof OutOfMemoryError) {
                err.println("pagetwin: INCONCLUSIVE: " + fullHeapMessage());
                return ExitCode.INCONCLUSIVE;
            }
        }
        return reportInternalError(root, err, e);
    }

    static String fullHeapMessage() {
        long maxMib = Runtime.getRuntime().maxMemory() / (1024 * 1024);
        return String.format(
                Locale.ROOT, "the heap of %,d MiB is full; PAGETWIN_JAVA_OPTS=-Xmx%dm gives more", maxMib, 2 * maxMib);
    }

    private static int reportInternalError(Pagetwin root, PrintWriter err, Throwable e) {
        String problem = e.getClass().getSimpleName() + (e.getMessage() == null ? "" : ": " + e.getMessage());
        String hint = root.stackTrace() ? "the trace follows" : "run it again with --stack-trace to see where";
        err.println("pagetwin: internal error, " + Output.oneLine(problem) + "; " + hint);
        if (root.stackTrace()) {
            e.printStackTrace(err);
        }
        return ExitCode.INTERNAL;
    }
}
