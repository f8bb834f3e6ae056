package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The command lines of {@link Make}, which put {@code cached-headers} in place of the compiler, and {@code sub-make} in
 * place of make.
 */
record MakeCommands(Workspace workspace, Toolchain tools) {
    /** The constant time, user and host make builds reproducible. */
    static final List<String> VARIABLES = List.of(
            "ARCH=arm64",
            // makeCommand() defines COMPILER_FLAGS and PREFIX_MAP. The -D option tells cached-headers where the flags
            // that all files share end.
            "KCFLAGS=$(COMPILER_FLAGS) $(PREFIX_MAP) -DPAGETWIN_FLAGS_END",
            "KAFLAGS=-g $(PREFIX_MAP)",
            "HOSTCFLAGS=-O1 -pipe",
            "KBUILD_BUILD_TIMESTAMP=2026-01-01",
            "KBUILD_BUILD_USER=pagetwin",
            "KBUILD_BUILD_HOST=pagetwin",
            "KBUILD_BUILD_VERSION=1");

    List<String> makeCommand(String... arguments) {
        List<String> make =
                new ArrayList<>(List.of("make", "-j" + BuildProgress.PARALLEL_JOBS, "--no-print-directory"));
        make.addAll(List.of("O=" + workspace.objects(), "MAKE=" + subMake()));
        make.addAll(tools.kbuildVariables());
        make.addAll(List.of("CC=" + compilerWrapper() + " " + tools.compiler(), "COMPILER_FLAGS=" + tools.flags()));
        // Keep the workspace's path out of the debug information, so that the kernel is the same wherever it is built.
        make.add("PREFIX_MAP=-fdebug-prefix-map=" + workspace.directory() + "=" + Make.DEBUG_PREFIX);
        make.addAll(VARIABLES);
        make.addAll(List.of(arguments));
        return make;
    }

    /**
     * {@code mode} is {@code --visit} to rebuild the directories that contain the files, or {@code --relink} to rebuild
     * those whose objects depend on them and then link.
     */
    List<String> replayCommand(String mode, Set<String> files) {
        List<String> command = commandPrefixForOutputDirectory();
        command.addAll(List.of(subMake().toString(), mode));
        command.addAll(files);
        return command;
    }

    List<String> commandPrefixForOutputDirectory() {
        return new ArrayList<>(List.of("env", "-C", workspace.objects().toString()));
    }

    Path compilerWrapper() {
        return workspace.directory().resolve("cached-headers");
    }

    private Path subMake() {
        return workspace.directory().resolve("sub-make");
    }
}
