package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.linux.guest.vm.Protocol.Event;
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

/**
 * What a kernel has done to user page tables and TLBs during a request.
 *
 * <p>The QEMU plugin reports each store to a page table, each TLB invalidation (TLBI), each barrier (DSB) and a few
 * other events as a binary {@code struct event} (see {@link Protocol}). This class decodes them into the
 * specification's {@link MmuEvent}s, so that {@link #check} can apply its rules. A <em>descriptor</em> is the 64-bit
 * value of a page table entry. An <em>ASID</em> identifies an address space, and a <em>frame</em> is a physical page.
 * Throughout, {@code pageBits} is the log2 of the page size, and {@code shift} is the log2 of the bytes that a page
 * table entry covers. So {@code shift} tells the level of an entry, and equals {@code pageBits} for a PTE.
 *
 * <p>Descriptors and instructions are encoded as in the Arm Architecture Reference Manual.
 */
public final class MmuTrace {
    // The byte offsets of the fields of struct event. Its type is at offset 0.
    private static final int SHIFT_OFFSET = 1;
    private static final int CPU_OFFSET = 2;
    private static final int CPUS_OFFSET = 3;
    private static final int ATOMIC_OFFSET = 4;
    private static final int BBM_LEVEL_OFFSET = 5;
    private static final int PAGE_BITS_OFFSET = 6;
    private static final int ASID_OFFSET = 8;
    private static final int THREAD_OFFSET = 16;
    private static final int ADDRESS_OFFSET = 24;
    private static final int WAS_OFFSET = 32;
    private static final int NOW_OFFSET = 40;
    private static final int STACK_OFFSET = 48;

    /** The size of {@code struct event} in bytes. */
    static final int SIZE = STACK_OFFSET + Protocol.EVENT_FRAMES * Long.BYTES;

    /**
     * The memory type of a page with MTE tags. A descriptor gives its type as an index into the register MAIR_EL1, and
     * Linux has used this index since 5.13.
     */
    private static final int TAGGED_MEMORY_TYPE = 1;

    /**
     * The descriptor bits for memory type (2 to 4), shareability (8 and 9) and not-global (11).
     */
    private static final long ATTRIBUTES = 7 << 2 | 3 << 8 | 1 << 11;

    /**
     * The largest {@code shift} of a block, an entry above the last level that maps memory directly. With 48 address
     * bits, no block is larger than 1 GB.
     */
    private static final int MAX_BLOCK_BITS = 30;

    /** Set in a page or table descriptor, and clear in a block descriptor. */
    static final long PAGE_OR_TABLE = 1 << 1;

    // The positions of bits in a descriptor. DBM is "dirty bit modifier"; PXN and UXN forbid execution.
    private static final int VALID_BIT = 0;
    private static final int USER_BIT = 6;
    private static final int READ_ONLY_BIT = 7;
    private static final int ACCESSED_BIT = 10;
    private static final int DBM_BIT = 51;
    private static final int CONTIGUOUS_BIT = 52;
    private static final int PXN_BIT = 53;
    private static final int UXN_BIT = 54;
    private static final int SOFTWARE_DIRTY_BIT = 55;
    private static final int SPECIAL_BIT = 56;

    /** The width of an address. In a TLBI's operand, the ASID starts at this bit too. */
    private static final int ADDRESS_BITS = 48;

    private static final Event[] TYPES = Event.values();

    /** One message of the plugin, with the index in {@link #events} of its first event. */
    private record Message(int call, int firstEvent, ByteBuffer bytes) {}

    private final List<Message> messages = new ArrayList<>();
    private final List<MmuEvent> events = new ArrayList<>();

    /**
     * Where an event comes from.
     *
     * @param call the number of the first call of the test program that returned after the event, or 0 if none did
     * @param stack the kernel stack: the address of the instruction, the link register, and the return addresses.
     *     Empty for a barrier, and for a return to user space
     * @param pageSize in bytes
     * @param bbmLevel the level of FEAT_BBM that the CPU reports, which says how far it relaxes break-before-make
     */
    public record Origin(int call, long[] stack, int pageSize, int bbmLevel) {}

    /** Decodes one message of the plugin, which is an array of {@code struct event}. */
    void add(int call, ByteBuffer bytes) {
        messages.add(new Message(call, events.size(), bytes));
        for (int at = 0; at < bytes.limit(); at += SIZE) {
            events.add(decode(bytes, at));
        }
    }

    /**
     * Checks the events against the specification's rules for page tables and TLBs, up to the first failure.
     * {@code granted} has the exceptions to these rules that apply to the program.
     */
    public MmuChecks check(Set<Exemption> granted) {
        return MmuChecks.untilFailure(events, bbmLevel(), granted);
    }

    /** The CPU's level of FEAT_BBM; 0 if there is no event. */
    public int bbmLevel() {
        return messages.isEmpty() ? 0 : messages.get(0).bytes.get(BBM_LEVEL_OFFSET);
    }

    public List<MmuEvent> events() {
        return events;
    }

    /**
     * Returns where an event comes from. The event is found by identity, since equal events may have other origins.
     *
     * @throws java.util.NoSuchElementException if the event is not one of this trace
     */
    public Origin origin(MmuEvent event) {
        return origin(IntStream.range(0, events.size())
                .filter(i -> events.get(i) == event)
                .findFirst()
                .orElseThrow());
    }

    /** Returns where the event with this index in {@link #events} comes from. */
    public Origin origin(int index) {
        // The event is in the last message that starts at or before it.
        Message message = messages.stream()
                .filter(candidate -> candidate.firstEvent <= index)
                .reduce((earlier, later) -> later)
                .orElseThrow();
        int at = (index - message.firstEvent) * SIZE;
        long[] stack = IntStream.range(0, Protocol.EVENT_FRAMES)
                .mapToLong(i -> message.bytes.getLong(at + STACK_OFFSET + i * Long.BYTES))
                .takeWhile(address -> address < 0) // kernel addresses have the top bit set
                .toArray();
        int pageSize = 1 << message.bytes.get(at + PAGE_BITS_OFFSET);
        int call = Math.max(0, message.call); // Protocol.NO_CALL is negative
        return new Origin(call, stack, pageSize, bbmLevel());
    }

    /**
     * Decodes the event at the byte offset {@code at}. For a store to a page table, {@code was} and {@code now} are the
     * old and the new descriptor, and {@code atomic} says whether the store has read the old value in the same access.
     * Other types of event reuse these three fields, as the comments below say.
     */
    private static MmuEvent decode(ByteBuffer bytes, int at) {
        int pageBits = bytes.get(at + PAGE_BITS_OFFSET);
        int cpu = bytes.get(at + CPU_OFFSET);
        int asid = (int) bytes.getLong(at + ASID_OFFSET);
        long thread = bytes.getLong(at + THREAD_OFFSET);
        // The number of a virtual page, or of a frame for the events that concern frames.
        long page = bytes.getLong(at + ADDRESS_OFFSET) >>> pageBits;
        long was = bytes.getLong(at + WAS_OFFSET);
        long now = bytes.getLong(at + NOW_OFFSET);
        boolean atomic = bytes.get(at + ATOMIC_OFFSET) != 0;
        int shift = bytes.get(at + SHIFT_OFFSET);
        return switch (TYPES[bytes.get(at)]) {
            case STORE ->
                new MmuEvent.Stored(
                        entry(asid, page, pageBits, shift),
                        descriptor(was, pageBits, shift),
                        descriptor(now, pageBits, shift),
                        atomic,
                        // One bit for each CPU that has run this address space.
                        bytes.get(at + CPUS_OFFSET),
                        thread);
            // One invalid PTE has replaced another. "now != 0" says that the new PTE is not empty, as with a swap
            // entry.
            case PLACEHOLDER -> new MmuEvent.Placeholder(entry(asid, page, pageBits, shift), now != 0, thread);
            // For a TLBI and a DSB, "was" is the instruction, and "now" is its operand.
            case TLBI -> tlbi((int) was, now, pageBits, cpu);
            case DSB -> dsb((int) was, cpu);
            // A system call is about to revoke access to a range. "now" is its length in bytes, and "atomic" says
            // whether reads are revoked too.
            case REVOKE -> new MmuEvent.Revoking(asid, page, page + pagesRoundedUp(now, pageBits), atomic, thread);
            // A thread returns to user space. "now" is 0 if its system call has succeeded.
            case RETURN -> new MmuEvent.Returned(asid, thread, now == 0);
            case ORDER -> new MmuEvent.Ordered();
            case CLEAN_FOLIO -> new MmuEvent.CleanFolio(page, thread);
            case UNLOCK -> new MmuEvent.Unlocked(thread);
            case END -> new MmuEvent.Ended(asid);
            case IDLE -> new MmuEvent.Idle();
            case FILL -> new MmuEvent.Filled(page, thread);
            // Frames are freed or allocated. "now" is the log2 of their number.
            case RECYCLE -> new MmuEvent.Recycled(page, 1L << now);
            // Tags are written. "atomic" says whether the tags of a whole page are initialised or restored.
            case TAG_FILL -> new MmuEvent.TagsFilled(page, atomic, thread);
        };
    }

    private static MmuEvent.Entry entry(int asid, long page, int pageBits, int shift) {
        long pages = 1L << (shift - pageBits);
        // The number of neighbouring entries that the contiguous bit joins at this level.
        int entriesPerContiguousBlock = ContpteRule.blockSize(pageBits, shift);
        return new MmuEvent.Entry(asid, page, pages, entriesPerContiguousBlock);
    }

    /**
     * Decodes a PTE, or decodes a PMD mapping as if it were a PTE. Returns null for an invalid entry. {@code pageSize}
     * is in bytes.
     */
    public static @Nullable Descriptor leaf(long bits, int pageSize) {
        int pageBits = Integer.numberOfTrailingZeros(pageSize);
        // Setting PAGE_OR_TABLE turns the block descriptor of a PMD mapping into a page descriptor.
        return descriptor(bits | PAGE_OR_TABLE, pageBits, /* shift= */ pageBits);
    }

    /**
     * Decodes a descriptor, or returns null if it is invalid.
     *
     * @param shift the log2 of the bytes that its entry covers
     */
    static @Nullable Descriptor descriptor(long bits, int pageBits, int shift) {
        long frame = field(bits, pageBits, ADDRESS_BITS - pageBits);
        boolean lastLevel = shift == pageBits;
        boolean block = (bits & PAGE_OR_TABLE) == 0;
        boolean blockNotAllowed = lastLevel || shift > MAX_BLOCK_BITS;
        if (!bit(bits, VALID_BIT) || (block && blockNotAllowed)) {
            return null;
        }
        if (!lastLevel && !block) {
            return Descriptor.ofTable(frame);
        }
        long memoryType = field(bits, /* lowest= */ 2, /* width= */ 3);
        // With hardware dirty tracking, a clean writable page is read-only with DBM set. The first write clears the
        // read-only bit.
        boolean dirty = !bit(bits, READ_ONLY_BIT);
        boolean tagged = memoryType == TAGGED_MEMORY_TYPE;
        boolean executable = !bit(bits, UXN_BIT);
        boolean writable = dirty || bit(bits, DBM_BIT);
        // Pack the remaining attributes into one int. ATTRIBUTES leaves bit 0 free, so the PXN bit is moved there.
        int attributes = (int) ((bits & ATTRIBUTES) | field(bits, PXN_BIT, 1));
        return new Descriptor(
                frame,
                /* table= */ false,
                bit(bits, CONTIGUOUS_BIT),
                tagged,
                bit(bits, USER_BIT),
                executable,
                writable,
                dirty,
                bit(bits, SOFTWARE_DIRTY_BIT),
                bit(bits, ACCESSED_BIT),
                bit(bits, SPECIAL_BIT),
                attributes);
    }

    /**
     * Decodes a TLBI instruction. Its field CRm says which CPUs it reaches, and whether it takes one address or a
     * range. Its field op2 says what it invalidates. "Last level" means that cached upper table entries stay.
     *
     * <pre>
     * CPUs             CRm with one address  CRm with a range
     * outer shareable  1                     5
     * inner shareable  3                     2
     * local            7                     6
     *
     * op2  name     ASIDs  addresses  levels
     * 0    VMALLE1  all    all        all
     * 1    VAE1     one    given      all
     * 2    ASIDE1   one    all        all
     * 3    VAAE1    all    given      all
     * 5    VALE1    one    given      last
     * 7    VAALE1   all    given      last
     * </pre>
     *
     * <p>Outer and inner (shareable) instructions are broadcast to the other CPUs.
     */
    static Invalidated tlbi(int instruction, long operand, int pageBits, int cpu) {
        long crm = field(instruction, 8, 4);
        long op2 = field(instruction, 5, 3);
        boolean range = crm == 2 || crm == 5 || crm == 6;
        boolean local = crm >= 6; // 6 or 7
        boolean everyAsid = op2 == 0 || op2 == 3 || op2 == 7; // VMALLE1, VAAE1, VAALE1
        boolean everyAddress = op2 % 2 == 0; // VMALLE1, ASIDE1
        boolean lastLevelOnly = op2 >= 4; // VALE1, VAALE1
        int asid = everyAsid ? Invalidated.ANY : (int) (operand >>> ADDRESS_BITS);
        if (everyAddress) {
            return new Invalidated(
                    asid,
                    /* first= */ 0,
                    /* end= */ Long.MAX_VALUE,
                    /* hint= */ Invalidated.ANY,
                    /* lastLevel= */ false,
                    local,
                    cpu);
        }
        TlbiOperand pages = range ? TlbiOperand.ofRange(operand, pageBits) : TlbiOperand.ofAddress(operand, pageBits);
        return new Invalidated(
                asid, pages.first(), pages.end(), pages.hintedPages(pageBits), lastLevelOnly, local, cpu);
    }

    /**
     * The pages that a TLBI names, from {@code first} up to but not including {@code end}. A CPU may ignore an
     * instruction that names another page size (translation granule) than it uses, so {@code end} is then 0, which
     * makes the range empty.
     *
     * @param level the instruction's hint of the page table level at which the address is mapped, where 3 is a PTE and
     *     2 is a PMD; 0 for no hint
     */
    private record TlbiOperand(long first, long end, long level) {
        private static final int LAST_LEVEL = 3;
        /** The log2 of the 8 bytes of a descriptor. */
        private static final int DESCRIPTOR_SHIFT = 3;

        private static final int SHIFT_4K = 12;

        static TlbiOperand ofRange(long operand, int pageBits) {
            long first = field(operand, 0, 37);
            long level = field(operand, 37, 2);
            long num = field(operand, 39, 5);
            long scale = field(operand, 44, 2);
            long granule = field(operand, 46, 2);
            // The architecture's formula for the length of a range: (NUM + 1) * 2^(5 * SCALE + 1).
            long pages = (num + 1) << (5 * scale + 1);
            return new TlbiOperand(first, pageBitsOf(granule) == pageBits ? first + pages : 0, level);
        }

        static TlbiOperand ofAddress(long operand, int pageBits) {
            // The operand gives the address in units of 4K, whatever the page size.
            long page = field(operand, 0, 44) >> (pageBits - SHIFT_4K);
            long level = field(operand, 44, 2);
            long granule = field(operand, 46, 2);
            if (granule == 0) {
                // The instruction has no hint of page size or level.
                return new TlbiOperand(page, page + 1, /* level= */ 0);
            }
            return new TlbiOperand(page, pageBitsOf(granule) == pageBits ? page + 1 : 0, level);
        }

        /** Decodes a granule, which is 1, 2 or 3 for 4K, 16K or 64K. */
        private static long pageBitsOf(long granule) {
            return SHIFT_4K + 2 * (granule - 1);
        }

        /** Returns how many pages an entry of the hinted level maps, or {@link Invalidated#ANY} without a hint. */
        long hintedPages(int pageBits) {
            // A table fills one page, and so has 2^bitsPerLevel entries.
            int bitsPerLevel = pageBits - DESCRIPTOR_SHIFT;
            return level == 0 ? Invalidated.ANY : 1L << ((LAST_LEVEL - level) * bitsPerLevel);
        }
    }

    /** Decodes a DSB. The plugin reports no barrier that orders only loads. */
    static Barrier dsb(int instruction, int cpu) {
        // Only a full barrier, which orders loads as well as stores, waits for earlier TLBIs.
        boolean ordersLoads = bit(instruction, 8);
        // Bits 10 and 11 give the barrier's domain. The value 1 means non-shareable: this CPU only.
        boolean nonShareable = field(instruction, 10, 2) == 1;
        return new Barrier(/* full= */ ordersLoads, /* local= */ nonShareable, cpu);
    }

    private static long pagesRoundedUp(long bytes, int pageBits) {
        // A shift rounds down, so shifting the negated value rounds up.
        return -(-bytes >> pageBits);
    }

    /** Extracts {@code width} bits, starting at bit {@code lowest}. */
    private static long field(long bits, int lowest, int width) {
        return (bits >>> lowest) & ((1L << width) - 1);
    }

    private static boolean bit(long bits, int position) {
        return field(bits, position, 1) != 0;
    }
}
