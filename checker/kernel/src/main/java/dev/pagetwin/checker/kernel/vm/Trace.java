package dev.pagetwin.checker.kernel.vm;

import dev.pagetwin.spec.syscall.Content;
import dev.pagetwin.spec.syscall.Observation;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** What a guest reported in answer to one request. */
public final class Trace {
    /** How a request ended. After a stall or a panic the guest is gone. */
    public enum End {
        DONE,
        /** A process of the program ended before its time; see {@link Trace#waitStatus()}. */
        DIED,
        STALLED,
        PANICKED
    }

    /**
     * A moment at which a lock was dropped or marked code ran.
     *
     * @param delay in instructions from the start of the call
     * @param mark the marked instruction, or 0
     * @param context a hash of the innermost frames of the kernel stack
     */
    public record Point(int delay, int mark, int context) {
        public boolean marked() {
            return mark != 0;
        }
    }

    /**
     * A call that has returned.
     *
     * @param start guest time in nanoseconds
     * @param injected whether {@code fail-nth} made something fail
     */
    public record Completion(Observation seen, long start, long end, boolean injected) {}

    private final Map<Integer, List<Observation.Access>> accesses = new HashMap<>();
    private final Map<Integer, Completion> completions = new HashMap<>();
    private final Map<Integer, long[]> pageTables = new HashMap<>();
    private final Map<Integer, List<Point>> points = new HashMap<>();
    private final Map<Integer, long[]> translated = new HashMap<>();
    private final SortedMap<Integer, Long> refusedSettings = new TreeMap<>();
    private final BitSet coverage = new BitSet();
    private final StringBuilder text = new StringBuilder();
    private long[] stack = {};
    private long waitStatus;
    private long instructions;
    private End end = End.DONE;
    private String console = "";

    Trace() {}

    /** The number that coverage gives to the kernel instruction at an address. */
    public static int instruction(long address) {
        return (int) ((address >>> 2) % Protocol.TEXT_INSTRUCTIONS);
    }

    /** Calls count from 1; call 0 is the setup. */
    public @Nullable Completion completion(int call) {
        return completions.get(call);
    }

    /** For each base page under test, the caller's last-level descriptor after the step that this call starts. */
    public long @Nullable [] pageTables(int call) {
        return pageTables.get(call);
    }

    /** Empty unless the program was profiled. */
    public List<Point> points(int call) {
        return points.getOrDefault(call, List.of());
    }

    /** Of a boot: the negative errno of each setting that could not be written, by its index. */
    public SortedMap<Integer, Long> refusedSettings() {
        return refusedSettings;
    }

    /** The kernel instructions that ran. */
    public BitSet coverage() {
        return coverage;
    }

    /** The instructions that QEMU translated during a call. Any that ran for the first time are among them. */
    public IntStream translated(int call) {
        long[] blocks = translated.get(call);
        return blocks == null
                ? IntStream.empty()
                : LongStream.of(blocks).boxed().flatMapToInt(block -> IntStream.range(start(block), end(block)));
    }

    /** A file that was read, or the kernel stack of a process that sleeps forever. */
    public String text() {
        return text.toString();
    }

    /** The return addresses of a kernel that spins forever. */
    public long[] stack() {
        return stack.clone();
    }

    /** The number of instructions that the guest ran. */
    public long instructions() {
        return instructions;
    }

    public long waitStatus() {
        return waitStatus;
    }

    public End end() {
        return end;
    }

    /** What the kernel printed. */
    public String console() {
        return console;
    }

    void finish(End end, String console) {
        this.end = end;
        this.console = console;
    }

    void add(Protocol.Message type, int call, ByteBuffer payload) {
        switch (type) {
            case ACCESS ->
                accesses.computeIfAbsent(call, any -> new ArrayList<>())
                        .add(new Observation.Access(
                                Observation.Fault.values()[payload.get()], Content.of(payload.array(), 1)));
            case RESULT -> {
                Observation seen = new Observation(payload.getLong(), accesses.getOrDefault(call, List.of()));
                completions.put(
                        call, new Completion(seen, payload.getLong(), payload.getLong(), payload.getLong() != 0));
            }
            case PAGE_TABLES -> pageTables.put(call, longs(payload));
            case POINT ->
                points.computeIfAbsent(call, any -> new ArrayList<>())
                        .add(new Point(payload.getInt(), payload.getInt(), payload.getInt()));
            case REFUSED_SETTING -> refusedSettings.put(call, payload.getLong());
            case WORK -> instructions = payload.getLong();
            case TEXT -> text.append(StandardCharsets.ISO_8859_1.decode(payload));
            case COVERAGE -> {
                for (long block : longs(payload)) {
                    coverage.set(start(block), end(block));
                }
            }
            case TRANSLATED -> translated.put(call, longs(payload));
            case DIED -> {
                waitStatus = payload.getLong();
                end = End.DIED;
            }
            case STALL -> {
                stack = longs(payload);
                end = End.STALLED;
            }
            case READY, FETCH_SETTING, FETCH, BEGIN -> throw new IllegalArgumentException(type.name());
        }
    }

    private static int start(long block) {
        return (int) block & Protocol.TEXT_INSTRUCTIONS - 1;
    }

    private static int end(long block) {
        return start(block) + (char) (block >>> Integer.SIZE);
    }

    private static long[] longs(ByteBuffer payload) {
        long[] longs = new long[payload.remaining() / Long.BYTES];
        payload.asLongBuffer().get(longs);
        return longs;
    }
}
