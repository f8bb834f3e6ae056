package dev.pagetwin.checker.dev;

import dev.pagetwin.checker.cex.Counterexample;
import dev.pagetwin.checker.cex.Counterexamples;
import dev.pagetwin.checker.host.SetupException;
import dev.pagetwin.checker.kernel.fetch.SourceTrees;
import dev.pagetwin.checker.linux.options.KernelCacheOptions;
import dev.pagetwin.checker.linux.options.MirrorOptions;
import dev.pagetwin.checker.options.BudgetOptions;
import dev.pagetwin.checker.options.Command;
import dev.pagetwin.checker.options.ProgressReporter;
import dev.pagetwin.checker.options.SeedOptions;
import dev.pagetwin.checker.search.Hunt;
import dev.pagetwin.checker.search.Limit;
import dev.pagetwin.checker.search.RandomSearch;
import dev.pagetwin.checker.search.pair.PairModelSource;
import dev.pagetwin.checker.shrink.FailureIdentity;
import dev.pagetwin.checker.source.SourceDesign;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.ExitCode;
import dev.pagetwin.checker.target.Output;
import dev.pagetwin.checker.twin.Compare;
import dev.pagetwin.checker.wasm.SourceException;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code pagetwin-dev sources}. */
@CommandLine.Command(
        name = "sources",
        header = "Test the supported C files of several kernel versions.",
        description = "Runs the random tests of check --source on each file. Sources come from Debian's signed "
                + "packages and are cached.",
        footer = {"", "Examples:", "  pagetwin-dev sources", "  pagetwin-dev sources 6.12 ~/linux --for 1m --out found"
        })
final class SourcesCommand extends Command {
    private static final Duration DEFAULT = Duration.ofSeconds(10);

    /** Each file, with the files that it needs in some versions. */
    private static final Map<String, List<String>> FILES = new LinkedHashMap<>();

    static {
        FILES.put("mteswap.c", List.of("arch/arm64/mm/mteswap.c"));
        FILES.put("mte.c", List.of("arch/arm64/kernel/mte.c", "arch/arm64/mm/mteswap.c"));
        FILES.put("copypage.c", List.of("arch/arm64/mm/copypage.c"));
        FILES.put("contpte.c", List.of("arch/arm64/mm/contpte.c"));
        FILES.put("adi_64.c", List.of("arch/sparc/kernel/adi_64.c"));
    }

    @Parameters(
            paramLabel = "KERNEL",
            arity = "0..*",
            description = "A version such as 6.12, newest, or the directory of a tree. Default: 6.1, 6.12 and newest.")
    private List<String> kernels = new ArrayList<>();

    @ArgGroup
    private BudgetOptions budgetOptions = new BudgetOptions();

    @Mixin
    private SeedOptions seedOptions = new SeedOptions();

    @Mixin
    private KernelCacheOptions choice = new KernelCacheOptions();

    @Mixin
    private MirrorOptions mirror = new MirrorOptions();

    @Option(names = "--out", paramLabel = "DIR", description = "Write each counterexample to this directory.")
    private @Nullable Path out;

    private boolean holds = true;
    private boolean untested;

    @Override
    public Integer call() {
        pollsStop();
        if (out != null) {
            Output.checkWritable(out);
        }
        SourceTrees trees = new SourceTrees(choice.cache(), mirror.mirror(), err()::println);
        for (String kernel : kernels.isEmpty() ? List.of("6.1", "6.12", "newest") : kernels) {
            try {
                Path tree = kernel.matches("newest|\\d+\\.\\d+") ? trees.tree(kernel) : Path.of(kernel);
                if (FILES.values().stream().noneMatch(files -> Files.exists(tree.resolve(files.get(0))))) {
                    throw new BadInput("sources: " + kernel + ": found none of " + String.join(", ", FILES.keySet())
                            + ", expected a version such as 6.12, newest, or the directory of a kernel's tree");
                }
                FILES.forEach((name, files) -> judge(kernel, name, tree, files));
            } catch (SetupException e) {
                throw new BadInput("sources: " + e.getMessage());
            }
        }
        if (stop().requested() || holds && untested) {
            return ExitCode.INCONCLUSIVE;
        }
        return holds ? ExitCode.PASS : ExitCode.FAIL;
    }

    private void judge(String kernel, String name, Path tree, List<String> files) {
        List<Path> sources = files.stream().map(tree::resolve).toList();
        if (stop().requested() || !Files.exists(sources.get(0))) {
            return;
        }
        try (ProgressReporter progress = progressReporter("sources")) {
            SourceDesign design = SourceDesign.of(new SourceDesign.Request(sources, tree, null));
            List<Counterexample> found = found(design, kernel + ", " + name, progress);
            holds &= found.isEmpty();
            if (found.isEmpty()) {
                report(kernel, name, paint().good("PASS"));
            }
            for (Counterexample cex : found) {
                report(kernel, name, paint().bad("FAIL: " + cex.divergence().summary()));
                if (out != null) {
                    Path directory = out.resolve(kernel.replaceAll(".*/(?=.)", ""));
                    wrote(directory.resolve(cex.id() + Counterexamples.ENDING), cex, false);
                }
            }
        } catch (SourceException e) {
            untested = true;
            String why = e.lines().stream()
                    .filter(line -> line.contains("error: "))
                    .findFirst()
                    .orElse(e.lines().get(0));
            report(kernel, name, paint().inconclusive("INCONCLUSIVE: " + why));
        }
    }

    private void report(String kernel, String name, String what) {
        out().printf("%-8s  %-10s  %s%n", kernel, name, what);
        out().flush();
    }

    /** One counterexample per kind of failure. */
    private List<Counterexample> found(SourceDesign design, String what, ProgressReporter progress) {
        List<Preset> presets = Presets.ALL.stream()
                .filter(preset -> design.isExercised(preset.bounds()))
                .map(preset -> PairModelSource.fitting(preset, design))
                .toList();
        List<FailureIdentity> seen = new ArrayList<>();
        List<Counterexample> found = new ArrayList<>();
        int done = 0;
        for (Preset preset : presets) {
            Long steps = budgetOptions.steps();
            Limit limit = steps == null
                    ? Limit.ofTime(budgetOptions.time(DEFAULT).dividedBy(presets.size()))
                    : Limit.ofSteps(steps / presets.size());
            RandomSearch search = new RandomSearch(preset, design, Compare.STATE);
            int at = done++;
            RandomSearch.Found one = search.run(
                    seedOptions.seed(),
                    limit.or(stop()),
                    (name, n, all) -> progress.at(what + ", " + name, at, presets.size()),
                    run -> !seen.contains(FailureIdentity.of(run.divergence())));
            if (one != null) {
                seen.add(FailureIdentity.of(one.divergence()));
                found.add(new Hunt(seedOptions.seed(), stop())
                        .design(design, preset, one, search.coverage().steps()));
            }
        }
        return found;
    }
}
