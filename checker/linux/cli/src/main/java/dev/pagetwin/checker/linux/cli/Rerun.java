package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.Pagetwin;
import java.util.List;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** The lines of a report that say how to run its command again. */
final class Rerun {
    /**
     * The options that can change what a command on a kernel finds, except {@code --llvm}, which {@link #lines} adds.
     */
    private static final List<String> OPTIONS = List.of(
            "--tree",
            "--patch",
            "--config",
            "--debug",
            "--lockdep",
            "--no-lockdep",
            "--kernel",
            "--modules",
            "--append",
            "--set",
            "--run",
            "--exhaustive",
            "--counterexamples",
            "--baseline",
            "--state",
            "--depth",
            "--strategy",
            "--steps",
            "--for",
            "--seed",
            "--fail-fast",
            "--fail-under",
            "--no-functional-change");

    private Rerun() {}

    static List<String> lines(Command command) {
        CommandLine.ParseResult given = command.commandLine().getParseResult();
        StringBuilder line = new StringBuilder(given.commandSpec().qualifiedName());
        for (String name : OPTIONS) {
            if (given.hasMatchedOption(name)) {
                line.append(optionAsTyped(name, given.matchedOption(name)));
            }
        }
        // The compiler matters only if pagetwin builds the kernel. It may also have been chosen in the environment.
        if (!given.hasMatchedOption("--kernel")) {
            String llvmOption = given.<@Nullable String>matchedOptionValue("--llvm", /* defaultValue= */ null);
            line.append(KernelOptions.shellOption("--llvm", TreeOptions.llvmValue(llvmOption)));
        }
        return List.of(line.toString(), "with " + Pagetwin.Version.name());
    }

    private static String optionAsTyped(String name, OptionSpec option) {
        if (option.typeInfo().isBoolean()) {
            return " " + name;
        }
        return option.originalStringValues().stream()
                .map(value -> KernelOptions.shellOption(name, value))
                .collect(Collectors.joining());
    }
}
