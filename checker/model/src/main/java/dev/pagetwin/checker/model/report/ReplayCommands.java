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
 * lost-tags.cex}.
 *
 * <p>The replay must use the same <em>design</em> (implementation under test) as the failing run. A counterexample
 * ({@code .cex}) file has the name of its design, and of its deliberately planted bug if there is one. These names are
 * enough to find a design that ships with pagetwin. For a design that a user wrote, the command also gets the options
 * that load its class.
 */
public final class ReplayCommands {
    /** The script that starts pagetwin, relative to the top of pagetwin's source tree. */
    private static final Path LAUNCHER = Path.of("checker", "pagetwin");

    private ReplayCommands() {}

    /**
     * The command that replays a counterexample file. If the options that load the design are needed but unknown, the
     * command ends with a shell comment that asks the user to add them.
     *
     * @param design the design that has failed, or null if it is not loaded
     */
    public static String forCexFile(Counterexample cex, @Nullable Design design, String file) {
        String subcommand = design == null ? "replay" : design.replayCommand();
        String command = launcher() + " " + subcommand + " " + shellQuoted(file);
        List<String> loadArguments = design == null ? List.of() : loadArguments(design);
        if (!loadArguments.isEmpty()) {
            String options =
                    loadArguments.stream().map(ReplayCommands::shellQuoted).collect(Collectors.joining(" "));
            return command + (needsStrictOption(cex) ? " --strict " : " ") + options;
        }
        boolean fileIdentifiesDesign = cex.bug() != null || (design != null && Designs.isBuiltIn(design));
        return fileIdentifiesDesign ? command : command + "  # add the options that choose " + cex.design();
    }

    /**
     * Like {@link #forCexFile}, for a {@code .steps} file. A {@code .steps} file names no design, so the command has
     * to name it. If the steps came from standard input ({@code -}), the command has a placeholder for the file.
     */
    public static String forStepsFile(Counterexample cex, Design design, String file) {
        String command = forCexFile(cex, design, file.equals("-") ? "FILE.steps" : file);
        // Two cases need no --design here. For a user's design, forCexFile has added the options. The reference
        // implementation (pagetwin's own) is the default.
        if (!Designs.isBuiltIn(design) || design == Designs.reference()) {
            return command;
        }
        return command + (needsStrictOption(cex) ? " --strict" : "") + " --design " + shellQuoted(design.name());
    }

    /**
     * The arguments with which a replay loads the design. A built-in design needs none, since the counterexample names
     * it.
     */
    static List<String> loadArguments(Design design) {
        return Designs.isBuiltIn(design) ? List.of() : design.origin().loadArguments();
    }

    /** Whether the failure was found by comparing whole states, which a replay must ask for with {@code --strict}. */
    private static boolean needsStrictOption(Counterexample cex) {
        return cex.compare() == Compare.STATE;
    }

    /**
     * Searches for the {@link #LAUNCHER} upwards from {@code pagetwin.root}, or else from the working directory, and
     * returns its quoted path. The bare command {@code pagetwin} is only a fallback, because it may be missing from the
     * PATH, or may be another build.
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
    public static String shellQuoted(Object argument) {
        String word = argument.toString();
        boolean isHarmless = word.matches("[\\w./:@-]+");
        // An apostrophe cannot stand within single quotes. So a'b becomes 'a'\''b'.
        return isHarmless ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}
