package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.model.script.steps.StepFile;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A command line, split into its parts by the rules of version 3.0. {@link OldSpellings} needs this, since the real
 * parser (picocli) no longer knows the old options. The examples below are for the command line
 * {@code --quiet replay --linux DIR a.cex}.
 *
 * @param globalOptions the words before the command: {@code --quiet}
 * @param command the first word that is neither an option nor an option's value: {@code replay}
 * @param arguments the words after the command: {@code --linux DIR a.cex}
 * @param operands the arguments that are neither options nor their values: {@code a.cex}
 */
record OldCommandLine(List<String> globalOptions, String command, List<String> arguments, List<String> operands) {
    /** The options that do not take the next word as their value: the flags, and any {@code --name=value}. */
    private static final Pattern OPTIONS_WITHOUT_SEPARATE_VALUE =
            Pattern.compile("--(json|quiet|verbose|stack-trace|help|version|bisect|strict"
                    + "|serve|exhaustive|watch|spec-only|posted|policies|trace|gdb|debug|lockdep|no-lockdep|no-functional-change"
                    + "|fail-fast|no-sandbox|allow-expired)|.*=.*");

    /** Splits the words of a command line. Returns null if there is no command among them. */
    static @Nullable OldCommandLine split(List<String> words) {
        List<Integer> nonOptionIndices = IntStream.range(0, words.size())
                .filter(index -> !isOption(words.get(index)) && !isValueOfOption(words, index))
                .boxed()
                .toList();
        if (nonOptionIndices.isEmpty()) {
            return null;
        }
        int commandIndex = nonOptionIndices.get(0);
        return new OldCommandLine(
                words.subList(0, commandIndex),
                words.get(commandIndex),
                words.subList(commandIndex + 1, words.size()),
                nonOptionIndices.stream().skip(1).map(words::get).toList());
    }

    /** {@code LLVM=1} counts as an option, although it is written like a variable of make. */
    private static boolean isOption(String word) {
        return word.startsWith("-") || word.startsWith("LLVM=");
    }

    private static boolean isValueOfOption(List<String> words, int index) {
        String previous = index == 0 ? "" : words.get(index - 1);
        return previous.matches("--.+")
                && !OPTIONS_WITHOUT_SEPARATE_VALUE.matcher(previous).matches();
    }

    boolean hasCommand(String... alternatives) {
        return List.of(alternatives).contains(command);
    }

    /** The command, or for {@code help X} the command X. */
    String commandOrHelpTopic() {
        return command.equals("help") && !operands.isEmpty() ? operands.get(0) : command;
    }

    /** Whether the command is given a {@code .steps} file, which lists steps of the Java model. */
    boolean hasStepFile() {
        return hasFile(StepFile.EXTENSION);
    }

    /** Whether the command is given a {@code .litmus} file, a short program of system calls for a real kernel. */
    boolean hasLitmusTest() {
        return hasFile(".litmus");
    }

    private boolean hasFile(String extension) {
        return operands.stream().anyMatch(operand -> operand.endsWith(extension));
    }
}
