package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.litmus.syscall.Arg;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Speaks the plugin's protocol without a kernel. The last kernel parameter selects a defect. Its whole state is a
 * clock, which each call advances by one, and which a setup reports as its start.
 */
public final class FakeQemu {
    /** Longer than any probe of a feature. */
    public static final int FAILING_CALLS = 8;

    private final String defect;
    private final long[] snapshots = new long[Protocol.Snapshot.values().length];
    private long clock;
    private int nextCall;
    private boolean warned;

    private FakeQemu(String defect) {
        this.defect = defect;
    }

    public static void main(String[] args) throws IOException, InterruptedException {
        String defect = args[List.of(args).indexOf("-append") + 1].replaceFirst(".* ", "");
        read(read(4).getInt());
        refuseSettings(read(read(4).getInt()));
        if (defect.equals("no-snapshots")) {
            send(Protocol.Message.LACKING, ByteBuffer.wrap("a symbol".getBytes(StandardCharsets.US_ASCII)));
        }
        finish(defect.equals("panic") ? panic() : Protocol.Message.READY);
        FakeQemu qemu = new FakeQemu(defect);
        while (true) {
            qemu.serve(read(RequestEncoder.read("").length));
        }
    }

    private void serve(ByteBuffer request) throws IOException, InterruptedException {
        int argument = request.getInt(4 * Integer.BYTES);
        switch (Protocol.Request.values()[request.getInt()]) {
            case RUN -> finish(run(request.getInt(), argument));
            case HOOKS -> read(2 * Integer.BYTES * read(Integer.BYTES).getInt());
            case SAVE -> {
                if (defect.equals("no-snapshots") || defect.equals("fatal-save")) {
                    System.exit(1);
                }
                snapshots[argument] = clock * Protocol.MAX_CALLS + nextCall;
            }
            case RESTORE -> {
                if (!defect.equals("inexact-restore")) {
                    clock = snapshots[argument] / Protocol.MAX_CALLS;
                }
                nextCall = (int) (snapshots[argument] % Protocol.MAX_CALLS);
            }
            default -> finish(Protocol.Message.READY);
        }
    }

    /** Only the setup completes, so that nothing is judged. */
    private Protocol.Message run(int calls, int pause) throws IOException, InterruptedException {
        read(calls * Integer.BYTES * (1 + Arg.values().length));
        if (nextCall == 0) {
            long result = defect.equals("no-swap") ? -22 : 0;
            send(
                    Protocol.Message.RESULT,
                    Protocol.buffer(new byte[32]).putLong(result).putLong(clock));
        }
        int end = pause == Protocol.NO_CALL ? calls : pause;
        clock += end - nextCall;
        send(Protocol.Message.WORK, Protocol.buffer(new byte[8]).putLong(end - nextCall));
        nextCall = pause == Protocol.NO_CALL ? 0 : pause;
        if (calls > FAILING_CALLS) {
            return misbehave();
        }
        return nextCall == 0 ? Protocol.Message.READY : Protocol.Message.STEP;
    }

    private static void finish(Protocol.Message type) throws IOException {
        System.err.write(Protocol.END_OF_CONSOLE);
        System.err.flush();
        send(type, Protocol.buffer(new byte[4]).putInt(4096));
    }

    private static Protocol.Message panic() {
        System.err.println("Kernel panic - not syncing: made up\n made_up_init+0x10/0x20");
        return Protocol.Message.RESET;
    }

    /** This kernel has no file with "missing" in its path. */
    private static void refuseSettings(ByteBuffer settings) throws IOException {
        byte[] setting = new byte[Protocol.SETTING_PATH_SIZE + Protocol.SETTING_LINE_SIZE];
        for (int index = 0; settings.hasRemaining(); index++) {
            settings.get(setting);
            if (new String(setting, StandardCharsets.US_ASCII).contains("missing")) {
                send(
                        Protocol.Message.REFUSED_SETTING,
                        index,
                        Protocol.buffer(new byte[8]).putLong(-2));
            }
        }
    }

    private Protocol.Message misbehave() throws IOException, InterruptedException {
        String now = defect;
        if (defect.equals("warn-then-kill")) {
            now = warned ? "kill" : "warn";
        }
        warned = true;
        switch (now) {
            case "kill" ->
                new ProcessBuilder(
                                "sh", "-c", "kill -9 " + ProcessHandle.current().pid())
                        .start()
                        .waitFor();
            case "garbage" -> System.out.println("this is not a message of the executor");
            case "warn" -> System.err.println("WARNING: at made/up.c:1 made_up+0x10/0x20");
            default -> {}
        }
        return switch (now) {
            case "stall" -> Protocol.Message.STALL;
            case "late-panic" -> panic();
            case "reset" -> Protocol.Message.RESET;
            default -> Protocol.Message.READY;
        };
    }

    private static ByteBuffer read(int size) throws IOException {
        byte[] bytes = new byte[size];
        new DataInputStream(System.in).readFully(bytes);
        return Protocol.buffer(bytes);
    }

    private static void send(Protocol.Message type, ByteBuffer payload) throws IOException {
        send(type, 0, payload);
    }

    private static void send(Protocol.Message type, int index, ByteBuffer payload) throws IOException {
        System.out.write(Protocol.buffer(new byte[12 + payload.capacity()])
                .putInt(type.ordinal())
                .putInt(index)
                .putInt(payload.capacity())
                .put(payload.array())
                .array());
        System.out.flush();
    }
}
