package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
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
 * Runs one command of a kernel build, which may run untrusted code and be interrupted at any time. So it runs in a
 * sandbox that can write only make's output and the precompiled headers (PCH), under the {@link #SUPERVISOR}. Its
 * processes hold the {@code WriterLock}, on which a later run can wait for survivors.
 */
record BuildRunner(Workspace workspace, Toolchain tools, Set<String> filesWithoutPch, BuildProgress progress) {
    /**
     * Kills its process group when its stdin, a pipe from the JVM, is closed. So the build ends even if the JVM is
     * killed.
     */
    private static final String SUPERVISOR = "exec 3<&0; " // keep the pipe as descriptor 3
            + "(read -r <&3; kill 0) & " // in the background: wait until it is closed, then kill the group
            + "trap : TERM; " // survive that signal, to wait for the command
            + "\"$@\" </dev/null 3<&-"; // run the command, without the pipe

    /** The name ({@code $0}) of the supervisor, which {@code bash -c} expects before the script's arguments. */
    private static final String SUPERVISOR_NAME = "kbuild";

    private static final int NO_FAILURE_YET = 0;

    private static final int POLLS_PER_REPORT = 10;

    MakeOutput run(List<String> environment, List<String> program, String phase) throws IOException {
        return run(environment, program, _ -> progress.reportPhase(phase));
    }

    /** About once a second, {@code watcher} gets the text that the program has printed so far. */
    MakeOutput run(List<String> environment, List<String> program, Consumer<MakeOutput> watcher) throws IOException {
        installWrappers();
        BuildRecovery recovery = new BuildRecovery(workspace);
        recovery.beginWriting();
        Files.createDirectories(workspace.recordedSubMakes());
        // gcc would accept a stale precompiled header. So precompiled headers are kept only for one run of make, during
        // which the sources and the config cannot change.
        Directories.delete(workspace.precompiled());
        Files.createDirectories(workspace.precompiled());
        int status = runLogged(sandboxedCommand(environment, program), watcher);
        MakeOutput output = readLog(status);
        finish(output, recovery);
        Directories.delete(workspace.precompiled());
        return output;
    }

    /**
     * If the program was cut short, this throws, and the next build repairs the files.
     *
     * @throws Unsupported if the user, a signal or a problem of this machine (such as a full disk) cut the program
     *     short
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

    private void awaitExit(Process process, Consumer<MakeOutput> watcher) throws IOException {
        try {
            for (int poll = 0; process.isAlive(); poll++) {
                if (poll % POLLS_PER_REPORT == 0) {
                    watcher.accept(readLog(NO_FAILURE_YET));
                }
                progress.checkStop();
                BuildProgress.pause();
            }
        } finally {
            process.getOutputStream().close();
            // The line above closed the process's stdin, so the supervisor now kills the process group. If the sandbox
            // is enabled, kill the sandbox too.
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

    private void installWrappers() throws IOException {
        for (String name : Make.RESOURCES) {
            Path file = workspace.directory().resolve(name);
            if (!StateFiles.read(file).equals(Make.resource(name))) {
                StateFiles.write(file, Make.resource(name));
            }
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
    }

    private MakeOutput readLog(int status) throws IOException {
        return new MakeOutput(StateFiles.read(workspace.log()).replace(workspace.source() + "/", ""), status);
    }

    /**
     * Nests as: sandbox, environment, supervisor, writer lock, program. {@code environment} has {@code NAME=value}
     * entries.
     */
    private List<String> sandboxedCommand(List<String> environment, List<String> program) throws IOException {
        List<String> command = new ArrayList<>(environment);
        command.add("PAGETWIN_PCH=" + workspace.precompiled());
        command.add("PAGETWIN_STEPS=" + workspace.recordedSubMakes());
        command.add("PAGETWIN_CHANGED=" + String.join(" ", filesWithoutPch));
        command.addAll(List.of("setsid", "-w", "bash", "-c", SUPERVISOR, SUPERVISOR_NAME));
        // flock must come after the supervisor, which would otherwise close the lock's file descriptor.
        command.addAll(workspace.writerLock().commandPrefix());
        command.addAll(program);
        return tools.sandbox()
                .withReadable(
                        workspace.source(),
                        workspace.fragment(),
                        workspace.writerLock().file())
                .withReadable(Make.RESOURCES.stream()
                        .map(workspace.directory()::resolve)
                        .toArray(Path[]::new))
                .withWritable(workspace.objects(), workspace.precompiled())
                .wrap(command);
    }

    Path saveLog(MakeOutput output) throws IOException {
        Path log = workspace
                .cache()
                .lease(BuildCache.Kind.LOGS, Digest.of(output.text()))
                .resolve("make.log");
        StateFiles.write(log, output.text());
        return log;
    }
}
