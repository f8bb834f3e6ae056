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

/** Builds the shell command that replays a failure. For a user's design, it has the options that load the class. */
public final class ReplayCommands {
    private static final Path LAUNCHER = Path.of("checker", "pagetwin");

    private ReplayCommands() {}

    /** If the options that load the design are unknown, the command ends with a shell comment that asks for them. */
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

    /** A {@code .steps} file names no design, so the command has to. Standard input gets a placeholder. */
    public static String forStepsFile(Counterexample cex, Design design, String file) {
        String name = file.equals("-") ? "FILE.steps" : file;
        return design == Designs.reference() ? forCexFile(cex, design, name) : forFileOnDesign(cex, design, name);
    }

    /** For a file that names another design than the one which has failed, or none. */
    public static String forFileOnDesign(Counterexample cex, Design design, String file) {
        String command = forCexFile(cex, design, file);
        // forCexFile has added the options for a user's design.
        if (!Designs.isBuiltIn(design)) {
            return command;
        }
        return command + (needsStrictOption(cex) ? " --strict" : "") + " --design " + shellQuoted(design.name());
    }

    /** A built-in design needs none, since the counterexample names it. */
    static List<String> loadArguments(Design design) {
        return Designs.isBuiltIn(design) ? List.of() : design.origin().loadArguments();
    }

    private static boolean needsStrictOption(Counterexample cex) {
        return cex.compare() == Compare.STATE;
    }

    /**
     * The bare command {@code pagetwin} is only a fallback, because it may be missing from the PATH, or be another
     * build.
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

    public static String shellQuoted(Object argument) {
        String word = argument.toString();
        boolean isHarmless = word.matches("[\\w./:@-]+");
        // An apostrophe cannot stand within single quotes. So a'b becomes 'a'\''b'.
        return isHarmless ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}
