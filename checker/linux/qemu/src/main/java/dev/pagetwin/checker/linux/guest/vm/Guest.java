package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.linux.common.host.Sandbox;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One boot of a kernel. Not thread-safe. Every method may throw {@link GuestException}.
 *
 * <p>The plugin ends QEMU when its pipe closes, so no guest outlives this process, however that ends.
 */
final class Guest implements AutoCloseable {
    /**
     * Starts every QEMU, and never ends. The sandbox dies with the thread that started it, not with the process, and a
     * {@link VmPool} keeps a VM longer than the thread of a search lives.
     */
    private static final Executor STARTER = Executors.newSingleThreadExecutor(task -> {
        Thread thread = new Thread(task, "qemu-starter");
        thread.setDaemon(true);
        return thread;
    });

    /** Stalls are counted in guest instructions. This wall-clock limit is only for a QEMU that has stopped running. */
    private static final Duration SILENCE = Duration.ofMinutes(5);

    /** The same limit for a boot, which gets the instructions of several stalls. */
    private static final Duration BOOT_SILENCE = SILENCE.multipliedBy(6);

    private static final int MAX_MESSAGE = 1 << 24;
    private static final int KILLED_BY_SIGNAL = 128;
    private static final Protocol.Message[] MESSAGES = Protocol.Message.values();

    private final Sandbox sandbox;
    private final Process qemu;
    private final DataInputStream messages;
    private final Console console;
    private final Trace boot = new Trace();
    private @Nullable String lacking;
    private Runnable awaitsGdb = () -> {};
    private int pageSize;
    private boolean stopped;
    private boolean closed;

    private Guest(Sandbox sandbox, Process qemu) {
        this.sandbox = sandbox;
        this.qemu = qemu;
        this.messages = new DataInputStream(new BufferedInputStream(qemu.getInputStream(), 1 << 16));
        this.console = Console.of(qemu.getErrorStream());
    }

    /** Boots until the executor is ready, or the kernel has failed: see {@link #bootTrace()}. */
    static Guest boot(VmConfig config) {
        Guest guest = new Guest(config.host().sandbox(), start(config));
        guest.exchange(Protocol.boot(config.changedCode(), config.settings()), guest.boot);
        return guest;
    }

    private static Process start(VmConfig config) {
        ProcessBuilder builder = new ProcessBuilder(config.confinedCommand());
        CompletableFuture<Process> started = new CompletableFuture<>();
        STARTER.execute(() -> {
            try {
                started.complete(builder.start());
            } catch (IOException | RuntimeException e) {
                started.completeExceptionally(e);
            }
        });
        try {
            return started.join();
        } catch (CompletionException e) {
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            throw new GuestException(config.host().qemu() + ": cannot be started, " + cause.getMessage());
        }
    }

    Trace bootTrace() {
        return boot;
    }

    /** The kernel's page size in bytes. */
    int pageSize() {
        return pageSize;
    }

    /** What this QEMU lacks for snapshots, or null. */
    @Nullable
    String lacking() {
        return lacking;
    }

    /** Returns whether the guest takes requests. After a panic or a stall it takes only a restore. */
    boolean alive() {
        return !closed && !stopped;
    }

    boolean hasEnded() {
        return !qemu.isAlive();
    }

    void restore(Protocol.Snapshot snapshot) {
        byte[] request = Protocol.request(Protocol.Request.RESTORE, snapshot.ordinal());
        if (stopped) {
            stopped = false;
            // Which CPU QEMU runs next depends on the one that it has left. The second restore leaves the usual one.
            send(request);
        }
        send(request);
    }

    /** Installs hooks for the next exchange. */
    void install(Hooks hooks) {
        awaitsGdb = hooks.stopped();
        send(Protocol.hooks(hooks));
    }

    /** Sends a request without waiting for an answer. If QEMU has ended, the next exchange says why. */
    void send(byte[] request) {
        if (!alive()) {
            throw new GuestException("the guest has ended");
        }
        try {
            qemu.getOutputStream().write(request);
            qemu.getOutputStream().flush();
        } catch (IOException e) {
            qemu.onExit().join();
        }
    }

    /**
     * Sends a request, adds the answer to {@code trace}, and returns that trace.
     *
     * @throws GuestException if QEMU ends, falls silent or sends garbage
     */
    Trace exchange(byte[] request, Trace trace) {
        send(request);
        CompletableFuture<Boolean> answered = new CompletableFuture<>();
        Duration limit = trace == boot ? BOOT_SILENCE : SILENCE;
        answered.completeOnTimeout(false, limit.toSeconds(), TimeUnit.SECONDS).thenAccept(inTime -> {
            if (!inTime) {
                sandbox.kill(qemu);
            }
        });
        try {
            receive(trace, answered);
        } catch (IOException e) {
            throw ended(answered, limit);
        } catch (IndexOutOfBoundsException | BufferUnderflowException | IllegalArgumentException e) {
            close();
            throw new GuestException("the guest sent garbage, expected a message of the executor");
        } finally {
            answered.complete(true);
        }
        return trace;
    }

    private void receive(Trace trace, CompletableFuture<Boolean> answered) throws IOException {
        Protocol.Message type;
        do {
            ByteBuffer header = next(3 * Integer.BYTES);
            type = MESSAGES[header.getInt()];
            int call = header.getInt();
            ByteBuffer payload = next(Objects.checkIndex(header.getInt(), MAX_MESSAGE));
            switch (type) {
                case READY -> pageSize = payload.getInt();
                case LACKING ->
                    lacking = StandardCharsets.US_ASCII.decode(payload).toString();
                case STOPPED -> {
                    // A user may take any time.
                    answered.complete(true);
                    awaitsGdb.run();
                }
                default -> trace.add(type, call, payload);
            }
            stopped = type == Protocol.Message.STALL || type == Protocol.Message.RESET;
        } while (!stopped && type != Protocol.Message.READY && type != Protocol.Message.STEP);
        trace.finish(trace.end(), console.next());
        if (type == Protocol.Message.RESET && !trace.console().contains("Kernel panic")) {
            close();
            throw new GuestException("the guest reset itself without a panic");
        }
    }

    private ByteBuffer next(int size) throws IOException {
        byte[] bytes = new byte[size];
        messages.readFully(bytes);
        return Protocol.buffer(bytes);
    }

    /** Waits for a QEMU that has closed its output, and describes how it ended. */
    private GuestException ended(CompletableFuture<Boolean> answered, Duration limit) {
        int code = qemu.onExit().join().exitValue();
        String text = console.next();
        close();
        if (!answered.getNow(true)) {
            return new GuestException("QEMU did not answer for " + limit.toMinutes() + " minutes");
        }
        String ending = code > KILLED_BY_SIGNAL
                ? "was killed by " + Signals.name(code - KILLED_BY_SIGNAL)
                : "ended with exit code " + code;
        List<String> lines = text.strip().lines().toList();
        String lastLine = lines.isEmpty() ? "" : ": " + lines.get(lines.size() - 1);
        return new GuestException("QEMU " + ending + lastLine);
    }

    @Override
    public void close() {
        closed = true;
        sandbox.kill(qemu);
    }
}
