package dev.pagetwin.checker.linux.build;

import dev.pagetwin.checker.cex.Resource;
import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.host.Subprocess;
import dev.pagetwin.checker.kernel.fetch.Toolchain;
import dev.pagetwin.checker.kernel.vm.Layout;
import dev.pagetwin.checker.stop.Unsupported;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Output;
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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Runs the tree's own kbuild in a sandbox, in which it can write only the workspace's objects.
 *
 * @param strict the C files that get no precompiled header
 */
record Make(Workspace workspace, Toolchain tools, Set<String> strict, BuildProgress progress) {
    static final String FAILED = "the kernel does not build";
    static final String IMAGE = "arch/arm64/boot/Image";

    private static final List<String> RESOURCES = List.of("cached-headers", "common-headers.h");
    private static final List<String> VARIABLES = List.of(
            "ARCH=arm64",
            "KCFLAGS=" + Toolchain.FLAGS + " -DPAGETWIN_FLAGS_END",
            "KAFLAGS=-g",
            "HOSTCFLAGS=-O1 -pipe",
            "KBUILD_BUILD_TIMESTAMP=2026-01-01",
            "KBUILD_BUILD_USER=pagetwin",
            "KBUILD_BUILD_HOST=pagetwin",
            "KBUILD_BUILD_VERSION=1");
    /** Ends the process group when stdin closes, which happens even if the JVM is killed. */
    private static final String SUPERVISOR = "exec 3<&0; (read -r <&3; kill 0) & trap : TERM; \"$@\" </dev/null 3<&-";

    private static final Pattern COMPILED = Pattern.compile("(?m)^  (CC|AS) +\\S+\\.o$");
    private static final Pattern WORKED = Pattern.compile("(?m)^  (?:HOST)?CC +(\\S+)$");
    private static final Pattern CHATTER = Pattern.compile(
            "  [A-Z][A-Z0-9_]+ +\\S+|make.*(Error \\d+|Waiting for unfinished.*|not remade because of errors.)|#.*|");
    private static final Pattern MISSING_TOOL = Pattern.compile("(\\S+): (command )?not found");

    /** A compiler's own status, unlike that of a skipped file or of a make further down. */
    private static final Pattern COMPILE_ERROR = Pattern.compile("(?m)] Error 1$");

    /** What no source file is to blame for. gcc quotes source lines behind a bar. */
    private static final Pattern HOST_ERROR = Pattern.compile("(?m)^(bwrap: |(?![ \\d]*\\|).*("
            + ": (No space left on device|Disk quota exceeded|Cannot allocate memory|internal compiler error"
            + "|error while loading shared libraries|Killed signal)|out of memory allocating|] Killed$)).*");

    private static final int ERROR_LINES = 40;

    /** Our part in what a build produces. */
    static String recipe() {
        return VARIABLES + RESOURCES.stream().map(Make::resource).collect(Collectors.joining());
    }

    private static String resource(String name) {
        return Resource.text(Make.class, name);
    }

    void configure(String target, Path request) throws IOException {
        require(run(List.of(), List.of("KCONFIG_ALLCONFIG=" + request, target), log -> progress.phase("configuring")));
    }

    /** Builds the host's tools and the generated headers, and those of these source files that the config selects. */
    void only(Set<String> sources) throws IOException {
        // A file named as make's goal would be compiled even if the config leaves it out. So make visits them all.
        run(
                List.of("PAGETWIN_ONLY=" + String.join(" ", sources)),
                List.of("-k", sources.isEmpty() ? "prepare" : "Image"),
                log -> progress.phase("compiling the changed files"));
        require(!COMPILE_ERROR.matcher(log()).find());
    }

    /** Returns the number of files compiled. */
    int image() throws IOException {
        long start = System.nanoTime();
        require(run(
                List.of(),
                List.of("Image"),
                log -> progress.at(
                        log.contains(" vmlinux.a\n") ? "linking" : "compiling",
                        WORKED.matcher(log)
                                .results()
                                .mapToInt(line -> BuildProgress.work(String.valueOf(line.group(1))))
                                .sum(),
                        (System.nanoTime() - start) / 1e9)));
        for (String product : List.of(IMAGE, "vmlinux")) {
            if (!Files.isRegularFile(workspace.objects().resolve(product))) {
                throw new BadInput(FAILED + "; make left no " + product + ", full output in " + workspace.log());
            }
        }
        return (int) COMPILED.matcher(log()).results().count();
    }

    /** For a kernel that was just built: the text of its {@link Layout}. */
    String layout() {
        List<String> command = List.of(
                "bash",
                "-c",
                resource("layout"),
                "layout",
                resource("layout.c"),
                workspace.source().toString());
        return new Subprocess(tools.sandbox()
                        .reading(workspace.source(), workspace.objects(), wrapper())
                        .wrap(command))
                .in(workspace.objects())
                .run(workspace.directory(), Duration.ofMinutes(10))
                .out();
    }

    /** Our part in that. A change needs no new objects. */
    static String layoutRecipe() {
        return resource("layout") + resource("layout.c");
    }

    private String log() throws IOException {
        return StateFiles.read(workspace.log());
    }

    /** Returns whether make succeeded. */
    private boolean run(List<String> environment, List<String> arguments, Consumer<String> watcher) throws IOException {
        installWrapper();
        // Sources and config are fixed during one make, so a header that lives no longer cannot be stale.
        Directories.delete(workspace.precompiled());
        Files.createDirectories(workspace.precompiled());
        OutputStream log = Files.newOutputStream(workspace.log());
        Process process = new ProcessBuilder(command(environment, arguments))
                .directory(workspace.source().toFile())
                .redirectErrorStream(true)
                .start();
        // Through a pipe: with a descriptor of the file, the build could change its mode.
        CompletableFuture<Long> logged = CompletableFuture.supplyAsync(() -> copy(process, log), Make::start);
        try {
            for (int poll = 0; process.isAlive(); poll++) {
                if (poll % 10 == 0) {
                    watcher.accept(log());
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
        return process.exitValue() == 0;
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

    private void installWrapper() throws IOException {
        for (String name : RESOURCES) {
            Path file = workspace.directory().resolve(name);
            if (!StateFiles.read(file).equals(resource(name))) {
                StateFiles.write(file, resource(name));
            }
        }
        Files.setPosixFilePermissions(wrapper(), PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private Path wrapper() {
        return workspace.directory().resolve("cached-headers");
    }

    private List<String> command(List<String> environment, List<String> arguments) {
        List<String> command = new ArrayList<>(environment);
        command.add("PAGETWIN_PCH=" + workspace.precompiled());
        command.add("PAGETWIN_CHANGED=" + String.join(" ", strict));
        command.addAll(List.of("setsid", "-w", "bash", "-c", SUPERVISOR, "kbuild"));
        command.addAll(List.of("make", "-j" + BuildProgress.JOBS, "--no-print-directory", "O=" + workspace.objects()));
        command.addAll(List.of("CROSS_COMPILE=" + tools.prefix(), "CC=" + wrapper() + " " + tools.prefix() + "gcc"));
        command.addAll(VARIABLES);
        command.addAll(arguments);
        return tools.sandbox()
                .reading(workspace.source(), workspace.fragment())
                .reading(RESOURCES.stream().map(workspace.directory()::resolve).toArray(Path[]::new))
                .writing(workspace.objects(), workspace.precompiled())
                .wrap(command);
    }

    private void require(boolean succeeded) throws IOException {
        if (!succeeded) {
            throw failure(workspace.log());
        }
    }

    private RuntimeException failure(Path log) throws IOException {
        String text = log().replace(workspace.source() + "/", "");
        Matcher host = HOST_ERROR.matcher(text);
        if (host.find()) {
            return new Unsupported("INCONCLUSIVE: the build failed on this machine, and not on the sources: "
                    + Output.oneLine(host.group()) + "; full output in " + log);
        }
        Matcher tool = MISSING_TOOL.matcher(text);
        String reason = tool.find() ? " without " + tool.group(1) + ", which is not installed" : "";
        List<String> output =
                text.lines().filter(CHATTER.asMatchPredicate().negate()).toList();
        // Warnings must not push the first error out.
        long before =
                output.stream().takeWhile(line -> !line.contains("error: ")).count();
        long skipped = Math.max(0, Math.min(before - ERROR_LINES / 4, output.size() - ERROR_LINES));
        List<String> lines = new ArrayList<>(List.of(FAILED + reason + "; full output in " + log));
        output.stream().skip(skipped).limit(ERROR_LINES).forEach(lines::add);
        return new BadInput(lines);
    }
}
