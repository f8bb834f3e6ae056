package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.BudgetOptions;
import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.Converters;
import dev.pagetwin.checker.cli.options.EngineOptions;
import dev.pagetwin.checker.cli.options.PresetOptions;
import dev.pagetwin.checker.cli.options.Reports;
import dev.pagetwin.checker.cli.options.SeedOptions;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.cli.TargetOptions;
import dev.pagetwin.checker.linux.run.SearchSettings;
import dev.pagetwin.checker.linux.run.UserTests;
import dev.pagetwin.checker.model.check.RandomCheck;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code pagetwin check}. */
@CommandLine.Command(
        name = "check",
        header = "Test a patch series, a kernel, a C file or a design.",
        description = "Runs random memory management operations on a target, and compares it with the "
                + "specification. A failure is shrunk, and written as a counterexample (.cex). The target is "
                + "--linux, --kernel, --design or --source; by default, the reference implementation.",
        footer = {
            "",
            "Examples:",
            "  pagetwin check --linux .",
            "  pagetwin check --steps 2000000 --seed 1",
            "  pagetwin check --design org.example.MyTags --classpath mytags.jar",
            "  pagetwin check --linux . --for 8h --resume ~/campaign"
        })
final class CheckCommand extends Command {
    @ArgGroup
    private BudgetOptions budgetOptions = new BudgetOptions();

    @Mixin
    private SeedOptions seedOptions = new SeedOptions();

    @Mixin
    private PresetOptions presets = new PresetOptions();

    @Option(
            names = "--resume",
            paramLabel = "DIR",
            description = "For a kernel: save each result in DIR, and continue the run saved there.")
    private @Nullable Path resume;

    @Option(
            names = "--threads",
            paramLabel = "N",
            converter = Converters.Count.class,
            description = "Search threads; results do not depend on them. Default: one per CPU. "
                    + "For a kernel on Spark: the number of guests.")
    private @Nullable Integer threads;

    @Mixin
    private TargetOptions target = new TargetOptions();

    @Option(
            names = "--counterexamples",
            paramLabel = "DIR",
            description = "Counterexamples to replay. Default: the committed ones, which a design always gets.")
    private @Nullable Path counterexamples;

    @Option(
            names = "--run",
            paramLabel = "FILE",
            description = "Also run this test, as pagetwin run does. Its lines count for coverage. Repeatable.")
    private List<Path> tests = new ArrayList<>();

    @Option(
            names = "--out",
            paramLabel = "DIR",
            description = "Directory for new counterexamples. Default: the current one.")
    private Path out = Path.of("");

    @Option(names = "--verbose", description = "Print all that was tested, with coverage tables.")
    private boolean verbose;

    @Mixin
    private EngineOptions engine = new EngineOptions();

    @Mixin
    private Reports reports = new Reports();

    /** @throws BadInput if the options conflict, the target cannot be loaded, or an output directory is not writable */
    @Override
    public Integer call() {
        target.validate(this, "--features", "--preset", "--shards");
        boolean kernel = target.wholeKernel();
        if (!kernel && threads != null) {
            reject("with --threads", "--engine", "--master", "--shards", "--conf");
        }
        if (!kernel) {
            reject("unless a kernel is booted", "--run", "--resume");
        }
        UserTests own = target.tests(tests, /* exhaustive= */ false);
        if (resume != null) {
            // Reject an unwritable directory before a kernel is built.
            Output.checkWritable(resume);
        }
        // Only a campaign is meant to differ from the last run.
        boolean campaign = kernel && budgetOptions.budget().time() != null;
        long seed =
                seedOptions.seedOr(campaign ? new SplittableRandom().nextInt(1_000_000) : SearchSettings.DEFAULT_SEED);
        return reports.run(this, budgetOptions.budget(), seed, threads, out, context -> {
            try (@Nullable SearchCluster cluster = engine.connect()) {
                RandomCheck.Settings settings =
                        new RandomCheck.Settings(presets.names(), counterexamples, resume, verbose, target.on(cluster));
                return kernel
                        ? target.openKernel(this, context, settings, cluster)
                                .check(target.compile(own, this, context), context)
                        : target.open(this, context, settings, null).check(context);
            }
        });
    }
}
