package dev.pagetwin.checker.kernel.vm;

import dev.pagetwin.spec.syscall.Arg;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Speaks the plugin's protocol without a kernel. The last kernel parameter selects a fault. */
public final class FakeQemu {
    /** Longer than any probe of a feature. */
    public static final int FAILING_CALLS = 8;

    private FakeQemu() {}

    public static void main(String[] args) throws IOException, InterruptedException {
        String fault = args[List.of(args).indexOf("-append") + 1].replaceFirst(".* ", "");
        if (fault.equals("panic")) {
            System.err.println("Kernel panic - not syncing: made up\n made_up_init+0x10/0x20");
            read(4);
            return;
        }
        read(read(4).getInt());
        refuseSettings(read(read(4).getInt()));
        boolean warned = false;
        while (true) {
            System.err.write(Protocol.END_OF_CONSOLE);
            System.err.flush();
            send(Protocol.Message.READY, Protocol.buffer(new byte[4]).putInt(4096));
            ByteBuffer request = read(Protocol.request(Protocol.Request.SETTLE, "").length);
            if (request.getInt() != Protocol.Request.RUN.ordinal()) {
                continue;
            }
            int calls = request.getInt();
            read(calls * Integer.BYTES * (1 + Arg.values().length));
            send(Protocol.Message.RESULT, Protocol.buffer(new byte[64]).putLong(fault.equals("no-swap") ? -22 : 0));
            if (calls > FAILING_CALLS) {
                misbehave(fault.equals("warn-then-kill") ? warned ? "kill" : "warn" : fault);
                warned = true;
            }
        }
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

    private static void misbehave(String fault) throws IOException, InterruptedException {
        switch (fault) {
            case "kill" ->
                new ProcessBuilder(
                                "sh", "-c", "kill -9 " + ProcessHandle.current().pid())
                        .start()
                        .waitFor();
            case "garbage" -> System.out.println("this is not a message of the executor");
            case "warn" -> System.err.println("WARNING: at made/up.c:1 made_up+0x10/0x20");
            case "stall" -> send(Protocol.Message.STALL, Protocol.buffer(new byte[0]));
            default -> {}
        }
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
