package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.spec.monitor.Descriptor;
import dev.pagetwin.spec.monitor.MmuEvent.Barrier;
import dev.pagetwin.spec.monitor.MmuEvent.Invalidated;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Decodes descriptors, TLBIs and DSBs as in the Arm ARM. {@code pageBits} is the log2 of the page size. */
final class Arm64Decoder {
    /** Linux's {@code MT_NORMAL_TAGGED}, an index into MAIR_EL1. */
    private static final int TAGGED_MEMORY_TYPE = 1;

    /** The descriptor bits for memory type (2 to 4), shareability (8 and 9) and not-global (11). */
    private static final long ATTRIBUTES = 7 << 2 | 3 << 8 | 1 << 11;

    /** With 48 address bits, no block is larger than 1 GB. */
    private static final int MAX_BLOCK_SHIFT = 30;

    /** Set in a page or table descriptor, and clear in a block descriptor. */
    static final long PAGE_OR_TABLE = 1 << 1;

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

    private static final int ADDRESS_BITS = 48;

    private static final int TLBI_ASID_BIT = 48;

    private static final int CRM_INNER_SHAREABLE_RANGE = 2;
    private static final int CRM_OUTER_SHAREABLE_RANGE = 5;
    private static final int CRM_LOCAL_RANGE = 6;

    // The values of a TLBI's field op2 that apply to every ASID.
    private static final int OP2_VMALLE1 = 0;
    private static final int OP2_VAAE1 = 3;
    private static final int OP2_VAALE1 = 7;

    private static final int OP2_HAS_ADDRESS_BIT = 0;

    private static final int OP2_LAST_LEVEL_BIT = 2;

    private Arm64Decoder() {}

    /** {@code shift} is the log2 of the bytes that the descriptor covers. Returns null if it is invalid. */
    static @Nullable Descriptor descriptor(long bits, int pageBits, int shift) {
        long frame = field(bits, pageBits, ADDRESS_BITS - pageBits);
        boolean lastLevel = shift == pageBits;
        boolean block = (bits & PAGE_OR_TABLE) == 0;
        boolean blockNotAllowed = lastLevel || shift > MAX_BLOCK_SHIFT;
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
        // The remaining attributes must fit into an int. So PXN moves from bit 53 to bit 0, which is not in ATTRIBUTES.
        long pxnInBitZero = field(bits, PXN_BIT, /* width= */ 1);
        int attributes = (int) ((bits & ATTRIBUTES) | pxnInBitZero);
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
     * The field CRm says which CPUs a TLBI reaches, and op2 what it invalidates. If only the last level is invalidated,
     * the CPU may keep cached entries of the upper tables.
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
        long crm = field(instruction, /* lowest= */ 8, /* width= */ 4);
        long op2 = field(instruction, /* lowest= */ 5, /* width= */ 3);
        boolean range = crm == CRM_INNER_SHAREABLE_RANGE || crm == CRM_OUTER_SHAREABLE_RANGE || crm == CRM_LOCAL_RANGE;
        boolean local = crm >= CRM_LOCAL_RANGE;
        boolean everyAsid = op2 == OP2_VMALLE1 || op2 == OP2_VAAE1 || op2 == OP2_VAALE1;
        boolean everyAddress = !bit(op2, OP2_HAS_ADDRESS_BIT);
        boolean lastLevelOnly = bit(op2, OP2_LAST_LEVEL_BIT);
        int asid = everyAsid ? Invalidated.ANY : (int) (operand >>> TLBI_ASID_BIT);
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
                asid, pages.first(), pages.end(), pages.pagesPerEntryAtLevel(pageBits), lastLevelOnly, local, cpu);
    }

    /**
     * The pages from {@code first} up to {@code end}, exclusive. None if the operand names another page size than the
     * CPU's, since the CPU may then ignore the TLBI.
     *
     * @param level the hint of the page table level: 3 for a PTE, 2 for a PMD, and 0 for no hint
     */
    private record TlbiOperand(long first, long end, long level) {
        private static final int LAST_LEVEL = 3;
        private static final int DESCRIPTOR_SHIFT = 3;

        private static final int SHIFT_4K = 12;

        static TlbiOperand ofRange(long operand, int pageBits) {
            long first = field(operand, /* lowest= */ 0, /* width= */ 37);
            long level = field(operand, /* lowest= */ 37, /* width= */ 2);
            long num = field(operand, /* lowest= */ 39, /* width= */ 5);
            long scale = field(operand, /* lowest= */ 44, /* width= */ 2);
            long granule = field(operand, /* lowest= */ 46, /* width= */ 2);
            // The architecture's formula for the length of a range: (NUM + 1) * 2^(5 * SCALE + 1).
            long pages = (num + 1) << (5 * scale + 1);
            TlbiOperand named = new TlbiOperand(first, first + pages, level);
            return pageBitsOf(granule) == pageBits ? named : named.withoutPages();
        }

        static TlbiOperand ofAddress(long operand, int pageBits) {
            // The operand gives the address in units of 4K, whatever the page size.
            long page = field(operand, /* lowest= */ 0, /* width= */ 44) >> (pageBits - SHIFT_4K);
            long level = field(operand, /* lowest= */ 44, /* width= */ 2);
            long granule = field(operand, /* lowest= */ 46, /* width= */ 2);
            if (granule == 0) {
                return new TlbiOperand(page, page + 1, /* level= */ 0);
            }
            TlbiOperand named = new TlbiOperand(page, page + 1, level);
            return pageBitsOf(granule) == pageBits ? named : named.withoutPages();
        }

        private TlbiOperand withoutPages() {
            return new TlbiOperand(first, /* end= */ 0, level);
        }

        /** Decodes a granule, which is 1, 2 or 3 for 4K, 16K or 64K. */
        private static long pageBitsOf(long granule) {
            return SHIFT_4K + 2 * (granule - 1);
        }

        /** With 4K pages, 1 for a PTE and 512 for a PMD. {@link Invalidated#ANY} without a hint. */
        long pagesPerEntryAtLevel(int pageBits) {
            int bitsPerLevel = pageBits - DESCRIPTOR_SHIFT;
            return level == 0 ? Invalidated.ANY : 1L << ((LAST_LEVEL - level) * bitsPerLevel);
        }
    }

    /** The plugin does not report DSBs for loads only. */
    static Barrier dsb(int instruction, int cpu) {
        // Only a full barrier, which orders loads as well as stores, waits for earlier TLBIs.
        boolean ordersLoads = bit(instruction, 8);
        // Bits 10 and 11 give the domain, and 1 means this CPU only.
        boolean nonShareable = field(instruction, /* lowest= */ 10, /* width= */ 2) == 1;
        return new Barrier(/* full= */ ordersLoads, /* local= */ nonShareable, cpu);
    }

    private static long field(long bits, int lowest, int width) {
        return (bits >>> lowest) & ((1L << width) - 1);
    }

    private static boolean bit(long bits, int position) {
        return field(bits, position, 1) != 0;
    }
}
