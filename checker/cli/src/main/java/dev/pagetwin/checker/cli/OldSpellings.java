package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Recognizes a command line in the syntax of version 3.0, and tells the user what to type now. {@link Main} calls
 * {@link #findError} before it runs a command.
 *
 * <p>Since version 4.0, everything that tests Linux's own code, rather than the Java model, has moved to
 * {@code pagetwin linux}. That is what "moved" means in this class. For example:
 *
 * <pre>
 * pagetwin check --linux DIR   is now   pagetwin linux check --tree DIR
 * pagetwin replay a.litmus     is now   pagetwin linux run a.litmus
 * pagetwin run a.steps         is now   pagetwin replay a.steps
 * </pre>
 *
 * <p>A litmus test ({@code .litmus}) runs on a real kernel, and a step file ({@code .steps}) runs on the Java model.
 */
final class OldSpellings {
    static final String LINUX = "linux";

    /**
     * The footer of the help if the jar lacks {@code pagetwin linux}. The advice is useful in a checkout of the
     * repository, where the launcher script builds that program on first use.
     */
    static final String LINUX_FOOTER = "To test Linux's own code, see pagetwin linux --help.";

    private static final Set<String> MOVED_COMMANDS = Set.of("run", "setup", "conform");

    /** For example, {@code list calls} is now {@code linux list calls}. */
    private static final Set<String> MOVED_LISTS = Set.of("calls", "states", "promises", "kernels", "builds");

    private static final Pattern MOVED_OPTIONS = Pattern.compile("LLVM=.*|--(linux|tree|kernel|source|patch|c|modules"
            + "|append|set|cache|mirror|allow-expired|no-sandbox|config|llvm|debug|lockdep|no-lockdep|fail-under|lcov"
            + "|no-functional-change|fail-fast|strategy|run|resume|state|trace|gdb|before|debug-info)(=.*)?");

    /** The old paths of the repository's files that are now below {@code checker/linux}. */
    private static final Pattern MOVED_FILES =
            Pattern.compile("counterexamples/(known|litmus|released|syscalls)(/.*)?|checker/example/\\w+\\.litmus");

    /** The patch series that {@code review} could run on a kernel. Each now has a directory of litmus tests instead. */
    private static final Set<String> SERIES_WITH_LITMUS_TESTS = Set.of("adi", "mte-2020", "contpte");

    private OldSpellings() {}

    /**
     * Returns an error message in two cases: the command line has the old syntax, or it needs {@code pagetwin linux}
     * and this build lacks that program. Otherwise returns null.
     *
     * @param availableCommands the names of the commands that this build has
     */
    static @Nullable String findError(List<String> args, Set<String> availableCommands) {
        OldCommandLine line = OldCommandLine.split(args);
        if (line == null) {
            return null;
        }
        if (line.commandOrHelpTopic().equals(LINUX) && !availableCommands.contains(LINUX)) {
            return "linux: this build lacks the second program; it needs a checkout with checker/linux, or the release archive";
        }
        if (line.hasCommand("run", "replay") && line.hasStepFile() && line.hasLitmusTest()) {
            return "found step files among litmus tests; give the first to pagetwin replay, and the others to pagetwin linux run";
        }
        List<String> translated = translate(line);
        if (translated.equals(args)) {
            return null;
        }
        String explanation =
                args.contains("--trace") ? "--trace was removed in version 4.0" : "this has moved in version 4.0";
        return explanation + "; run: pagetwin "
                + translated.stream().map(OldSpellings::quoted).collect(Collectors.joining(" "));
    }

    /** Returns the command line in today's syntax. If it is in that syntax already, the words stay the same. */
    private static List<String> translate(OldCommandLine line) {
        List<String> words = new ArrayList<>(line.globalOptions());
        List<String> arguments = new ArrayList<>(line.arguments());
        String series = seriesWithLitmusTests(line);
        if (line.hasCommand("review") && series != null && hasMovedOption(line)) {
            // "review adi --linux DIR" is now "linux run --tree DIR checker/linux/counterexamples/litmus/adi".
            words.addAll(List.of(LINUX, "run"));
            arguments.remove(series);
            arguments.add("checker/linux/counterexamples/litmus/" + series);
        } else {
            words.addAll(translateCommand(line));
        }
        if (words.contains(LINUX)) {
            // --trace has no replacement.
            arguments.remove("--trace");
            arguments.replaceAll(OldSpellings::translateArgument);
        }
        words.addAll(arguments);
        return words;
    }

    /** The patch series that the command line names, if that series now has litmus tests; otherwise null. */
    private static @Nullable String seriesWithLitmusTests(OldCommandLine line) {
        return line.operands().stream()
                .filter(SERIES_WITH_LITMUS_TESTS::contains)
                .findFirst()
                .orElse(null);
    }

    /** The one or two words by which the command is called today. */
    private static List<String> translateCommand(OldCommandLine line) {
        if (line.hasCommand("run") && line.hasStepFile()) {
            return hasMovedOption(line) ? List.of(LINUX, "replay") : List.of("replay");
        }
        if (line.hasCommand("replay") && line.hasLitmusTest()) {
            return List.of(LINUX, "run");
        }
        return hasMoved(line) ? List.of(LINUX, line.command()) : List.of(line.command());
    }

    /** Whether the command keeps its name, but must now be preceded by {@code linux}. */
    private static boolean hasMoved(OldCommandLine line) {
        List<String> operands = line.operands();
        if (MOVED_COMMANDS.contains(line.commandOrHelpTopic())) {
            return true;
        }
        if (line.hasCommand("list") && !operands.isEmpty() && MOVED_LISTS.contains(operands.get(0))) {
            return true;
        }
        if (line.hasCommand("show") && line.hasLitmusTest()) {
            return true;
        }
        // Among several files, a kernel's counterexample is no error: "pagetwin replay" just skips it.
        if (line.hasCommand("replay", "shrink", "show")
                && operands.size() == 1
                && isKernelCounterexample(operands.get(0))) {
            return true;
        }
        // These commands exist both with and without "linux", so their arguments decide.
        return line.hasCommand("check", "explore", "replay", "shrink", "show", "list")
                && (hasMovedOption(line) || line.arguments().stream().anyMatch(OldSpellings::isMovedFile));
    }

    /** Whether the file records a failure of a real kernel, rather than of the Java model. */
    private static boolean isKernelCounterexample(String fileName) {
        try {
            Path file = CexFiles.resolveArgument(Path.of(fileName));
            // Inspect only a regular file, since reading a pipe would consume it.
            return Files.isRegularFile(file) && CexFiles.readUnparsed(file).hasSystemCalls();
        } catch (BadInput | InvalidPathException _) {
            // The command itself will report the bad file when it runs.
            return false;
        }
    }

    private static boolean hasMovedOption(OldCommandLine line) {
        return line.arguments().stream().anyMatch(MOVED_OPTIONS.asMatchPredicate());
    }

    /**
     * Whether an argument is the old path of one of our files. A file that still exists at the old path must be the
     * user's own file, so it does not count.
     */
    private static boolean isMovedFile(String argument) {
        return MOVED_FILES.matcher(argument).matches() && !Files.exists(Path.of(argument));
    }

    /** Replaces the old path of a file with its new path, and {@code --linux} with {@code --tree}. */
    private static String translateArgument(String argument) {
        String[] nameAndValue = argument.split("=", 2);
        if (argument.startsWith("--") && nameAndValue.length == 2) {
            return translateArgument(nameAndValue[0]) + "=" + translateArgument(nameAndValue[1]);
        }
        if (isMovedFile(argument)) {
            // For example, checker/example/a.litmus becomes checker/linux/example/a.litmus.
            return "checker/linux/" + argument.replaceFirst("^checker/", "");
        }
        return argument.equals("--linux") ? "--tree" : argument;
    }

    /** Quotes a word for the shell, if it has special characters. */
    private static String quoted(String word) {
        boolean needsNoQuotes = word.matches("[\\w./=+,:@-]+");
        // Inside single quotes, a single quote is written by closing the quotes, escaping it, and reopening them.
        return needsNoQuotes ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}
