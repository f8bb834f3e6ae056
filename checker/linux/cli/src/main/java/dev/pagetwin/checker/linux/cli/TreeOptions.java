package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.setup.Llvm;
import dev.pagetwin.checker.linux.run.tree.LinuxTarget;
import dev.pagetwin.checker.linux.series.kbuild.config.DebugOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Option;

final class TreeOptions {
    static final String[] OPTIONS = {
        "--config", "--llvm", "--debug", "--lockdep", "--no-lockdep", "--fail-under", "--lcov", "--no-functional-change"
    };

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "A config fragment or a full config for --tree, or android for Android's memory options.")
    private @Nullable Path config;

    @Option(
            names = "--llvm",
            paramLabel = "VALUE",
            description =
                    "Build --tree with clang: 1, a suffix such as -19, or DIRECTORY/. As with make, LLVM=VALUE works as an argument or in the environment.")
    private @Nullable String llvm;

    @Option(names = "--debug", description = "Build --tree with KASAN and lockdep.")
    private boolean debug;

    @Option(
            names = "--lockdep",
            description =
                    "Build --tree with lockdep. By default, check adds a search with it if the series changes locking.")
    private boolean lockdep;

    @Option(names = "--no-lockdep", description = "Leave out the search with lockdep, and its second build.")
    private boolean noLockdep;

    @Option(
            names = "--fail-under",
            paramLabel = "PERCENT",
            description =
                    "Exit 3 if fewer of the changed lines ran (default: 75, but 0 in run and replay). 0 accepts any untested code.")
    private int failUnder = 75;

    @Option(names = "--lcov", paramLabel = "FILE", description = "Write the coverage of the changed lines as lcov.")
    private @Nullable Path lcov;

    @Option(names = "--no-functional-change", description = "With --tree: fail if the patch changes any behaviour.")
    private boolean noFunctionalChange;

    @Nullable
    Path config() {
        return config;
    }

    void acceptAnyCoverage() {
        failUnder = 0;
    }

    /** @throws BadInput if they are not installed */
    @Nullable
    Llvm llvm() {
        String value = llvmValue(llvm);
        return value == null ? null : Llvm.find(value);
    }

    /** {@code --llvm}, or else the environment's LLVM. Null for gcc, which an empty value means, as in kbuild. */
    static @Nullable String llvmValue(@Nullable String option) {
        String value = option == null ? Subprocess.getenv("LLVM") : option;
        return value == null || value.isEmpty() ? null : value;
    }

    /**
     * @throws BadInput if the tree is not a directory, {@code --fail-under} is not 0 to 100, {@code --lcov} is not
     *     writable, or the debug options conflict
     */
    LinuxTarget.Request request(Path tree, @Nullable Path patch, KernelOptions kernel, KernelSearchChoice search) {
        if (!Files.isDirectory(tree)) {
            throw new BadInput("--tree " + tree + ": no such directory; give a Linux source tree");
        }

        if (failUnder < 0 || failUnder > 100) {
            throw new BadInput("--fail-under: found " + failUnder + ", expected 0 to 100");
        }
        Output.checkWritableFile("--lcov", lcov);
        DebugOptions debugOptions = debugOptions();
        // A report prints these options in its replay command, so that the command builds the same kernel again.
        String replayOptions = KernelOptions.shellOption("--tree", tree)
                + KernelOptions.shellOption("--patch", patch)
                + KernelOptions.shellOption("--config", config)
                + KernelOptions.shellOption("--llvm", llvmValue(llvm))
                + (debugOptions == DebugOptions.NONE ? " " : " --" + debugOptions.label() + " ")
                + kernel.asCommandLine();
        return new LinuxTarget.Request(
                tree,
                patch == null ? null : patch.toString(),
                config,
                debugOptions,
                /* addLockdep= */ !noLockdep,
                kernel.kernelParameters(),
                kernel.settings(),
                replayOptions.strip(),
                failUnder,
                lcov,
                search.verbose(),
                search.failFast(),
                noFunctionalChange);
    }

    private DebugOptions debugOptions() {
        if (noLockdep && (debug || lockdep)) {
            throw new BadInput("--no-lockdep: cannot be used with " + (debug ? "--debug" : "--lockdep"));
        }
        if (debug) {
            return DebugOptions.KASAN_AND_LOCKDEP;
        }
        return lockdep ? DebugOptions.LOCKDEP : DebugOptions.NONE;
    }
}
