package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.options.Command;
import dev.pagetwin.checker.options.Reports;
import dev.pagetwin.checker.run.CexFiles;
import dev.pagetwin.checker.run.RandomCheck;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Budget;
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

    @Mixin
    private SearchOptions search = new SearchOptions();

    @Mixin
    private TargetOptions target = new TargetOptions();

    @Override
    public Integer call() {
        target.validate(this, "--exhaustive");
        reject("with shrink", "--baseline", "--bisect", "--lcov", "--fail-under");
        if (!exhaustive) {
            reject("without --exhaustive", "--threads", "--memory", "--checkpoint", "--every", "--resume");
        }
        if (out == null && file.toString().equals("-")) {
            throw new BadInput("shrink: found -, expected --out with it");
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
                                this, context, RandomCheck.Settings.DEFAULT, exhaustive ? search.explorer() : null)
                        .shrink(input, context));
    }
}
