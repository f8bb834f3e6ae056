package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.host.SetupException;
import dev.pagetwin.checker.kernel.fetch.KernelCache;
import dev.pagetwin.checker.kernel.fetch.Setup;
import dev.pagetwin.checker.kernel.replay.KernelInput;
import dev.pagetwin.checker.kernel.vm.Setting;
import dev.pagetwin.checker.stop.Unsupported;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.RunContext;
import dev.pagetwin.checker.target.RunResult;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A kernel tree and a patch series: both versions are built, and the patched one is tested against its base.
 *
 * @param regressions the counterexamples that a check replays first
 */
public record LinuxTarget(Request request, Setup setup, SearchSettings search, List<Path> regressions)
        implements WholeKernel {
    /**
     * The user's options.
     *
     * @param patch null for the tree's uncommitted changes
     * @param words the options that select this kernel, for the replay command
     * @param noFunctionalChange whether a behaviour change is a failure
     */
    public record Request(
            Path tree,
            @Nullable String patch,
            @Nullable Path config,
            boolean debug,
            String append,
            List<Setting> settings,
            String words,
            int failUnder,
            @Nullable Path lcov,
            boolean verbose,
            boolean failFast,
            boolean noFunctionalChange) {}

    KernelCache cache() {
        return search.cache();
    }

    @Override
    public RunResult check(UserTests tests, RunContext context) {
        return run(tests, true, context, run -> run.check().written(context, request.verbose()));
    }

    @Override
    public RunResult run(UserTests tests, RunContext context) {
        return run(tests, false, context, run -> run.run().brief());
    }

    @Override
    public RunResult explore(ExploreRequest search, RunContext context) {
        return run(context, run -> run.explore(search).written(context, request.verbose()));
    }

    @Override
    public RunResult replay(List<Path> files, DebugRequest debug, RunContext context) {
        List<KernelInput> inputs =
                files.stream().map(this::notThePatch).map(KernelInputs::read).toList();
        debug.check(inputs);
        return run(context, run -> run.replay(inputs, debug).listed());
    }

    @Override
    public RunResult shrink(Path file, RunContext context) {
        KernelInput.Calls calls = KernelInputs.readCalls(notThePatch(file));
        return run(context, run -> run.shrink(calls, file).listed());
    }

    private Path notThePatch(Path file) {
        if (file.toString().equals("-") && "-".equals(request.patch())) {
            throw new BadInput("--patch: found -, expected a file when standard input holds the counterexample");
        }
        return file;
    }

    private RunResult run(RunContext context, Function<LinuxRun, RunResult> command) {
        return run(UserTests.NONE, false, context, command);
    }

    private RunResult run(
            UserTests tests, boolean selftests, RunContext context, Function<LinuxRun, RunResult> command) {
        try {
            setup.checkHost();
            try (LinuxRun run = new LinuxRun(this, tests, selftests, OverallProgress.in(context))) {
                return command.apply(run);
            }
        } catch (SetupException e) {
            throw context.stop().requested()
                    ? new Unsupported("INCONCLUSIVE: interrupted during setup")
                    : new BadInput(String.valueOf(e.getMessage()));
        }
    }
}
