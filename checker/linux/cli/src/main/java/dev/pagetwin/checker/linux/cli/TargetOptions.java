package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.CheckCommand;
import dev.pagetwin.checker.cli.ShrinkCommand;
import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.DesignOptions;
import dev.pagetwin.checker.common.cluster.Cluster;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.Target;
import dev.pagetwin.checker.linux.cli.watch.Watch;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import dev.pagetwin.checker.linux.run.KernelComparison;
import dev.pagetwin.checker.linux.run.KernelInputs;
import dev.pagetwin.checker.linux.run.KernelTarget;
import dev.pagetwin.checker.linux.run.LinuxTarget;
import dev.pagetwin.checker.linux.run.OpenKernel;
import dev.pagetwin.checker.linux.run.SearchSettings;
import dev.pagetwin.checker.linux.run.UserTests;
import dev.pagetwin.checker.linux.run.WholeKernel;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.linux.series.kbuild.ProgramBuilder;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.litmus.check.LitmusDesigns;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.check.DesignTarget;
import dev.pagetwin.checker.model.check.Explorer;
import dev.pagetwin.checker.model.check.RandomCheck;
import dev.pagetwin.checker.model.check.Remote;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Mixin;

/** The options that select a {@link Target}. */
final class TargetOptions {
    @Mixin
    private DesignOptions design = new DesignOptions();

    @Mixin
    private KernelOptions kernel = new KernelOptions();

    @Mixin
    private KernelCacheOptions cache = new KernelCacheOptions();

    @Mixin
    private LinuxOptions linux = new LinuxOptions();

    /** Rejects the options that the selected target would ignore. */
    void validate(Command command, String... inProcessOnly) {
        if (kernel.given() && command instanceof RunCommand && design.isNamed()) {
            if (design.tree() != null) {
                command.reject("with --kernel", "--linux");
            }
        } else if (kernel.given()) {
            command.reject("with --kernel", DesignOptions.OPTIONS);
            command.reject("with --kernel", inProcessOnly);
        } else if (design.tree() != null) {
            command.reject("with --linux", "--design", "--classpath", "--strict", "--modules");
            command.reject("with --linux", inProcessOnly);
        } else {
            command.reject("without --kernel", "--modules");
            command.reject(
                    "unless a kernel is booted",
                    "--cache",
                    "--append",
                    "--set",
                    "--mirror",
                    "--allow-expired",
                    "--no-sandbox",
                    "--strategy",
                    "--fail-fast");
        }
        if (design.tree() == null) {
            command.reject("unless --linux builds a kernel", LinuxOptions.OPTIONS);
        }
        if (!(command instanceof CheckCommand)) {
            command.reject("outside check", "--fail-fast", "--strategy");
        }
        if (command instanceof ShrinkCommand) {
            command.reject("in shrink", "--no-functional-change", "--strict");
        }
    }

    Target open(Command command, RunContext context, RandomCheck.Settings settings, @Nullable Explorer exhaustive) {
        if (!wholeKernel()) {
            return new DesignTarget(design.selected(), design.compare(), settings, exhaustive);
        }
        return openKernel(command, context, settings, null);
    }

    /** The target of {@code --kernel} or {@code --linux}. */
    WholeKernel openKernel(
            Command command, RunContext context, RandomCheck.Settings settings, @Nullable Cluster cluster) {
        Path tree = design.tree();
        SearchSettings search = searchSettings(command, settings, cluster);
        Path directory = settings.counterexamples();
        List<Path> regressions = command instanceof CheckCommand
                ? CexFiles.below(directory == null ? Counterexamples.directory() : directory)
                : List.of();
        if (tree != null) {
            return new LinuxTarget(
                    linux.request(tree, design.patch(), kernel, settings.verbose()),
                    kernel.setup(cache.cache(), command, context.progress()).buildingWith(linux.llvm()),
                    search,
                    regressions,
                    new ContpteInModel());
        }
        return image(kernel, command, context, search, regressions, settings.verbose());
    }

    /** The kernel of {@code run}, or the kernels and designs that it compares. */
    OpenKernel openForTests(Command command, RunContext context) {
        List<LitmusDesigns.Judged> designs = design.isNamed() ? design.columns() : List.of();
        Map<String, KernelOptions> named = kernel.byKernel();
        if (named.size() == 1 && designs.isEmpty()) {
            return openKernel(command, context, RandomCheck.Settings.DEFAULT, null)
                    .open();
        }
        SearchSettings search = searchSettings(command, RandomCheck.Settings.DEFAULT, null);
        Map<String, KernelTarget> targets = new LinkedHashMap<>();
        named.forEach((name, options) ->
                targets.put(name, image(options, command, context, search, List.of(), /* verbose= */ false)));
        return new KernelComparison(
                targets,
                designs.isEmpty()
                        ? null
                        : (tables, tests, run) -> new LitmusDesigns(designs, run).runBeside(tests, tables));
    }

    private SearchSettings searchSettings(Command command, RandomCheck.Settings settings, @Nullable Cluster cluster) {
        boolean seeded = command.commandLine().getParseResult().hasMatchedOption("--seed");
        return new SearchSettings(
                cache.cache(),
                kernel.mirror(),
                seeded,
                kernel.strategies(),
                settings.resume(),
                cluster,
                Rerun.lines(command));
    }

    private KernelTarget image(
            KernelOptions options,
            Command command,
            RunContext context,
            SearchSettings search,
            List<Path> regressions,
            boolean verbose) {
        Setup.Prepared prepared = options.prepare(cache.cache(), command, context.progress());
        return new KernelTarget(
                prepared.vm(),
                null,
                options.words(),
                options.stock() ? KernelTarget.knownIn(prepared.image().name()) : List.of(),
                search,
                regressions,
                verbose,
                options.failFast());
    }

    /** Reads the user's tests, before a kernel is fetched, built or booted. */
    UserTests tests(List<Path> files, boolean exhaustive) {
        if (files.contains(Path.of("-")) && Path.of("-").equals(design.patch())) {
            throw new BadInput("--patch: cannot read standard input, which holds the test");
        }
        return UserTests.read(files, exhaustive, design.tree());
    }

    /** The inputs of {@code --watch}: these tests, and the files that the kernel is made from. */
    Watch.Inputs watched(List<Path> tests) {
        List<Path> kernelFiles = new ArrayList<>(kernel.paths());
        Path patch = design.patch();
        if (patch != null) {
            kernelFiles.add(patch);
        }
        Path config = linux.config();
        if (config != null) {
            kernelFiles.add(config);
        }
        return new Watch.Inputs(tests, design.tree(), kernelFiles);
    }

    /** With {@code --linux}, programs are compiled later, when the series has been read. */
    UserTests compile(UserTests tests, Command command, RunContext context) {
        if (!kernel.given()) {
            return tests;
        }
        Setup setup = kernel.setup(cache.cache(), command, context.progress());
        try {
            return tests.compile(new ProgramBuilder(setup, null, Overlay.NONE, context.progress()));
        } catch (SetupException e) {
            throw new BadInput(String.valueOf(e.getMessage()));
        }
    }

    /** A question may be about a small part of a series, so it needs no coverage unless the user asks for it. */
    void acceptAnyCoverage(Command command) {
        if (!command.commandLine().getParseResult().hasMatchedOption("--fail-under")) {
            linux.acceptAnyCoverage();
        }
    }

    DesignOptions design() {
        return design;
    }

    boolean wholeKernel() {
        return kernel.given() || design.tree() != null;
    }

    /** Rejects a missing or malformed counterexample before a kernel is fetched, built or booted. */
    void checkInput(Path file) {
        if (file.toString().equals("-") || Files.exists(file) && !Files.isRegularFile(file)) {
            return;
        }
        if (KernelInputs.read(file) instanceof KernelInput.Calls && !wholeKernel()) {
            throw new BadInput(file + ": a program of system calls needs --kernel or --linux");
        }
    }

    @Nullable
    Remote on(@Nullable SearchCluster cluster) {
        return wholeKernel() ? null : design.on(cluster);
    }
}
