package dev.pagetwin.checker.linux.vm;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * A part of a kernel's state after a call: the frames and swap slots at the ends of the call's range, before it and after it,
 * with every entry of a page table that refers to one of them. The plugin's {@code state.c} reads it.
 */
public record GuestState(List<Frame> frames, List<Slot> slots, List<Mapping> mappings) {
    /** In place of a swap entry. */
    public static final long NO_SLOT = 0;

    /** A swap entry has its device above so many bits. */
    private static final int OFFSET_BITS = 48;

    /** What {@code struct page} and its folio say. */
    public enum Flag {
        FREE,
        ANONYMOUS,
        EXCLUSIVE,
        TAGGED,
        TAG_LOCK,
        PINNED,
        /** It is allocated, but is neither anonymous nor in a file. No process may map it. */
        OWNERLESS
    }

    /** What {@code swap_map} or the swap table says. */
    public enum Use {
        FREE,
        /** It has no swap entry, and is in the swap cache or in the swap slot cache. */
        CACHED,
        COUNTED,
        SHMEM
    }

    /**
     * @param references its folio's, without those that the folio's other pages account for
     * @param slot where the swap cache has it
     */
    public record Frame(long pfn, long flags, long mapcount, long references, long slot) {
        public boolean is(Flag flag) {
            return (flags >> flag.ordinal() & 1) != 0;
        }
    }

    public record Slot(long entry, Use use, long count, boolean savedTags) {
        /** Such as {@code 0:12}, for a device and an offset. */
        public static String name(long entry) {
            return (entry >> OFFSET_BITS) + ":" + (entry & (1L << OFFSET_BITS) - 1);
        }
    }

    /**
     * A PTE, the part of a PMD mapping for one page, or a swap entry.
     *
     * @param process its place in the kernel's list, among those that have an address space
     * @param exclusive of a swap entry
     * @param blockFolios 1 or 2, as the ends of its contpte block or PMD mapping are in one folio or not; else 0
     */
    public record Mapping(
            int process, long address, long descriptor, long pfn, long slot, boolean exclusive, int blockFolios) {
        public boolean pmd() {
            return blockFolios > 0 && (descriptor & 2) == 0;
        }
    }

    static GuestState decode(ByteBuffer in) {
        return new GuestState(
                list(in, b -> new Frame(b.getLong(), b.getLong(), b.getLong(), b.getLong(), b.getLong())),
                list(in, b -> new Slot(b.getLong(), Use.values()[(int) b.getLong()], b.getLong(), b.getLong() != 0)),
                list(
                        in,
                        b -> new Mapping(
                                (int) b.getLong(),
                                b.getLong(),
                                b.getLong(),
                                b.getLong(),
                                b.getLong(),
                                b.getLong() != 0,
                                (int) b.getLong())));
    }

    private static <T> List<T> list(ByteBuffer in, Function<ByteBuffer, T> element) {
        List<T> list = new ArrayList<>();
        for (long left = in.getLong(); left > 0; left--) {
            list.add(element.apply(in));
        }
        return list;
    }
}
