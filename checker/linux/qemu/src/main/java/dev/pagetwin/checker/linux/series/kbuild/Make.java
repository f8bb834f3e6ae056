package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Runs the kernel's own Makefiles (kbuild) in the workspace, the directory in which pagetwin builds kernels. make runs
 * in a sandbox, and can write only its output directory and the precompiled headers. {@link KernelCompiler} decides
 * what to run, {@link MakeCommands} composes the command lines, and {@link BuildRunner} runs them.
 *
 * <p>Two scripts, which are resources of this package, make builds faster:
 *
 * <ul>
 *   <li>{@code cached-headers} wraps the compiler, and precompiles the common headers. It can also be told to skip a
 *       file, or only to parse it. It then has no object to give make, so it fails with a special exit status. {@link
 *       MakeOutput#hasError} ignores such failures.
 *   <li>{@code sub-make} wraps make. kbuild starts a recursive make, a <em>sub-make</em>, for each directory, and the
 *       script records these commands. After an edit of {@code mm/rmap.c}, we can then <em>replay</em> the sub-make of
 *       {@code mm/}, and need not run {@code make Image}, which reads all Makefiles.
 * </ul>
 *
 * @param filesUnderTest the C files that are compiled exactly as kbuild asks, without the precompiled header; usually
 *     those that the series changes. They are also the files that {@link #checkSyntax} checks
 */
record Make(Workspace workspace, Toolchain tools, Set<String> filesUnderTest, BuildProgress progress) {
    static final String IMAGE = "arch/arm64/boot/Image";

    /**
     * In the debug information, this path replaces the path of the workspace. The Image's build ID is a hash that
     * covers the debug information. So with the real path, the Image would depend on where the workspace is.
     */
    static final Path DEBUG_PREFIX = Path.of("/pagetwin");

    /** The scripts and the header that are installed into the workspace. */
    static final List<String> RESOURCES = List.of("cached-headers", "common-headers.h", "sub-make");
    /** The exit status of the script {@code sub-make} if it cannot replay the build. */
    private static final int NOT_RECORDED = 97;

    /** Tells {@code sub-make} to replay the directories whose objects depend on some files, and then to link. */
    private static final String REPLAY_AND_LINK = "--relink";
    /** Tells {@code sub-make} to replay only the directories that contain some files. */
    private static final String REPLAY_OWN_DIRECTORIES = "--visit";

    /** For a command that needs no further environment variables. */
    private static final List<String> NO_ENVIRONMENT = List.of();

    /**
     * Returns the text of our make variables and scripts. They affect the built kernel, so its cache key includes them.
     */
    static String variablesAndScripts() {
        return MakeCommands.VARIABLES + RESOURCES.stream().map(Make::resource).collect(Collectors.joining());
    }

    static String resource(String name) {
        return Resource.text(Make.class, name);
    }

    /** Runs a Kconfig target, such as allnoconfig, with the options in the file {@code request}. */
    void configure(String target, Path request) throws IOException {
        List<String> command = commandLines().makeCommand("KCONFIG_ALLCONFIG=" + request, target);
        requireNoError(runner().run(NO_ENVIRONMENT, command, "configuring"));
    }

    /** Runs {@code make prepare}, which builds kbuild's own tools and the generated headers. */
    void prepare() throws IOException {
        requireNoError(runner().run(NO_ENVIRONMENT, commandLines().makeCommand("prepare"), "generating headers"));
    }

    /**
     * Builds the Image, and returns the number of files compiled. A first pass compiles only the files {@code
     * compiledFirst}, so that an error in them shows within seconds. A second pass compiles the rest.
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

    /**
     * Builds the Image as {@link #buildImage} does, but without the first pass.
     *
     * @param outdatedStems the objects that need compiling, such as {@code mm/rmap} for {@code mm/rmap.o}. They serve
     *     only to estimate the remaining time
     */
    int buildImageInOnePass(List<String> outdatedStems) throws IOException {
        discardRecordedSubMakes();
        return compileAllAndLink(outdatedStems);
    }

    /** Runs {@code make Image}, and returns the number of files compiled. */
    private int compileAllAndLink(List<String> outdatedStems) throws IOException {
        MakeOutput output = requireNoError(runWithTimeEstimate(commandLines().makeCommand("Image"), outdatedStems));
        requireKernel(output);
        return output.startedObjects().size();
    }

    /**
     * Builds the Image by replaying sub-makes, and returns the number of files compiled. The caller must ensure that
     * only the contents of the {@code edited} files have changed since the last Image was built. If a replay is not
     * possible, this falls back to {@link #buildImage}.
     */
    int relink(Set<String> edited) throws IOException {
        List<String> command = commandLines().replayCommand(REPLAY_AND_LINK, edited);
        MakeOutput output = runner().run(NO_ENVIRONMENT, command, "compiling the changed files");
        if (output.status() == NOT_RECORDED) {
            return buildImage(edited);
        }
        return requireNoError(output).startedObjects().size();
    }

    /**
     * Compiles the given files, as far as the config includes them. Other files are skipped, unless {@code make
     * prepare} or the final link needs them. If nothing had to be skipped, this also links the kernel.
     */
    MakeOutput compileOnly(Set<String> sources) throws IOException {
        return runWholeMake(List.of(skipAllFilesExcept(sources)), "compiling the changed files");
    }

    /**
     * Checks the syntax of those {@link #filesUnderTest} that the config includes. Returns how many files were
     * checked.
     *
     * @param hasSameBuildRules whether the Makefiles and the config are unchanged since the last make
     * @param phase the text for the progress report
     */
    int checkSyntax(boolean hasSameBuildRules, String phase) throws IOException {
        List<String> environment = List.of(skipAllFilesExcept(filesUnderTest), "PAGETWIN_SYNTAX=1");
        MakeOutput output =
                hasSameBuildRules ? replayOrRunWholeMake(environment, phase) : runWholeMake(environment, phase);
        Set<String> parsedFiles = Set.copyOf(output.objectsWithExitStatus(MakeOutput.PARSED));
        return parsedFiles.size();
    }

    /** Returns the environment variable that makes {@code cached-headers} skip all other files. */
    private static String skipAllFilesExcept(Set<String> sources) {
        return "PAGETWIN_ONLY=" + String.join(" ", sources);
    }

    /** Replays the sub-makes that compile the {@link #filesUnderTest}. After an error, runs the whole make. */
    private MakeOutput replayOrRunWholeMake(List<String> environment, String phase) throws IOException {
        List<String> command = commandLines().replayCommand(REPLAY_OWN_DIRECTORIES, filesUnderTest);
        MakeOutput replayed = runner().run(environment, command, phase);
        // A replay does not regenerate headers, so its error may be false.
        return replayed.hasError() ? runWholeMake(environment, phase) : replayed;
    }

    /**
     * Runs {@code make -k Image}, and records the sub-makes anew. The target is the Image even if we want only a few
     * objects. If we named an object as the target, make would compile it even if the config leaves it out.
     */
    private MakeOutput runWholeMake(List<String> environment, String phase) throws IOException {
        discardRecordedSubMakes();
        // With -k, make goes on after a skipped file.
        return requireNoError(runner().run(environment, commandLines().makeCommand("-k", "Image"), phase));
    }

    /** Deletes the directory in which the script {@code sub-make} records the sub-makes. */
    private void discardRecordedSubMakes() throws IOException {
        workspace.cache().discard(workspace.recordedSubMakes());
    }

    /** Runs one-line shell commands in parallel, in make's output directory. The status is 0 if all succeed. */
    MakeOutput runInParallel(List<String> commands, String phase) throws IOException {
        if (commands.isEmpty()) {
            return new MakeOutput("", /* status= */ 0);
        }
        Path list = Files.write(workspace.objects().resolve(".commands"), commands);
        List<String> program = commandLines().commandPrefixForOutputDirectory();
        // xargs gives each line of the list to a shell of its own.
        program.addAll(List.of(
                "xargs", "-a", list.toString(), "-d", "\\n", "-n1", "-P" + BuildProgress.PARALLEL_JOBS, "sh", "-c"));
        MakeOutput output = runner().run(NO_ENVIRONMENT, program, phase);
        Files.delete(list);
        return output;
    }

    /**
     * Recompiles some C files of the kernel that was just built, with debug information on types and variables. Then
     * links the kernel again.
     */
    void addDebugInfo(List<String> files) throws IOException {
        List<String> program = commandLines().commandPrefixForOutputDirectory();
        // The form is "bash -c SCRIPT NAME ARGUMENTS". The arguments are the number of parallel jobs, and the files.
        program.addAll(List.of("bash", "-c", resource("debug-info"), "debug-info", "" + BuildProgress.PARALLEL_JOBS));
        program.addAll(files);
        List<String> stems =
                files.stream().map(file -> file.replaceFirst("\\.c$", "")).toList();
        MakeOutput output = runWithTimeEstimate(program, stems);
        if (output.status() != 0) {
            throw new Unsupported("--gdb: cannot add debug information; see " + runner().saveLog(output));
        }
    }

    /**
     * Runs a command, and shows an estimate of the remaining time.
     *
     * @param stems the objects that the command is expected to compile, as paths without {@code .o}
     */
    private MakeOutput runWithTimeEstimate(List<String> command, List<String> stems) throws IOException {
        Consumer<List<String>> updateEstimate = progress.startEstimate(workspace.source(), stems);
        return runner().run(NO_ENVIRONMENT, command, soFar -> updateEstimate.accept(soFar.startedObjects()));
    }

    BuildRunner runner() {
        return new BuildRunner(workspace, tools, filesUnderTest, progress);
    }

    MakeCommands commandLines() {
        return new MakeCommands(workspace, tools);
    }

    /** Returns the output if it has no real error. Otherwise saves it as a log, and throws that error. */
    private MakeOutput requireNoError(MakeOutput output) throws IOException {
        if (output.hasError()) {
            throw output.toException(runner().saveLog(output));
        }
        return output;
    }

    /** Throws a {@link CompileError} unless make has succeeded and has left both the Image and vmlinux. */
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
}
