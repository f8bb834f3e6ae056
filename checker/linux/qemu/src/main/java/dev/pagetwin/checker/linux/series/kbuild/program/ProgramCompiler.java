package dev.pagetwin.checker.linux.series.kbuild.program;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.linux.common.host.Sandbox;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.kbuild.BuildCache;
import dev.pagetwin.checker.linux.series.kbuild.HostTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Compiles a user's C files or a selftest with {@code user-program.sh}, in a sandbox, against the tree's UAPI headers.
 */
record ProgramCompiler(Setup setup, TreeCopier copier, Progress progress) {
    /** The paths that {@code make headers} needs. The installed headers are cached until one of these files changes. */
    private static final String PATHS_FOR_HEADERS =
            "Makefile scripts include/uapi include/asm-generic/Kbuild arch/arm64/Makefile"
                    + " arch/arm64/tools arch/arm64/include/uapi arch/arm64/include/asm/Kbuild arch/arm64/kernel/Makefile.syscalls";

    private static final String PATHS_FOR_SELFTESTS = UserProgram.SELFTESTS
            + " tools/arch tools/build tools/include tools/lib tools/scripts scripts include lib mm arch/arm64/include arch/arm64/tools";

    private static final String PATHS_FOR_C_FILES =
            UserProgram.SELFTESTS + "kselftest.h " + UserProgram.SELFTESTS + "kselftest_harness.h";

    private static final Pattern ERROR = Pattern.compile("[Ee]rror: |undefined ref|multiple def|cannot find");

    private static final int MAX_ERROR_LINES = 20;

    /**
     * Linked with the user's C files. It prints a fault that raises SIGSEGV or SIGBUS, and makes stdout line-buffered,
     * so that a crash loses no complete line.
     */
    private static final String RUNTIME = "user-runtime.c";

    private static final Duration STEP_TIMEOUT = Duration.ofMinutes(15);

    private enum ScriptStep {
        INSTALL_HEADERS("headers"),
        COMPILE_SELFTEST("selftest"),
        COMPILE_C_FILES("file");

        private final String argument;

        ScriptStep(String argument) {
            this.argument = argument;
        }
    }

    byte[] compile(UserProgram program, BuildCache cache, Path work) throws IOException {
        progress.at("compiling " + program.name(), /* steps= */ 0, /* max= */ 0);
        Path selftestTree = program.tree();
        Path binary = selftestTree == null
                ? compileCFiles(program, cache, work)
                : compileSelftest(program.file().toString(), selftestTree, cache, work);
        return Files.readAllBytes(binary);
    }

    private Path compileCFiles(UserProgram program, BuildCache cache, Path work) throws IOException {
        List<String> files = copySources(program, work.resolve("program"));
        Files.writeString(work.resolve(RUNTIME), Resource.text(ProgramBuilder.class, RUNTIME));
        Path treeUnderTest = copier.treeUnderTest();
        if (treeUnderTest == null) {
            // The script always takes a directory of headers. gcc ignores one that does not exist.
            Path missingDirectory = work.resolve("none");
            return runStep(work, missingDirectory, ScriptStep.COMPILE_C_FILES, files);
        }
        copier.copyFromTree(treeUnderTest, PATHS_FOR_C_FILES, work);
        return runStep(work, installedHeaders(treeUnderTest, cache), ScriptStep.COMPILE_C_FILES, files);
    }

    /** The UAPI headers come from the tree under test or, if there is none, from the selftest's own tree. */
    private Path compileSelftest(String file, Path selftestTree, BuildCache cache, Path work) throws IOException {
        boolean isProgram = Files.isDirectory(selftestTree)
                && UserProgram.hasMain(file, copier.read(selftestTree, file).text());
        if (!isProgram) {
            throw new BadInput(file + ": no such program in " + selftestTree + "; give a C file with main()");
        }
        copier.copyFromTree(selftestTree, PATHS_FOR_SELFTESTS, work);
        Path treeUnderTest = copier.treeUnderTest();
        Path headers = installedHeaders(treeUnderTest == null ? selftestTree : treeUnderTest, cache);
        return runStep(work, headers, ScriptStep.COMPILE_SELFTEST, List.of(file));
    }

    /**
     * Keeps the relative positions, so that includes still work. Returns the C files' paths, relative to {@code to}.
     */
    private static List<String> copySources(UserProgram program, Path to) throws IOException {
        List<Path> sources = Stream.concat(Stream.of(program.file()), program.moreSources().stream())
                .map(source -> source.toAbsolutePath().normalize())
                .distinct()
                .toList();
        Set<Path> files = new HashSet<>(sources);
        sources.forEach(source -> files.addAll(LocalHeaders.headersOf(source)));
        Path root = commonAncestor(Directories.parent(sources.get(0)), files);
        for (Path file : files) {
            Path copy = to.resolve(root.relativize(file));
            Files.createDirectories(Directories.parent(copy));
            Files.copy(file, copy);
        }
        return sources.stream().map(root::relativize).map(Path::toString).toList();
    }

    private static Path commonAncestor(Path start, Set<Path> files) {
        Path ancestor = start;
        for (Path file : files) {
            while (!file.startsWith(ancestor)) {
                ancestor = Directories.parent(ancestor);
            }
        }
        return ancestor;
    }

    private Path installedHeaders(Path tree, BuildCache cache) throws IOException {
        // The cache key covers everything that affects the headers: the script, and each source file with its content.
        StringBuilder key = new StringBuilder(script());
        for (String path : copier.listSources(tree, PATHS_FOR_HEADERS)) {
            key.append(Digest.of(path, copier.read(tree, path).toString()));
        }
        Path headers = cache.leaseResultFile(Digest.of(key.toString()));
        if (!Files.exists(headers)) {
            Directories.withTemporary(Directories.parent(headers), work -> installHeaders(tree, work, headers));
        }
        return headers;
    }

    private void installHeaders(Path tree, Path work, Path headers) throws IOException {
        copier.copyFromTree(tree, PATHS_FOR_HEADERS, work);
        List<String> labelForErrors = List.of("make headers");
        Path installed = runStep(work, headers, ScriptStep.INSTALL_HEADERS, labelForErrors);
        // The rename may fail because another process has cached the same headers meanwhile. That is no error.
        boolean moved = installed.toFile().renameTo(headers.toFile());
        if (!moved && !Files.exists(headers)) {
            throw new IOException("the headers cannot be moved");
        }
    }

    /**
     * Refuses a symbolic link as the result, since it could lead out of the sandbox. For {@code INSTALL_HEADERS},
     * {@code files} is only a label for errors.
     *
     * @throws BadInput with the compiler's errors
     */
    private Path runStep(Path work, Path headers, ScriptStep step, List<String> files) {
        String fileNames = String.join(" ", files);
        Toolchain tools = setup.toolchain();
        Path libc = setup.libc();
        progress.at(
                step == ScriptStep.INSTALL_HEADERS ? "installing the headers" : "compiling " + fileNames,
                /* steps= */ 0,
                /* max= */ 0);
        Sandbox sandbox =
                HostTools.visibleIn(tools.sandbox()).withReadable(libc, headers).withWritable(work);
        // The second "sh" is the script's $0, and its arguments follow.
        List<String> command = new ArrayList<>(List.of(
                "sh", "-c", script(), "sh", tools.prefix(), libc.toString(), headers.toString(), step.argument));
        command.addAll(files);
        Subprocess.Result result =
                new Subprocess(sandbox.wrap(command)).inDirectory(work).run(Directories.parent(work), STEP_TIMEOUT);
        Path output = work.resolve("result");
        if (result.succeeded() && isPlainFileOrDirectory(output)) {
            return output;
        }
        boolean mayLackSourceFile =
                step == ScriptStep.COMPILE_C_FILES && result.err().contains("undefined reference");
        String advice = mayLackSourceFile ? "; quote all C files of a program together, as in 'main.c util.c'" : "";
        // Remove the temporary directory from the paths in the compiler's messages.
        throw compileError(
                fileNames + ": does not compile" + advice,
                result.err().replace(work + "/src/", "").lines().toList());
    }

    private static boolean isPlainFileOrDirectory(Path path) {
        return !Files.isSymbolicLink(path) && (Files.isRegularFile(path) || Files.isDirectory(path));
    }

    private static BadInput compileError(String heading, List<String> lines) {
        List<String> errors = lines.stream().filter(ERROR.asPredicate()).toList();
        List<String> shown = errors.isEmpty() ? lines : errors;
        return new BadInput(Stream.concat(Stream.of(heading), shown.stream().limit(MAX_ERROR_LINES))
                .toList());
    }

    private static String script() {
        return Resource.text(ProgramBuilder.class, "user-program.sh");
    }
}
