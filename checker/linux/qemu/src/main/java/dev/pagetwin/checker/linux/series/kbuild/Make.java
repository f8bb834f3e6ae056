package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Runs kbuild in the workspace, with two scripts for speed. {@code cached-headers} wraps the compiler and precompiles
 * the common headers. Told to skip a file or only to parse it, it has no object to give, and fails with a special
 * status. {@code sub-make} records kbuild's recursive makes, so that one directory's can be <em>replayed</em> without
 * reading all Makefiles.
 *
 * @param filesUnderTest the C files that are compiled exactly as kbuild asks, and that {@link #checkSyntax} checks
 */
record Make(Workspace workspace, Toolchain tools, Set<String> filesUnderTest, BuildProgress progress) {
    static final String IMAGE = "arch/arm64/boot/Image";

    /** Replaces the workspace's path in the debug information, on which the Image's build ID would otherwise depend. */
    static final Path DEBUG_PREFIX = Path.of("/pagetwin");

    static final List<String> RESOURCES = List.of("cached-headers", "common-headers.h", "sub-make");
    /** The exit status of the script {@code sub-make} if it cannot replay the build. */
    private static final int NOT_RECORDED = 97;

    private static final String REPLAY_AND_LINK = "--relink";
    private static final String REPLAY_OWN_DIRECTORIES = "--visit";

    private static final List<String> NO_ENVIRONMENT = List.of();

    /** The constant time, user and host make builds reproducible. */
    private static final List<String> VARIABLES = List.of(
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

    /** Part of a kernel's cache key, since they affect the built kernel. */
    static String variablesAndScripts() {
        return VARIABLES + RESOURCES.stream().map(Make::resource).collect(Collectors.joining());
    }

    static String resource(String name) {
        return Resource.text(Make.class, name);
    }

    void configure(String target, Path request) throws IOException {
        List<String> command = makeCommand("KCONFIG_ALLCONFIG=" + request, target);
        requireNoError(runner().run(NO_ENVIRONMENT, command, "configuring"));
    }

    void prepare() throws IOException {
        requireNoError(runner().run(NO_ENVIRONMENT, makeCommand("prepare"), "generating headers"));
    }

    /**
     * Returns the number of files compiled. {@code compiledFirst} get a first pass, so that an error shows within
     * seconds.
     *
     * @throws CompileError if the build fails because of an error in the sources
     * @throws Unsupported if the build was interrupted, or failed because of the host
     */
    int buildImage(Set<String> compiledFirst) throws IOException {
        MakeOutput firstPass = compileOnly(compiledFirst);
        List<String> skipped = firstPass.objectsWithExitStatus(MakeOutput.SKIPPED);
        // make reports a skipped file as started too.
        int compiledInFirstPass = firstPass.startedObjects().size() - skipped.size();
        // compileOnly() has thrown any real error, so make can only have failed because of skipped files.
        boolean hasLinkedAlready = firstPass.status() == 0;
        if (hasLinkedAlready) {
            requireKernel(firstPass);
            return compiledInFirstPass;
        }
        return compiledInFirstPass + compileAllAndLink(skipped);
    }

    /** {@code outdatedStems}, such as {@code mm/rmap}, serve only to estimate the remaining time. */
    int buildImageInOnePass(List<String> outdatedStems) throws IOException {
        discardRecordedSubMakes();
        return compileAllAndLink(outdatedStems);
    }

    private int compileAllAndLink(List<String> outdatedStems) throws IOException {
        MakeOutput output = requireNoError(runWithTimeEstimate(makeCommand("Image"), outdatedStems));
        requireKernel(output);
        return output.startedObjects().size();
    }

    /**
     * Replays sub-makes, or falls back to {@link #buildImage}, and returns the number of files compiled. Only the
     * contents of the {@code edited} files may have changed since the last Image.
     */
    int relink(Set<String> edited) throws IOException {
        List<String> command = replayCommand(REPLAY_AND_LINK, edited);
        MakeOutput output = runner().run(NO_ENVIRONMENT, command, "compiling the changed files");
        if (output.status() == NOT_RECORDED) {
            return buildImage(edited);
        }
        return requireNoError(output).startedObjects().size();
    }

    /** Skips other files, unless {@code make prepare} or the link needs them. If nothing is skipped, this links too. */
    MakeOutput compileOnly(Set<String> sources) throws IOException {
        return runWholeMake(List.of(skipAllFilesExcept(sources)), "compiling the changed files");
    }

    /**
     * Returns how many of the {@link #filesUnderTest} were checked: those that the config includes.
     *
     * @param hasSameBuildRules whether the Makefiles and the config are unchanged since the last make
     */
    int checkSyntax(boolean hasSameBuildRules, String phase) throws IOException {
        List<String> environment = List.of(skipAllFilesExcept(filesUnderTest), "PAGETWIN_SYNTAX=1");
        MakeOutput output =
                hasSameBuildRules ? replayOrRunWholeMake(environment, phase) : runWholeMake(environment, phase);
        Set<String> parsedFiles = Set.copyOf(output.objectsWithExitStatus(MakeOutput.PARSED));
        return parsedFiles.size();
    }

    private static String skipAllFilesExcept(Set<String> sources) {
        return "PAGETWIN_ONLY=" + String.join(" ", sources);
    }

    private MakeOutput replayOrRunWholeMake(List<String> environment, String phase) throws IOException {
        List<String> command = replayCommand(REPLAY_OWN_DIRECTORIES, filesUnderTest);
        MakeOutput replayed = runner().run(environment, command, phase);
        // A replay does not regenerate headers, so its error may be false.
        return replayed.hasError() ? runWholeMake(environment, phase) : replayed;
    }

    /**
     * The target is the Image even for a few objects: make would compile a named object even if the config leaves it
     * out.
     */
    private MakeOutput runWholeMake(List<String> environment, String phase) throws IOException {
        discardRecordedSubMakes();
        // With -k, make goes on after a skipped file.
        return requireNoError(runner().run(environment, makeCommand("-k", "Image"), phase));
    }

    private void discardRecordedSubMakes() throws IOException {
        workspace.cache().discard(workspace.recordedSubMakes());
    }

    /** The commands have one line each, and run in make's output directory. The status is 0 if all succeed. */
    MakeOutput runInParallel(List<String> commands, String phase) throws IOException {
        if (commands.isEmpty()) {
            return new MakeOutput("", /* status= */ 0);
        }
        Path list = Files.write(workspace.objects().resolve(".commands"), commands);
        List<String> program = commandPrefixForOutputDirectory();
        program.addAll(List.of(
                "xargs", "-a", list.toString(), "-d", "\\n", "-n1", "-P" + BuildProgress.PARALLEL_JOBS, "sh", "-c"));
        MakeOutput output = runner().run(NO_ENVIRONMENT, program, phase);
        Files.delete(list);
        return output;
    }

    void addDebugInfo(List<String> files) throws IOException {
        List<String> program = commandPrefixForOutputDirectory();
        program.addAll(List.of("bash", "-c", resource("debug-info"), "debug-info", "" + BuildProgress.PARALLEL_JOBS));
        program.addAll(files);
        List<String> stems =
                files.stream().map(file -> file.replaceFirst("\\.c$", "")).toList();
        MakeOutput output = runWithTimeEstimate(program, stems);
        if (output.status() != 0) {
            throw new Unsupported("--gdb: cannot add debug information; see " + runner().saveLog(output));
        }
    }

    private MakeOutput runWithTimeEstimate(List<String> command, List<String> stems) throws IOException {
        Consumer<List<String>> updateEstimate = progress.startEstimate(workspace.source(), stems);
        return runner().run(NO_ENVIRONMENT, command, soFar -> updateEstimate.accept(soFar.startedObjects()));
    }

    BuildRunner runner() {
        return new BuildRunner(workspace, tools, filesUnderTest, progress);
    }

    private MakeOutput requireNoError(MakeOutput output) throws IOException {
        if (output.hasError()) {
            throw output.toException(runner().saveLog(output));
        }
        return output;
    }

    private void requireKernel(MakeOutput output) throws IOException {
        for (String product : List.of(IMAGE, "vmlinux")) {
            if (output.status() != 0 || !Files.isRegularFile(workspace.objects().resolve(product))) {
                // CompileError appends this to "the kernel does not build".
                String reason = "; make left no " + product;
                throw new CompileError(
                        reason, runner().saveLog(output), /* output= */ List.of(), /* sources= */ Set.of());
            }
        }
    }

    // The command lines put cached-headers in place of the compiler, and sub-make in place of make.

    private List<String> makeCommand(String... arguments) {
        List<String> make =
                new ArrayList<>(List.of("make", "-j" + BuildProgress.PARALLEL_JOBS, "--no-print-directory"));
        make.addAll(List.of("O=" + workspace.objects(), "MAKE=" + subMake()));
        make.addAll(tools.kbuildVariables());
        make.addAll(List.of("CC=" + compilerWrapper() + " " + tools.compiler(), "COMPILER_FLAGS=" + tools.flags()));
        // Keep the workspace's path out of the debug information, so that the kernel is the same wherever it is built.
        make.add("PREFIX_MAP=-fdebug-prefix-map=" + workspace.directory() + "=" + DEBUG_PREFIX);
        make.addAll(VARIABLES);
        make.addAll(List.of(arguments));
        return make;
    }

    /**
     * {@code mode} is {@code --visit} to rebuild the directories that contain the files, or {@code --relink} to rebuild
     * those whose objects depend on them and then link.
     */
    private List<String> replayCommand(String mode, Set<String> files) {
        List<String> command = commandPrefixForOutputDirectory();
        command.addAll(List.of(subMake().toString(), mode));
        command.addAll(files);
        return command;
    }

    private List<String> commandPrefixForOutputDirectory() {
        return new ArrayList<>(List.of("env", "-C", workspace.objects().toString()));
    }

    Path compilerWrapper() {
        return workspace.directory().resolve("cached-headers");
    }

    private Path subMake() {
        return workspace.directory().resolve("sub-make");
    }
}
