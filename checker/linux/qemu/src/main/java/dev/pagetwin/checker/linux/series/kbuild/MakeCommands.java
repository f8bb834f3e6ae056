package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Composes the command lines with which {@link Make} runs kbuild in a workspace, the directory in which kernels are
 * built. kbuild is told to call two scripts of ours: {@code cached-headers} in place of the compiler, and {@code
 * sub-make} in place of make.
 */
record MakeCommands(Workspace workspace, Toolchain tools) {
    /** The fixed variables of make's command line. The constant time, user and host make builds reproducible. */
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

    /** Returns the command line that runs make with these targets and options. */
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
     * Returns a command that rebuilds a few directories without walking all Makefiles. The script {@code sub-make} has
     * recorded kbuild's recursive make for each directory, and runs some of these again.
     *
     * @param mode {@code --visit} rebuilds the directories that contain the files. {@code --relink} rebuilds the
     *     directories whose objects depend on the files, and then links the Image.
     */
    List<String> replayCommand(String mode, Set<String> files) {
        List<String> command = commandPrefixForOutputDirectory();
        command.addAll(List.of(subMake().toString(), mode));
        command.addAll(files);
        return command;
    }

    /** Returns the start of a command line that runs in make's output directory. The caller appends the program. */
    List<String> commandPrefixForOutputDirectory() {
        return new ArrayList<>(List.of("env", "-C", workspace.objects().toString()));
    }

    /** The script that kbuild runs in place of the compiler. It speeds up the build with precompiled headers. */
    Path compilerWrapper() {
        return workspace.directory().resolve("cached-headers");
    }

    /** The script that kbuild runs in place of make. */
    private Path subMake() {
        return workspace.directory().resolve("sub-make");
    }
}
