package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.CompareOptions;
import dev.pagetwin.checker.cli.options.Converters;
import dev.pagetwin.checker.cli.options.DesignOptions;
import dev.pagetwin.checker.cli.options.ExhaustiveOptions;
import dev.pagetwin.checker.cli.options.Names;
import dev.pagetwin.checker.cli.options.Reports;
import dev.pagetwin.checker.cli.options.ShardOptions;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.check.ExhaustiveCheck;
import dev.pagetwin.checker.model.check.Explorer;
import dev.pagetwin.checker.model.check.FailureResults;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.nio.file.Path;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@CommandLine.Command(
        name = "explore",
        header = "Test every state of a small model.",
        description = "Compares a design with the specification by breadth-first search, so a counterexample is "
                + "as short as possible.",
        footer = {
            "",
            "Examples:",
            "  pagetwin explore --features swapoff,mremap",
            "  pagetwin explore --table results.tsv",
            "  pagetwin explore --bug unuse-forgets-restore --out found",
            "  pagetwin explore --preset small-mix --threads 8",
            "  pagetwin explore --preset pairs --engine spark --master local[2]"
        })
final class ExploreCommand extends Command {
    @Mixin
    private ExhaustiveOptions search = new ExhaustiveOptions();

    @Mixin
    private DesignOptions designs = new DesignOptions();

    @Mixin
    private CompareOptions comparison = new CompareOptions();

    @Option(names = "--verbose", description = "Print all that was and was not reached.")
    private boolean verbose;

    @Option(names = "--bug", paramLabel = "BUG", description = "Search for this seeded bug and ignore other failures.")
    private @Nullable String bug;

    @Option(names = "--spec-only", description = "Explore the specification alone.")
    private boolean specOnly;

    @Option(
            names = "--depth",
            paramLabel = "N",
            converter = Converters.Count.class,
            description = "Maximum number of steps. Default: unlimited.")
    private int depth = ExplorationSettings.NO_DEPTH_LIMIT;

    @Option(
            names = "--threads",
            paramLabel = "N",
            converter = Converters.Count.class,
            description = "Search threads; state counts do not depend on them. Default: 2.")
    private int threads = Options.defaults().workers();

    @Option(
            names = "--checkpoint",
            paramLabel = "DIR",
            description = "On Spark: a directory that all workers reach, to recover from a lost one.")
    private @Nullable String checkpoint;

    @Mixin
    private ShardOptions engine = new ShardOptions();

    @Option(
            names = "--out",
            paramLabel = "DIR",
            description = "Directory for the counterexample. Default: the current one.")
    private Path out = Path.of("");

    @Mixin
    private Reports reports = new Reports();

    /** @throws BadInput if the options conflict, the bug or design is unknown, or an output is not writable */
    @Override
    public Integer call() {
        SeededBug seededBug = bug == null ? null : Names.bug(/* where= */ "--bug", bug);
        rejectConflicts();
        search.checkWritable();
        // The budget, seed and threads are meant for a random search, so they get placeholders.
        return reports.run(
                this, Budget.DEFAULT, /* seed= */ 0, /* threads= */ null, out, context -> explore(seededBug, context));
    }

    private void rejectConflicts() {
        if (specOnly && (bug != null || designs.isGiven())) {
            throw new BadInput(
                    "--spec-only: cannot be used with " + (bug != null ? "--bug" : designs.givenOptionName()));
        }
        if (bug != null && designs.isGiven()) {
            throw new BadInput("--bug: cannot be used with " + designs.givenOptionName());
        }
        if (engine.isLocal() && checkpoint != null) {
            throw new BadInput("--checkpoint: needs --engine spark");
        }
        if (!engine.isLocal() && commandLine().getParseResult().hasMatchedOption("--threads")) {
            throw new BadInput("--threads: cannot be used with --engine spark");
        }
    }

    private RunResult explore(@Nullable SeededBug seededBug, RunContext context) {
        Design selected = designs.loadOrReference();
        Compare compare = comparison.of(selected);
        // --bug forbids --design, so the bug is compared as strictly as the reference.
        Design tested = seededBug == null ? selected : seededBug.design();
        ExhaustiveCheck check = search.newCheck(tested, compare, seededBug, specOnly, depth);
        // The cluster is null if the search runs in this JVM.
        try (@Nullable SearchCluster cluster = engine.connect(checkpoint)) {
            return check.run(
                    new Explorer(Options.defaults().withWorkers(threads)),
                    designs.shipToCluster(cluster, compare),
                    engineDescription(cluster),
                    verbose,
                    FailureResults.fileWriter(context),
                    context);
        }
    }

    private String engineDescription(@Nullable SearchCluster cluster) {
        return cluster == null ? Phrases.count(threads, "thread") : cluster.words();
    }
}
