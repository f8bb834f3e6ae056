package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.BudgetOptions;
import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.CompareOptions;
import dev.pagetwin.checker.cli.options.Converters;
import dev.pagetwin.checker.cli.options.DesignOptions;
import dev.pagetwin.checker.cli.options.PresetOptions;
import dev.pagetwin.checker.cli.options.Reports;
import dev.pagetwin.checker.cli.options.SeedOptions;
import dev.pagetwin.checker.cli.options.ShardOptions;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.check.DesignTarget;
import dev.pagetwin.checker.model.check.LastFailure;
import dev.pagetwin.checker.model.check.RandomCheck;
import dev.pagetwin.checker.model.design.PresetSelection;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@CommandLine.Command(
        name = "check",
        header = "Test the implementation or a design with random steps.",
        description = "Runs random memory management operations on --design, and compares it with the "
                + "specification. A failure is shrunk, and written as a counterexample (.cex). The default is the "
                + "reference implementation, with its memory manager.",
        footer = {
            "",
            "Examples:",
            "  pagetwin check",
            "  pagetwin check --steps 2000000 --seed 1",
            "  pagetwin check --design MyTags.java --watch",
            "  pagetwin check --design org.example.MyTags --classpath mytags.jar"
        })
final class CheckCommand extends Command {
    private static final String[] CLUSTER_OPTIONS = {"--engine", "--master", "--shards", "--conf"};

    @ArgGroup
    private BudgetOptions budgetOptions = new BudgetOptions();

    @Mixin
    private SeedOptions seedOptions = new SeedOptions();

    @Mixin
    private PresetOptions presets = new PresetOptions();

    @Option(
            names = "--threads",
            paramLabel = "N",
            converter = Converters.Count.class,
            description = "Search threads; results do not depend on them. Default: one per CPU.")
    private @Nullable Integer threads;

    @Mixin
    private DesignOptions designOptions = new DesignOptions();

    @Option(
            names = "--watch",
            description = "Check the design again at each save, until Ctrl-C. The last failure is replayed first.")
    private boolean watch;

    @Mixin
    private CompareOptions comparison = new CompareOptions();

    @Option(
            names = "--counterexamples",
            paramLabel = "DIR",
            description = "Counterexamples to replay besides the committed ones.")
    private @Nullable Path counterexamples;

    @Option(
            names = "--out",
            paramLabel = "DIR",
            description = "Directory for new counterexamples. Default: the current one.")
    private Path out = Path.of("");

    @Option(names = "--verbose", description = "Print all that was tested, with coverage tables.")
    private boolean verbose;

    @Mixin
    private ShardOptions clusterOptions = new ShardOptions();

    @Mixin
    private Reports reports = new Reports();

    /** @throws BadInput if the options conflict, the design cannot be loaded, or an output directory is not writable */
    @Override
    public Integer call() {
        if (threads != null) {
            rejectOptions("with --threads", CLUSTER_OPTIONS);
        }
        return watch ? checkAtEachSave() : runAndReport(this::compileAndSearch);
    }

    private int runAndReport(Function<RunContext, RunResult> work) {
        return reports.run(this, budgetOptions.budget(), seedOptions.seed(), threads, out, work);
    }

    private RunResult compileAndSearch(RunContext context) {
        Consumer<Path> ignoreSourceDirectories = _ -> {};
        designOptions.compileIfJavaFile(context.progress(), ignoreSourceDirectories);
        return search(designOptions, context);
    }

    private RunResult search(DesignOptions compiledDesign, RunContext context) {
        try (@Nullable SearchCluster clusterOrNull = clusterOptions.connect()) {
            // Null means the reference.
            Design design = compiledDesign.loadIfSelected();
            Compare strictness = comparison.of(design);
            RandomCheck.Settings settings = new RandomCheck.Settings(
                    presets.names(), counterexamples, verbose, compiledDesign.shipToCluster(clusterOrNull, strictness));
            return new DesignTarget(design, strictness, settings, /* exhaustive= */ null).check(context);
        }
    }

    private int checkAtEachSave() {
        rejectOptions("with --watch", "--bisect");
        rejectOptions("with --watch", CLUSTER_OPTIONS);
        // No edit of the design can correct these errors, so fail now rather than at each save.
        requireKnownPresets();
        reports.checkWritable(out);
        return new DesignWatch(this, designOptions, this::replayThenSearch, this::runAndReport).watchUntilStopped();
    }

    private void requireKnownPresets() {
        // This throws BadInput for an unknown name.
        PresetSelection.expandNames("--preset", presets.names());
    }

    /** Searches only if the last failure now passes, or fails in a way that {@code --baseline} accepts. */
    private RunResult replayThenSearch(
            DesignOptions compiledDesign, @Nullable Counterexample lastFailure, RunContext context) {
        if (lastFailure != null) {
            // The replay loads its own copy of the design, so that the reported code coverage is the search's alone.
            Design design = compiledDesign.loadOrReference();
            RunResult stillFailing = LastFailure.replay(lastFailure, design, comparison.of(design), context);
            if (stillFailing != null) {
                return stillFailing;
            }
        }
        return search(compiledDesign, context);
    }
}
