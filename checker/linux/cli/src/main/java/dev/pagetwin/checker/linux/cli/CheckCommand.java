package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.options.BudgetOptions;
import dev.pagetwin.checker.cli.options.CompareOptions;
import dev.pagetwin.checker.cli.options.Converters;
import dev.pagetwin.checker.cli.options.EngineOptions;
import dev.pagetwin.checker.cli.options.PresetOptions;
import dev.pagetwin.checker.cli.options.Reports;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.csource.SourceDesign;
import dev.pagetwin.checker.linux.cli.source.SourceRunner;
import dev.pagetwin.checker.linux.oracle.LinuxCounterexamples;
import dev.pagetwin.checker.linux.run.SearchSettings;
import dev.pagetwin.checker.linux.run.UserTests;
import dev.pagetwin.checker.linux.run.WholeKernel;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.check.RandomCheck;
import dev.pagetwin.checker.model.check.UnrunFiles;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@CommandLine.Command(
        name = "check",
        header = "Test a patch series, a kernel or a C file.",
        description = "Runs random memory management operations on a target, and compares it with the "
                + "specification. A failure is shrunk, and written as a counterexample (.cex). The target is "
                + "--tree, --kernel or --source; by default, the tree in the current directory.",
        footer = {
            "",
            "Examples:",
            "  pagetwin linux check",
            "  pagetwin linux check --tree ~/linux --patch series.mbox",
            "  pagetwin linux check --source arch/arm64/mm/mteswap.c",
            "  pagetwin linux check --for 8h --resume ~/campaign"
        })
final class CheckCommand extends TargetCommand {
    /** The random seed that {@code --for} picks for a kernel is below this limit, so that it is easy to type again. */
    private static final int RANDOM_SEED_LIMIT = 1_000_000;

    private static final String[] OPTIONS_THAT_NEED_SOURCE = {"--features", "--preset"};

    @ArgGroup
    private BudgetOptions budgetOptions = new BudgetOptions();

    @Option(
            names = "--seed",
            paramLabel = "N",
            converter = Converters.Seed.class,
            description =
                    "Random seed. Default: 0. On a kernel, --for picks a new seed, and --resume takes the saved one.")
    private @Nullable Long seed;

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

    @Mixin
    private CompareOptions comparison = new CompareOptions();

    @Option(names = "--fail-fast", description = "End the search on a kernel at the first new failure.")
    private boolean failFast;

    @Option(
            names = "--strategy",
            paramLabel = "NAME",
            completionCandidates = StrategyNames.class,
            split = ",",
            description = "Search a kernel only in this way: ${COMPLETION-CANDIDATES}. Repeatable.")
    private List<String> strategies = new ArrayList<>();

    @Option(
            names = "--counterexamples",
            paramLabel = "DIR",
            description = "Counterexamples to replay. Default: the committed ones, which a C file always gets.")
    private @Nullable Path counterexamples;

    @Option(
            names = "--run",
            paramLabel = "FILE",
            description = "Also run this test, as pagetwin linux run does. Its lines count for coverage. Repeatable.")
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
        target.chooseTarget(this, OPTIONS_THAT_NEED_SOURCE);
        return target.bootsKernel() ? checkKernel() : checkSource();
    }

    private int checkSource() {
        rejectOptions("unless a kernel is booted", "--run", "--resume", "--strategy", "--fail-fast");
        // These options move the search to a Spark cluster, but the C files exist only on this machine.
        rejectOptions("with --source, whose files are only here", "--engine", "--master", "--conf");
        return reports.run(this, budgetOptions.budget(), seed == null ? 0 : seed, threads, out, context -> {
            SourceDesign design = target.sources().compileDesign();
            RandomCheck.Settings settings =
                    new RandomCheck.Settings(presets.names(), counterexamples, verbose, /* remote= */ null);
            return new SourceRunner(design, comparison.of(design), context).check(settings);
        });
    }

    private int checkKernel() {
        UserTests userTests = target.readTests(tests, /* exhaustive= */ false);
        if (resume != null) {
            // Reject an unwritable directory before a kernel is built.
            Output.checkWritable(resume);
        }
        return reports.run(this, budgetOptions.budget(), kernelSeed(), threads, out, context -> {
            try (@Nullable SearchCluster cluster = engine.connect()) {
                KernelSearchChoice search =
                        new KernelSearchChoice(regressions(), chosenStrategies(), failFast, verbose, resume, cluster);
                WholeKernel kernel = target.kernelOpener(this, context).prepare(search);
                RunResult result = kernel.check(target.compilePrograms(userTests, this, context), context);
                UnrunFiles leftOut = new UnrunFiles();
                leftOut.addLeftOut(counterexamples == null ? List.of() : List.of(counterexamples));
                return leftOut.addTo(userTests.unrun().addTo(result, context), context);
            }
        });
    }

    /** Without {@code --seed}, a resumed search ignores this and takes its saved seed. */
    private long kernelSeed() {
        if (seed != null) {
            return seed;
        }
        // A run that is limited by time is meant to try something new. Any other run must be repeatable.
        boolean limitedByTime = budgetOptions.budget().time() != null;
        return limitedByTime ? new SplittableRandom().nextInt(RANDOM_SEED_LIMIT) : SearchSettings.DEFAULT_SEED;
    }

    private List<Path> regressions() {
        return counterexamples == null
                ? LinuxCounterexamples.withThoseOfModel()
                : CexFiles.listTestsBelow(counterexamples, CexFiles.REPLAYED);
    }

    /** @throws BadInput if {@code --strategy} names an unknown strategy */
    private Set<Strategy> chosenStrategies() {
        if (strategies.isEmpty()) {
            return EnumSet.allOf(Strategy.class);
        }
        Set<Strategy> chosen = EnumSet.noneOf(Strategy.class);
        for (String name : strategies) {
            chosen.add(strategyNamed(name));
        }
        return chosen;
    }

    private static Strategy strategyNamed(String name) {
        for (Strategy strategy : Strategy.values()) {
            if (strategy.toString().equals(name)) {
                return strategy;
            }
        }
        throw new BadInput("--strategy: found " + name + ", expected one of " + String.join(", ", new StrategyNames()));
    }

    static final class StrategyNames implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return Stream.of(Strategy.values()).map(Strategy::toString).iterator();
        }
    }
}
