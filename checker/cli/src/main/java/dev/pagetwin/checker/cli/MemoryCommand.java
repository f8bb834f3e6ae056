package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.BudgetOptions;
import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.Converters;
import dev.pagetwin.checker.cli.options.Reports;
import dev.pagetwin.checker.cli.options.SeedOptions;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.memory.Ability;
import dev.pagetwin.checker.memory.runner.RunnerCheck;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@CommandLine.Command(
        name = "memory",
        header = "Test the memory calls of Linux, or of an emulator, sandbox or kernel.",
        description = "Compiles a C driver, and lets it make random chains of mmap, mremap, fork and their like under "
                + "RUNNER. Each kind of failure is shrunk, and written as a C file. A step is one call, and the default "
                + "budget is 320 chains, or five times as many for --record-baseline.",
        footer = {
            "",
            "Examples:",
            "  pagetwin memory",
            "  pagetwin memory -- valgrind -q --tool=none",
            "  pagetwin memory --cc aarch64-linux-gnu-gcc -- qemu-aarch64"
        })
final class MemoryCommand extends Command {
    @Parameters(
            paramLabel = "RUNNER",
            description = "After --, a command that runs the program whose path is added to it. Default: this machine.")
    private List<String> runner = new ArrayList<>();

    @Option(
            names = "--cc",
            paramLabel = "COMMAND",
            description = "The C compiler for the runner's architecture, with any options. Default: cc.")
    private String compiler = "cc";

    @Option(
            names = "--without",
            paramLabel = "NAME",
            split = ",",
            converter = Converters.Lacking.class,
            description = "Leave out what the runner lacks: ${COMPLETION-CANDIDATES}.")
    private List<Ability> without = new ArrayList<>();

    @ArgGroup
    private BudgetOptions budgetOptions = new BudgetOptions();

    @Mixin
    private SeedOptions seedOptions = new SeedOptions();

    @Option(names = "--out", paramLabel = "DIR", description = "Directory for the C files. Default: the current one.")
    private Path out = Path.of("");

    @Mixin
    private Reports reports = new Reports();

    /** @throws BadInput if the compiler or the runner does not work, or an output is not writable */
    @Override
    public Integer call() {
        if (compiler.isBlank()) {
            throw new BadInput("--cc: found nothing, expected a C compiler");
        }
        // As in CC, options may follow the compiler.
        List<String> words = new File(compiler).isFile()
                ? List.of(compiler)
                : List.of(compiler.strip().split("\\s+"));
        return reports.run(
                this,
                budgetOptions.budget(),
                seedOptions.seed(),
                /* threads= */ null,
                out,
                context -> RunnerCheck.run(words, runner, Set.copyOf(without), context));
    }
}
