package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.Converters;
import dev.pagetwin.checker.cli.options.DesignOptions;
import dev.pagetwin.checker.cli.options.EngineOptions;
import dev.pagetwin.checker.cli.options.Names;
import dev.pagetwin.checker.cli.options.PresetOptions;
import dev.pagetwin.checker.cli.options.Reports;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.cli.TargetOptions;
import dev.pagetwin.checker.linux.run.ExploreRequest;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.check.ExhaustiveCheck;
import dev.pagetwin.checker.model.check.Failures;
import dev.pagetwin.checker.model.check.RandomCheck;
import dev.pagetwin.checker.model.explore.Question;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code pagetwin explore}. */
@CommandLine.Command(
        name = "explore",
        header = "Test every state of a small model, or a kernel's page states.",
        description = "Compares a design with the specification by breadth-first search, so a counterexample is "
                + "as short as possible. With --kernel or --linux it searches the page states of a real kernel, and "
                + "reports how a patch changes behaviour and costs.",
        footer = {
            "",
            "Examples:",
            "  pagetwin explore --features swapoff,mremap",
            "  pagetwin explore --table results.tsv",
            "  pagetwin explore --bug unuse-forgets-restore --out found",
            "  pagetwin explore --preset small-mix --threads 8",
            "  pagetwin explore --preset pairs --engine spark --master local[2]",
            "  pagetwin explore --linux ~/linux --patch HEAD~1..HEAD --no-functional-change"
        })
final class ExploreCommand extends Command {
    private static final int KERNEL_DEPTH = 2;

    @Mixin
    private PresetOptions presets = new PresetOptions();

    @Mixin
    private TargetOptions target = new TargetOptions();

    @Option(
            names = "--state",
            paramLabel = "VALUES",
            description =
                    "For a kernel: start only from this state, such as backing=shared,folio=pmd or default; see list states. Repeatable.")
    private List<String> states = new ArrayList<>();

    @Option(names = "--verbose", description = "Print all that was and was not reached.")
    private boolean verbose;

    @Option(names = "--bug", paramLabel = "BUG", description = "Search for this seeded bug and ignore other failures.")
    private @Nullable String bug;

    @Option(names = "--spec-only", description = "Explore the specification alone.")
    private boolean specOnly;

    @Option(
            names = "--symmetry",
            paramLabel = "on|off",
            defaultValue = "on",
            converter = Converters.Switch.class,
            description = "Merge states that differ only in the numbering of processes, pages and swap slots. "
                    + "Default: on, if the design allows it.")
    private Converters.OnOff symmetry = Converters.OnOff.ON;

    @Option(
            names = "--depth",
            paramLabel = "N",
            defaultValue = "" + Question.ANY,
            converter = Converters.Count.class,
            description = "Maximum number of steps. Default: unlimited. For a kernel 1, or " + KERNEL_DEPTH
                    + " with --state.")
    private int depth;

    @Option(
            names = "--max-states",
            paramLabel = "N",
            converter = Converters.Count.class,
            description = "Leave a preset at the first depth with more than N states in all, as INCONCLUSIVE. "
                    + "Default: unlimited.")
    private @Nullable Integer maxStates;

    @Option(
            names = "--table",
            paramLabel = "FILE",
            description = "Write the bounds, states and result of each preset as tab-separated values. "
                    + "After an interrupt or a kill, the same command continues from the finished rows.")
    private @Nullable Path table;

    @Mixin
    private SearchOptions search = new SearchOptions();

    @Mixin
    private EngineOptions engine = new EngineOptions();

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
        target.validate(
                this, "--features", "--preset", "--bug", "--spec-only", "--symmetry", "--max-states", "--table");
        if (target.wholeKernel()) {
            return exploreKernel();
        }
        reject("unless a kernel is booted", "--state", "--resume");
        DesignOptions choice = target.design();
        SeededBug wanted = bug == null ? null : Names.bug("--bug", bug);
        checkWords(wanted);
        Output.checkFile("--table", table);
        return reports.run(this, Budget.DEFAULT, 0, null, out, context -> {
            ExhaustiveCheck check = new ExhaustiveCheck(
                    wanted == null ? choice.design() : wanted.design(),
                    choice.compare(),
                    wanted,
                    presets.names(),
                    specOnly,
                    symmetry == Converters.OnOff.ON,
                    depth,
                    maxStates == null ? Long.MAX_VALUE : maxStates,
                    table);
            try (@Nullable SearchCluster cluster = search.connect(engine)) {
                return check.run(
                        search.explorer(),
                        choice.on(cluster),
                        search.words(cluster),
                        verbose,
                        Failures.writer(context),
                        context);
            }
        });
    }

    private int exploreKernel() {
        reject("on a kernel", "--shards");
        int defaultDepth = states.isEmpty() ? 1 : KERNEL_DEPTH;
        ExploreRequest request = new ExploreRequest(depth == Question.ANY ? defaultDepth : depth, states);
        RandomCheck.Settings settings = new RandomCheck.Settings(List.of(), null, search.journal(), verbose, null);
        return reports.run(this, Budget.DEFAULT, 0, search.threads(), out, context -> {
            try (@Nullable SearchCluster cluster = engine.connect()) {
                return target.openKernel(this, context, settings, cluster).explore(request, context);
            }
        });
    }

    private void checkWords(@Nullable SeededBug wanted) {
        DesignOptions choice = target.design();
        if (specOnly && (wanted != null || choice.given())) {
            throw new BadInput("--spec-only: cannot be used with " + (wanted != null ? "--bug" : choice.option()));
        }
        if (wanted != null && choice.given()) {
            throw new BadInput("--bug: cannot be used with " + choice.option());
        }
    }
}
