package dev.pagetwin.checker.linux.triage.debug;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Hooks;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Runs programs in a VM that stops before a chosen call, so that the user can attach gdb. {@code commands} run before
 * gdb connects.
 */
public record GdbSession(VmConfig config, Recorder recorder, List<String> commands, Stop stop) {
    /**
     * Every system call and user page fault starts here. At a stop in user mode, QEMU would not let gdb read the
     * kernel's memory.
     */
    private static final String ENTRY = "el0t_64_sync_handler";

    private static final long POLL_NANOS = 100_000_000;

    /**
     * Returns when the last program has ended, gdb has killed the guest, or on an interrupt. {@code ready} gets the
     * script for {@code gdb -x} once the guest has stopped before {@code call} of the last program, counted from 1.
     *
     * @throws GuestException if the guest has not reached that call, or the script cannot be written
     */
    public void run(List<Program> programs, int call, Consumer<Path> ready) {
        try {
            // Whoever reaches gdb's socket can also use QEMU's monitor. So the socket goes into a temporary directory,
            // which only its owner can enter.
            Path directory = Files.createTempDirectory("pagetwin-gdb-");
            try {
                // QEMU may write to the socket's directory, but must not be able to change the script that gdb runs. So
                // the socket gets a subdirectory of its own.
                Path socket = Files.createDirectory(directory.resolve("qemu")).resolve("socket");
                Path script = Files.write(directory.resolve("gdbinit"), script(socket));
                run(config.withGdb(socket), programs, call, () -> ready.accept(script));
            } finally {
                Directories.delete(directory);
            }
        } catch (IOException e) {
            throw new GuestException("cannot write the script for gdb: " + Output.reason(e));
        }
    }

    private void run(VmConfig listening, List<Program> programs, int call, Runnable ready) {
        AtomicBoolean stopped = new AtomicBoolean();
        Hooks hooks = new Hooks(recorder.hookPoints(Map.of(ENTRY, Hooks.Kind.STOP)), call, () -> {
            stopped.set(true);
            ready.run();
        });
        String whyNoStop = hooks.points().isEmpty() ? "found no " + ENTRY + " in kallsyms" : "the program ends earlier";
        // Completes when the run is over. Its value is that reason, or the message of an exception from the run.
        CompletableFuture<String> end = CompletableFuture.completedFuture(whyNoStop);
        try (Runner runner = new Runner(listening)) {
            boolean survivedEarlierPrograms = Recorder.runEarlierPrograms(runner, programs);
            if (survivedEarlierPrograms) {
                end = startInOwnThread(runner.vm(), programs.getLast(), hooks)
                        .thenApply(_ -> whyNoStop)
                        .exceptionally(GdbSession::causeOf);
            }
            while (!end.isDone() && !stop.shouldStop()) {
                LockSupport.parkNanos(POLL_NANOS);
            }
        }
        if (!stopped.get()) {
            throw new GuestException("no stop for gdb before call " + call + ": " + end.join());
        }
    }

    private List<String> script(Path socket) {
        List<String> lines = new ArrayList<>(commands);
        lines.addAll(List.of("set architecture aarch64", "set remotetimeout 60", "target remote " + socket));
        return lines;
    }

    /** Not the common ForkJoinPool: on JDK 25 it may have only one thread, which {@code Process.onExit()} needs. */
    private static CompletableFuture<Trace> startInOwnThread(Vm vm, Program program, Hooks hooks) {
        return CompletableFuture.supplyAsync(() -> vm.run(program, hooks), work -> new Thread(work).start());
    }

    private static String causeOf(Throwable wrapper) {
        return String.valueOf(
                Objects.requireNonNullElse(wrapper.getCause(), wrapper).getMessage());
    }
}
