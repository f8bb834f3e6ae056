package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.kbuild.files.StateFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

/**
 * Runs one command of a kernel build for {@link Make}, with its output in the workspace's log. The command may run code
 * of an untrusted series, and may be interrupted at any time. Therefore:
 *
 * <ul>
 *   <li>It runs in a sandbox, in which it can write only the objects and the precompiled headers.
 *   <li>A supervisor ends all its processes when the user stops the build or the JVM dies.
 *   <li>It holds the {@link WriterLock}, so that a later run can wait for any process that survives.
 *   <li>{@link BuildRecovery} is told when it begins and ends, so that the next build can delete half-written files.
 * </ul>
 *
 * @param filesWithoutPch the C files that are compiled exactly as kbuild asks, without the precompiled header
 */
record BuildRunner(Workspace workspace, Toolchain tools, Set<String> filesWithoutPch, BuildProgress progress) {
    /**
     * A shell script that runs its arguments as a command. A background job waits for the end of stdin, which is a pipe
     * from the JVM, and then kills the whole process group. So the build ends even if the JVM is killed.
     */
    private static final String SUPERVISOR = "exec 3<&0; (read -r <&3; kill 0) & trap : TERM; \"$@\" </dev/null 3<&-";

    private static final int POLLS_PER_REPORT = 10;

    /** Runs a program that writes to the objects, and shows {@code phase} as the progress. */
    MakeOutput run(List<String> environment, List<String> program, String phase) throws IOException {
        return run(environment, program, soFar -> progress.reportPhase(phase));
    }

    /** Runs a program that writes to the objects. The watcher gets its output so far, about once a second. */
    MakeOutput run(List<String> environment, List<String> program, Consumer<MakeOutput> watcher) throws IOException {
        installWrappers();
        BuildRecovery recovery = new BuildRecovery(workspace);
        recovery.beginWriting();
        Files.createDirectories(workspace.recordedSubMakes());
        // gcc would accept a stale precompiled header. So precompiled headers are kept only for one run of make, during
        // which the sources and the config cannot change.
        Directories.delete(workspace.precompiled());
        Files.createDirectories(workspace.precompiled());
        MakeOutput output = readLog(runLogged(sandboxedCommand(environment, program), watcher));
        finish(output, recovery);
        Directories.delete(workspace.precompiled());
        return output;
    }

    /**
     * Accepts the files that a program has written, unless the user, a signal or a problem of the host has cut it
     * short.
     *
     * @throws Unsupported if a signal or the host cut it short; the next build then repairs the objects
     */
    void finish(MakeOutput output, BuildRecovery recovery) throws IOException {
        progress.checkStop();
        if (output.failedOnHost()) {
            throw output.toException(saveLog(output));
        }
        workspace.writerLock().release();
        // Delete any symbolic links and special files that the untrusted build has left.
        workspace.sanitize();
        recovery.endWriting();
    }

    /** Runs a command with its output in the workspace's log, and returns its exit status. */
    private int runLogged(List<String> command, Consumer<MakeOutput> watcher) throws IOException {
        OutputStream log = Files.newOutputStream(workspace.log());
        Process process = new ProcessBuilder(command)
                .directory(workspace.source().toFile())
                .redirectErrorStream(true)
                .start();
        // A thread copies the output to the log. The untrusted build must not get the log's file descriptor, with which
        // it could change the file's permissions.
        CompletableFuture<Long> logged =
                CompletableFuture.supplyAsync(() -> copyOutput(process, log), BuildRunner::startThread);
        awaitExit(process, watcher);
        try {
            logged.join();
        } catch (CompletionException e) {
            throw new IOException(e.getCause());
        }
        return process.exitValue();
    }

    /** Waits for a process, and ends it with all its children if the user stops the build. */
    private void awaitExit(Process process, Consumer<MakeOutput> watcher) throws IOException {
        try {
            for (int poll = 0; process.isAlive(); poll++) {
                if (poll % POLLS_PER_REPORT == 0) {
                    watcher.accept(readLog(/* status= */ 0));
                }
                progress.checkStop();
                BuildProgress.pause();
            }
        } finally {
            process.getOutputStream().close();
            // Closing stdin has made the supervisor end the process group. A sandbox is killed as well.
            if (tools.sandbox().confines()) {
                tools.sandbox().kill(process);
            }
            process.onExit().join();
        }
    }

    private static void startThread(Runnable work) {
        new Thread(work, "kbuild's output").start();
    }

    private static long copyOutput(Process from, OutputStream to) {
        try (to;
                InputStream output = from.getInputStream()) {
            return output.transferTo(to);
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }

    /** Writes the {@link Make#RESOURCES} into the workspace, unless they are there already. */
    private void installWrappers() throws IOException {
        for (String name : Make.RESOURCES) {
            Path file = workspace.directory().resolve(name);
            if (!StateFiles.read(file).equals(Make.resource(name))) {
                StateFiles.write(file, Make.resource(name));
            }
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
    }

    /** Reads the workspace's log as it is now, and pairs it with an exit status. */
    private MakeOutput readLog(int status) throws IOException {
        return new MakeOutput(StateFiles.read(workspace.log()).replace(workspace.source() + "/", ""), status);
    }

    /** Wraps a program in the writer lock, the supervisor, its environment and the sandbox, from the inside out. */
    private List<String> sandboxedCommand(List<String> environment, List<String> program) throws IOException {
        List<String> command = new ArrayList<>(environment);
        command.add("PAGETWIN_PCH=" + workspace.precompiled());
        command.add("PAGETWIN_STEPS=" + workspace.recordedSubMakes());
        command.add("PAGETWIN_CHANGED=" + String.join(" ", filesWithoutPch));
        command.addAll(List.of("setsid", "-w", "bash", "-c", SUPERVISOR, "kbuild"));
        // flock must come after the supervisor, which would otherwise close the lock's file descriptor.
        command.addAll(workspace.writerLock().commandPrefix());
        command.addAll(program);
        return tools.sandbox()
                .reading(
                        workspace.source(),
                        workspace.fragment(),
                        workspace.writerLock().file())
                .reading(Make.RESOURCES.stream()
                        .map(workspace.directory()::resolve)
                        .toArray(Path[]::new))
                .writing(workspace.objects(), workspace.precompiled())
                .wrap(command);
    }

    /** Saves the output as a log in the cache, and returns its path. The path contains a digest of the output. */
    Path saveLog(MakeOutput output) throws IOException {
        Path log = workspace
                .cache()
                .lease(BuildCache.Kind.LOGS, Digest.of(output.text()))
                .resolve("make.log");
        StateFiles.write(log, output.text());
        return log;
    }
}
