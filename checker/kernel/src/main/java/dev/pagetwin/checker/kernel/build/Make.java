package dev.pagetwin.checker.kernel.build;

import dev.pagetwin.checker.cex.Resource;
import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.target.BadInput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Runs the tree's own kbuild in a workspace. {@code strict} names the C files that get no precompiled header. */
record Make(Workspace workspace, String crossPrefix, Set<String> strict, BuildProgress progress) {
    static final String FAILED = "the kernel does not build";

    private static final List<String> RESOURCES = List.of("cached-headers", "common-headers.h");
    private static final List<String> VARIABLES = List.of(
            "ARCH=arm64",
            // Coverage needs line tables with statement marks.
            "KCFLAGS=-g1 -gstatement-frontiers -pipe -DPAGETWIN_FLAGS_END",
            "KAFLAGS=-g",
            "HOSTCFLAGS=-O1 -pipe",
            "KBUILD_BUILD_TIMESTAMP=2026-01-01",
            "KBUILD_BUILD_USER=pagetwin",
            "KBUILD_BUILD_HOST=pagetwin",
            "KBUILD_BUILD_VERSION=1");
    /** Others, such as KBUILD_OUTPUT or LLVM, would change the build behind the cache's back. */
    private static final Set<String> INHERITED = Set.of("PATH", "HOME", "TMPDIR", "LD_LIBRARY_PATH", "PKG_CONFIG_PATH");
    /** Ends the process group when stdin closes, which happens even if the JVM is killed. */
    private static final String SUPERVISOR = "exec 3<&0; (read -r <&3; kill 0) & trap : TERM; \"$@\" </dev/null 3<&-";

    private static final Pattern COMPILED = Pattern.compile("(?m)^  (CC|AS) +\\S+\\.o$");
    private static final Pattern WORKED = Pattern.compile("(?m)^  (?:HOST)?CC +(\\S+)$");
    private static final Pattern CHATTER =
            Pattern.compile("  [A-Z][A-Z0-9_]+ +\\S+|make.*(Error \\d+|Waiting for unfinished.*)|#.*|");
    private static final Pattern MISSING_TOOL = Pattern.compile("(\\S+): (command )?not found");
    private static final int ERROR_LINES = 40;

    /** Our part in what a build produces. */
    static String recipe() {
        return VARIABLES + RESOURCES.stream().map(Make::resource).collect(Collectors.joining());
    }

    private static String resource(String name) {
        return Resource.text(Make.class, "/dev/pagetwin/checker/kernel/build/" + name);
    }

    void configure(String target, Path request) throws IOException {
        run(List.of("KCONFIG_ALLCONFIG=" + request, target), log -> progress.phase("configuring"));
    }

    /** Returns the number of files compiled. */
    int image() throws IOException {
        long start = System.nanoTime();
        return compiled(run(
                List.of("Image"),
                log -> progress.at(
                        log.contains(" vmlinux.a\n") ? "linking" : "compiling",
                        WORKED.matcher(log)
                                .results()
                                .mapToInt(line -> BuildProgress.work(String.valueOf(line.group(1))))
                                .sum(),
                        (System.nanoTime() - start) / 1e9)));
    }

    private static int compiled(String log) {
        return (int) COMPILED.matcher(log).results().count();
    }

    private String run(List<String> arguments, Consumer<String> watcher) throws IOException {
        installWrapper();
        // Sources and config are fixed during one make, so a header that lives no longer cannot be stale.
        Path headers = workspace.directory().resolve("precompiled");
        Directories.delete(headers);
        Files.createDirectories(headers);
        Path log = workspace.directory().resolve("make.log");
        Process process = command(arguments, headers)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            for (int poll = 0; process.isAlive(); poll++) {
                if (poll % 10 == 0) {
                    watcher.accept(StateFiles.read(log));
                }
                progress.checkStop();
                BuildProgress.pause();
            }
        } finally {
            process.getOutputStream().close();
            process.onExit().join();
        }
        Directories.delete(headers);
        if (process.exitValue() != 0) {
            throw failure(log);
        }
        return StateFiles.read(log);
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

    private ProcessBuilder command(List<String> arguments, Path headers) {
        List<String> command = new ArrayList<>(List.of("setsid", "-w", "bash", "-c", SUPERVISOR, "kbuild"));
        command.addAll(List.of("make", "-j" + BuildProgress.JOBS, "--no-print-directory", "O=" + workspace.objects()));
        command.addAll(List.of("CROSS_COMPILE=" + crossPrefix, "CC=" + wrapper() + " " + crossPrefix + "gcc"));
        command.addAll(VARIABLES);
        command.addAll(arguments);
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(workspace.source().toFile());
        Map<String, String> environment = builder.environment();
        environment.keySet().removeIf(name -> !INHERITED.contains(name));
        environment.put("LC_ALL", "C");
        environment.put("PAGETWIN_PCH", headers.toString());
        environment.put("PAGETWIN_CHANGED", String.join(" ", strict));
        return builder;
    }

    private BadInput failure(Path log) throws IOException {
        String text = StateFiles.read(log).replace(workspace.source() + "/", "");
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
