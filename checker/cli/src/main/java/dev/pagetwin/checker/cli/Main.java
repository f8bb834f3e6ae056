package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Interrupt;
import dev.pagetwin.checker.cli.options.Pagetwin;
import dev.pagetwin.checker.cli.options.Terminal;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.ExitCode;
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
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** The entry point. */
public final class Main {
    private Main() {}

    /** Runs a command and ends the program with its exit code. */
    public static void main(String[] args) {

        PrintWriter err = writer(new FileOutputStream(FileDescriptor.err));
        Interrupt interrupt = new Interrupt(err);
        interrupt.listen();
        CheckedOutput results = new CheckedOutput(new FileOutputStream(FileDescriptor.out));
        int code = run(writer(results), err, interrupt, args);
        String writeError = results.writeError();
        if (writeError != null) {
            err.println("pagetwin: " + writeError);
            err.flush();
        }
        if (writeError != null) {
            code = ExitCode.BAD_INPUT;
        }
        System.exit(List.of(args).contains("--bisect") ? ExitCode.forBisect(code) : code);
    }

    private static PrintWriter writer(OutputStream to) {
        return new PrintWriter(new OutputStreamWriter(to, StandardCharsets.UTF_8), false);
    }

    /** Runs a command that can be interrupted; its exit code. */
    static int run(PrintWriter out, PrintWriter err, Interrupt interrupt, String... args) {
        Pagetwin root = new Pagetwin(interrupt);
        CommandLine line =
                configured(Commands.parser(root, args), root).setOut(out).setErr(err);
        try {
            String moved =
                    OldSpellings.error(List.of(args), line.getSubcommands().keySet());
            if (moved != null) {
                err.println("pagetwin: " + Output.oneLine(moved));
                return ExitCode.BAD_INPUT;
            }
            int code = line.execute(args);
            root.unwritten().stream().distinct().forEach(text -> err.println("pagetwin: " + Output.oneLine(text)));
            return root.unwritten().isEmpty() || code == ExitCode.BISECT_SKIP ? code : ExitCode.BAD_INPUT;
        } catch (Throwable e) {
            root.unwritten().forEach(text -> err.println("pagetwin: " + Output.oneLine(text)));
            return thrown(root, err, e);
        } finally {
            out.flush();
            err.flush();
        }
    }

    private static CommandLine configured(CommandLine line, Pagetwin root) {
        line.setColorScheme(Help.defaultColorScheme(Terminal.colours() ? Help.Ansi.ON : Help.Ansi.OFF));
        if (!line.getSubcommands().containsKey(OldSpellings.SECOND_PROGRAM)) {
            line.getCommandSpec().usageMessage().footer("", OldSpellings.POINTER);
        }
        line.setUsageHelpWidth(Wrap.WIDTH);
        line.setParameterExceptionHandler((e, args) -> badUsage(e));
        line.setExecutionExceptionHandler((e, command, parsed) -> failed(root, command.getErr(), e));
        return line;
    }

    private static int badUsage(ParameterException e) {
        CommandLine command = e.getCommandLine();
        String message = usageError(e);
        String name = command.getCommandSpec().qualifiedName();
        String separator = message.endsWith("?") ? " " : "; ";
        command.getErr().println(Output.oneLine(name + ": " + message + separator + "see " + name + " --help"));
        return ExitCode.BAD_INPUT;
    }

    private static String usageError(ParameterException e) {
        if (e instanceof UnmatchedArgumentException u && !u.getUnmatched().isEmpty()) {
            boolean command = !e.getCommandLine().getSubcommands().isEmpty();
            List<String> similar = u.getSuggestions();
            String guess = similar.isEmpty() ? "" : "; did you mean " + String.join(" or ", similar) + "?";
            String problem;
            if (u.isUnknownOption()) {
                problem = "but this command has no such option";
            } else if (command) {
                problem = "expected a command";
            } else {
                problem = "expected an option";
            }
            return "found '" + u.getUnmatched().get(0) + "', " + problem + guess;
        }
        return String.valueOf(e.getMessage()).replaceFirst("^Error: ", "");
    }

    /** Prints the error that has ended a command, and returns its exit code. */
    static int failed(Pagetwin root, PrintWriter err, Throwable e) {
        if (e instanceof JavacError error) {
            error.lines().forEach(err::println);
            return ExitCode.BAD_INPUT;
        }
        if (e instanceof Unsupported) {
            String.valueOf(e.getMessage()).lines().forEach(text -> err.println("pagetwin: " + Output.oneLine(text)));
            return ExitCode.INCONCLUSIVE;
        }
        if (!(e instanceof BadInput bad)) {
            return thrown(root, err, e);
        }
        bad.lines().forEach(text -> err.println("pagetwin: " + Output.oneLine(text)));
        if (root.stackTrace()) {
            e.printStackTrace(err);
        }
        return ExitCode.BAD_INPUT;
    }

    private static int thrown(Pagetwin root, PrintWriter err, Throwable e) {
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof OutOfMemoryError) {
                err.println("pagetwin: INCONCLUSIVE: " + fullHeap());
                return ExitCode.INCONCLUSIVE;
            }
        }
        return internal(root, err, e);
    }

    /** The out-of-memory message. */
    static String fullHeap() {
        long max = Runtime.getRuntime().maxMemory() >> 20;
        return String.format(
                Locale.ROOT, "the heap of %,d MiB is full; PAGETWIN_JAVA_OPTS=-Xmx%dm gives more", max, 2 * max);
    }

    private static int internal(Pagetwin root, PrintWriter err, Throwable e) {
        String problem = e.getClass().getSimpleName() + (e.getMessage() == null ? "" : ": " + e.getMessage());
        String hint = root.stackTrace() ? "the trace follows" : "run it again with --stack-trace to see where";
        err.println("pagetwin: internal error, " + Output.oneLine(problem) + "; " + hint);
        if (root.stackTrace()) {
            e.printStackTrace(err);
        }
        return ExitCode.INTERNAL;
    }
}
