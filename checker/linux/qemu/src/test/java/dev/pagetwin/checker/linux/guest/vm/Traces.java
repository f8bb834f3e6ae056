package dev.pagetwin.checker.linux.guest.vm;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Made-up answers of a guest. */
public final class Traces {
    private Traces() {}

    public static Trace printed(String console) {
        Trace trace = new Trace();
        trace.finish(Trace.End.DONE, console);
        return trace;
    }

    /**
     * Each call returns 0 after 10,000 instructions. It runs one of these kernel instructions, and drops a lock at
     * 5,000.
     */
    public static Trace ran(int... instructions) {
        Trace trace = new Trace();
        for (int call = 1; call <= instructions.length; call++) {
            ByteBuffer block = Protocol.buffer(new byte[8])
                    .putInt(instructions[call - 1])
                    .putInt(1)
                    .flip();
            trace.add(Protocol.Message.COVERAGE, call, block);
            trace.add(
                    Protocol.Message.POINT, call, Protocol.buffer(new byte[12]).putInt(0, 5000));
            trace.add(
                    Protocol.Message.RESULT, call, Protocol.buffer(new byte[32]).putLong(16, 10_000));
        }
        return trace;
    }

    /** The setup succeeds, one call returns this, and then a process ends. */
    public static Trace diedAfter(int call, long result) {
        Trace trace = new Trace();
        trace.add(Protocol.Message.RESULT, 0, Protocol.buffer(new byte[32]));
        trace.add(Protocol.Message.RESULT, call, Protocol.buffer(new byte[32]).putLong(0, result));
        trace.add(Protocol.Message.DIED, call, Protocol.buffer(new byte[8]));
        return trace;
    }

    /** One more call returns this, and the program pauses. */
    public static Trace paused(Trace earlier, long result) {
        Trace trace = new Trace(earlier);
        trace.add(
                Protocol.Message.RESULT,
                trace.firstCall(),
                Protocol.buffer(new byte[32]).putLong(0, result));
        trace.finish(Trace.End.PAUSED, "");
        return trace;
    }

    public static Trace stalled(String text, long... stack) {
        ByteBuffer addresses = ByteBuffer.allocate(stack.length * Long.BYTES);
        addresses.asLongBuffer().put(stack);
        Trace trace = new Trace();
        trace.add(Protocol.Message.TEXT, 0, StandardCharsets.ISO_8859_1.encode(text));
        trace.add(Protocol.Message.STALL, 0, addresses);
        return trace;
    }

    /** The answer to a read of a file. */
    public static Trace read(String text) {
        Trace trace = new Trace();
        trace.add(Protocol.Message.TEXT, 0, StandardCharsets.ISO_8859_1.encode(text));
        return trace;
    }
}
