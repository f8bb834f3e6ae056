package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.linux.guest.vm.Protocol.Request;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/** Encodes a {@link Request} as a {@code struct request}, followed by its {@code struct call}s. */
final class RequestEncoder {
    private static final int REQUEST_INTS = 5;

    private static final Arg[] ARGS = Arg.values();
    private static final int CALL_BYTES = Integer.BYTES * (1 + ARGS.length);

    private RequestEncoder() {}

    /** The plugin's first input: the bitmap of changed instructions, and the settings, each after its size in bytes. */
    static byte[] boot(BitSet changedCode, List<Setting> settings) {
        byte[] bits = changedCode.toByteArray();
        int settingsSize = settings.size() * (Protocol.SETTING_PATH_SIZE + Protocol.SETTING_LINE_SIZE);
        ByteBuffer bytes = Protocol.buffer(new byte[2 * Integer.BYTES + bits.length + settingsSize]);
        bytes.putInt(bits.length).put(bits).putInt(settingsSize);
        for (Setting setting : settings) {
            bytes.put(padded(setting.path(), Protocol.SETTING_PATH_SIZE))
                    .put(padded(setting.line(), Protocol.SETTING_LINE_SIZE));
        }
        return bytes.array();
    }

    static byte[] request(Request type) {
        return request(type, /* argument= */ 0);
    }

    static byte[] request(Request type, int argument) {
        return startRequest(type, /* calls= */ 0, /* races= */ false, /* profile= */ false, argument, /* path= */ "")
                .array();
    }

    /**
     * The setup is sent as call 0. {@code pauseBeforeCall} may be {@link Protocol#NO_CALL}.
     *
     * @throws GuestException if the program is too long for the executor, the guest process that runs it
     */
    static byte[] run(Program program, boolean profile, int pauseBeforeCall) {
        if (program.calls().size() >= Protocol.MAX_CALLS) {
            throw new GuestException(
                    "found " + program.calls().size() + " calls, the executor takes fewer than " + Protocol.MAX_CALLS);
        }
        int callsWithSetup = 1 + program.calls().size();
        boolean hasRaces = program.uses(Arg.RACE);
        ByteBuffer bytes =
                startRequest(Request.RUN, callsWithSetup, hasRaces, profile, pauseBeforeCall, /* path= */ "");
        putCall(bytes, program.setup());
        program.calls().forEach(call -> putCall(bytes, call));
        return bytes.array();
    }

    /** The argument is the watched call. The number of hooks follows, and then each one's instruction and action. */
    static byte[] hooks(Hooks hooks) {
        int watchedCall = hooks.call();
        byte[] request = request(Request.HOOKS, watchedCall);
        int hookBytes = Integer.BYTES * (1 + 2 * hooks.points().size());
        ByteBuffer bytes = Protocol.buffer(new byte[request.length + hookBytes]);
        bytes.put(request).putInt(hooks.points().size());
        hooks.points().forEach((instruction, kind) -> bytes.putInt(instruction).putInt(kind.ordinal()));
        return bytes.array();
    }

    static byte[] read(String path) {
        return startRequest(
                        Request.READ, /* calls= */ 0, /* races= */ false, /* profile= */ false, /* argument= */ 0, path)
                .array();
    }

    /** A large file takes several requests, and an empty one takes one. A final "/" makes a directory. */
    static List<byte[]> write(String path, byte[] content) {
        List<byte[]> requests = new ArrayList<>();
        int sent = 0;
        do {
            int size = Math.min(content.length - sent, Protocol.MAX_CALLS * CALL_BYTES);
            // The bytes take the place of the calls in the request, so their size is rounded up to whole calls.
            int calls = Math.ceilDiv(size, CALL_BYTES);
            requests.add(startRequest(
                            Request.WRITE, calls, /* races= */ false, /* profile= */ false, /* argument= */ size, path)
                    .put(content, sent, size)
                    .array());
            sent += size;
        } while (sent < content.length);
        return requests;
    }

    /** The buffer has room for the calls that the caller appends. */
    private static ByteBuffer startRequest(
            Request type, int calls, boolean races, boolean profile, int argument, String path) {
        return Protocol.buffer(new byte[Integer.BYTES * REQUEST_INTS + Protocol.PATH_SIZE + calls * CALL_BYTES])
                .putInt(type.ordinal())
                .putInt(calls)
                .putInt(races ? 1 : 0)
                .putInt(profile ? 1 : 0)
                .putInt(argument)
                .put(padded(path, Protocol.PATH_SIZE));
    }

    private static void putCall(ByteBuffer bytes, Call call) {
        bytes.putInt(call.type().ordinal());
        for (Arg arg : ARGS) {
            bytes.putInt(call.get(arg));
        }
    }

    private static byte[] padded(String text, int size) {
        return Arrays.copyOf(text.getBytes(StandardCharsets.US_ASCII), size);
    }
}
