package dev.pagetwin.checker.linux.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.setup.Toolchain;
import dev.pagetwin.checker.linux.vm.Layout;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs the tree's own kbuild in a sandbox, in which it can write only the workspace's objects.
 *
 * @param strict the C files that get no precompiled header
 */
record Make(Workspace workspace, Toolchain tools, Set<String> strict, BuildProgress progress) {
    static final String IMAGE = "arch/arm64/boot/Image";

    /**
     * The workspace's name in the debug information. The Image has a hash of that information, its build ID, and must
     * not depend on where the cache is.
     */
    static final Path DEBUG_PREFIX = Path.of("/pagetwin");

    private static final List<String> RESOURCES = List.of("cached-headers", "common-headers.h", "sub-make");
    private static final List<String> VARIABLES = List.of(
            "ARCH=arm64",
            "KCFLAGS=" + Toolchain.FLAGS + " $(PREFIX_MAP) -DPAGETWIN_FLAGS_END",
            "KAFLAGS=-g $(PREFIX_MAP)",
            "HOSTCFLAGS=-O1 -pipe",
            "KBUILD_BUILD_TIMESTAMP=2026-01-01",
            "KBUILD_BUILD_USER=pagetwin",
            "KBUILD_BUILD_HOST=pagetwin",
            "KBUILD_BUILD_VERSION=1");
    /** Ends the process group when stdin closes, which happens even if the JVM is killed. */
    private static final String SUPERVISOR = "exec 3<&0; (read -r <&3; kill 0) & trap : TERM; \"$@\" </dev/null 3<&-";

    /** The status with which sub-make asks for a whole make. */
    private static final int NOT_RECORDED = 97;

    /** Our part in what a build produces. */
    static String recipe() {
        return VARIABLES + RESOURCES.stream().map(Make::resource).collect(Collectors.joining());
    }

    private static String resource(String name) {
        return Resource.text(Make.class, name);
    }

    void configure(String target, Path request) throws IOException {
        require(run(List.of(), make("KCONFIG_ALLCONFIG=" + request, target), "configuring"));
    }

    /** Builds the host's tools and the generated headers. */
    void prepare() throws IOException {
        require(run(List.of(), make("prepare"), "generating headers"));
    }

    /** Compiles those of these files that the config selects, and links the kernel if no other is out of date. */
    MakeOutput only(Set<String> sources) throws IOException {
        return walk(List.of(selecting(sources)), "compiling the changed files");
    }

    private static String selecting(Set<String> sources) {
        return "PAGETWIN_ONLY=" + String.join(" ", sources);
    }

    /** A file named as make's goal would be compiled even if the config leaves it out. So make visits them all. */
    private MakeOutput walk(List<String> environment, String phase) throws IOException {
        Directories.delete(steps());
        return require(run(environment, make("-k", "Image"), phase));
    }

    /**
     * Runs the compiler's front end on those of the strict files that the config selects, and returns their number.
     *
     * @param sameRules whether the Makefiles and the config are those of the last make
     */
    int parse(boolean sameRules, String phase) throws IOException {
        List<String> environment = List.of(selecting(strict), "PAGETWIN_SYNTAX=1");
        MakeOutput quick = sameRules ? run(environment, recorded("--visit", strict), phase) : null;
        // The shortcut generates no header, so only a whole make can confirm an error.
        MakeOutput output = quick == null || quick.hasError() ? walk(environment, phase) : quick;
        return Set.copyOf(output.endedWith(MakeOutput.PARSED)).size();
    }

    /** As {@link #image}, if nothing but the text of these C files has changed since the last Image was made. */
    int relink(Set<String> edited) throws IOException {
        MakeOutput output = run(List.of(), recorded("--relink", edited), "compiling the changed files");
        return output.status() == NOT_RECORDED
                ? image(edited)
                : require(output).started().size();
    }

    /**
     * Returns the number of files compiled. The first pass shows an error in {@code first} within seconds, and lists
     * the other files that are out of date, from which the time left is estimated.
     */
    int image(Set<String> first) throws IOException {
        MakeOutput output = only(first);
        List<String> left = output.endedWith(MakeOutput.SKIPPED);
        int compiled = output.started().size() - left.size();
        if (output.status() != 0) {
            Consumer<List<String>> estimate = progress.compiling(workspace.source(), left);
            output = require(run(List.of(), make("Image"), soFar -> estimate.accept(soFar.started())));
            compiled += output.started().size();
        }
        for (String product : List.of(IMAGE, "vmlinux")) {
            if (output.status() != 0 || !Files.isRegularFile(workspace.objects().resolve(product))) {
                throw new CompileError("; make left no " + product, keep(output), List.of(), Set.of());
            }
        }
        return compiled;
    }

    /** Compiles some C files of a kernel that was just built again, with types and variables, and links it. */
    void addDebugInfo(List<String> files) throws IOException {
        List<String> program =
                new ArrayList<>(List.of("env", "-C", workspace.objects().toString()));
        program.addAll(List.of("bash", "-c", resource("debug-info"), "debug-info", "" + BuildProgress.JOBS));
        program.addAll(files);
        Consumer<List<String>> estimate = progress.compiling(
                workspace.source(),
                files.stream().map(file -> file.replaceFirst("\\.c$", "")).toList());
        MakeOutput output = run(List.of(), program, soFar -> estimate.accept(soFar.started()));
        if (output.status() != 0) {
            throw new Unsupported("--gdb: cannot add debug information; see " + keep(output));
        }
    }

    /** For a kernel that was just built: the text of its {@link Layout}. */
    String layout() throws IOException {
        Files.createDirectories(steps());
        List<String> command = List.of(
                "bash",
                "-c",
                resource("layout"),
                "layout",
                resource("layout.c"),
                workspace.source().toString(),
                steps().resolve("layout-" + Digest.of(layoutRecipe())).toString());
        String layout = new Subprocess(tools.sandbox()
                        .reading(workspace.source(), workspace.objects(), wrapper())
                        .writing(steps())
                        .wrap(command))
                .in(workspace.objects())
                .run(workspace.directory(), Duration.ofMinutes(10))
                .out();
        workspace.sanitize();
        return layout;
    }

    /** Our part in that. A change needs no new objects. */
    static String layoutRecipe() {
        return resource("layout") + resource("layout.c");
    }

    /** What holds until the next whole make. */
    private Path steps() {
        return workspace.objects().resolve(".steps");
    }

    private MakeOutput output(int status) throws IOException {
        return new MakeOutput(StateFiles.read(workspace.log()).replace(workspace.source() + "/", ""), status);
    }

    private MakeOutput run(List<String> environment, List<String> program, String phase) throws IOException {
        return run(environment, program, soFar -> progress.phase(phase));
    }

    private MakeOutput run(List<String> environment, List<String> program, Consumer<MakeOutput> watcher)
            throws IOException {
        installWrappers();
        Files.createDirectories(steps());
        // Sources and config are fixed during one make, so a header that lives no longer cannot be stale.
        Directories.delete(workspace.precompiled());
        Files.createDirectories(workspace.precompiled());
        OutputStream log = Files.newOutputStream(workspace.log());
        Process process = new ProcessBuilder(command(environment, program))
                .directory(workspace.source().toFile())
                .redirectErrorStream(true)
                .start();
        // Through a pipe: with a descriptor of the file, the build could change its mode.
        CompletableFuture<Long> logged = CompletableFuture.supplyAsync(() -> copy(process, log), Make::start);
        try {
            for (int poll = 0; process.isAlive(); poll++) {
                if (poll % 10 == 0) {
                    watcher.accept(output(0));
                }
                progress.checkStop();
                BuildProgress.pause();
            }
        } finally {
            process.getOutputStream().close();
            if (tools.sandbox().confines()) {
                tools.sandbox().kill(process);
            }
            process.onExit().join();
        }
        try {
            logged.join();
        } catch (CompletionException e) {
            throw new IOException(e.getCause());
        }
        workspace.sanitize();
        Directories.delete(workspace.precompiled());
        // Ctrl-C also ends make; that is no error in the sources.
        progress.checkStop();
        return output(process.exitValue());
    }

    private static void start(Runnable work) {
        new Thread(work, "kbuild's output").start();
    }

    private static long copy(Process from, OutputStream to) {
        try (to;
                InputStream output = from.getInputStream()) {
            return output.transferTo(to);
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }

    private void installWrappers() throws IOException {
        for (String name : RESOURCES) {
            Path file = workspace.directory().resolve(name);
            if (!StateFiles.read(file).equals(resource(name))) {
                StateFiles.write(file, resource(name));
            }
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
    }

    private Path wrapper() {
        return workspace.directory().resolve("cached-headers");
    }

    private Path subMake() {
        return workspace.directory().resolve("sub-make");
    }

    private List<String> make(String... arguments) {
        List<String> make = new ArrayList<>(List.of("make", "-j" + BuildProgress.JOBS, "--no-print-directory"));
        make.addAll(List.of("O=" + workspace.objects(), "MAKE=" + subMake()));
        make.addAll(List.of("CROSS_COMPILE=" + tools.prefix(), "CC=" + wrapper() + " " + tools.prefix() + "gcc"));
        make.add("PREFIX_MAP=-fdebug-prefix-map=" + workspace.directory() + "=" + DEBUG_PREFIX);
        make.addAll(VARIABLES);
        make.addAll(List.of(arguments));
        return make;
    }

    private List<String> recorded(String mode, Set<String> files) {
        Stream<String> program =
                Stream.of("env", "-C", workspace.objects().toString(), subMake().toString(), mode);
        return Stream.concat(program, files.stream()).toList();
    }

    private List<String> command(List<String> environment, List<String> program) {
        List<String> command = new ArrayList<>(environment);
        command.add("PAGETWIN_PCH=" + workspace.precompiled());
        command.add("PAGETWIN_STEPS=" + steps());
        command.add("PAGETWIN_CHANGED=" + String.join(" ", strict));
        command.addAll(List.of("setsid", "-w", "bash", "-c", SUPERVISOR, "kbuild"));
        command.addAll(program);
        return tools.sandbox()
                .reading(workspace.source(), workspace.fragment())
                .reading(RESOURCES.stream().map(workspace.directory()::resolve).toArray(Path[]::new))
                .writing(workspace.objects(), workspace.precompiled())
                .wrap(command);
    }

    private MakeOutput require(MakeOutput output) throws IOException {
        if (output.hasError()) {
            throw output.failure(keep(output));
        }
        return output;
    }

    /** Saves a log under a name that no other output gets. */
    private Path keep(MakeOutput output) throws IOException {
        Path log = workspace
                .cache()
                .use(BuildCache.Kind.LOGS, Digest.of(output.text()))
                .resolve("make.log");
        StateFiles.write(log, output.text());
        return log;
    }
}
