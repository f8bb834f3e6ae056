package dev.pagetwin.checker.dev;

import dev.pagetwin.checker.audit.BlindSpots;
import dev.pagetwin.checker.engine.Options;
import dev.pagetwin.checker.options.Command;
import dev.pagetwin.checker.options.Converters;
import dev.pagetwin.checker.options.Names;
import dev.pagetwin.checker.options.ProgressReporter;
import dev.pagetwin.checker.options.SeedOptions;
import dev.pagetwin.checker.run.Explorer;
import dev.pagetwin.checker.run.PresetSelection;
import dev.pagetwin.checker.search.CoveragePoints;
import dev.pagetwin.checker.search.GeneratorCoverage;
import dev.pagetwin.checker.search.pair.CoverageModel;
import dev.pagetwin.checker.search.pair.Question;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Output;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code pagetwin-dev blindspots}. */
@CommandLine.Command(
        name = "blindspots",
        header = "Report coverage gaps of the random search.",
        description = "Counts rejected operations, races and sequences of operations on one page. --explore "
                + "compares them with an exhaustive search.",
        footer = {
            "",
            "Examples:",
            "  pagetwin-dev blindspots",
            "  pagetwin-dev blindspots --steps 200000 --explore tiny-unuse --explore tiny-shmem"
        })
final class BlindSpotsCommand extends Command {
    @Option(
            names = "--preset",
            paramLabel = "NAME",
            completionCandidates = Names.OfPresets.class,
            description = "A preset or family. Repeatable. Default: all, which coverage goals require.")
    private List<String> presets = new ArrayList<>();

    @Option(
            names = "--steps",
            paramLabel = "N",
            converter = Converters.Steps.class,
            description = "Total random steps. Default: 2,000,000; fewer disable the coverage goals.")
    private @Nullable Long steps;

    @Mixin
    private SeedOptions seedOptions = new SeedOptions();

    @Option(
            names = "--explore",
            paramLabel = "NAME",
            description = "A preset to look at exhaustively, two steps ahead, or a family such as tiny; may be "
                    + "repeated. Default: none.")
    private List<String> explore = new ArrayList<>();

    @Option(
            names = "--depth",
            paramLabel = "N",
            defaultValue = "" + Question.ANY,
            converter = Converters.Count.class,
            description = "Maximum depth of the exhaustive search. Default: unlimited.")
    private int depth;

    @Option(names = "--json", description = "Print results as JSON.")
    private boolean json;

    @Override
    public Integer call() {
        if (explore.isEmpty()) {
            reject("without --explore", "--depth");
        }
        List<Preset> chosen = PresetSelection.of(presets);
        List<Preset> small = explore.isEmpty() ? List.of() : PresetSelection.of(explore);
        Long given = steps;
        long all = given == null ? BlindSpots.USUAL_STEPS : given;
        try (ProgressReporter reporter = progressReporter("blindspots")) {
            CoveragePoints random = random(chosen, all, reporter);
            boolean targets =
                    all >= BlindSpots.USUAL_STEPS && Set.copyOf(chosen).containsAll(Presets.ALL);
            BlindSpots report =
                    new BlindSpots(chosen.size(), all, seedOptions.seed(), random, targets, explored(small, reporter));
            return print(
                    json,
                    report.json(),
                    report.lines(paint()),
                    report.sentence(),
                    report.missed().isEmpty());
        }
    }

    private CoveragePoints random(List<Preset> chosen, long all, ProgressReporter reporter) {
        CoveragePoints met = new CoveragePoints();
        long done = 0;
        for (int i = 0; i < chosen.size(); i++) {
            reporter.at(chosen.get(i).name(), done, all);
            GeneratorCoverage runs = new GeneratorCoverage(chosen.get(i));
            runs.run(seedOptions.seed(), all / chosen.size() + (i < all % chosen.size() ? 1 : 0));
            met.add(runs.spots());
            done += runs.steps();
        }
        return met;
    }

    private List<CoverageModel.Reachable> explored(List<Preset> small, ProgressReporter reporter) {
        List<CoverageModel.Reachable> explored = new ArrayList<>();
        for (Preset preset : small) {
            try {
                Options options =
                        Options.defaults().withObserver(progress -> Explorer.show(preset.name(), progress, reporter));
                explored.add(CoverageModel.met(preset, depth, options));
            } catch (IllegalArgumentException e) {
                throw new BadInput("--explore " + preset.name() + ": " + e.getMessage());
            } catch (IOException e) {
                throw new BadInput("--explore " + preset.name() + ": cannot continue, " + Output.reason(e));
            }
        }
        return explored;
    }
}
