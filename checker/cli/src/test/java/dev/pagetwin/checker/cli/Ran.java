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

/** A command that was run here, in this process. */
public record Ran(int code, String out, String err) {
    /** Runs a command of pagetwin. */
    public static Ran of(Object... arguments) {
        return run(false, arguments);
    }

    /** Runs a command with an interrupt pending. */
    public static Ran interrupted(Object... arguments) {
        return run(true, arguments);
    }

    /** Progress is off, as a slow machine would print some. */
    private static Ran run(boolean interrupted, Object... arguments) {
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
        return new Ran(code, out.toString(), err.toString());
    }

    /** What was printed, without breaks of lines and columns. */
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
