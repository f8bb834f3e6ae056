package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.linux.common.host.Sandbox;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One QEMU process. Requests go to its stdin, {@link Protocol} messages come from its stdout, and the console from its
 * stderr. The plugin ends QEMU when its pipe closes, so no guest outlives this JVM. Not thread-safe. Every method may
 * throw {@link GuestException}.
 */
final class Guest implements AutoCloseable {
    /**
     * QEMU's sandbox is killed when the thread that started it ends, and a {@link VmPool} keeps VMs for other threads.
     * So one thread that never ends starts every QEMU.
     */
    private static final Executor STARTER = Executors.newSingleThreadExecutor(task -> {
        Thread thread = new Thread(task, "qemu-starter");
        thread.setDaemon(true);
        return thread;
    });

    /** Matters only if QEMU itself hangs. The plugin notices a hung kernel earlier, by counting instructions. */
    private static final Duration ANSWER_TIMEOUT = Duration.ofMinutes(5);

    /** A boot may run several times as many instructions as a system call may. */
    private static final Duration BOOT_TIMEOUT = ANSWER_TIMEOUT.multipliedBy(6);

    /** A message's type, call number and payload size. */
    private static final int HEADER_BYTES = 3 * Integer.BYTES;

    private static final int MAX_MESSAGE_BYTES = 1 << 24;
    /** The exit code of a process that a signal has killed is this plus the signal's number. */
    private static final int KILLED_BY_SIGNAL = 128;

    private static final Protocol.Message[] MESSAGES = Protocol.Message.values();

    private final Sandbox sandbox;
    private final Process qemu;
    private final DataInputStream messages;
    private final Console console;
    /** Includes the warm-up. */
    private final Trace bootTrace = new Trace();

    private @Nullable String missingForSnapshots;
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

    /** What this QEMU lacks for snapshots; null if it can take them. */
    @Nullable
    String missingForSnapshots() {
        return missingForSnapshots;
    }

    /** After a panic or a stall, only {@link #restore} is allowed. */
    boolean acceptsRequests() {
        return !closed && !stalledOrPanicked;
    }

    boolean hasEnded() {
        return !qemu.isAlive();
    }

    /** Works even after a panic or a stall. */
    void restore(Protocol.Snapshot snapshot) {
        byte[] request = RequestEncoder.request(Protocol.Request.RESTORE, snapshot.ordinal());
        if (stalledOrPanicked) {
            stalledOrPanicked = false;
            // The CPU that QEMU runs first after a restore depends on the one that it ran last, and a crash can end on
            // any. An extra restore absorbs that difference, and keeps the guest deterministic.
            send(request);
        }
        send(request);
    }

    /** The hooks apply to the next {@link #exchange}. */
    void install(Hooks hooks) {
        onWaitForGdb = hooks.onWaitForGdb();
        send(RequestEncoder.hooks(hooks));
    }

    /** Does not wait. If QEMU has ended, the next {@link #exchange} reports why. */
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

    /** @throws GuestException if QEMU ends, falls silent or sends garbage */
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
            case READY -> true;
            case STEP -> true;
            case STALL -> true;
            case RESET -> true; // the machine has reset itself, as it does after a panic
            default -> false;
        };
    }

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

    private static final class AnswerTimer {
        private final Duration limit;
        /** True when the limit passes, or false when the timer is cancelled, whichever is first. */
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

    /** Collects the console from QEMU's stderr in a background thread, in one piece for each request. */
    private static final class Console {
        /** Characters for one request, so that a kernel that prints without end cannot fill the heap. */
        private static final int MAX_PIECE = 1 << 20;

        private final BlockingQueue<String> pieces = new LinkedBlockingQueue<>();

        private Console() {}

        static Console of(InputStream stream) {
            Console console = new Console();
            Thread reader = new Thread(() -> console.drain(stream), "guest console");
            reader.setDaemon(true);
            reader.start();
            return console;
        }

        private void drain(InputStream stream) {
            StringBuilder piece = new StringBuilder();
            try (stream) {
                for (int c = stream.read(); c >= 0; c = stream.read()) {
                    if (c == Protocol.END_OF_CONSOLE) {
                        pieces.add(piece.toString());
                        piece.setLength(0);
                    } else if (c != '\r' && piece.length() < MAX_PIECE) {
                        boolean printable = c == '\n' || c == '\t' || (c >= ' ' && c <= '~');
                        piece.append(printable ? (char) c : '?');
                    }
                }
            } catch (IOException _) {
                piece.append('\n');
            }
            // One piece for the request in progress, and one for a request that finds QEMU gone.
            pieces.addAll(List.of(piece.toString(), ""));
        }

        String awaitOutputOfRequest() {
            try {
                return pieces.take();
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
                throw new GuestException("interrupted");
            }
        }
    }
}
