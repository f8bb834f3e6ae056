package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.Pagetwin;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import dev.pagetwin.checker.linux.oracle.StockBaselines;
import dev.pagetwin.checker.linux.run.KernelComparison;
import dev.pagetwin.checker.linux.run.KernelTarget;
import dev.pagetwin.checker.linux.run.OpenKernel;
import dev.pagetwin.checker.linux.run.SearchSettings;
import dev.pagetwin.checker.linux.run.WholeKernel;
import dev.pagetwin.checker.linux.run.tree.LinuxTarget;
import dev.pagetwin.checker.litmus.check.LitmusDesigns;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** Turns a command's options into the kernel that it tests: a tree with a series, or a ready-made image. */
record KernelOpener(
        SourceOptions sources,
        KernelOptions kernel,
        KernelCacheOptions cache,
        TreeOptions buildOptions,
        Command command,
        RunContext context) {
    WholeKernel prepare(KernelSearchChoice search) {
        Path tree = sources.treeToBuild();
        if (tree == null) {
            return imageTarget(kernel, search);
        }
        Path patch = sources.patch();
        return new LinuxTarget(
                buildOptions.request(tree, patch, kernel, search),
                kernel.setup(cache.cache(), command, context.progress()).buildingWith(buildOptions.llvm()),
                searchSettings(search),
                search.regressions(),
                new AffectedFilesCheck(patch));
    }

    /** With several kernels or any designs, the result runs the tests on all, with a column for each. */
    OpenKernel openForTests(List<LitmusDesigns.DesignUnderTest> designs) {
        Map<String, KernelOptions> optionsByKernel = kernel.splitByKernel();
        if (optionsByKernel.size() == 1 && designs.isEmpty()) {
            WholeKernel onlyKernel = prepare(KernelSearchChoice.NONE);
            return onlyKernel.open();
        }
        Map<String, KernelTarget> targets = new LinkedHashMap<>();
        optionsByKernel.forEach((name, options) -> targets.put(name, imageTarget(options, KernelSearchChoice.NONE)));
        if (designs.isEmpty()) {
            return new KernelComparison(targets, /* designs= */ null);
        }
        return new KernelComparison(
                targets,
                (tables, tests, runContext) -> new LitmusDesigns(designs, runContext).runBeside(tests, tables));
    }

    private KernelTarget imageTarget(KernelOptions options, KernelSearchChoice search) {
        Setup.Prepared prepared = options.prepare(cache.cache(), command, context.progress());
        return new KernelTarget(
                prepared.vm(),
                /* base= */ null, // there is no unpatched kernel to compare with
                options.asCommandLine(),
                // For an unmodified ("stock") kernel, pass the failures that are already known for its stable series.
                options.isStock() ? StockBaselines.ofSeries(prepared.image().name()) : List.of(),
                searchSettings(search),
                search.regressions(),
                search.verbose(),
                search.failFast());
    }

    private SearchSettings searchSettings(KernelSearchChoice search) {
        boolean hasSeedOption = command.commandLine().getParseResult().hasMatchedOption("--seed");
        return new SearchSettings(
                cache.cache(),
                kernel.mirror(),
                hasSeedOption,
                search.strategies(),
                search.journal(),
                search.cluster(),
                Rerun.lines(command));
    }

    /** The lines of a report that say how to run its command again. */
    private static final class Rerun {
        /**
         * The options that can change what a command on a kernel finds, except {@code --llvm}, which {@link #lines}
         * adds.
         */
        private static final List<String> OPTIONS = List.of(
                "--tree",
                "--patch",
                "--config",
                "--debug",
                "--lockdep",
                "--no-lockdep",
                "--kernel",
                "--modules",
                "--append",
                "--set",
                "--run",
                "--exhaustive",
                "--counterexamples",
                "--baseline",
                "--state",
                "--depth",
                "--strategy",
                "--steps",
                "--for",
                "--seed",
                "--fail-fast",
                "--fail-under",
                "--no-functional-change");

        private Rerun() {}

        static List<String> lines(Command command) {
            CommandLine.ParseResult given = command.commandLine().getParseResult();
            StringBuilder line = new StringBuilder(given.commandSpec().qualifiedName());
            for (String name : OPTIONS) {
                if (given.hasMatchedOption(name)) {
                    line.append(optionAsTyped(name, given.matchedOption(name)));
                }
            }
            // The compiler matters only if pagetwin builds the kernel. It may also have been chosen in the environment.
            if (!given.hasMatchedOption("--kernel")) {
                String llvmOption = given.<@Nullable String>matchedOptionValue("--llvm", /* defaultValue= */ null);
                line.append(KernelOptions.shellOption("--llvm", TreeOptions.llvmValue(llvmOption)));
            }
            return List.of(line.toString(), "with " + Pagetwin.Version.name());
        }

        private static String optionAsTyped(String name, OptionSpec option) {
            if (option.typeInfo().isBoolean()) {
                return " " + name;
            }
            return option.originalStringValues().stream()
                    .map(value -> KernelOptions.shellOption(name, value))
                    .collect(Collectors.joining());
        }
    }
}
