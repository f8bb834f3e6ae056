package dev.pagetwin.checker.linux.guest.vm;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * An excerpt of the kernel's memory state after a call, which the plugin's {@code state.c} reads from the kernel's data
 * structures. The excerpt starts from the first and the last page of the call's range. It has each page frame and swap
 * slot that these two pages used before or after the call. It also has every page table entry that refers to one of
 * these frames or slots.
 */
public record GuestState(List<Frame> frames, List<Slot> slots, List<Mapping> mappings) {
    /** The value of a {@code slot} field that names no swap entry. */
    public static final long NO_SLOT = 0;

    /** The width of a swap entry's offset. The device's number is above it. */
    private static final int OFFSET_BITS = 48;

    /** The flags of a {@code struct page} and its folio. */
    public enum Flag {
        FREE,
        ANONYMOUS,
        EXCLUSIVE,
        TAGGED,
        TAG_LOCK,
        PINNED,
        /** The page is allocated, but is neither anonymous nor in a file. No process may map it. */
        OWNERLESS
    }

    /** The state of a slot in {@code swap_map} or the swap table. */
    public enum Use {
        FREE,
        /** The slot has no swap entry, and is in the swap cache or in the swap slot cache. */
        CACHED,
        /** Swap entries refer to the slot. */
        COUNTED,
        SHMEM
    }

    /**
     * A page frame.
     *
     * @param references the folio's refcount, without the references that its other pages account for
     * @param slot the swap entry under which the swap cache has the page
     */
    public record Frame(long pfn, long flags, long mapcount, long references, long slot) {
        public boolean is(Flag flag) {
            return (flags & (1L << flag.ordinal())) != 0;
        }
    }

    /**
     * A swap slot.
     *
     * @param entry the device and offset, see {@link #name}
     * @param count the swap count
     * @param savedTags whether the kernel holds saved MTE tags for the slot
     */
    public record Slot(long entry, Use use, long count, boolean savedTags) {
        /** Formats a swap entry as its device and offset, such as {@code 0:12}. */
        public static String name(long entry) {
            long device = entry >> OFFSET_BITS;
            long offset = entry & ((1L << OFFSET_BITS) - 1);
            return device + ":" + offset;
        }
    }

    /**
     * A PTE, the part of a PMD mapping for one page, or a swap entry.
     *
     * @param process the process's index in the kernel's list, among those that have an address space
     * @param exclusive whether a swap entry is marked exclusive
     * @param blockFolios 0 unless the entry is part of a contpte block or a PMD mapping; then 1 if the block's first
     *     and last page are in the same folio, and 2 if they are not
     */
    public record Mapping(
            int process, long address, long descriptor, long pfn, long slot, boolean exclusive, int blockFolios) {
        /** Whether this is part of a PMD mapping, whose descriptor has the type "block". */
        public boolean pmd() {
            return blockFolios > 0 && (descriptor & Arm64Decoder.PAGE_OR_TABLE) == 0;
        }
    }

    static GuestState decode(ByteBuffer in) {
        return new GuestState(list(in, GuestState::frame), list(in, GuestState::slot), list(in, GuestState::mapping));
    }

    private static Frame frame(ByteBuffer in) {
        long pfn = in.getLong();
        long flags = in.getLong();
        long mapcount = in.getLong();
        long references = in.getLong();
        long slot = in.getLong();
        return new Frame(pfn, flags, mapcount, references, slot);
    }

    private static Slot slot(ByteBuffer in) {
        long entry = in.getLong();
        Use use = Use.values()[(int) in.getLong()];
        long count = in.getLong();
        boolean savedTags = in.getLong() != 0;
        return new Slot(entry, use, count, savedTags);
    }

    private static Mapping mapping(ByteBuffer in) {
        int process = (int) in.getLong();
        long address = in.getLong();
        long descriptor = in.getLong();
        long pfn = in.getLong();
        long slot = in.getLong();
        boolean exclusive = in.getLong() != 0;
        int blockFolios = (int) in.getLong();
        return new Mapping(process, address, descriptor, pfn, slot, exclusive, blockFolios);
    }

    /** Reads a 64-bit count, followed by that many elements. */
    private static <T> List<T> list(ByteBuffer in, Function<ByteBuffer, T> element) {
        List<T> list = new ArrayList<>();
        for (long left = in.getLong(); left > 0; left--) {
            list.add(element.apply(in));
        }
        return list;
    }
}
