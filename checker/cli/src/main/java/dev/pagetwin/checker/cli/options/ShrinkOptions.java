package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.Target;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.check.DesignTarget;
import dev.pagetwin.checker.model.check.Explorer;
import dev.pagetwin.checker.model.check.RandomCheck;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.twin.Design;
import java.nio.file.Path;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The options of the {@code shrink} commands. */
public final class ShrinkOptions {
    @Parameters(paramLabel = "FILE", description = "The counterexample, or a step file that fails.")
    private Path file = Path.of("");

    @Option(
            names = "--out",
            paramLabel = "DIR",
            description = "Output directory. Default: that of FILE, as NAME-shrunk.cex.")
    private @Nullable Path out;

    @Option(
            names = "--exhaustive",
            description =
                    "Try every shorter run, to prove that none fails. Only for a file with the line 'compare state'.")
    private boolean exhaustive;

    @Mixin
    private Reports reports = new Reports();

    @Option(
            names = "--threads",
            paramLabel = "N",
            converter = Converters.Count.class,
            description = "Threads for --exhaustive. Default: 2.")
    private int threads = Options.defaults().workers();

    /**
     * @throws BadInput if an option does not apply, or if the file is {@code -} (stdin) and {@code --out} is missing
     */
    public Path input(Command command) {
        command.rejectOptions("with shrink", "--baseline", "--record-baseline", "--bisect");
        if (!exhaustive) {
            command.rejectOptions("without --exhaustive", "--threads");
        }
        if (out == null && file.toString().equals("-")) {
            throw new BadInput("shrink: --out is required when the input is stdin");
        }
        return CexFiles.resolveArgument(file);
    }

    /** A null design stands for the one that the counterexample names. */
    public Target onDesign(@Nullable Design design) {
        Explorer explorer = exhaustive ? new Explorer(Options.defaults().withWorkers(threads)) : null;
        // The comparison is for a step file. A counterexample records its own.
        return new DesignTarget(design, new CompareOptions().of(design), RandomCheck.Settings.DEFAULT, explorer);
    }

    public int run(Command command, Path input, Function<RunContext, Target> target) {
        Path directory = out == null ? input.resolveSibling("") : out;
        return reports.run(
                command,
                Budget.DEFAULT,
                /* seed= */ 0,
                /* threads= */ null,
                directory,
                context -> target.apply(context).shrink(input, context));
    }
}
