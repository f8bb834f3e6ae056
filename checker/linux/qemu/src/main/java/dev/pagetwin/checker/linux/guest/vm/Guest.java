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
 * One QEMU process with a booted kernel, and the pipes to it. {@link QemuVm} builds on this class.
 *
 * <p>Requests, such as "run this test program", go to QEMU's stdin, where pagetwin's QEMU plugin reads them. The plugin
 * passes them on to the <em>executor</em>, the guest's init process. The answers come from QEMU's stdout, as the
 * messages of {@link Protocol}, and are collected in a {@link Trace}. The kernel's console arrives on stderr.
 *
 * <p>The plugin ends QEMU when its pipe closes, so no guest outlives this JVM.
 *
 * <p>Not thread-safe. Every method may throw {@link GuestException}.
 */
final class Guest implements AutoCloseable {
    /**
     * The thread that starts every QEMU, and never ends. QEMU runs in a sandbox, which is killed when the thread that
     * started it ends. The calling thread may end too early, since a {@link VmPool} keeps its VMs for other threads.
     */
    private static final Executor STARTER = Executors.newSingleThreadExecutor(task -> {
        Thread thread = new Thread(task, "qemu-starter");
        thread.setDaemon(true);
        return thread;
    });

    /**
     * The wall-clock limit for an answer, which matters only if QEMU itself hangs. If the guest's kernel hangs, the
     * plugin notices that earlier, by counting instructions.
     */
    private static final Duration ANSWER_TIMEOUT = Duration.ofMinutes(5);

    /** The wall-clock limit for a boot, which may run several times as many instructions as a system call may. */
    private static final Duration BOOT_TIMEOUT = ANSWER_TIMEOUT.multipliedBy(6);

    /** A message starts with its type, the number of the test program's call that it is about, and its payload size. */
    private static final int HEADER_BYTES = 3 * Integer.BYTES;

    private static final int MAX_MESSAGE_BYTES = 1 << 24;
    /** The exit code of a process that a signal has killed is this plus the signal's number. */
    private static final int KILLED_BY_SIGNAL = 128;

    private static final Protocol.Message[] MESSAGES = Protocol.Message.values();

    private final Sandbox sandbox;
    private final Process qemu;
    private final DataInputStream messages;
    private final Console console;
    /** What the guest has reported during its boot, and during the requests with which QemuBoot then warms it up. */
    private final Trace bootTrace = new Trace();

    private @Nullable String missingForSnapshots;
    /** Runs when the plugin has stopped the guest at a hook, so that the user can attach gdb. */
    private Runnable onWaitForGdb = () -> {};

    private int pageSize;
    private boolean stalledOrPanicked;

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
        guest.exchange(RequestEncoder.boot(config.changedCode(), config.settings()), guest.bootTrace);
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
        return bootTrace;
    }

    /** The kernel's page size in bytes. */
    int pageSize() {
        return pageSize;
    }

    /** Names what this QEMU lacks for taking snapshots. Null if it can take them. */
    @Nullable
    String missingForSnapshots() {
        return missingForSnapshots;
    }

    /** Returns whether the guest takes requests. After a panic or a stall, only {@link #restore} is allowed. */
    boolean acceptsRequests() {
        return !closed && !stalledOrPanicked;
    }

    boolean hasEnded() {
        return !qemu.isAlive();
    }

    /** Returns the guest to a snapshot. This also works after a panic or a stall. */
    void restore(Protocol.Snapshot snapshot) {
        byte[] request = RequestEncoder.request(Protocol.Request.RESTORE, snapshot.ordinal());
        if (stalledOrPanicked) {
            stalledOrPanicked = false;
            // An extra restore keeps the guest deterministic. The virtual CPU that QEMU runs first after a restore
            // depends on the one that it ran last, and a crash can end on any CPU. The extra restore absorbs that
            // difference, so that the one below starts from the same CPU as it would without a crash.
            send(request);
        }
        send(request);
    }

    /** Installs hooks for the next {@link #exchange}: actions that the plugin takes at given kernel instructions. */
    void install(Hooks hooks) {
        onWaitForGdb = hooks.onWaitForGdb();
        send(RequestEncoder.hooks(hooks));
    }

    /** Sends a request without waiting for an answer. If QEMU has ended, the next {@link #exchange} reports why. */
    void send(byte[] request) {
        if (!acceptsRequests()) {
            throw new GuestException("the guest has ended");
        }
        try {
            qemu.getOutputStream().write(request);
            qemu.getOutputStream().flush();
        } catch (IOException _) {
            // QEMU has closed the pipe, so it is exiting.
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
        boolean isBootOrWarmUp = trace == bootTrace;
        Duration limit = isBootOrWarmUp ? BOOT_TIMEOUT : ANSWER_TIMEOUT;
        // Killing QEMU closes the pipe, so the read ends with an IOException.
        AnswerTimer timer = AnswerTimer.start(limit, () -> sandbox.kill(qemu));
        try {
            receiveAnswer(trace, timer);
        } catch (IOException _) {
            throw awaitExitAndExplain(timer);
        } catch (IndexOutOfBoundsException | BufferUnderflowException | IllegalArgumentException _) {
            close();
            throw new GuestException("the guest sent garbage, expected a message of the executor");
        } finally {
            timer.cancel();
        }
        return trace;
    }

    /** Reads messages until one ends the request, and then reads the console output. */
    private void receiveAnswer(Trace trace, AnswerTimer timer) throws IOException {
        Protocol.Message last;
        do {
            last = receiveMessage(trace, timer);
        } while (!endsRequest(last));
        stalledOrPanicked = last == Protocol.Message.STALL || last == Protocol.Message.RESET;
        Trace.End endFromMessages = trace.end();
        trace.finish(endFromMessages, console.awaitOutputOfRequest());
        if (last == Protocol.Message.RESET && !trace.console().contains("Kernel panic")) {
            close();
            throw new GuestException("the guest reset itself without a panic");
        }
    }

    private static boolean endsRequest(Protocol.Message type) {
        return switch (type) {
            case READY -> true; // the executor waits for the next request
            case STEP -> true; // the test program has paused between two calls
            case STALL -> true; // the kernel makes no progress
            case RESET -> true; // the machine has reset itself, as it does after a panic
            default -> false;
        };
    }

    /** Reads and handles one message, and returns its type. */
    private Protocol.Message receiveMessage(Trace trace, AnswerTimer timer) throws IOException {
        ByteBuffer header = readBytes(HEADER_BYTES);
        Protocol.Message type = MESSAGES[header.getInt()];
        int call = header.getInt();
        int payloadBytes = header.getInt();
        if (payloadBytes < 0 || payloadBytes >= MAX_MESSAGE_BYTES) {
            throw new IllegalArgumentException("a payload of " + payloadBytes + " bytes");
        }
        ByteBuffer payload = readBytes(payloadBytes);
        switch (type) {
            case READY -> pageSize = payload.getInt();
            case LACKING ->
                missingForSnapshots = StandardCharsets.US_ASCII.decode(payload).toString();
            case STOPPED -> {
                // The guest waits for gdb, in which the user may spend any time.
                timer.cancel();
                onWaitForGdb.run();
            }
            default -> trace.add(type, call, payload);
        }
        return type;
    }

    private ByteBuffer readBytes(int size) throws IOException {
        byte[] bytes = new byte[size];
        messages.readFully(bytes);
        return Protocol.buffer(bytes);
    }

    /** Waits for a QEMU that has closed its output, and describes how it ended. */
    private GuestException awaitExitAndExplain(AnswerTimer timer) {
        int code = qemu.onExit().join().exitValue();
        String text = console.awaitOutputOfRequest();
        close();
        if (timer.hasExpired()) {
            return new GuestException("QEMU did not answer for " + timer.limit.toMinutes() + " minutes");
        }
        String ending = code > KILLED_BY_SIGNAL
                ? "was killed by " + Signals.name(code - KILLED_BY_SIGNAL)
                : "ended with exit code " + code;
        List<String> lines = text.strip().lines().toList();
        String lastLine = lines.isEmpty() ? "" : ": " + lines.getLast();
        return new GuestException("QEMU " + ending + lastLine);
    }

    @Override
    public void close() {
        closed = true;
        sandbox.kill(qemu);
    }

    /** Runs an action when a time limit has passed, unless the timer is cancelled first. */
    private static final class AnswerTimer {
        private final Duration limit;
        /** Becomes true when the limit passes, or false when the timer is cancelled. Only the first result counts. */
        private final CompletableFuture<Boolean> expired = new CompletableFuture<>();

        private AnswerTimer(Duration limit) {
            this.limit = limit;
        }

        static AnswerTimer start(Duration limit, Runnable onExpiry) {
            AnswerTimer timer = new AnswerTimer(limit);
            timer.expired
                    .completeOnTimeout(true, limit.toSeconds(), TimeUnit.SECONDS)
                    .thenAccept(hasExpired -> {
                        if (hasExpired) {
                            onExpiry.run();
                        }
                    });
            return timer;
        }

        void cancel() {
            expired.complete(false);
        }

        boolean hasExpired() {
            return expired.getNow(/* valueIfAbsent= */ false);
        }
    }
}
