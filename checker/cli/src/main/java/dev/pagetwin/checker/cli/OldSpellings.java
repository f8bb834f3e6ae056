package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.script.steps.StepFile;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Recognizes a command line in the syntax of version 3.0, and tells the user what to type now. {@link Main} calls
 * {@link #findError} before it runs a command.
 *
 * <p>pagetwin has two programs. The first tests the Java model. The second, {@code pagetwin linux}, tests Linux's own
 * code. In version 3.0 there was a single program, so most changes move a command to the second program:
 *
 * <pre>
 * pagetwin check --linux DIR   is now   pagetwin linux check --tree DIR
 * pagetwin run a.steps         is now   pagetwin replay a.steps
 * </pre>
 *
 * <p>The command line parser (picocli) no longer knows the old options, so this class splits the command line itself.
 *
 * <p>Three kinds of input file matter here. A <em>step file</em> ({@code .steps}) lists steps of the Java model. A
 * <em>litmus test</em> ({@code .litmus}) is a short program of system calls for a real kernel. A counterexample
 * ({@code .cex}) records a failure of either the model or a real kernel.
 */
final class OldSpellings {
    /** The first word of the second program's commands. */
    static final String SECOND_PROGRAM = "linux";

    /**
     * The footer of the help if the jar lacks the second program. The advice is useful in a checkout of the repository,
     * where the launcher script builds the second program on first use.
     */
    static final String SECOND_PROGRAM_FOOTER = "To test Linux's own code, see pagetwin linux --help.";

    /** The commands that only the second program has. */
    private static final Set<String> MOVED_COMMANDS = Set.of("run", "setup", "conform");
    /** The arguments of {@code list} that only the second program has. */
    private static final Set<String> MOVED_LISTS = Set.of("calls", "states", "promises", "kernels", "builds");

    /**
     * The commands that both programs have. If such a command has one of the {@link #MOVED_OPTIONS} or
     * {@link #MOVED_FILES}, it belongs to the second program.
     */
    private static final Set<String> COMMANDS_OF_BOTH_PROGRAMS =
            Set.of("check", "explore", "replay", "shrink", "show", "list");

    /**
     * The options that only the second program has, with or without {@code =value}. {@code LLVM=1} counts as an option,
     * although it is written like a variable of make.
     */
    private static final Pattern MOVED_OPTIONS = Pattern.compile("LLVM=.*|--(linux|tree|kernel|source|patch|c|modules"
            + "|append|set|cache|mirror|allow-expired|no-sandbox|config|llvm|debug|lockdep|no-lockdep|fail-under|lcov"
            + "|no-functional-change|fail-fast|strategy|run|resume|state|trace|gdb|before|debug-info)(=.*)?");

    /** The old paths of the repository's files that are now below {@code checker/linux}. */
    private static final Pattern MOVED_FILES =
            Pattern.compile("counterexamples/(known|litmus|released|syscalls)(/.*)?|checker/example/\\w+\\.litmus");

    /**
     * In version 3.0, {@code review} could run these patch series on a kernel. Each series now has a directory of
     * litmus tests instead.
     */
    private static final Set<String> REVIEWS_WITH_LITMUS_TESTS = Set.of("adi", "mte-2020", "contpte");

    /**
     * The options of version 3.0 that do not take the next word as their value: the flags, and any option that is
     * written as {@code --name=value}.
     */
    private static final Pattern OPTIONS_WITHOUT_SEPARATE_VALUE =
            Pattern.compile("--(json|quiet|verbose|stack-trace|help|version|bisect|strict"
                    + "|serve|exhaustive|watch|spec-only|posted|policies|trace|gdb|debug|lockdep|no-lockdep|no-functional-change"
                    + "|fail-fast|no-sandbox|allow-expired)|.*=.*");

    /** The words before the command, which are global options. */
    private final List<String> globalOptions;

    private final String command;
    /** The words after the command. */
    private final List<String> arguments;

    /** The arguments that are neither options nor their values. */
    private final List<String> operands;

    private OldSpellings(List<String> args, int commandIndex) {
        this.globalOptions = args.subList(0, commandIndex);
        this.command = args.get(commandIndex);
        this.arguments = args.subList(commandIndex + 1, args.size());
        this.operands = IntStream.range(commandIndex + 1, args.size())
                .filter(index -> isOperand(args, index))
                .mapToObj(args::get)
                .toList();
    }

    /** Whether the word at this index is neither an option nor an option's value. */
    private static boolean isOperand(List<String> args, int index) {
        String previous = index == 0 ? "" : args.get(index - 1);
        boolean isValue = previous.matches("--.+")
                && !OPTIONS_WITHOUT_SEPARATE_VALUE.matcher(previous).matches();
        return !isValue && !args.get(index).startsWith("-") && !args.get(index).startsWith("LLVM=");
    }

    /**
     * Returns an error message in two cases: the command line has the old syntax, or it needs the second program and
     * this build lacks that program. Otherwise returns null.
     *
     * @param commands the names of the commands that the parser knows. They include {@code linux} only if the second
     *     program is available
     */
    static @Nullable String findError(List<String> args, Set<String> commands) {
        // The command is the first operand.
        int commandIndex = IntStream.range(0, args.size())
                .filter(i -> isOperand(args, i))
                .findFirst()
                .orElse(-1);
        if (commandIndex < 0) {
            return null;
        }
        OldSpellings line = new OldSpellings(args, commandIndex);
        if (line.commandOrHelpTopic().equals(SECOND_PROGRAM) && !commands.contains(SECOND_PROGRAM)) {
            return "linux: this build lacks the second program; it needs a checkout with checker/linux, or the release archive";
        }
        // Step files and litmus tests now go to different programs. For a mix, no single command can be suggested.
        if (Set.of("run", "replay").contains(line.command)
                && line.hasFile(StepFile.EXTENSION)
                && line.hasFile(".litmus")) {
            return "found step files among litmus tests; give the first to pagetwin replay, and the others to pagetwin linux run";
        }
        List<String> current = line.currentSpelling();
        if (current.equals(args)) {
            return null;
        }
        String explanation =
                args.contains("--trace") ? "--trace was removed in version 4.0" : "this has moved in version 4.0";
        return explanation + "; run: pagetwin "
                + current.stream().map(OldSpellings::quoted).collect(Collectors.joining(" "));
    }

    /** The command, or for {@code help X} the command X. */
    private String commandOrHelpTopic() {
        return command.equals("help") && !operands.isEmpty() ? operands.get(0) : command;
    }

    /**
     * Returns the command line in today's syntax. The result equals the original command line if nothing has changed.
     */
    private List<String> currentSpelling() {
        List<String> words = new ArrayList<>(globalOptions);
        List<String> currentArguments = new ArrayList<>(arguments);
        String series = seriesWithLitmusTests();
        if (command.equals("review") && series != null && hasMovedOption()) {
            // "review SERIES" on a kernel is now a run of the litmus tests of that series.
            words.addAll(List.of(SECOND_PROGRAM, "run"));
            currentArguments.remove(series);
            currentArguments.add("checker/linux/counterexamples/litmus/" + series);
        } else {
            words.addAll(currentCommand());
        }
        if (words.contains(SECOND_PROGRAM)) {
            // --trace has no replacement.
            currentArguments.remove("--trace");
            currentArguments.replaceAll(OldSpellings::currentArgument);
        }
        words.addAll(currentArguments);
        return words;
    }

    /** The patch series that the command line names, if that series now has litmus tests; otherwise null. */
    private @Nullable String seriesWithLitmusTests() {
        return operands.stream()
                .filter(REVIEWS_WITH_LITMUS_TESTS::contains)
                .findFirst()
                .orElse(null);
    }

    /** The one or two words by which the command is called today. */
    private List<String> currentCommand() {
        if (command.equals("run") && hasFile(StepFile.EXTENSION)) {
            // "run a.steps" is now "replay a.steps", or "linux replay a.steps" if an option needs the second program.
            return hasMovedOption() ? List.of(SECOND_PROGRAM, "replay") : List.of("replay");
        }
        if (command.equals("replay") && hasFile(".litmus")) {
            // "replay a.litmus" is now "linux run a.litmus".
            return List.of(SECOND_PROGRAM, "run");
        }
        return hasMovedToSecondProgram() ? List.of(SECOND_PROGRAM, command) : List.of(command);
    }

    /** Whether the command keeps its name, but must now be preceded by {@code linux}. */
    private boolean hasMovedToSecondProgram() {
        if (MOVED_COMMANDS.contains(commandOrHelpTopic())) {
            return true;
        }
        if (command.equals("list") && !operands.isEmpty() && MOVED_LISTS.contains(operands.get(0))) {
            return true;
        }
        if (command.equals("show") && hasFile(".litmus")) {
            return true;
        }
        if (Set.of("replay", "shrink", "show").contains(command) && isSoleInputKernelCounterexample()) {
            return true;
        }
        return COMMANDS_OF_BOTH_PROGRAMS.contains(command)
                && (hasMovedOption() || arguments.stream().anyMatch(OldSpellings::isMovedFile));
    }

    /**
     * Whether there is exactly one input file, and it is a counterexample of a real kernel. Several input files are no
     * error, since the first program's {@code replay} just skips the kernel's counterexamples among them.
     */
    private boolean isSoleInputKernelCounterexample() {
        if (operands.size() != 1) {
            return false;
        }
        try {
            Path file = CexFiles.resolveArgument(Path.of(operands.get(0)));
            // Inspect only a regular file, since reading a pipe would consume it.
            return Files.isRegularFile(file) && CexFiles.readUnparsed(file).hasSystemCalls();
        } catch (BadInput | InvalidPathException e) {
            // The command itself will report the bad file when it runs.
            return false;
        }
    }

    private boolean hasMovedOption() {
        return arguments.stream().anyMatch(MOVED_OPTIONS.asMatchPredicate());
    }

    private boolean hasFile(String extension) {
        return operands.stream().anyMatch(operand -> operand.endsWith(extension));
    }

    /**
     * Whether an argument is the old path of one of our files. A file that still exists at the old path must be the
     * user's own file, so it does not count.
     */
    private static boolean isMovedFile(String argument) {
        return MOVED_FILES.matcher(argument).matches() && !Files.exists(Path.of(argument));
    }

    /**
     * Translates one argument for the second program: a moved path, or {@code --linux}, which is now {@code --tree}.
     */
    private static String currentArgument(String argument) {
        String[] optionAndValue = argument.split("=", 2);
        // For --name=value, translate the name and the value separately.
        if (argument.startsWith("--") && optionAndValue.length == 2) {
            return currentArgument(optionAndValue[0]) + "=" + currentArgument(optionAndValue[1]);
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
