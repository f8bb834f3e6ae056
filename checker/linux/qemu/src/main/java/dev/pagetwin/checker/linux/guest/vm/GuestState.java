package dev.pagetwin.checker.linux.guest.vm;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * What the plugin's {@code state.c} reads after a call, about the first and last page of its range in every process.
 * For a call without a range, the executor picks the pages. After a race, or in a user's own program, there are up to
 * four.
 *
 * @param frames those that these pages used before or after the call
 * @param slots likewise, and free slots with saved tags
 * @param mappings every page table entry that refers to one of these frames or slots
 */
public record GuestState(List<Frame> frames, List<Slot> slots, List<Mapping> mappings) {
    public static final long NO_SLOT = 0;

    /** The width of a swap entry's offset. The device's number is above it. */
    private static final int OFFSET_BITS = 48;

    public enum Flag {
        FREE,
        ANONYMOUS,
        /** {@code PG_anon_exclusive}. */
        EXCLUSIVE,
        /** {@code PG_mte_tagged}: the page's tags are initialised. */
        TAGGED,
        /** {@code PG_mte_lock}: the initialisation of the page's tags has begun. */
        TAG_LOCK,
        PINNED,
        /** Allocated, but neither anonymous nor in a file. No process may map it. */
        OWNERLESS
    }

    /** The state of a slot in {@code swap_map} or the swap table. */
    public enum Use {
        FREE,
        /** No swap entry refers to the slot, but the swap cache or the swap slot cache holds it. */
        CACHED,
        COUNTED,
        SHMEM
    }

    /**
     * @param flags one bit for each {@link Flag}, by ordinal
     * @param references the folio's refcount, minus the references that belong to the folio's other pages
     * @param slot the page's swap entry if the page is in the swap cache, and otherwise {@link GuestState#NO_SLOT}
     */
    public record Frame(long pfn, long flags, long mapcount, long references, long slot) {
        public boolean is(Flag flag) {
            return (flags & (1L << flag.ordinal())) != 0;
        }
    }

    public record Slot(long entry, Use use, long count, boolean savedTags) {
        public static String name(long entry) {
            long device = entry >> OFFSET_BITS;
            long offset = entry & ((1L << OFFSET_BITS) - 1);
            return device + ":" + offset;
        }
    }

    /**
     * A present PTE, a PMD mapping, or a swap entry.
     *
     * @param process the index of the address space, in the order of the kernel's task list
     * @param pfn the mapped frame; 0 for a swap entry
     * @param blockFolios in a contpte block or a PMD mapping, 1 if its first and last page are in one folio, and else
     *     2. Elsewhere 0
     */
    public record Mapping(
            int process, long address, long descriptor, long pfn, long slot, boolean exclusive, int blockFolios) {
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

    private static <T> List<T> list(ByteBuffer in, Function<ByteBuffer, T> element) {
        List<T> list = new ArrayList<>();
        for (long left = in.getLong(); left > 0; left--) {
            list.add(element.apply(in));
        }
        return list;
    }
}
