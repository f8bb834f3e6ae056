package dev.pagetwin.spec.memory;

import dev.pagetwin.spec.id.Prot;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiConsumer;
import org.apiguardian.api.API;

/**
 * Private anonymous memory with tags, as programs see it. At first only process 0 exists, with nothing mapped, and swap
 * is on.
 *
 * <p>Ranges are in pages. A range must have at least one page, and lie within {@link Limits#pages}. A pointer is a byte
 * address with a tag in bits 56 to 59; its bits 60 to 63 are ignored.
 *
 * <p>A call that throws {@link Refused} has changed nothing that a program can see. The reason is {@code INVALID}
 * unless another is named. {@link MemorySpecification} is the exact definition. Where Linux does otherwise, as with a
 * range that has a hole, an implementation may follow it: {@link LinuxOutcomes} lists those cases.
 */
@API(status = API.Status.MAINTAINED, since = "5.0")
public interface Memory extends AutoCloseable {
    /** Bytes in a page. */
    int PAGE = 4096;

    /** Bytes that share one tag. */
    int GRANULE = 16;

    /**
     * The sizes of an implementation, and when it may refuse a call with {@code NO_MEMORY}: only if, after the call,
     * all processes together would map more than {@code ram + swap} pages, or more than {@code ram} with swap off. A
     * page that two processes share counts twice.
     *
     * @param processes process numbers are below this; at least 1
     * @param pages page numbers are below this; at least 1
     * @param ram the pages that can always be used without swap, which may be fewer than the frames; not negative
     * @param swap the pages that swap adds to those; not negative
     */
    record Limits(int processes, int pages, long ram, long swap) {}

    /** What an implementation may lack. */
    enum Feature {
        /** Tagged mappings, {@link #ldg}, {@link #stg} and their ranges. Without them, pointers have the tag 0. */
        TAGS,
        /** {@link #swapon} and {@link #swapoff}. */
        SWAP,
        /** {@link #fork} and {@link #exit}. */
        FORK,
        /** {@link #mremap}. */
        MREMAP
    }

    /** The sizes, which never change. */
    Limits limits();

    /** The features that a caller must not use. */
    default Set<Feature> lacks() {
        return Set.of();
    }

    /** {@code mmap} with {@code MAP_FIXED}: maps zeroed pages with zero tags, in place of whatever was there. */
    void mmap(int pid, int page, int pages, Prot prot, boolean tagged);

    /** {@code munmap}. The range may have holes. */
    void munmap(int pid, int page, int pages);

    /** {@code mprotect} of a range without holes. A page that becomes tagged has zero tags, and stays tagged. */
    void mprotect(int pid, int page, int pages, Prot prot, boolean tagged);

    /**
     * {@code mremap} of pages that are all mapped alike. Pages beyond {@code newPages} are unmapped, and added ones are
     * zeroed.
     *
     * @param to {@code page} to resize in place, which needs the added pages to be unmapped. Otherwise the start of a
     *     range that does not overlap the old one, and replaces whatever was there
     */
    void mremap(int pid, int page, int pages, int to, int newPages);

    /** {@code MADV_DONTNEED} of a range without holes: zeroes its data and tags. */
    void dontNeed(int pid, int page, int pages);

    /** {@code MADV_PAGEOUT} of a range without holes. Only a hint. */
    void pageOut(int pid, int page, int pages);

    /** Creates the process {@code child}, which must not exist, with a copy of the memory of {@code pid}. */
    void fork(int pid, int child);

    /** Ends a process other than 0. */
    void exit(int pid);

    /** Turns swap on, which must be off. */
    void swapon();

    /** Turns swap off, which must be on. */
    void swapoff();

    /**
     * Reads a byte. Refused with {@code SEGV} unless its page is mapped readable, and then with {@code TAG_CHECK} if
     * the page is tagged and the granule's tag is not the pointer's.
     */
    byte load(int pid, long pointer);

    /** Writes a byte. Refused as {@link #load} is, but the page must be writable. */
    void store(int pid, long pointer, byte value);

    /** The tag of the pointer's granule; 0 in an untagged page. Refused with {@code SEGV} unless it is readable. */
    int ldg(int pid, long pointer);

    /**
     * Gives the granule the pointer's tag; does nothing in an untagged page. Refused with {@code SEGV} unless it is
     * writable.
     */
    void stg(int pid, long pointer);

    /**
     * Reads {@code bytes.length} bytes, which may span pages. Like {@code process_vm_readv}, it checks no tag. Refused
     * with {@code SEGV} unless all of them are readable, and {@code bytes} is then undefined. An empty array does
     * nothing, in each of the four methods on ranges.
     */
    default void loadRange(int pid, long pointer, byte[] bytes) {
        forEachByte(pid, pointer, bytes.length, (matching, i) -> bytes[i] = load(pid, matching));
    }

    /**
     * Writes the bytes, which may span pages, and checks no tag. Refused with {@code SEGV} unless all of them are
     * writable. If it is refused at a page, it may have written the pages before that one.
     */
    default void storeRange(int pid, long pointer, byte[] bytes) {
        forEachByte(pid, pointer, bytes.length, (matching, i) -> store(pid, matching, bytes[i]));
    }

    /** {@link #ldg} of {@code tags.length} granules, from the pointer's on. Refused as {@link #loadRange} is. */
    default void ldgRange(int pid, long pointer, byte[] tags) {
        for (int i = 0; i < tags.length; i++) {
            tags[i] = (byte) ldg(pid, address(pointer) + (long) i * GRANULE);
        }
    }

    /**
     * Gives {@code tags.length} granules, from the pointer's on, the low four bits of a byte each. Does nothing in an
     * untagged page. Refused as {@link #storeRange} is.
     */
    default void stgRange(int pid, long pointer, byte[] tags) {
        for (int i = 0; i < tags.length; i++) {
            stg(pid, address(pointer) + (long) i * GRANULE | pointer(0, 0, tags[i]));
        }
    }

    /** Passes on the index of each byte, and a pointer to it that has its granule's tag. */
    private void forEachByte(int pid, long pointer, int length, BiConsumer<Long, Integer> access) {
        boolean hasTags = !lacks().contains(Feature.TAGS);
        int tag = 0;
        for (int i = 0; i < length; i++) {
            long address = address(pointer) + i;
            if (hasTags && (i == 0 || address % GRANULE == 0)) {
                tag = ldg(pid, address);
            }
            access.accept(address | pointer(0, 0, tag), i);
        }
    }

    /**
     * How many frames, slots, saved tags and blocks of tag storage are in use: 0 when nothing is mapped. If this is
     * empty, leaks are not tested.
     */
    default OptionalLong inUse() {
        return OptionalLong.empty();
    }

    /** The PTEs in a contpte block. If this is 0, such blocks are not tested. */
    default int contPtes() {
        return 0;
    }

    /**
     * The frame in the page's PTE, if that PTE has the contiguous bit. All PTEs of an aligned block have the bit or
     * none has, and their frames are consecutive and aligned too. The process exists, but the page may be unmapped.
     */
    default OptionalInt contiguousFrame(int pid, int page) {
        return OptionalInt.empty();
    }

    /** Frees what the garbage collector would not, such as a process of the host. */
    @Override
    default void close() {}

    /** A pointer to {@code offset} bytes after the start of a page, with the low four bits of {@code tag}. */
    static long pointer(int page, int offset, int tag) {
        return (long) (tag & 15) << 56 | (long) page * PAGE + offset;
    }

    /** The pointer without its top byte. */
    static long address(long pointer) {
        return pointer & (1L << 56) - 1;
    }

    /** The pointer's tag, from 0 to 15. */
    static int tag(long pointer) {
        return (int) (pointer >>> 56) & 15;
    }

    /** Why a call was refused. */
    enum Reason {
        /** A bad argument, such as a process that does not exist. */
        INVALID,
        /** {@code SEGV_MAPERR} or {@code SEGV_ACCERR}. */
        SEGV,
        /** {@code SEGV_MTESERR}. */
        TAG_CHECK,
        /** {@code ENOMEM}; see {@link Limits}. */
        NO_MEMORY
    }

    /** An errno or a signal. */
    final class Refused extends RuntimeException {
        private static final long serialVersionUID = 1;

        private final Reason reason;

        public Refused(Reason reason, String detail) {
            super(reason + ": " + detail);
            this.reason = reason;
        }

        public Reason reason() {
            return reason;
        }
    }
}
