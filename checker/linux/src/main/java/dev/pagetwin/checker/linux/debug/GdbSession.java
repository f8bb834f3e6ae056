package dev.pagetwin.checker.linux.debug;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.vm.GuestException;
import dev.pagetwin.checker.linux.vm.Hooks;
import dev.pagetwin.checker.linux.vm.Vm;
import dev.pagetwin.checker.linux.vm.VmConfig;
import dev.pagetwin.spec.syscall.Program;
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
 * Runs programs in a VM that stops for gdb.
 *
 * @param recorder one of the same kernel, for its symbols
 * @param commands what gdb does before it connects
 */
public record GdbSession(VmConfig config, Recorder recorder, List<String> commands, Stop stop) {
    /** Every system call and page fault starts here. In user mode, QEMU would not let gdb read the kernel's memory. */
    private static final String ENTRY = "el0t_64_sync_handler";

    private static final long POLL_NANOS = 100_000_000;

    /**
     * Returns when the last program has ended, gdb has killed the guest, or {@code stop} is requested.
     *
     * @param call of the last program, counted from 1
     * @param ready gets the script for {@code gdb -x} when the guest has stopped before that call
     * @throws GuestException if it has not got there
     */
    public void run(List<Program> programs, int call, Consumer<Path> ready) {
        try {
            // Only its owner can enter it. Whoever reaches the socket can also use QEMU's monitor.
            Path directory = Files.createTempDirectory("pagetwin-gdb-");
            try {
                // QEMU can write beside its socket, and must not reach the script.
                Path socket = Files.createDirectory(directory.resolve("qemu")).resolve("socket");
                List<String> lines = new ArrayList<>(commands);
                lines.addAll(List.of("set architecture aarch64", "set remotetimeout 60", "target remote " + socket));
                Path script = Files.write(directory.resolve("gdbinit"), lines);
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
        Hooks hooks = new Hooks(recorder.points(Map.of(ENTRY, Hooks.Kind.STOP)), call, () -> {
            stopped.set(true);
            ready.run();
        });
        String ended = hooks.points().isEmpty() ? "found no " + ENTRY + " in kallsyms" : "the program ends earlier";
        CompletableFuture<String> end = CompletableFuture.completedFuture(ended);
        try (Runner runner = new Runner(listening)) {
            if (Recorder.prepare(runner, programs)) {
                Vm vm = runner.vm();
                // Not the common pool: on JDK 25 it may have one thread, which Process.onExit() needs.
                end = CompletableFuture.runAsync(
                                () -> vm.run(programs.get(programs.size() - 1), hooks),
                                work -> new Thread(work).start())
                        .thenApply(done -> ended)
                        .exceptionally(e -> String.valueOf(
                                Objects.requireNonNullElse(e.getCause(), e).getMessage()));
            }
            while (!end.isDone() && !stop.requested()) {
                LockSupport.parkNanos(POLL_NANOS);
            }
        }
        if (!stopped.get()) {
            throw new GuestException("no stop for gdb before call " + call + ": " + end.join());
        }
    }
}
