package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import dev.pagetwin.checker.linux.guest.vm.Setting;
import dev.pagetwin.checker.linux.run.DebugRequest;
import dev.pagetwin.checker.linux.run.ExploreRequest;
import dev.pagetwin.checker.linux.run.KernelInputs;
import dev.pagetwin.checker.linux.run.OpenKernel;
import dev.pagetwin.checker.linux.run.SearchSettings;
import dev.pagetwin.checker.linux.run.UserTests;
import dev.pagetwin.checker.linux.run.WholeKernel;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.linux.series.coverage.CoverageGate;
import dev.pagetwin.checker.linux.series.kbuild.KernelBuilder;
import dev.pagetwin.checker.linux.series.kbuild.config.DebugOptions;
import dev.pagetwin.checker.model.check.UnrunFiles;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** What {@code --tree} tests: a kernel source tree and a patch series. */
public record LinuxTarget(
        Request request, Setup setup, SearchSettings search, List<Path> counterexampleFiles, ModelCheck model)
        implements WholeKernel {
    /**
     * @param patch the argument of {@code --patch}, or null to test the tree's uncommitted changes
     * @param config the file of {@code --config}, or null for the default config
     * @param addLockdep whether a series that changes locking gets a second check with lockdep
     * @param failUnder the percentage of the changed lines that must run
     */
    public record Request(
            Path tree,
            @Nullable String patch,
            @Nullable Path config,
            DebugOptions debug,
            boolean addLockdep,
            String append,
            List<Setting> settings,
            String replayOptions,
            int failUnder,
            @Nullable Path lcov,
            boolean verbose,
            boolean failFast,
            boolean noFunctionalChange) {
        CoverageGate coverageGate() {
            return new CoverageGate(failUnder);
        }

        List<String> settingsAndBootParameters() {
            return Stream.concat(settings.stream().map(Setting::path), Stream.of(append.split("\\s+")))
                    .toList();
        }

        /** Turns {@code noFunctionalChange} off, since the run without lockdep has already reported any change. */
        private Request withLockdep() {
            return new Request(
                    tree,
                    patch,
                    config,
                    DebugOptions.LOCKDEP,
                    /* addLockdep= */ false,
                    append,
                    settings,
                    replayOptions + " --lockdep",
                    failUnder,
                    lcov,
                    verbose,
                    failFast,
                    /* noFunctionalChange= */ false);
        }
    }

    LinuxTarget withLockdep() {
        return new LinuxTarget(request.withLockdep(), setup, search, counterexampleFiles, model);
    }

    KernelBuilder builder(RunContext context) {
        return new KernelBuilder(
                request.tree,
                request.config,
                request.debug,
                search.cache().root(),
                setup.toolchain(),
                context.progress(),
                context.stop());
    }

    @Override
    public RunResult check(UserTests tests, RunContext context) {
        try (SeriesUnderTest series = new SeriesUnderTest(this)) {
            return series.check(tests, context);
        }
    }

    @Override
    public OpenKernel open() {
        return new SeriesUnderTest(this);
    }

    @Override
    public RunResult explore(ExploreRequest options, RunContext context) {
        return buildAndRun(context, run -> run.explore(options).writeFileAndSummarise(context, request.verbose()));
    }

    @Override
    public RunResult replay(List<Path> files, DebugRequest debug, RunContext context) {
        files.forEach(this::requireNotBothFromStdin);
        UnrunFiles unrun = new UnrunFiles();
        List<KernelInput> inputs = KernelInputs.readAll(files, unrun);
        debug.check(inputs);
        return unrun.addTo(buildAndRun(context, run -> run.replay(inputs, debug).resultWithCompleteNotes()), context);
    }

    /** @throws BadInput if the file is not a kernel counterexample, or both it and the patch are standard input */
    @Override
    public RunResult shrink(Path file, RunContext context) {
        KernelInput.Calls calls = KernelInputs.readCalls(requireNotBothFromStdin(file));
        return buildAndRun(context, run -> run.shrink(calls, file).resultWithCompleteNotes());
    }

    private Path requireNotBothFromStdin(Path file) {
        if (file.toString().equals("-") && "-".equals(request.patch())) {
            throw new BadInput("--patch: cannot read standard input, which holds the counterexample");
        }
        return file;
    }

    private RunResult buildAndRun(RunContext context, Function<LinuxRun, RunResult> command) {
        try (SeriesUnderTest series = new SeriesUnderTest(this)) {
            return series.prepareAndRun(UserTests.NONE, context, (linuxRun, _) -> command.apply(linuxRun));
        }
    }
}
