package dev.pagetwin.checker.linux.vm;

import dev.pagetwin.checker.common.host.Sandbox;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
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

    /** A boot gets the instructions of several stalls, and a spinlock is slow to emulate. */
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

    /** In bytes. */
    int pageSize() {
        return pageSize;
    }

    /** What this QEMU lacks for snapshots, or null. */
    @Nullable
    String lacking() {
        return lacking;
    }

    /** False after a panic or a stall, until a restore. */
    boolean alive() {
        return !closed && !stopped;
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

    /** For the next exchange. */
    void install(Hooks hooks) {
        awaitsGdb = hooks.stopped();
        send(Protocol.hooks(hooks));
    }

    /** Does not wait. If QEMU has ended, the next exchange says why. */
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

    /** Adds the answer to a trace, and returns that. */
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

    private GuestException ended(CompletableFuture<Boolean> answered, Duration limit) {
        int code = qemu.onExit().join().exitValue();
        String text = console.next();
        close();
        if (!answered.getNow(true)) {
            return new GuestException("QEMU did not answer for " + limit.toMinutes() + " minutes");
        }
        String how = code > KILLED_BY_SIGNAL
                ? "was killed by " + Signals.name(code - KILLED_BY_SIGNAL)
                : "ended with exit code " + code;
        return new GuestException("QEMU " + how + text.strip().lines().reduce("", (earlier, line) -> ": " + line));
    }

    @Override
    public void close() {
        closed = true;
        sandbox.kill(qemu);
    }
}
