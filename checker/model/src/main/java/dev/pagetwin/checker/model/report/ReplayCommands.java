package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds the shell command that replays a failure, for the reports. An example is {@code /src/checker/pagetwin replay
 * lost-tags.cex}, followed by the options that load the user's design.
 *
 * <p>A counterexample ({@code cex}) is a stored failing run, and a <em>design</em> is the implementation that has
 * failed. A counterexample's file names its design and, if there is one, its seeded (deliberately planted) bug. That is
 * enough to find a built-in design, so only a user's design needs options.
 */
public final class ReplayCommands {
    /** The script that starts pagetwin, relative to the top of pagetwin's source tree. */
    private static final Path LAUNCHER = Path.of("checker", "pagetwin");

    private ReplayCommands() {}

    /**
     * The command that replays a file.
     *
     * @param design the design that has failed, or null if it is not loaded
     */
    public static String forCexFile(Counterexample cex, @Nullable Design design, String file) {
        String subcommand = design == null ? "replay" : design.replayCommand();
        String command = launcher() + " " + subcommand + " " + shellQuoted(file);
        List<String> arguments = design == null ? List.of() : loadArguments(design);
        if (!arguments.isEmpty()) {
            String options = arguments.stream().map(ReplayCommands::shellQuoted).collect(Collectors.joining(" "));
            return command + (needsStrictOption(cex) ? " --strict " : " ") + options;
        }
        boolean fileIdentifiesDesign = cex.bug() != null || (design != null && FailureAdvice.isBuiltIn(design));
        return fileIdentifiesDesign ? command : command + "  # add the options that choose " + cex.design();
    }

    /**
     * Like {@link #forCexFile}, for a {@code .steps} file. A {@code .steps} file names no design, so the command has
     * to name it. If the steps came from standard input ({@code -}), the command has a placeholder for the file.
     */
    public static String forStepsFile(Counterexample cex, Design design, String file) {
        String command = forCexFile(cex, design, file.equals("-") ? "FILE.steps" : file);
        // A user's design is already in the command, and the reference is the default.
        if (!FailureAdvice.isBuiltIn(design) || design == Designs.reference()) {
            return command;
        }
        return command + (needsStrictOption(cex) ? " --strict" : "") + " --design " + shellQuoted(design.name());
    }

    /**
     * The arguments with which a replay loads the design. A built-in design needs none, since the counterexample names
     * it.
     */
    static List<String> loadArguments(Design design) {
        return FailureAdvice.isBuiltIn(design) ? List.of() : design.origin().loadArguments();
    }

    /** Whether the failure was found by comparing whole states, which a replay must ask for with {@code --strict}. */
    private static boolean needsStrictOption(Counterexample cex) {
        return cex.compare() == Compare.STATE;
    }

    /**
     * Searches upwards from pagetwin's directory for the {@link #LAUNCHER}, and returns its quoted path. The bare
     * command {@code pagetwin} is only a fallback, because it may be missing from the PATH, or may be another build.
     */
    private static String launcher() {
        Path start = Path.of(System.getProperty("pagetwin.root", "")).toAbsolutePath();
        for (Path directory = start.normalize(); directory != null; directory = directory.getParent()) {
            if (Files.isRegularFile(directory.resolve(LAUNCHER))) {
                return shellQuoted(directory.resolve(LAUNCHER));
            }
        }
        return "pagetwin";
    }

    /** Quotes an argument for a POSIX shell, unless it has only harmless characters. */
    private static String shellQuoted(Object argument) {
        String word = argument.toString();
        boolean isHarmless = word.matches("[\\w./:@-]+");
        // A quote within the word closes the quoting, is escaped, and opens the quoting again.
        return isHarmless ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}
