package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.options.Interrupt;
import dev.pagetwin.checker.cli.options.Pagetwin;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.report.ScopeSummary;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine;

/** The exit code and output of a command that ran in this JVM. */
public record CliRun(int code, String out, String err) {
    /** Runs a command of pagetwin. */
    public static CliRun of(Object... arguments) {
        return run(/* interrupted= */ false, arguments);
    }

    /** Runs a command with an interrupt pending. */
    public static CliRun interrupted(Object... arguments) {
        return run(/* interrupted= */ true, arguments);
    }

    /** Progress is off, as a slow machine would print some. */
    private static CliRun run(boolean interrupted, Object... arguments) {
        List<String> args = new ArrayList<>();
        for (Object argument : arguments) {
            args.add(argument.toString());
        }
        args.add(args.contains("--") ? args.indexOf("--") : args.size(), "--progress=none");
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        Interrupt interrupt = new Interrupt(new PrintWriter(err));
        if (interrupted) {
            interrupt.request();
        }
        int code = Main.run(new PrintWriter(out), new PrintWriter(err), interrupt, args.toArray(String[]::new));
        CliRun result = new CliRun(code, out.toString(), err.toString());
        result.assertShortIfASearchPassed(args);
        return result;
    }

    /** Runs a command on the caller's streams, and returns its exit code. */
    public static int exitCode(PrintWriter out, PrintWriter err, Interrupt interrupt, String... arguments) {
        return Main.run(out, err, interrupt, arguments);
    }

    /** The parser with all commands that are on the class path. */
    public static CommandLine parser() {
        return Commands.parser(new Pagetwin(new Interrupt(new PrintWriter(Writer.nullWriter()))));
    }

    /** Every test that runs a search on the model also checks that its PASS is short. */
    public void assertShortIfASearchPassed(List<String> args) {
        boolean isSearch = args.get(0).matches("check|explore|shrink")
                && args.stream().noneMatch(arg -> arg.matches("-h|--(help|verbose|json)"));
        if (code == ExitCode.PASS && isSearch) {
            assertThat(out.lines()).as("the PASS of %s", args).hasSizeLessThanOrEqualTo(ScopeSummary.MAX_LINES);
        }
    }

    /** Standard output, with each run of white space reduced to one space. */
    public String words() {
        return out.strip().replaceAll("\\s+", " ");
    }

    /** Copies the committed counterexamples of some bugs. */
    public static void committed(Path directory, String... bugs) throws IOException {
        for (String id : bugs) {
            Path file = Objects.requireNonNull(SeededBugs.named(id)).file();
            Files.copy(file, directory.resolve(file.getFileName()));
        }
    }
}
