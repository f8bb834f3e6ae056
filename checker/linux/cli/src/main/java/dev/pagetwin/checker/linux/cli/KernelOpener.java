package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.options.Command;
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

/**
 * Turns a command's options into the kernel that it tests under QEMU. That is either a source tree with a patch series
 * ({@code --tree}), or a ready-made image ({@code --kernel}). {@link TargetOptions#kernelOpener} creates this object.
 */
record KernelOpener(
        SourceOptions sources,
        KernelOptions kernel,
        KernelCacheOptions cache,
        TreeOptions buildOptions,
        Command command,
        RunContext context) {
    /**
     * Returns the target of {@code --kernel} or {@code --tree}. A kernel image is fetched now, and a tree is built
     * later.
     *
     * @param search the options of the search for bugs that the command will run on the kernel
     */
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
                search.regressions(), // saved counterexamples, which are replayed before the search
                new AffectedFilesCheck(patch)); // tests the changed C files in the Java model, where that is possible
    }

    /**
     * Opens the kernel on which {@code linux run} runs its tests. If there are several kernels, or any designs, the
     * result runs the tests on all of them, and prints a table with a column for each kernel and each design.
     *
     * @param designs implementations, in Java or C, that run in the model, and not under QEMU
     */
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
        // After the kernels, the tests run on the designs, whose columns are added to the kernels' tables.
        return new KernelComparison(
                targets,
                (tables, tests, runContext) -> new LitmusDesigns(designs, runContext).runBeside(tests, tables));
    }

    /** Fetches or unpacks the kernel image that {@code options} name, and returns it as a target without a patch. */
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
}
