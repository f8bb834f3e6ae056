package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.options.CompareOptions;
import dev.pagetwin.checker.cli.options.Converters;
import dev.pagetwin.checker.cli.options.EngineOptions;
import dev.pagetwin.checker.cli.options.ExhaustiveOptions;
import dev.pagetwin.checker.cli.options.Reports;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.csource.SourceDesign;
import dev.pagetwin.checker.linux.cli.source.NewFailureWriter;
import dev.pagetwin.checker.linux.run.ExploreRequest;
import dev.pagetwin.checker.model.check.ExhaustiveCheck;
import dev.pagetwin.checker.model.check.Explorer;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Searches exhaustively: a real kernel up to {@code --depth} calls from each start state, or C files in every state of
 * a small model. The default start states cover every valid pair of values.
 */
@CommandLine.Command(
        name = "explore",
        header = "Test a kernel's page states, or a C file in every state.",
        description = "Searches the page states of a real kernel breadth first, and reports how a patch changes "
                + "its behaviour. With --source, compares C files with the specification in every state of a small "
                + "model. The default target is the tree in the current directory.",
        footer = {
            "",
            "Examples:",
            "  pagetwin linux explore --tree ~/linux --patch HEAD~1..HEAD --no-functional-change",
            "  pagetwin linux explore --source arch/arm64/mm/mteswap.c --features swapoff,mremap"
        })
final class ExploreCommand extends TargetCommand {
    private static final int DEPTH_FROM_CHOSEN_STATES = 2;

    private static final String[] OPTIONS_THAT_NEED_SOURCE = {
        "--features", "--preset", "--symmetry", "--max-states", "--table"
    };

    @Mixin
    private TargetOptions target = new TargetOptions();

    @Mixin
    private ExhaustiveOptions searchOptions = new ExhaustiveOptions();

    @Mixin
    private CompareOptions comparison = new CompareOptions();

    @Option(
            names = "--state",
            paramLabel = "VALUES",
            description =
                    "For a kernel: start only from this state, such as backing=shared,folio=pmd or default; see pagetwin linux list states. Repeatable.")
    private List<String> states = new ArrayList<>();

    @Option(names = "--verbose", description = "Print all that was and was not reached.")
    private boolean verbose;

    /** The limit on the length of a run: in system calls on a kernel, and in steps of the model for C files. */
    @Option(
            names = "--depth",
            paramLabel = "N",
            converter = Converters.Count.class,
            description = "Maximum number of calls. Default: 1, or " + DEPTH_FROM_CHOSEN_STATES
                    + " with --state. For --source, of steps, and by default unlimited.")
    private @Nullable Integer depth;

    @Option(
            names = "--threads",
            paramLabel = "N",
            converter = Converters.Count.class,
            description =
                    "Search threads; state counts do not depend on them. Default: one per CPU, or 2 for --source.")
    private @Nullable Integer threads;

    @Option(names = "--checkpoint", paramLabel = "DIR", description = "For a kernel: save each result in DIR.")
    private @Nullable Path checkpoint;

    @Option(names = "--resume", paramLabel = "DIR", description = "For a kernel: continue from the checkpoint in DIR.")
    private @Nullable Path resume;

    @Mixin
    private EngineOptions engine = new EngineOptions();

    @Option(
            names = "--out",
            paramLabel = "DIR",
            description = "Directory for the counterexample. Default: the current one.")
    private Path out = Path.of("");

    @Mixin
    private Reports reports = new Reports();

    /** @throws BadInput if the options conflict, the target cannot be loaded, or an output is not writable */
    @Override
    public Integer call() {
        target.chooseTarget(this, OPTIONS_THAT_NEED_SOURCE);
        return target.bootsKernel() ? exploreKernel() : exploreSource();
    }

    private int exploreSource() {
        rejectOptions("unless a kernel is booted", "--state", "--checkpoint", "--resume");
        // These options move the search to a Spark cluster, but the C files exist only on this machine.
        rejectOptions("with --source, whose files are only here", "--engine", "--master", "--conf");
        searchOptions.checkWritable();
        // --threads sets the explorer's workers directly, so it is not passed to reports.run() as well.
        int workers = threads == null ? Options.defaults().workers() : threads;
        int maxSteps = depth == null ? ExplorationSettings.NO_DEPTH_LIMIT : depth;
        return reports.run(
                this,
                Budget.DEFAULT,
                /* seed= */ 0,
                /* threads= */ null,
                out,
                context -> compileAndExplore(workers, maxSteps, context));
    }

    private RunResult compileAndExplore(int workers, int maxSteps, RunContext context) {
        SourceDesign design = target.sources().compileDesign();
        ExhaustiveCheck check =
                searchOptions.newCheck(design, comparison.of(design), /* bug= */ null, /* specOnly= */ false, maxSteps);
        NewFailureWriter failureWriter = new NewFailureWriter(design, context);
        RunResult result = check.run(
                new Explorer(Options.defaults().withWorkers(workers)),
                /* remote= */ null,
                Phrases.count(workers, "thread"),
                verbose,
                failureWriter,
                context);
        return failureWriter.finalResult(result);
    }

    private int exploreKernel() {
        int defaultDepth = states.isEmpty() ? 1 : DEPTH_FROM_CHOSEN_STATES;
        ExploreRequest request = new ExploreRequest(depth == null ? defaultDepth : depth, states);
        Path checkpointDirectory = checkpointDirectory();
        return reports.run(
                this,
                Budget.DEFAULT,
                /* seed= */ 0,
                threads,
                out,
                context -> {
                    try (@Nullable SearchCluster cluster = engine.connect()) {
                        KernelSearchChoice choice =
                                KernelSearchChoice.ofExploration(verbose, checkpointDirectory, cluster);
                        return target.kernelOpener(this, context)
                                .prepare(choice)
                                .explore(request, context);
                    }
                });
    }

    private @Nullable Path checkpointDirectory() {
        if (resume != null && checkpoint != null) {
            throw new BadInput("--resume: cannot be used with --checkpoint");
        }
        if (resume != null && !Files.isDirectory(resume)) {
            throw new BadInput("--resume " + resume + ": no such directory");
        }
        Path directory = checkpoint == null ? resume : checkpoint;
        if (directory != null) {
            Output.checkWritable(directory);
        }
        return directory;
    }
}
