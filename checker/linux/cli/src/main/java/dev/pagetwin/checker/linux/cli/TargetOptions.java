package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.cli.watch.Watch;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import dev.pagetwin.checker.linux.run.KernelInputs;
import dev.pagetwin.checker.linux.run.UserTests;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.linux.series.kbuild.program.ProgramBuilder;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.model.check.UnrunFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Mixin;

/**
 * Chooses what a command tests: {@code --tree} or {@code --kernel} under QEMU, or {@code --source} in the model, for
 * which {@code --tree} only supplies files. An option that the target would ignore is an error.
 */
final class TargetOptions {
    @Mixin
    private SourceOptions sources = new SourceOptions();

    @Mixin
    private KernelOptions kernel = new KernelOptions();

    @Mixin
    private KernelCacheOptions cache = new KernelCacheOptions();

    @Mixin
    private TreeOptions buildOptions = new TreeOptions();

    /**
     * The default is the tree in the current directory. {@code onlyForSource} are options that need {@code --source}.
     *
     * @throws BadInput if there is no target, and the current directory is no kernel tree
     */
    void chooseTarget(Command command, String... onlyForSource) {
        boolean isTargetGiven = bootsKernel() || sources.isSourceGiven();
        if (!isTargetGiven) {
            if (!Files.isRegularFile(Path.of("Kconfig"))) {
                throw new BadInput(command.name() + ": the current directory is not the top of a Linux source tree; "
                        + "go there, or give --tree, --kernel or --source");
            }
            sources.useTree(Path.of("."));
        }
        if (kernel.isKernelGiven()) {
            command.rejectOptions("with --kernel", "--source", "--tree", "--patch");
        }
        if (bootsKernel()) {
            command.rejectOptions("without --source", "--strict", "--include");
            command.rejectOptions("without --source", onlyForSource);
        }
        rejectIgnoredOptions(command);
    }

    /**
     * {@code run} calls this without {@link #chooseTarget}, which is why both reject {@code --tree} and
     * {@code --patch}.
     */
    void rejectIgnoredOptions(Command command) {
        if (!kernel.isKernelGiven()) {
            command.rejectOptions("without --kernel", "--modules");
        } else if (!sources.isSourceGiven()) {
            command.rejectOptions("with --kernel", "--tree", "--patch");
        }
        if (!bootsKernel()) {
            command.rejectOptions(
                    "unless a kernel is booted",
                    "--cache",
                    "--append",
                    "--set",
                    "--mirror",
                    "--allow-expired",
                    "--no-sandbox");
        }
        if (!buildsKernel()) {
            command.rejectOptions("unless --tree builds a kernel", TreeOptions.OPTIONS);
        }
    }

    /**
     * The tests of {@code run} and {@code replay} may concern only part of a series, so only {@code --fail-under}
     * requires coverage.
     */
    void acceptAnyCoverage(Command command) {
        if (!command.commandLine().getParseResult().hasMatchedOption("--fail-under")) {
            buildOptions.acceptAnyCoverage();
        }
    }

    SourceOptions sources() {
        return sources;
    }

    boolean bootsKernel() {
        return kernel.isKernelGiven() || buildsKernel();
    }

    boolean buildsKernel() {
        return sources.treeToBuild() != null;
    }

    KernelOpener kernelOpener(Command command, RunContext context) {
        return new KernelOpener(sources, kernel, cache, buildOptions, command, context);
    }

    // ---- the user's tests, whose handling depends on the target

    /**
     * Fetches and builds nothing. {@code -} is standard input. An {@code exhaustive} race preempts at every
     * instruction.
     */
    UserTests readTests(List<Path> files, boolean exhaustive) {
        if (files.contains(Path.of("-")) && Path.of("-").equals(sources.patch())) {
            throw new BadInput("--patch: cannot read standard input, which holds the test");
        }
        return UserTests.read(files, exhaustive, sources.treeToBuild());
    }

    Watch.Inputs inputsToWatch(List<Path> tests) {
        List<Path> kernelFiles = new ArrayList<>(kernel.paths());
        Path patch = sources.patch();
        if (patch != null) {
            kernelFiles.add(patch);
        }
        Path config = buildOptions.config();
        if (config != null) {
            kernelFiles.add(config);
        }
        return new Watch.Inputs(tests, sources.treeToBuild(), kernelFiles);
    }

    /** Only for {@code --kernel}. With {@code --tree} they are compiled later, once the series has been read. */
    UserTests compilePrograms(UserTests tests, Command command, RunContext context) {
        if (!kernel.isKernelGiven()) {
            return tests;
        }
        Setup setup = kernel.setup(cache.cache(), command, context.progress());
        try {
            return tests.compile(new ProgramBuilder(setup, /* linux= */ null, Overlay.NONE, context.progress()));
        } catch (SetupException e) {
            throw new BadInput(String.valueOf(e.getMessage()));
        }
    }

    /** Rejects a missing or malformed counterexample before a kernel is fetched, built or booted. */
    void validateCounterexample(Path file) {
        // Standard input and pipes can be read only once, so they cannot be checked ahead.
        boolean isStream = file.toString().equals("-") || (Files.exists(file) && !Files.isRegularFile(file));
        if (isStream) {
            return;
        }
        boolean holdsSystemCalls = KernelInputs.readAll(List.of(file), new UnrunFiles()).stream()
                .allMatch(KernelInput.Calls.class::isInstance);
        if (holdsSystemCalls && !bootsKernel()) {
            throw new BadInput(file + ": a program of system calls needs --kernel or --tree");
        }
    }
}
