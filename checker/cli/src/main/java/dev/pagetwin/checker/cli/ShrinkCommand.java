package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.Converters;
import dev.pagetwin.checker.cli.options.Reports;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.linux.cli.TargetOptions;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.check.Explorer;
import dev.pagetwin.checker.model.check.RandomCheck;
import dev.pagetwin.checker.model.explore.engine.Options;
import java.nio.file.Path;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code pagetwin shrink}. */
@CommandLine.Command(
        name = "shrink",
        header = "Minimize a counterexample.",
        description = "Removes and simplifies steps while the failure stays the same.",
        footer = {"", "Examples:", "  pagetwin shrink long.cex --out shrunk", "  pagetwin shrink --exhaustive short.cex"
        })
final class ShrinkCommand extends Command {
    @Parameters(paramLabel = "FILE", description = "The counterexample.")
    private Path file = Path.of("");

    @Option(names = "--out", paramLabel = "DIR", description = "Output directory. Default: overwrite the input.")
    private @Nullable Path out;

    @Option(
            names = "--exhaustive",
            description = "Search all shorter runs to prove the length minimal. Only for files that compare state.")
    private boolean exhaustive;

    @Mixin
    private Reports reports = new Reports();

    @Option(
            names = "--threads",
            paramLabel = "N",
            converter = Converters.Count.class,
            description = "Threads for --exhaustive. Default: 2.")
    private int threads = Options.defaults().workers();

    @Mixin
    private TargetOptions target = new TargetOptions();

    /**
     * @throws BadInput if an option does not apply, the file is unreadable or malformed, or standard input has no
     *     {@code --out}
     */
    @Override
    public Integer call() {
        target.validate(this, "--exhaustive");
        reject("with shrink", "--baseline", "--bisect", "--lcov", "--fail-under");
        if (!exhaustive) {
            reject("without --exhaustive", "--threads");
        }
        if (out == null && file.toString().equals("-")) {
            throw new BadInput("shrink: --out is required when the input is stdin");
        }
        Path input = CexFiles.named(file);
        target.checkInput(input);
        return reports.run(
                this,
                Budget.DEFAULT,
                0,
                null,
                out == null ? input.resolveSibling("") : out,
                context -> target.open(
                                this,
                                context,
                                RandomCheck.Settings.DEFAULT,
                                exhaustive ? new Explorer(Options.defaults().withWorkers(threads)) : null)
                        .shrink(input, context));
    }
}
