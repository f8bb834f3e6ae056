package dev.pagetwin.checker.kernel.vm;

import dev.pagetwin.checker.host.Sandbox;
import dev.pagetwin.spec.syscall.Program;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * One boot of a kernel. Not thread-safe. Every method may throw {@link GuestException}.
 *
 * <p>The plugin ends QEMU when its pipe closes, so no guest outlives this process, however that ends.
 */
public final class Guest implements AutoCloseable {
    /** Stalls are counted in guest instructions. This wall-clock limit is only for a QEMU that has stopped running. */
    private static final Duration SILENCE = Duration.ofMinutes(5);

    private static final int MAX_MESSAGE = 1 << 24;
    private static final int KILLED_BY_SIGNAL = 128;
    private static final Protocol.Message[] MESSAGES = Protocol.Message.values();

    private final Sandbox sandbox;
    private final Process qemu;
    private final DataInputStream messages;
    private final Console console;
    private Trace boot = new Trace();
    private int pageSize;
    private boolean closed;

    private Guest(Sandbox sandbox, Process qemu) {
        this.sandbox = sandbox;
        this.qemu = qemu;
        this.messages = new DataInputStream(new BufferedInputStream(qemu.getInputStream(), 1 << 16));
        this.console = Console.of(qemu.getErrorStream());
    }

    /** Boots until the executor is ready, or the kernel has failed: see {@link #bootTrace()}. */
    public static Guest boot(VmConfig config) {
        Guest guest;
        try {
            guest = new Guest(config.sandbox(), new ProcessBuilder(config.confinedCommand()).start());
        } catch (IOException e) {
            throw new GuestException(config.qemu() + ": cannot be started, " + e.getMessage());
        }
        guest.boot = guest.exchange(Protocol.boot(config.marks(), config.settings()));
        return guest;
    }

    public Trace bootTrace() {
        return boot;
    }

    /** In bytes. */
    public int pageSize() {
        return pageSize;
    }

    public boolean alive() {
        return !closed;
    }

    /** Runs a program; with {@code profile} it also records the preemption points of each call. */
    public Trace run(Program program, boolean profile) {
        return exchange(Protocol.request(program, profile));
    }

    /** Lets the kernel finish deferred work and drain its caches. */
    public Trace settle() {
        return exchange(Protocol.request(Protocol.Request.SETTLE, ""));
    }

    /** Reads a file of the guest; its text is empty if there is none. */
    public Trace read(String path) {
        return exchange(Protocol.request(Protocol.Request.READ, path));
    }

    /** Lets each {@code WARN_ONCE} fire again. */
    public void rearmWarnings() {
        exchange(Protocol.request(Protocol.Request.REARM_WARNINGS, ""));
    }

    private Trace exchange(byte[] request) {
        if (closed) {
            throw new GuestException("the guest has ended");
        }
        Trace trace = new Trace();
        CompletableFuture<Boolean> answered = new CompletableFuture<>();
        answered.completeOnTimeout(false, SILENCE.toSeconds(), TimeUnit.SECONDS).thenAccept(inTime -> {
            if (!inTime) {
                sandbox.kill(qemu);
            }
        });
        try {
            qemu.getOutputStream().write(request);
            qemu.getOutputStream().flush();
            receive(trace);
        } catch (IOException e) {
            ended(trace, answered);
        } catch (IndexOutOfBoundsException | BufferUnderflowException | IllegalArgumentException e) {
            close();
            throw new GuestException("the guest sent garbage, expected a message of the executor");
        } finally {
            answered.complete(true);
        }
        return trace;
    }

    private void receive(Trace trace) throws IOException {
        while (alive()) {
            ByteBuffer header = next(3 * Integer.BYTES);
            Protocol.Message type = MESSAGES[header.getInt()];
            int call = header.getInt();
            ByteBuffer payload = next(Objects.checkIndex(header.getInt(), MAX_MESSAGE));
            if (type == Protocol.Message.READY) {
                pageSize = payload.getInt();
                break;
            }
            trace.add(type, call, payload);
            if (type == Protocol.Message.STALL) {
                close();
            }
        }
        trace.finish(trace.end(), console.next());
    }

    private ByteBuffer next(int size) throws IOException {
        byte[] bytes = new byte[size];
        messages.readFully(bytes);
        return Protocol.buffer(bytes);
    }

    /** A panic resets the machine, which ends QEMU normally. Any other end is QEMU's own. */
    private void ended(Trace trace, CompletableFuture<Boolean> answered) {
        int code = qemu.onExit().join().exitValue();
        String text = console.next();
        close();
        if (!answered.getNow(true)) {
            throw new GuestException("QEMU did not answer for " + SILENCE.toMinutes() + " minutes");
        }
        if (code != 0 || !text.contains("Kernel panic")) {
            String how = code > KILLED_BY_SIGNAL
                    ? "was killed by " + Signals.name(code - KILLED_BY_SIGNAL)
                    : "ended with exit code " + code;
            throw new GuestException("QEMU " + how + text.strip().lines().reduce("", (earlier, line) -> ": " + line));
        }
        trace.finish(Trace.End.PANICKED, text);
    }

    @Override
    public void close() {
        closed = true;
        sandbox.kill(qemu);
    }
}
