package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Composes the command lines with which {@link Make} runs kbuild in a workspace. */
record MakeCommands(Workspace workspace, Toolchain tools) {
    /** The fixed variables of make's command line. The constant time, user and host make builds reproducible. */
    static final List<String> VARIABLES = List.of(
            "ARCH=arm64",
            // makeCommand() defines COMPILER_FLAGS and PREFIX_MAP. The -D option is a marker for cached-headers.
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
        make.add("PREFIX_MAP=-fdebug-prefix-map=" + workspace.directory() + "=" + Make.DEBUG_PREFIX);
        make.addAll(VARIABLES);
        make.addAll(List.of(arguments));
        return make;
    }

    /**
     * Returns the command that replays recorded sub-makes.
     *
     * @param mode {@code --visit} replays the sub-makes of the directories that hold the files. {@code --relink}
     *     replays the sub-makes that read the files, and then links the Image.
     */
    List<String> replayCommand(String mode, Set<String> files) {
        List<String> command = inObjectDirectory();
        command.addAll(List.of(subMake().toString(), mode));
        command.addAll(files);
        return command;
    }

    /** Returns the start of a command line that runs in the object directory. The caller appends the program. */
    List<String> inObjectDirectory() {
        return new ArrayList<>(List.of("env", "-C", workspace.objects().toString()));
    }

    /** The script that kbuild runs in place of the compiler. */
    Path compilerWrapper() {
        return workspace.directory().resolve("cached-headers");
    }

    /** The script that kbuild runs in place of make. */
    private Path subMake() {
        return workspace.directory().resolve("sub-make");
    }
}
