package dev.pagetwin.checker.linux.vm;

import dev.pagetwin.checker.linux.vm.Protocol.Event;
import dev.pagetwin.spec.monitor.ContpteRule;
import dev.pagetwin.spec.monitor.Descriptor;
import dev.pagetwin.spec.monitor.Exemption;
import dev.pagetwin.spec.monitor.MmuChecks;
import dev.pagetwin.spec.monitor.MmuEvent;
import dev.pagetwin.spec.monitor.MmuEvent.Barrier;
import dev.pagetwin.spec.monitor.MmuEvent.Invalidated;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The plugin's events as those of the specification. The formats are the Arm ARM's: descriptors, TLBI and DSB. */
public final class MmuTrace {
    /** The offsets in {@code struct event}. */
    private static final int SHIFT = 1, CPU = 2, CPUS = 3, ATOMIC = 4, BBM_LEVEL = 5, PAGE_BITS = 6;

    private static final int ASID = 8, THREAD = 16, ADDRESS = 24, WAS = 32, NOW = 40, STACK = 48;
    static final int SIZE = STACK + Protocol.EVENT_FRAMES * Long.BYTES;

    /** The index of the tagged memory type in Linux's MAIR_EL1, since 5.13. */
    private static final int TAGGED = 1;

    /** Memory type, shareability and not-global. Privileged execute-never joins them as bit 0. */
    private static final long ATTRIBUTES = 7 << 2 | 3 << 8 | 1 << 11;

    /** No larger block exists with 48 address bits. */
    private static final int MAX_BLOCK_BITS = 30;

    private static final Event[] TYPES = Event.values();

    private record Message(int call, int firstEvent, ByteBuffer bytes) {}

    private final List<Message> messages = new ArrayList<>();
    private final List<MmuEvent> events = new ArrayList<>();

    /**
     * Where an event comes from.
     *
     * @param call the next that returned, or 0 if none did
     * @param stack the instruction, the link register and return addresses; empty for a barrier or a return
     * @param pageSize in bytes
     */
    public record Origin(int call, long[] stack, int pageSize) {}

    void add(int call, ByteBuffer bytes) {
        messages.add(new Message(call, events.size(), bytes));
        for (int at = 0; at < bytes.limit(); at += SIZE) {
            events.add(decode(bytes, at));
        }
    }

    /** The specification's judgement. */
    public MmuChecks check(Set<Exemption> granted) {
        return MmuChecks.of(events, bbmLevel(), granted);
    }

    /** The CPU's level of FEAT_BBM; 0 if there is no event. */
    public int bbmLevel() {
        return messages.isEmpty() ? 0 : messages.get(0).bytes.get(BBM_LEVEL);
    }

    public List<MmuEvent> events() {
        return events;
    }

    /** Of this very object, since equal events may differ in it. */
    public Origin origin(MmuEvent event) {
        return origin(IntStream.range(0, events.size())
                .filter(i -> events.get(i) == event)
                .findFirst()
                .orElseThrow());
    }

    /** Of the event with this index in {@link #events}. */
    public Origin origin(int index) {
        Message message = messages.stream()
                .filter(one -> one.firstEvent <= index)
                .reduce((earlier, later) -> later)
                .orElseThrow();
        int at = (index - message.firstEvent) * SIZE;
        long[] stack = IntStream.range(0, Protocol.EVENT_FRAMES)
                .mapToLong(i -> message.bytes.getLong(at + STACK + i * Long.BYTES))
                .takeWhile(address -> address < 0)
                .toArray();
        return new Origin(Math.max(0, message.call), stack, 1 << message.bytes.get(at + PAGE_BITS));
    }

    private static MmuEvent decode(ByteBuffer bytes, int at) {
        int pageBits = bytes.get(at + PAGE_BITS);
        int cpu = bytes.get(at + CPU);
        int asid = (int) bytes.getLong(at + ASID);
        long thread = bytes.getLong(at + THREAD);
        long page = bytes.getLong(at + ADDRESS) >>> pageBits;
        long was = bytes.getLong(at + WAS);
        long now = bytes.getLong(at + NOW);
        boolean atomic = bytes.get(at + ATOMIC) != 0;
        int shift = bytes.get(at + SHIFT);
        return switch (TYPES[bytes.get(at)]) {
            case STORE ->
                new MmuEvent.Stored(
                        entry(asid, page, pageBits, shift),
                        descriptor(was, pageBits, shift),
                        descriptor(now, pageBits, shift),
                        atomic,
                        bytes.get(at + CPUS),
                        thread);
            case PLACEHOLDER -> new MmuEvent.Placeholder(entry(asid, page, pageBits, shift), now != 0, thread);
            case TLBI -> tlbi((int) was, now, pageBits, cpu);
            case DSB -> dsb((int) was, cpu);
            case REVOKE -> new MmuEvent.Revoking(asid, page, page - (-now >> pageBits), atomic, thread);
            case RETURN -> new MmuEvent.Returned(asid, thread, now == 0);
            case ORDER -> new MmuEvent.Ordered();
            case CLEAN_FOLIO -> new MmuEvent.CleanFolio(page, thread);
            case UNLOCK -> new MmuEvent.Unlocked(thread);
            case END -> new MmuEvent.Ended(asid);
            case IDLE -> new MmuEvent.Idle();
            case FILL -> new MmuEvent.Filled(page, thread);
            case RECYCLE -> new MmuEvent.Recycled(page, 1L << now);
            case TAG_FILL -> new MmuEvent.TagsFilled(page, atomic, thread);
        };
    }

    private static MmuEvent.Entry entry(int asid, long page, int pageBits, int shift) {
        return new MmuEvent.Entry(asid, page, 1L << shift - pageBits, ContpteRule.blockSize(pageBits, shift));
    }

    /** A PTE, or a PMD mapping as if it were one. Null for an invalid one. {@code pageSize} is in bytes. */
    public static @Nullable Descriptor leaf(long bits, int pageSize) {
        int pageBits = Integer.numberOfTrailingZeros(pageSize);
        return descriptor(bits | 2, pageBits, pageBits);
    }

    /** Null for an invalid one. {@code shift} is the log2 of the bytes that its entry covers. */
    static @Nullable Descriptor descriptor(long bits, int pageBits, int shift) {
        long frame = field(bits, pageBits, 48 - pageBits);
        boolean leaf = shift == pageBits;
        if (!bit(bits, 0) || !bit(bits, 1) && (leaf || shift > MAX_BLOCK_BITS)) {
            return null;
        }
        if (!leaf && bit(bits, 1)) {
            return Descriptor.ofTable(frame);
        }
        boolean dirty = !bit(bits, 7);
        return new Descriptor(
                frame,
                false,
                bit(bits, 52),
                field(bits, 2, 3) == TAGGED,
                bit(bits, 6),
                !bit(bits, 54),
                dirty || bit(bits, 51),
                dirty,
                bit(bits, 55),
                bit(bits, 10),
                bit(bits, 56),
                (int) (bits & ATTRIBUTES | field(bits, 53, 1)));
    }

    static Invalidated tlbi(int instruction, long operand, int pageBits, int cpu) {
        long crm = field(instruction, 8, 4);
        long op2 = field(instruction, 5, 3);
        boolean range = crm == 2 || crm == 5 || crm == 6;
        boolean local = crm >= 6;
        int asid = op2 == 0 || op2 % 4 == 3 ? Invalidated.ANY : (int) (operand >>> 48);
        if (op2 % 2 == 0) {
            return new Invalidated(asid, 0, Long.MAX_VALUE, Invalidated.ANY, false, local, cpu);
        }
        // The granule is 1, 2 or 3 for 4K, 16K or 64K. An instruction for another one need not do anything.
        long granule = field(operand, 46, 2);
        long first = range ? field(operand, 0, 37) : field(operand, 0, 44) >> pageBits - 12;
        long pages = range ? field(operand, 39, 5) + 1 << 5 * field(operand, 44, 2) + 1 : 1;
        boolean otherGranule = 10 + 2 * granule != pageBits && (range || granule != 0);
        long level = range ? field(operand, 37, 2) : granule == 0 ? 0 : field(operand, 44, 2);
        long hint = level == 0 ? Invalidated.ANY : 1L << (3 - level) * (pageBits - 3);
        return new Invalidated(asid, first, otherGranule ? 0 : first + pages, hint, op2 >= 4, local, cpu);
    }

    /** The plugin reports none that orders only loads. */
    static Barrier dsb(int instruction, int cpu) {
        return new Barrier(bit(instruction, 8), field(instruction, 10, 2) == 1, cpu);
    }

    private static long field(long bits, int lowest, int width) {
        return bits >>> lowest & (1L << width) - 1;
    }

    private static boolean bit(long bits, int which) {
        return field(bits, which, 1) != 0;
    }
}
