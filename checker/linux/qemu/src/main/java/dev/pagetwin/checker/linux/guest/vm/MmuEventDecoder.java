package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.spec.monitor.ContpteRule;
import dev.pagetwin.spec.monitor.Descriptor;
import dev.pagetwin.spec.monitor.MmuEvent;
import java.nio.ByteBuffer;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Decodes the plugin's {@code struct event} at the byte offset {@code at} of a message into an {@link MmuEvent}. */
final class MmuEventDecoder {
    /** The types of {@code struct event}. Each is sent as its ordinal. */
    enum Event {
        /** A store to a page table entry that is valid before or after it. */
        STORE,
        /** An invalid PTE was set to another invalid value, such as a swap entry. */
        PLACEHOLDER,
        TLBI,
        DSB,
        /** A system call such as munmap or mprotect is about to revoke access to a range. */
        REVOKE,
        RETURN,
        /** No thread could run. Reported only for a guest with one CPU. */
        IDLE,
        /** A page frame was cleared, or a page was copied into it. */
        FILL,
        /** The MTE tags at the start of a page frame were written. */
        TAG_FILL,
        /** The first DMB or store with release semantics after a {@link #TAG_FILL}. */
        ORDER,
        /**
         * A frame was mapped by a page table entry without the dirty bit, and the frame's folio is not dirty either.
         */
        CLEAN_FOLIO,
        /** A CPU has dropped a spinlock, for the first time since it changed a valid entry. */
        UNLOCK,
        /** Page frames went to or came from the page allocator. */
        RECYCLE,
        END
    }

    // Byte offsets in struct event. Its type is at 0.
    private static final int SHIFT_OFFSET = 1;
    private static final int CPU_OFFSET = 2;
    private static final int CPU_MASK_OFFSET = 3;
    private static final int ATOMIC_OFFSET = 4;
    private static final int BBM_LEVEL_OFFSET = 5;
    private static final int PAGE_BITS_OFFSET = 6;
    private static final int ASID_OFFSET = 8;
    private static final int THREAD_OFFSET = 16;
    private static final int ADDRESS_OFFSET = 24;
    private static final int WAS_OFFSET = 32;
    private static final int NOW_OFFSET = 40;
    private static final int STACK_OFFSET = 48;

    static final int EVENT_BYTES = STACK_OFFSET + Protocol.EVENT_FRAMES * Long.BYTES;

    private static final Event[] TYPES = Event.values();

    private MmuEventDecoder() {}

    static MmuEvent decode(ByteBuffer bytes, int at) {
        RawEvent raw = new RawEvent(bytes, at);
        return switch (raw.type) {
            case STORE ->
                new MmuEvent.Stored(
                        raw.entry(),
                        raw.oldDescriptor(),
                        raw.newDescriptor(),
                        raw.storeAlsoReadOldEntry(),
                        raw.maskOfCpusThatRanAddressSpace,
                        raw.thread);
            case PLACEHOLDER -> new MmuEvent.Placeholder(raw.entry(), raw.newEntryIsNonEmpty(), raw.thread);
            case TLBI -> Arm64Decoder.tlbi(raw.instruction(), raw.operand(), raw.pageBits, raw.cpu);
            case DSB -> Arm64Decoder.dsb(raw.instruction(), raw.cpu);
            case REVOKE -> {
                long end = raw.virtualPage() + raw.revokedPages();
                yield new MmuEvent.Revoking(raw.asid, raw.virtualPage(), end, raw.alsoRevokesReads(), raw.thread);
            }
            case RETURN -> new MmuEvent.Returned(raw.asid, raw.thread, raw.callSucceeded());
            case IDLE -> new MmuEvent.Idle();
            case FILL -> new MmuEvent.Filled(raw.frame(), raw.thread);
            case TAG_FILL -> new MmuEvent.TagsFilled(raw.frame(), raw.tagsFillWholePage(), raw.thread);
            case ORDER -> new MmuEvent.Ordered();
            case CLEAN_FOLIO -> new MmuEvent.CleanFolio(raw.frame(), raw.thread);
            case UNLOCK -> new MmuEvent.Unlocked(raw.thread);
            case RECYCLE -> new MmuEvent.Recycled(raw.frame(), raw.recycledFrames());
            case END -> new MmuEvent.Ended(raw.asid);
        };
    }

    private static final class RawEvent {
        private final Event type;
        /** The log2 of the page size. */
        private final int pageBits;
        /** The log2 of the bytes that the page table entry covers. */
        private final int shift;

        private final int cpu;
        private final byte maskOfCpusThatRanAddressSpace;
        private final int asid;
        private final long thread;

        // Each type of event uses these four fields in its own way.
        private final long address;
        private final long was;
        private final long now;
        private final boolean atomic;

        RawEvent(ByteBuffer bytes, int at) {
            pageBits = bytes.get(at + PAGE_BITS_OFFSET);
            shift = bytes.get(at + SHIFT_OFFSET);
            cpu = bytes.get(at + CPU_OFFSET);
            maskOfCpusThatRanAddressSpace = bytes.get(at + CPU_MASK_OFFSET);
            asid = (int) bytes.getLong(at + ASID_OFFSET);
            thread = bytes.getLong(at + THREAD_OFFSET);
            address = bytes.getLong(at + ADDRESS_OFFSET);
            was = bytes.getLong(at + WAS_OFFSET);
            now = bytes.getLong(at + NOW_OFFSET);
            atomic = bytes.get(at + ATOMIC_OFFSET) != 0;
            type = TYPES[bytes.get(at)];
        }

        long virtualPage() {
            return address >>> pageBits;
        }

        long frame() {
            return address >>> pageBits;
        }

        MmuEvent.Entry entry() {
            long pages = 1L << (shift - pageBits);
            int entriesPerContiguousBlock = ContpteRule.blockSize(pageBits, shift);
            return new MmuEvent.Entry(asid, virtualPage(), pages, entriesPerContiguousBlock);
        }

        @Nullable
        Descriptor oldDescriptor() {
            return Arm64Decoder.descriptor(was, pageBits, shift);
        }

        @Nullable
        Descriptor newDescriptor() {
            return Arm64Decoder.descriptor(now, pageBits, shift);
        }

        boolean storeAlsoReadOldEntry() {
            return atomic;
        }

        boolean newEntryIsNonEmpty() {
            return now != 0;
        }

        int instruction() {
            return (int) was;
        }

        long operand() {
            return now;
        }

        long revokedPages() {
            long lengthInBytes = now;
            long wholePages = lengthInBytes >> pageBits;
            boolean hasRemainder = (wholePages << pageBits) != lengthInBytes;
            return hasRemainder ? wholePages + 1 : wholePages;
        }

        boolean alsoRevokesReads() {
            return atomic;
        }

        boolean callSucceeded() {
            return now == 0;
        }

        boolean tagsFillWholePage() {
            return atomic;
        }

        long recycledFrames() {
            long order = now;
            return 1L << order;
        }
    }

    /** The kernel addresses on the event's stack, innermost first. */
    static long[] kernelStack(ByteBuffer bytes, int at) {
        return IntStream.range(0, Protocol.EVENT_FRAMES)
                .mapToLong(i -> bytes.getLong(at + STACK_OFFSET + i * Long.BYTES))
                .takeWhile(address -> address < 0) // kernel addresses have the top bit set
                .toArray();
    }

    /** The kernel's page size in bytes. */
    static int pageSize(ByteBuffer bytes, int at) {
        return 1 << bytes.get(at + PAGE_BITS_OFFSET);
    }

    /** The CPU's level of FEAT_BBM, which relaxes break-before-make. */
    static int bbmLevel(ByteBuffer bytes) {
        return bytes.get(BBM_LEVEL_OFFSET);
    }
}
