package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Interrupt;
import dev.pagetwin.checker.model.bug.SeededBugs;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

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
        args.add("--progress=none");
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        Interrupt interrupt = new Interrupt(new PrintWriter(err));
        if (interrupted) {
            interrupt.request();
        }
        int code = Main.run(new PrintWriter(out), new PrintWriter(err), interrupt, args.toArray(String[]::new));
        return new CliRun(code, out.toString(), err.toString());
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
