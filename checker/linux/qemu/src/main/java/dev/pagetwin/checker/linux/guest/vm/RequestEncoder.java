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

/**
 * Encodes the {@link Request}s that {@link QemuVm} and {@link Guest} send to pagetwin's QEMU plugin.
 *
 * <p>A request is a {@code struct request}, followed by as many {@code struct call}s as its field {@code calls} says.
 * Each of these describes one call of a test program: a system call or a memory access. {@link ProtocolHeader} declares
 * both structs.
 */
final class RequestEncoder {
    /** The number of {@code int} fields at the start of {@code struct request}. */
    private static final int REQUEST_INTS = 5;

    private static final Arg[] ARGS = Arg.values();
    /** The size of an encoded call: its type, and a value for every {@link Arg}. */
    private static final int CALL_BYTES = Integer.BYTES * (1 + ARGS.length);

    private RequestEncoder() {}

    /**
     * Encodes the plugin's first input. It has two parts, each preceded by its size in bytes: the bitmap of the
     * kernel instructions that the patch under test changes, and the settings (such as sysctls) to write at boot.
     */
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

    /** Encodes a request that has no calls, no path and no argument. */
    static byte[] request(Request type) {
        return request(type, /* argument= */ 0);
    }

    /** Encodes a request that has no calls and no path. */
    static byte[] request(Request type, int argument) {
        return startRequest(type, /* calls= */ 0, /* races= */ false, /* profile= */ false, argument, /* path= */ "")
                .array();
    }

    /**
     * Encodes the request to run a test program. Its setup, which configures the guest, is sent as call 0.
     *
     * @param profile whether the plugin records the timing of each call
     * @param pauseBeforeCall the number of the call before which the program pauses, or {@link Protocol#NO_CALL}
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

    /**
     * Encodes {@link Request#HOOKS}. A hook is an action that the plugin takes when the kernel reaches a given
     * instruction. The request's argument is the number of the call that the hooks watch. The request is followed by
     * the number of hooks, and then by two integers for each hook: the {@link Trace#instructionNumber}, and the action.
     */
    static byte[] hooks(Hooks hooks) {
        int watchedCall = hooks.call();
        byte[] request = request(Request.HOOKS, watchedCall);
        int hookBytes = Integer.BYTES * (1 + 2 * hooks.points().size());
        ByteBuffer bytes = Protocol.buffer(new byte[request.length + hookBytes]);
        bytes.put(request).putInt(hooks.points().size());
        hooks.points().forEach((instruction, kind) -> bytes.putInt(instruction).putInt(kind.ordinal()));
        return bytes.array();
    }

    /** Encodes the request to read a file of the guest. */
    static byte[] read(String path) {
        return startRequest(
                        Request.READ, /* calls= */ 0, /* races= */ false, /* profile= */ false, /* argument= */ 0, path)
                .array();
    }

    /**
     * Encodes the requests that write a file. A large file is split over several requests, and an empty file takes one
     * request. A path that ends in "/" makes a directory.
     */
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

    /**
     * Encodes a {@code struct request}, in a buffer with room for the calls that the caller appends.
     *
     * @param races whether some calls of the test program race with each other
     * @param argument a number whose meaning depends on the type of request
     */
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

    /** Appends a {@code struct call}: the type, and a value for every {@link Arg}, whether or not this type uses it. */
    private static void putCall(ByteBuffer bytes, Call call) {
        bytes.putInt(call.type().ordinal());
        for (Arg arg : ARGS) {
            bytes.putInt(call.get(arg));
        }
    }

    /** Returns text as a C string field of {@code size} bytes, filled up with NULs. */
    private static byte[] padded(String text, int size) {
        return Arrays.copyOf(text.getBytes(StandardCharsets.US_ASCII), size);
    }
}
