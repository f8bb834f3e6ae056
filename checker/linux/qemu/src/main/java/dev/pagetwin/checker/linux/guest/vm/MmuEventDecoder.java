package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.spec.monitor.ContpteRule;
import dev.pagetwin.spec.monitor.MmuEvent;
import java.nio.ByteBuffer;
import java.util.stream.IntStream;

/**
 * Decodes what pagetwin's QEMU plugin reports about a kernel's work on page tables and TLBs. Each {@code struct event}
 * becomes an {@link MmuEvent}, which the specification can check. A message of the plugin holds an array of these
 * structs, so the methods take the message and the byte offset {@code at} of one event.
 */
final class MmuEventDecoder {
    /** The types of {@code struct event}. Each is sent as its ordinal. */
    enum Event {
        /** A page table entry was changed. */
        STORE,
        /** An invalid PTE was set to another invalid value, such as a swap entry. */
        PLACEHOLDER,
        /** A TLB invalidation instruction. */
        TLBI,
        /** A data synchronisation barrier, which waits for earlier TLBIs. */
        DSB,
        /** A system call such as munmap or mprotect is about to revoke access to a range. */
        REVOKE,
        /** A thread has returned to user space. */
        RETURN,
        /** No thread could run. */
        IDLE,
        /** A page frame was cleared, or a page was copied into it. */
        FILL,
        /** MTE tags of a page frame were written. */
        TAG_FILL,
        /** An instruction that orders earlier stores before later ones: a DMB or a store-release. */
        ORDER,
        /**
         * A frame was mapped by a page table entry without the dirty bit, and the frame's folio is not dirty either.
         */
        CLEAN_FOLIO,
        /** A thread has dropped a spinlock. */
        UNLOCK,
        /** Page frames went to or came from the page allocator. */
        RECYCLE,
        /** An address space has ended. */
        END
    }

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
    static final int EVENT_BYTES = STACK_OFFSET + Protocol.EVENT_FRAMES * Long.BYTES;

    private static final Event[] TYPES = Event.values();

    private MmuEventDecoder() {}

    static MmuEvent decode(ByteBuffer bytes, int at) {
        int pageBits = bytes.get(at + PAGE_BITS_OFFSET); // log2 of the page size
        int shift = bytes.get(at + SHIFT_OFFSET); // log2 of the bytes that the page table entry covers
        int cpu = bytes.get(at + CPU_OFFSET);
        int asid = (int) bytes.getLong(at + ASID_OFFSET);
        long thread = bytes.getLong(at + THREAD_OFFSET);
        // The number of a virtual page, or of a frame for the events that concern frames.
        long page = bytes.getLong(at + ADDRESS_OFFSET) >>> pageBits;
        // The names of these three fields fit only a STORE. Each other case names what it finds in them.
        long was = bytes.getLong(at + WAS_OFFSET);
        long now = bytes.getLong(at + NOW_OFFSET);
        boolean atomic = bytes.get(at + ATOMIC_OFFSET) != 0;
        return switch (TYPES[bytes.get(at)]) {
            case STORE -> {
                boolean alsoReadOldEntry = atomic;
                byte maskOfCpusThatRanAddressSpace = bytes.get(at + CPUS_OFFSET);
                yield new MmuEvent.Stored(
                        entry(asid, page, pageBits, shift),
                        Arm64Decoder.descriptor(was, pageBits, shift),
                        Arm64Decoder.descriptor(now, pageBits, shift),
                        alsoReadOldEntry,
                        maskOfCpusThatRanAddressSpace,
                        thread);
            }
            case PLACEHOLDER -> {
                long newEntry = now;
                yield new MmuEvent.Placeholder(entry(asid, page, pageBits, shift), /* set= */ newEntry != 0, thread);
            }
            case TLBI -> Arm64Decoder.tlbi(/* instruction= */ (int) was, /* operand= */ now, pageBits, cpu);
            case DSB -> Arm64Decoder.dsb(/* instruction= */ (int) was, cpu);
            case REVOKE -> {
                long lengthInBytes = now;
                boolean alsoRevokesReads = atomic;
                long end = page + pagesRoundedUp(lengthInBytes, pageBits);
                yield new MmuEvent.Revoking(asid, page, end, alsoRevokesReads, thread);
            }
            case RETURN -> new MmuEvent.Returned(asid, thread, /* succeeded= */ now == 0);
            case ORDER -> new MmuEvent.Ordered();
            case CLEAN_FOLIO -> new MmuEvent.CleanFolio(page, thread);
            case UNLOCK -> new MmuEvent.Unlocked(thread);
            case END -> new MmuEvent.Ended(asid);
            case IDLE -> new MmuEvent.Idle();
            case FILL -> new MmuEvent.Filled(page, thread);
            case RECYCLE -> {
                long order = now;
                yield new MmuEvent.Recycled(page, /* frames= */ 1L << order);
            }
            case TAG_FILL -> new MmuEvent.TagsFilled(page, /* wholePage= */ atomic, thread);
        };
    }

    /** Identifies the page table entry that starts at the virtual page {@code page}, and covers 2^shift bytes. */
    private static MmuEvent.Entry entry(int asid, long page, int pageBits, int shift) {
        long pages = 1L << (shift - pageBits);
        // The number of neighbouring entries that the contiguous bit joins at this level.
        int entriesPerContiguousBlock = ContpteRule.blockSize(pageBits, shift);
        return new MmuEvent.Entry(asid, page, pages, entriesPerContiguousBlock);
    }

    private static long pagesRoundedUp(long bytes, int pageBits) {
        // A shift rounds down, so shifting the negated value rounds up.
        return -(-bytes >> pageBits);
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

    /** The CPU's level of FEAT_BBM, which relaxes break-before-make. It is read from the first event of a message. */
    static int bbmLevel(ByteBuffer bytes) {
        return bytes.get(BBM_LEVEL_OFFSET);
    }
}
