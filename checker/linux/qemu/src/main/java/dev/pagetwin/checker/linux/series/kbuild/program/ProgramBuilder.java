package dev.pagetwin.checker.linux.series.kbuild.program;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.linux.common.host.Sandbox;
import dev.pagetwin.checker.linux.guest.setup.Cpio;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.series.kbuild.BuildCache;
import dev.pagetwin.checker.linux.series.kbuild.HostTools;
import dev.pagetwin.checker.linux.series.kbuild.Snapshot;
import dev.pagetwin.checker.linux.series.kbuild.SourceCopy;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Compiles a {@link UserProgram} for arm64, and packs it into a cpio archive for a guest. There are three cases:
 *
 * <ul>
 *   <li>A binary is packed as it is, with the shared libraries that it needs.
 *   <li>A user's C files are copied to a work directory and compiled there.
 *   <li>A kernel selftest is compiled in a copy of the parts of the tree that selftests need.
 * </ul>
 *
 * <p>The script {@code user-program.sh} does the compiling in a sandbox, which limits the files that it can reach. It
 * compiles against the UAPI headers of the tree if there is one. No built kernel is needed, so an error in the program
 * shows before the long kernel build.
 *
 * @param setup provides the cross-compiler, the libc and the cache
 * @param linux the tree under test, or null
 * @param version the files that the patch series changes in that tree, with their new contents. The tree on disk is not
 *     patched, so this overlay is applied to each file that is read
 */
public record ProgramBuilder(Setup setup, @Nullable Path linux, Overlay version, Progress progress) {
    /** The paths that are copied for {@code make headers}. A series that changes none reuses the cached headers. */
    private static final String PATHS_FOR_HEADERS =
            "Makefile scripts include/uapi include/asm-generic/Kbuild arch/arm64/Makefile"
                    + " arch/arm64/tools arch/arm64/include/uapi arch/arm64/include/asm/Kbuild arch/arm64/kernel/Makefile.syscalls";

    /** The paths that are copied to build a selftest. */
    private static final String PATHS_FOR_SELFTESTS = UserProgram.SELFTESTS
            + " tools/arch tools/build tools/include tools/lib tools/scripts scripts include lib mm arch/arm64/include arch/arm64/tools";
    /** The selftest headers that are copied for a user's C files. */
    private static final String PATHS_FOR_C_FILES =
            UserProgram.SELFTESTS + "kselftest.h " + UserProgram.SELFTESTS + "kselftest_harness.h";
    /**
     * A library or the dynamic loader in the output of readelf, as in {@code Shared library: [libc.so.6]} or
     * {@code interpreter: /lib/ld-linux-aarch64.so.1]}. Group 1 is the file name.
     */
    private static final Pattern NEEDED_LIBRARY =
            Pattern.compile("(?:Shared library: \\[|interpreter: /lib/)([^]/]+)]");
    /** An error of the compiler or the linker. */
    private static final Pattern ERROR = Pattern.compile("[Ee]rror: |undefined ref|multiple def|cannot find");

    /** The most lines of compiler output that are shown. */
    private static final int ERROR_LINES = 20;

    /**
     * A C file that is linked with the user's C files, so that a program that dies of a fault still shows its output.
     */
    private static final String RUNTIME = "user-runtime.c";

    /** The time limit for one step of the script. */
    private static final Duration STEP_TIMEOUT = Duration.ofMinutes(15);

    /**
     * Returns a cpio archive with the program, its libraries and its command line.
     *
     * @throws BadInput with the compiler's error, or if a file or a library is missing
     */
    public byte[] build(UserProgram program) {
        // The new archive already holds the disk image that becomes the program's working directory.
        Cpio archive = setup.programArchive().directory("bin").directory("lib");
        String path = "bin/" + Directories.name(program.file()).replaceFirst("\\.c$", "");
        try (BuildCache builds = new BuildCache(setup.cache().root())) {
            // TRASH is the part of the cache for temporary directories.
            Path scratch = builds.use(BuildCache.Kind.TRASH, "programs");
            boolean isSelftest = program.tree() != null;
            boolean needsCompiling = isSelftest || program.file().toString().endsWith(".c");
            if (needsCompiling) {
                Directories.withTemporary(scratch, work -> archive.file(path, compile(program, builds, work)));
            } else {
                archive.file(path, Files.readAllBytes(program.file()));
                addLibraries(
                        program.file(),
                        /* object= */ program.file().toRealPath(),
                        archive,
                        /* added= */ new HashSet<>());
            }
        } catch (IOException e) {
            throw new BadInput(program.file() + ": cannot be built, " + Output.reason(e));
        }
        // The guest reads its command from a file: the environment variables, the program and its arguments, each ended
        // by a NUL.
        List<String> words = new ArrayList<>(program.environment());
        words.add("/" + path);
        words.addAll(program.arguments());
        String command = String.join("\0", words) + "\0";
        return archive.file(Protocol.COMMAND_FILE, command.getBytes(StandardCharsets.UTF_8))
                .end();
    }

    /**
     * Copies a guest's initramfs into the directory {@code to}, appends the archive of {@link #build}, and returns the
     * new file. Linux unpacks concatenated archives one after the other.
     *
     * @throws IOException if the file cannot be written
     */
    public static Path initramfs(VmConfig vm, byte[] archive, Path to) throws IOException {
        Path copy = Files.copy(vm.initramfs(), to.resolve("initramfs"));
        return Files.write(copy, archive, StandardOpenOption.APPEND);
    }

    /** Compiles a selftest or a user's C files in the directory {@code work}, and returns the binary. */
    private byte[] compile(UserProgram program, BuildCache builds, Path work) throws IOException {
        Path selftestTree = program.tree();
        // The tree that supplies the UAPI headers: the tree under test, or else the selftest's tree.
        Path tree = linux == null ? selftestTree : linux;
        List<String> files;
        progress.at("compiling " + program.name(), /* steps= */ 0, /* max= */ 0);
        if (selftestTree != null) {
            String file = program.file().toString();
            files = List.of(file);
            if (!Files.isDirectory(selftestTree)
                    || !UserProgram.hasMain(file, read(selftestTree, file).text())) {
                throw new BadInput(file + ": no such program in " + selftestTree + "; give a C file with main()");
            }
            copyFromTree(selftestTree, PATHS_FOR_SELFTESTS, work);
        } else {
            files = copySources(program, work.resolve("program"));
            Files.writeString(work.resolve(RUNTIME), Resource.text(ProgramBuilder.class, RUNTIME));
            if (tree != null) {
                copyFromTree(tree, PATHS_FOR_C_FILES, work);
            }
        }
        // Without a tree there are no headers to add, so the script gets a directory that does not exist.
        Path headers = tree == null ? work.resolve("none") : installedHeaders(tree, builds);
        String step = selftestTree == null ? "file" : "selftest";
        Path binary = runStep(work, headers, step, files);
        return Files.readAllBytes(binary);
    }

    /**
     * Copies a user's C files and their headers, and keeps their relative positions so that includes still work.
     * Returns the paths of the C files, relative to {@code to}.
     */
    private static List<String> copySources(UserProgram program, Path to) throws IOException {
        List<Path> sources = Stream.concat(Stream.of(program.file()), program.moreSources().stream())
                .map(source -> source.toAbsolutePath().normalize())
                .distinct()
                .toList();
        Set<Path> files = new HashSet<>(sources);
        sources.forEach(source -> files.addAll(UserProgram.headersOf(source)));
        Path root = commonAncestor(Directories.parent(sources.get(0)), files);
        for (Path file : files) {
            Path copy = to.resolve(root.relativize(file));
            Files.createDirectories(Directories.parent(copy));
            Files.copy(file, copy);
        }
        return sources.stream().map(root::relativize).map(Path::toString).toList();
    }

    /** Returns the deepest directory, at or above {@code start}, that contains all files. */
    private static Path commonAncestor(Path start, Set<Path> files) {
        Path ancestor = start;
        for (Path file : files) {
            while (!file.startsWith(ancestor)) {
                ancestor = Directories.parent(ancestor);
            }
        }
        return ancestor;
    }

    /** Returns the directory with a tree's UAPI headers. It runs {@code make headers}, unless the result is cached. */
    private Path installedHeaders(Path tree, BuildCache builds) throws IOException {
        // The key in the cache covers all that affects the headers: the script, and each source file with its content.
        StringBuilder key = new StringBuilder(script());
        for (String path : listSources(tree, PATHS_FOR_HEADERS)) {
            key.append(Digest.of(path, read(tree, path).toString()));
        }
        Path headers = builds.result(Digest.of(key.toString()));
        if (!Files.exists(headers)) {
            Directories.withTemporary(Directories.parent(headers), work -> {
                copyFromTree(tree, PATHS_FOR_HEADERS, work);
                Path installed = runStep(work, headers, "headers", List.of("make headers"));
                // The rename may fail because another process has cached the same headers meanwhile. That is no error.
                if (!installed.toFile().renameTo(headers.toFile()) && !Files.exists(headers)) {
                    throw new IOException("the headers cannot be moved");
                }
            });
        }
        return headers;
    }

    private static String script() {
        return Resource.text(ProgramBuilder.class, "user-program.sh");
    }

    /**
     * Runs one step of user-program.sh in the sandbox, and returns the file or directory that it made. A symbolic link
     * is refused as a result, since it could lead out of the sandbox.
     *
     * @param step {@code headers} to install the UAPI headers, {@code selftest} to compile a selftest, or {@code file}
     *     to compile a user's C files
     * @param files the C files to compile. The step {@code headers} has no files, and uses this list only as its name
     *     in an error message
     * @throws BadInput with the compiler's errors
     */
    private Path runStep(Path work, Path headers, String step, List<String> files) {
        String file = String.join(" ", files);
        Toolchain tools = setup.toolchain();
        Path libc = setup.libc();
        progress.at(
                step.equals("headers") ? "installing the headers" : "compiling " + file, /* steps= */ 0, /* max= */ 0);
        // The script may run the compiler and the host's tools, read the libc and the headers, and write only to work.
        Sandbox sandbox =
                HostTools.visibleIn(tools.sandbox()).reading(libc, headers).writing(work);
        // The second "sh" is the script's $0, and its arguments follow.
        List<String> command = new ArrayList<>(
                List.of("sh", "-c", script(), "sh", tools.prefix(), libc.toString(), headers.toString(), step));
        command.addAll(files);
        Subprocess.Result result =
                new Subprocess(sandbox.wrap(command)).in(work).run(Directories.parent(work), STEP_TIMEOUT);
        Path output = work.resolve("result");
        if (result.succeeded()
                && !Files.isSymbolicLink(output)
                && (Files.isRegularFile(output) || Files.isDirectory(output))) {
            return output;
        }
        boolean mayLackSourceFile = step.equals("file") && result.err().contains("undefined reference");
        String advice = mayLackSourceFile ? "; quote all C files of a program together, as in 'main.c util.c'" : "";
        // Remove the temporary directory from the paths in the compiler's messages.
        throw compileError(
                file + ": does not compile" + advice,
                result.err().replace(work + "/src/", "").lines().toList());
    }

    /** Returns an error with the compiler's error lines or, if none is recognised, the start of its output. */
    private static BadInput compileError(String heading, List<String> lines) {
        List<String> errors = lines.stream().filter(ERROR.asPredicate()).toList();
        List<String> shown = errors.isEmpty() ? lines : errors;
        return new BadInput(Stream.concat(Stream.of(heading), shown.stream().limit(ERROR_LINES))
                .toList());
    }

    /**
     * Returns the series' changes if {@code tree} is the tree under test. A selftest may come from another tree, which
     * gets no changes.
     */
    private Overlay overlay(Path tree) throws IOException {
        return linux != null && Files.isSameFile(linux, tree) ? version : Overlay.NONE;
    }

    /** Returns a file of a tree, with the series applied if it is the tree under test. */
    private Overlay.Entry read(Path tree, String path) throws IOException {
        return Snapshot.read(tree.toAbsolutePath().normalize(), overlay(tree), path);
    }

    /**
     * Lists the sources at or below some paths, which are separated by spaces. The paths are sorted in reverse, so that
     * {@code a/b} comes before {@code a}. If {@code a} is a symbolic link, {@link #copyFromTree} thus writes
     * {@code a/b} before the link exists, and never writes through a link to a place outside the work directory.
     */
    private Set<String> listSources(Path tree, String paths) throws IOException {
        Set<String> found = new TreeSet<>(Comparator.<String>reverseOrder());
        for (String root : paths.split(" ")) {
            Path start = tree.resolve(root);
            List<Path> onDisk = Files.isRegularFile(start) ? List.of(start) : Directories.files(start);
            onDisk.forEach(file -> found.add(tree.relativize(file).toString()));
            // The series may add files that are not on disk.
            for (String path : overlay(tree).files().keySet()) {
                if (Path.of(path).startsWith(root)) {
                    found.add(path);
                }
            }
        }
        Set<String> sources = new LinkedHashSet<>(found);
        // Leave out the files that an earlier build in the tree has generated.
        sources.removeIf(path -> Snapshot.isProduct(path, found::contains));
        return sources;
    }

    /** Copies the sources at or below some paths, with the series applied, to {@code work/src}. */
    private void copyFromTree(Path tree, String paths, Path work) throws IOException {
        for (String path : listSources(tree, paths)) {
            Overlay.Entry entry = read(tree, path);
            Path file = work.resolve("src").resolve(path);
            if (entry.kind() != Overlay.Kind.DELETED) {
                Directories.parent(file).toFile().mkdirs();
                SourceCopy.write(file, entry);
            }
        }
    }

    /**
     * Adds the shared libraries that an ELF object needs to the archive, and recursively their libraries. A library is
     * taken from the program's directory, or else from the fetched libc.
     *
     * @param program the user's binary
     * @param object the ELF file to inspect: the binary itself, or a library that it needs
     * @param added the names of the libraries that the archive already has
     */
    private void addLibraries(Path program, Path object, Cpio archive, Set<String> added) throws IOException {
        // Print the dynamic section (-d) and the program headers (-l), in wide lines (-W).
        Subprocess.Result headers =
                setup.toolchain().run(Directories.parent(object), "readelf", "-Wdl", object.toString());
        // readelf exits with 0 on a file that is cut short, so its messages must be checked too.
        if (!headers.succeeded() || headers.err().contains("Error:")) {
            throw new BadInput(object + ": is damaged, or no arm64 binary; " + headers.errorLine());
        }
        Matcher needed = NEEDED_LIBRARY.matcher(headers.out());
        while (needed.find()) {
            String name = String.valueOf(needed.group(1));
            if (added.add(name)) {
                Path beside = program.resolveSibling(name);
                Path library =
                        Files.exists(beside) ? beside : setup.libc().resolve("usr/lib/aarch64-linux-gnu/" + name);
                if (!Files.exists(library)) {
                    throw new BadInput(program + ": needs " + name + "; put it beside the program, or link statically");
                }
                archive.file("lib/" + name, Files.readAllBytes(library));
                addLibraries(program, library.toRealPath(), archive, added);
            }
        }
    }
}
