package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.CommandGroup;
import dev.pagetwin.checker.cli.HelpCommand;
import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.common.result.ExitCode;
import java.util.List;
import java.util.Map;
import java.util.Stack;
import picocli.CommandLine;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

/** Groups the subcommands of {@code pagetwin linux}. */
@CommandLine.Command(
        name = "linux",
        header = "Test Linux's own code: patches, kernels and C files.",
        description = "These commands work on system calls. They boot kernels under QEMU, compile single C files for "
                + "the model, and run litmus tests.",
        footer = {"", "Examples:", "  pagetwin linux check", "  pagetwin linux help check"},
        preprocessor = LinuxCommands.MakeVariables.class)
public final class LinuxCommands extends Command implements CommandGroup {
    @Override
    public List<Class<? extends Command>> commands() {
        return List.of(
                CheckCommand.class,
                RunCommand.class,
                ReplayCommand.class,
                ExploreCommand.class,
                ShrinkCommand.class,
                ShowCommand.class,
                ListCommand.class,
                SetupCommand.class,
                HelpCommand.class,
                ConformCommand.class);
    }

    @Override
    public Integer call() {
        commandLine().usage(err());
        return ExitCode.BAD_INPUT;
    }

    /**
     * Rewrites the argument {@code LLVM=1} to {@code --llvm=1}, since kernel developers write it as they do for make.
     */
    static final class MakeVariables implements IParameterPreprocessor {
        @Override
        public boolean preprocess(
                Stack<String> arguments, CommandSpec command, ArgSpec option, Map<String, Object> info) {
            arguments.replaceAll(argument -> argument.replaceFirst("^LLVM=", "--llvm="));
            // picocli goes on to parse the arguments.
            return false;
        }
    }
}
