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
 * The options that choose the <em>target</em>, which is what a command tests. There are three kinds:
 *
 * <ul>
 *   <li>{@code --tree}: a source tree with a patch series, which is built and booted under QEMU;
 *   <li>{@code --kernel}: a ready-made kernel image, which is booted under QEMU;
 *   <li>{@code --source}: single C files of the kernel, which run inside pagetwin's Java model. No kernel is built, and
 *       {@code --tree} only supplies files.
 * </ul>
 *
 * <p>An option that the chosen target would ignore is an error. For example,
 * {@code command.rejectOptions("with --kernel", "--tree")} fails with "--tree: has no effect with --kernel" if the user
 * has given {@code --tree}.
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
     * Takes the current directory as the tree if no option names a target, and rejects the options that the target
     * would ignore.
     *
     * @param onlyForSource the command's own options that need {@code --source}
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
     * Rejects each option that the chosen target would ignore. The command {@code run} calls this without {@link
     * #chooseTarget}, which is why both methods reject {@code --tree} and {@code --patch}.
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
     * Turns off the requirement that the tests cover enough of the patched code, unless the user has asked for it with
     * {@code --fail-under}. This is for {@code run} and {@code replay}, whose tests may concern only a small part of a
     * patch series.
     */
    void acceptAnyCoverage(Command command) {
        if (!command.commandLine().getParseResult().hasMatchedOption("--fail-under")) {
            buildOptions.acceptAnyCoverage();
        }
    }

    SourceOptions sources() {
        return sources;
    }

    /** Whether the target is booted under QEMU, as opposed to C files on the model. */
    boolean bootsKernel() {
        return kernel.isKernelGiven() || buildsKernel();
    }

    /** Whether the target is a kernel that is built from {@code --tree}. */
    boolean buildsKernel() {
        return sources.treeToBuild() != null;
    }

    /** Returns the object that fetches or builds the kernel, for a target that {@link #bootsKernel boots one}. */
    KernelOpener kernelOpener(Command command, RunContext context) {
        return new KernelOpener(sources, kernel, cache, buildOptions, command, context);
    }

    // ---- the user's tests, whose handling depends on the target

    /**
     * Reads the user's tests, without fetching, building or booting a kernel. A test is a program, or a litmus test: a
     * short script of system calls. The file name {@code -} means standard input.
     *
     * @param exhaustive the option {@code --exhaustive}: a test of a race preempts the kernel at every instruction
     */
    UserTests readTests(List<Path> files, boolean exhaustive) {
        if (files.contains(Path.of("-")) && Path.of("-").equals(sources.patch())) {
            throw new BadInput("--patch: cannot read standard input, which holds the test");
        }
        return UserTests.read(files, exhaustive, sources.treeToBuild());
    }

    /** The inputs of {@code --watch}: these tests, and the files that the kernel is made from. */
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

    /**
     * Compiles those of the user's tests that are C programs, if the target is {@code --kernel}. With {@code --tree}
     * they are compiled later, once the patch series has been read.
     */
    UserTests compilePrograms(UserTests tests, Command command, RunContext context) {
        if (!kernel.isKernelGiven()) {
            return tests;
        }
        Setup setup = kernel.setup(cache.cache(), command, context.progress());
        try {
            // A ready-made kernel has no source tree, and no patches.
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
